import { isDeepStrictEqual } from "node:util";
import { FabricError, isFabricError, type ObjectWrite, type Revision } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import {
  admissionSelectors,
  admitFacePod,
  changedRef,
  type FaceControllerContext,
  Informer,
  WorkQueue,
} from "@revoada/workload/controller";
import {
  admissionRefusalOf,
  cachedLister,
  InvalidObjects,
  refusedPod,
  type ResourceQuota,
  usableObject,
} from "@revoada/workload/internal/controller";
import {
  afterDeletion,
  conditionOf,
  type ConfigMap,
  controllerOf,
  isPodFinished,
  type Node,
  refOf,
  timeOf,
  valueOf,
} from "@revoada/workload/internal/objects";
import { isPodReady, objectOf, type Pod } from "@revoada/workload/objects";
import { CallError } from "../core/errors.ts";
import { initialState, Manager } from "../core/manager.ts";
import { withAllFiles } from "../core/placement.ts";
import { applyPodEnds, type PodEnd } from "../core/pod-events.ts";
import { applyRequest, type Request } from "../core/requests.ts";
import { UnitTable } from "../core/unit-table.ts";
import type { Unit } from "../core/unit.ts";
import { group, objectRef } from "../names.ts";
import { type OpenRelay, ShimClients } from "../shim/client.ts";
import {
  catchUp,
  managerRef,
  type ManagerStatus,
  put,
  readFiles,
  recordOf,
  type Reply,
  statusOf,
  touchesFiles,
  unitOf,
  type UnitStatus,
} from "../store.ts";
import { ownFault } from "../stored-shapes.ts";
import {
  endOf,
  isolationNotesOf,
  idOf,
  namespace,
  newPod,
  outageOf,
  podName,
  relayTo,
  shimConfigMap,
  selectorOf,
} from "./pods.ts";

/** How long a start that somebody waits for may find no machine. */
const placementTimeoutMs = 8000;
/** Finished pods are kept for their logs: one per unit, and this many for units that are no longer loaded. */
const maxUnloadedPods = 100;
const maxRequestsPerStep = 16;
/** A step may change every unit, and must fit into the 1,024 operations of a transaction. */
const maxLoadedUnits = 800;
const tooLarge: Reply = {
  error: "org.freedesktop.DBus.Error.LimitsExceeded",
  message: `Too many units: at most ${maxLoadedUnits} can be loaded, and 4 MiB of them can change at once.`,
};

/** The manager, and what the catalog holds of it. */
interface Session {
  readonly manager: Manager;
  revision: Revision | 0;
  serial: number;
  /** The JSON of each Unit object's status, by object name. */
  readonly stored: Map<string, string>;
}

const ownerNameOf = (pod: Pod): string => controllerOf(pod)?.name ?? "";

/** Feeds requests, pods and shim events to the manager, and stores each step in one transaction before it takes effect. */
export class Driver {
  readonly #context: FaceControllerContext;
  readonly #informer: Informer;
  readonly #queue: WorkQueue;
  readonly #shims: ShimClients;
  readonly #configMap = shimConfigMap();
  #session: Session | undefined;
  /** The requests of a step that was rolled back for its size. */
  #oversized: readonly string[] = [];

  constructor(context: FaceControllerContext) {
    this.#context = context;
    const invalid = new InvalidObjects(context, "unit-manager");
    const selectors = [
      { group },
      ...admissionSelectors(namespace),
      { group: "", kind: "ConfigMap", namespace },
      { group: "", kind: "Node" },
    ];
    this.#informer = new Informer(context, selectors, undefined, (object) => invalid.accepts(object, ownFault));
    this.#queue = new WorkQueue(context, (key) => (key === "step" ? this.#step() : this.#prunePods()));
    this.#shims = new ShimClients(context, () => this.#queue.add("step"));
  }

