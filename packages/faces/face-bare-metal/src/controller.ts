/**
 * Keeps one Process for each process of a Program and one Pod for each Process, and feeds the event listeners.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
import { isDeepStrictEqual } from "node:util";
import type { CatalogObject, ObjectChange, ObjectWrite } from "@revoada/fabric";
import {
  admissionSelectors,
  admitFacePod,
  type FaceControllerContext,
  Informer,
  WorkQueue,
} from "@revoada/workload/controller";
import { cachedLister, InvalidObjects, isDecodable, usableObject, uuidOf } from "@revoada/workload/internal/controller";
import { afterDeletion, controllerOf, isPodFinished, timestamp } from "@revoada/workload/internal/objects";
import { objectOf, type Pod } from "@revoada/workload/objects";
import type { Options } from "./config/ini.ts";
import { processConfig } from "./config/process-config.ts";
import { EventDispatcher } from "./events/dispatcher.ts";
import {
  apiGroup,
  apiVersion,
  isUsable,
  podNamespace,
  type Process,
  type ProcessGroup,
  processRef,
  type Program,
  programRef,
  put,
  remove,
  storedGroup,
  storedProcess,
} from "./objects.ts";
import { newPod, statusFromPod, withRequest } from "./process/pod.ts";
import { initialReport } from "./process/state.ts";

const conflictRetryMs = 100;
const admissionRetryMs = 2_000;

/** Starts the controller. It stops when the context's signal aborts. */
export async function start(context: FaceControllerContext): Promise<void> {
  const invalid = new InvalidObjects(context, "supervisor-controller");
  const selectors = [{ group: apiGroup }, ...admissionSelectors(podNamespace)];
  const informer = new Informer(context, selectors, undefined, (object) => isUsable(object, invalid));
  const controller = new Controller(context, informer);
  const events = new EventDispatcher(context, informer);
  informer.onChange((changes) => {
    for (const change of changes) controller.notice(change);
    events.notice(changes);
  });
  await informer.synced();
}

class Controller {
  readonly #context: FaceControllerContext;
  readonly #informer: Informer;
  readonly #programs: WorkQueue;
  readonly #processes: WorkQueue;
  readonly #podsOf: (process: string) => readonly CatalogObject[];
  readonly #processesOf: (program: string) => readonly CatalogObject[];