  async start(): Promise<void> {
    await this.#informer.synced();
    this.#informer.onChange((changes) => {
      if (this.#session !== undefined && touchesFiles(changes))
        this.#session.manager.table.files = readFiles(this.#informer);
      for (const change of changes) {
        const { kind } = changedRef(change);
        const object = change.type === "put" ? change.object : change.previous;
        const isOwnPod = kind === "Pod" && object !== undefined && idOf(objectOf<Pod>(object)) !== "";
        if (isOwnPod || (kind === "UnitRequest" && change.type === "put")) this.#queue.add("step");
      }
    });
    this.#queue.add("step");
  }

  async #restore(): Promise<Session> {
    const { objects, clock, random, logger } = this.#context;
    await catchUp(objects, this.#informer);
    const object = this.#informer.get(managerRef);
    const { state = initialState(clock.wallMs()), serial = 0 } = statusOf<ManagerStatus>(object) ?? {};
    const units = this.#informer.list({ group, kind: "Unit" });
    const table = new UnitTable(
      readFiles(this.#informer),
      units.flatMap((one) => unitOf(one) ?? []),
    );
    table.load("default.target");
    const manager = new Manager({
      table,
      state: structuredClone(state),
      logger,
      newId: () => random.bytes(16).toHex(),
    });
    const stored = new Map(units.map((one) => [one.ref.name, JSON.stringify(statusOf(one))]));
    return { manager, revision: this.#informer.revisionOf(managerRef), serial, stored };
  }

  /** The pods of units by their id, oldest first. */
  #pods(): Map<string, Pod> {
    const pods = this.#informer
      .list({ kind: "Pod" })
      .toSorted((a, b) => a.createRevision - b.createRevision)
      .map((one) => usableObject<Pod>(one));
    return new Map(
      pods.filter((pod) => idOf(pod) !== "" && controllerOf(pod)?.kind === "Unit").map((pod) => [idOf(pod), pod]),
    );
  }

  #isNodeRestarting(): boolean {
    return this.#informer
      .list({ kind: "Node" })
      .some((one) => conditionOf(usableObject<Node>(one).status?.conditions, "Ready")?.reason === "NodeRestarting");
  }

  async #step(): Promise<number> {
    const { clock } = this.#context;
    let replies: Record<string, Reply> = {};
    try {
      const session = (this.#session ??= await this.#restore());
      const { manager } = session;
      const pods = this.#pods();
      manager.nowMs = clock.wallMs();
      this.#shims.applyEvents(manager);
      const recheckMs = observePods(manager, pods, () => this.#isNodeRestarting());
      const allowedUnits = Math.max(maxLoadedUnits, manager.table.all().length);
      replies = this.#answerRequests(manager);
      const nextMs = Math.min(manager.settle(), recheckMs);
      manager.table.collect();
      if (manager.table.all().length > allowedUnits)
        throw new FabricError("CATALOG_TOO_LARGE", `more than ${allowedUnits} units would be loaded`);
      await this.#commit(session, pods, replies);
      this.#shims.update(manager, this.#relays());
      this.#queue.add("prune");
      // The wall clock may be set while a timer waits.
      return nextMs === Infinity ? nextMs : Math.min(nextMs - clock.wallMs(), 60_000);
    } catch (error) {
      if (isFabricError(error, "CATALOG_TOO_LARGE")) this.#oversized = Object.keys(replies);
      // The next step starts again from what was stored.
      this.#session = undefined;
      this.#shims.disconnect();
      throw error;
    }
  }

  #answerRequests(manager: Manager): Record<string, Reply> {
    const requests = this.#informer.list({ group, kind: "UnitRequest" }).toSorted((a, b) => a.revision - b.revision);
    if (requests.length > maxRequestsPerStep) this.#queue.add("step");
    return Object.fromEntries(
      requests
        .slice(0, maxRequestsPerStep)
        .map(({ ref, value }) => [
          ref.name,
          this.#oversized.includes(ref.name) ? tooLarge : answer(manager, value["spec"] as Request),
        ]),
    );
  }

  async #commit(session: Session, pods: ReadonlyMap<string, Pod>, replies: Record<string, Reply>): Promise<void> {
    const { manager } = session;
    const notices = manager.notices.splice(0);
    const podWrites = this.#podWrites(manager, pods);
    const quotas = podWrites.flatMap(({ ref }) => (ref.kind === "ResourceQuota" && this.#informer.get(ref)) || []);
    const writes: ObjectWrite[] = [
      ...unitWrites(session, pods),
      ...podWrites,
      ...Object.keys(replies).map((name) => ({ type: "delete" as const, ref: { group, kind: "UnitRequest", name } })),
    ];
    if (writes.length + notices.length === 0) return;
    session.serial += 1;
    const status: ManagerStatus = { serial: session.serial, state: manager.state, notices, replies };
    const { succeeded, revision } = await this.#context.objects.write({
      expect: [
        { ref: managerRef, revision: session.revision },
        ...quotas.map((quota) => ({ ref: quota.ref, revision: quota.revision })),
      ],
      writes: [...writes, put(managerRef, { status })],
    });
    if (!succeeded) throw new Error("the state of the unit manager or a quota was changed by another writer");
    session.revision = revision;
    await this.#informer.synced(revision);
  }

  #podWrites({ table, nowMs }: Manager, pods: ReadonlyMap<string, Pod>): ObjectWrite[] {
    const missing = table.all().filter(({ state: { pod } }) => pod?.phase === "pending" && !pods.has(pod.id));
    if (missing.length === 0) return [];
    const all = withAllFiles(table);
    const options = { configMap: this.#configMap.metadata.name, nowMs };
    const created: Pod[] = [];
    const quotas = new Map<string, ResourceQuota>();
    const list = cachedLister(this.#informer, created);
    for (const unit of missing) {
      if (unit.state.pod === undefined) continue;
      const { name } = objectRef("Unit", unit.name);
      const replaced = [...pods.values()].findLast((other) => ownerNameOf(other) === name && isPodReady(other));
      const pod = newPod(all, unit, unit.state.pod, { ...options, currentNode: replaced?.spec.nodeName });
      const verdict = admitFacePod(pod, list, (other) => idOf(other) !== "" && ownerNameOf(other) === ownerNameOf(pod));
      created.push("refusal" in verdict ? refusedPod(pod, verdict.refusal) : verdict.pod);
      for (const quota of "refusal" in verdict ? [] : verdict.quotas) quotas.set(quota.metadata.name, quota);
    }
    const objects = [...(this.#hasScripts() ? [] : [this.#configMap]), ...created, ...quotas.values()];
    return objects.map((object) => ({ type: "put", ref: refOf(object), value: valueOf(object) }));
  }

  /** Earlier releases let the users of the namespace change the ConfigMap. */
  #hasScripts(): boolean {
    const stored = this.#informer.get(refOf(this.#configMap));
    if (stored === undefined) return false;
    const { metadata, data, binaryData, immutable } = objectOf<ConfigMap & { readonly immutable?: boolean }>(stored);
    const isExtended = (binaryData ?? metadata.ownerReferences ?? metadata.deletionTimestamp) !== undefined;
    return immutable === true && !isExtended && isDeepStrictEqual({ ...data }, this.#configMap.data);
  }

  #relays(): Map<string, OpenRelay> {
    const relays = new Map<string, OpenRelay>();
    for (const [id, pod] of this.#pods())
      if (pod.spec.nodeName !== undefined && !isPodFinished(pod))
        relays.set(id, relayTo(this.#context, pod.spec.nodeName, pod.metadata.name));
    return relays;
  }

  /** Deletes pods that no unit uses and whose logs are not kept. Decides by stored state only. */
  async #prunePods(): Promise<void> {
    const { objects, clock } = this.#context;
    const owners = new Set<string>();
    let unloaded = 0;
    const obsolete = [...this.#pods().values()].toReversed().filter((pod) => {
      const name = ownerNameOf(pod);
      const record = statusOf<UnitStatus>(this.#informer.get({ group, kind: "Unit", name }))?.record;
      if (record?.state.pod?.id === idOf(pod) || pod.metadata.deletionTimestamp !== undefined) return false;
      const isSuperseded = owners.has(name);
      owners.add(name);
      if (record === undefined && !isSuperseded) unloaded += 1;
      const isStuck =
        pod.spec.nodeName === undefined ||
        pod.status?.containerStatuses?.[0]?.state?.waiting?.reason?.endsWith("Error") === true;
      return isSuperseded || isStuck || (record === undefined && unloaded > maxUnloadedPods);
    });
    for (const pod of obsolete) {
      await updateObject(objects, refOf(pod), (current) => {
        const next = current && afterDeletion(objectOf<Pod>(current), clock.wallMs());
        return next === undefined ? "delete" : valueOf(next);
      });
    }
  }
}

function answer(manager: Manager, request: Request): Reply {
  try {
    return { jobs: applyRequest(manager, request) };
  } catch (error) {
    if (error instanceof CallError) return { error: error.busName, message: error.message };
    manager.logger.error("failed to execute a request", { error });
    return { error: "org.freedesktop.DBus.Error.Failed", message: String(error) };
  }
}

/** Tells the manager of pods that ended or find no machine. Returns when to look again. */
export function observePods(manager: Manager, pods: ReadonlyMap<string, Pod>, isNodeRestarting: () => boolean): number {
  const ends = new Map<Unit, PodEnd>();
  let recheckMs = Infinity;
  for (const unit of manager.table.all()) {
    const { state } = unit;
    if (state.pod === undefined) continue;
    const pod = pods.get(state.pod.id);
    const end = endOf(pod, state.pod);
    if (end !== undefined) ends.set(unit, end);
    if (isolationNotesOf(pod).length > 0) state.notes = isolationNotesOf(pod);
    const outage = outageOf(pod);
    if (outage === undefined) delete state.pod.outage;
    else state.pod.outage = outage;
    const message =
      admissionRefusalOf(pod) ??
      pod?.status?.conditions?.find(({ type, status }) => type === "PodScheduled" && status === "False")?.message;
    state.pod.isUnplaced = message !== undefined;
    if (message === undefined) continue;
    state.statusText = message;
    if (state.job?.isRecovery === true || unit.source.replica !== undefined || message.startsWith("waiting")) continue;
    // A restarting node may be the one that the unit needs, so the time counts from when none was.
    if (isNodeRestarting()) {
      state.pod.awaitedNodeMs = manager.nowMs;
      recheckMs = Math.min(recheckMs, manager.nowMs + placementTimeoutMs / 2);
    }
    const deadlineMs = (state.pod.awaitedNodeMs ?? timeOf(pod?.metadata.creationTimestamp) ?? 0) + placementTimeoutMs;
    if (deadlineMs <= manager.nowMs) ends.set(unit, { cause: "refused", message });
    else recheckMs = Math.min(recheckMs, deadlineMs);
  }
  applyPodEnds(manager, ends);
  return recheckMs;
}

/** Writes the Unit objects that changed. An unloaded unit keeps its object while it owns a pod. */
function unitWrites({ manager, stored }: Session, pods: ReadonlyMap<string, Pod>): ObjectWrite[] {
  const wanted = new Map<string, UnitStatus>();
  for (const pod of pods.values())
    wanted.set(ownerNameOf(pod), {
      load: "unloaded",
      active: "inactive",
      sub: "dead",
      node: pod.spec.nodeName ?? "",
      pod: pod.metadata.name,
    });
  for (const unit of manager.table.all()) {
    const { name } = objectRef("Unit", unit.name);
    const { loadState: load, warnings, error } = unit.definition;
    const { pod: link } = unit.state;
    const { node = "", pod = "" } =
      link === undefined
        ? (wanted.get(name) ?? {})
        : { node: pods.get(link.id)?.spec.nodeName, pod: podName(unit.name, link) };
    const problems = [
      ...new Set([...(error === undefined ? [] : [error]), ...(unit.state.notes ?? []), ...warnings]),
    ].slice(0, 20);
    wanted.set(name, {
      load,
      ...unit.shown,
      node,
      pod,
      warnings: problems,
      notEnforced: unit.notEnforced,
      record: recordOf(unit),
    });
  }
  const writes: ObjectWrite[] = [];
  for (const name of new Set([...stored.keys(), ...wanted.keys()])) {
    const ref = { group, kind: "Unit", name };
    const status = wanted.get(name);
    const json = JSON.stringify(status ?? null);
    const before = stored.get(name) ?? "{}";
    if (status === undefined) stored.delete(name);
    else stored.set(name, json);
    // The catalog does not keep the order of keys.
    if (json === before || isDeepStrictEqual(JSON.parse(json), JSON.parse(before))) continue;
    writes.push(
      status === undefined
        ? { type: "delete", ref }
        : put(ref, { spec: { selector: { matchLabels: selectorOf(name) } }, status }),
    );
  }
  return writes;
}