  constructor(context: FaceControllerContext, informer: Informer) {
    this.#context = context;
    this.#informer = informer;
    this.#podsOf = informer.groupBy(owningProcess);
    this.#processesOf = informer.groupBy(owningProgram);
    this.#programs = new WorkQueue(context, (name) => this.#write(this.#planProgram(name)));
    this.#processes = new WorkQueue(context, async (name) => {
      const delayMs = await this.#write(this.#planProcess(name));
      const isRefused = this.#process(name) !== undefined && this.#podsOf(name).length === 0;
      return delayMs ?? (isRefused ? admissionRetryMs : undefined);
    });
  }

  notice(change: ObjectChange): void {
    const object = change.type === "put" ? change.object : change.previous;
    if (object === undefined) return;
    if (object.ref.kind === "Program") this.#programs.add(object.ref.name);
    for (const process of owningProcess(object)) this.#processes.add(process);
    for (const program of owningProgram(object)) {
      this.#processes.add(object.ref.name);
      if (change.type === "delete" || change.previous === undefined) this.#programs.add(program);
    }
  }

  /** A process whose options changed is replaced. An invalid Program leaves its processes as they are. */
  #planProgram(name: string): ObjectWrite[] {
    const stored = this.#informer.get({ group: apiGroup, kind: "Program", name });
    if (stored !== undefined && !isDecodable(stored)) return [];
    const group = stored && storedGroup(stored);
    const writes =
      stored === undefined ? [] : recordError(objectOf<Program>(stored), typeof group === "string" ? group : undefined);
    if (typeof group === "string") return writes;
    const surplus = new Map(this.#processesOf(name).map((object) => [object.ref.name, objectOf<Process>(object)]));
    for (const wanted of group?.processes.map((options) => this.#newProcess(group, options)) ?? []) {
      const current = surplus.get(wanted.metadata.name);
      surplus.delete(wanted.metadata.name);
      if (!isDeepStrictEqual({ ...current?.spec, request: wanted.spec.request }, wanted.spec)) writes.push(put(wanted));
    }
    return [...writes, ...surplus.values().map(remove)];
  }

  #newProcess(group: ProcessGroup, options: Options): Process {
    const { name, autostart } = processConfig(options);
    return {
      apiVersion,
      kind: "Process",
      metadata: {
        name: processRef(group.name, name).name,
        uid: this.#uid(),
        creationTimestamp: timestamp(this.#context.clock.wallMs()),
      },
      spec: {
        group: group.name,
        groupPriority: group.priority,
        name,
        options,
        request: { serial: 1, action: autostart ? "start" : "stop" },
      },
      status: { report: initialReport, waiting: "waiting for a pod" },
    };
  }

  /** A new pod is created only after the previous one is gone, so that their ports and files do not collide. */
  #planProcess(name: string): ObjectWrite[] {
    const nowMs = this.#context.clock.wallMs();
    const process = this.#process(name);
    const pods = this.#podsOf(name).map((object) => usableObject<Pod>(object));
    const current = pods.find((pod) => controllerOf(pod)?.uid === process?.metadata.uid && !isPodFinished(pod));
    const writes = pods.flatMap((pod) => {
      const next = pod === current && process !== undefined ? withRequest(pod, process) : afterDeletion(pod, nowMs);
      if (next === pod) return [];
      return next === undefined ? remove(pod) : put(next);
    });
    if (process === undefined) return writes;
    if (pods.length > 0) return [...writes, ...putStatus(process, statusFromPod(process, current))];
    const verdict = admitFacePod(newPod(process, this.#uid(), nowMs), cachedLister(this.#informer));
    if ("refusal" in verdict) return putStatus(process, { report: process.status.report, waiting: verdict.refusal });
    const updated: Process = { ...process, status: statusFromPod(process, verdict.pod) };
    // Writing the Process with its new pod makes a repeated creation fail on the Process's revision.
    return [verdict.pod, updated, ...verdict.quotas].map(put);
  }

  #process(name: string): Process | undefined {
    return storedProcess(this.#informer.get({ group: apiGroup, kind: "Process", name }));
  }

  /** Writes if the objects are as cached. Returns a delay to ask for another attempt. */
  async #write(writes: readonly ObjectWrite[]): Promise<number | undefined> {
    if (writes.length === 0) return undefined;
    const expect = writes.map(({ ref }) => ({ ref, revision: this.#informer.revisionOf(ref) }));
    const { succeeded, revision } = await this.#context.objects.write(
      { expect, writes },
      { signal: this.#context.signal },
    );
    if (!succeeded) return conflictRetryMs;
    await this.#informer.synced(revision);
    return undefined;
  }

  #uid(): string {
    return uuidOf(this.#context.random.bytes(16));
  }
}

/** The name of a pod's Process, if it has one. */
function owningProcess(object: CatalogObject): readonly string[] {
  if (object.ref.kind !== "Pod") return [];
  const owner = controllerOf(usableObject<Pod>(object));
  return owner?.apiVersion === apiVersion ? [owner.name] : [];
}

/** The name of a valid Process's Program. */
function owningProgram(object: CatalogObject): readonly string[] {
  const process = storedProcess(object);
  return process === undefined ? [] : [programRef(process.spec.group).name];
}

function recordError({ status, ...program }: Program, error: string | undefined): ObjectWrite[] {
  const updated: Program = error === undefined ? program : { ...program, status: { error } };
  return status?.error === error ? [] : [put(updated)];
}

function putStatus(process: Process, status: Process["status"]): ObjectWrite[] {
  const updated: Process = { ...process, status };
  return isDeepStrictEqual(status, process.status) ? [] : [put(updated)];
}
