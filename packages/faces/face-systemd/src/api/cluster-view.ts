import { EventEmitter, once } from "node:events";
import type { ObjectChange, ObjectWrite, ServedFaceContext } from "@revoada/fabric";
import { ignore, retry } from "@revoada/utils";
import { changedRef, Informer } from "@revoada/workload/controller";
import { storedFault } from "@revoada/workload/internal/controller";
import { valueOf } from "@revoada/workload/internal/objects";
import { relayTo } from "../controller/pods.ts";
import { busError, CallError } from "../core/errors.ts";
import type { ManagerState } from "../core/machine.ts";
import { initialState, type Notice } from "../core/manager.ts";
import type { QueuedJob, Request } from "../core/requests.ts";
import { UnitTable } from "../core/unit-table.ts";
import type { Unit } from "../core/unit.ts";
import { fileObject, fileRef, group, objectRef } from "../names.ts";
import { ShimChannel } from "../shim/channel.ts";
import {
  catchUp,
  managerRef,
  type ManagerStatus,
  put,
  readFiles,
  type Reply,
  statusOf,
  touchesFiles,
  unitOf,
  type UnitStatus,
} from "../store.ts";
import { ownFault } from "../stored-shapes.ts";
import { FileSet } from "../unit-file/file-set.ts";
import type { FileChange } from "../unit-file/install.ts";
import type { FileMirror } from "./file-mirror.ts";

/** Below the 25 s after which D-Bus clients give up. */
const requestTimeoutMs = 20_000;
const readTimeoutMs = 3000;

/** What one transaction changed. */
export interface Update {
  readonly before: UnitTable;
  readonly notices: readonly Notice[];
  readonly haveLinksChanged: boolean;
  /** Notices were missed, because the watch had to start over. */
  readonly hasGap: boolean;
}

/** This node's read-only copy of the manager's state, and the way to send requests to the manager. */
export class ClusterView extends EventEmitter<{ update: [Update] }> {
  readonly context: ServedFaceContext;
  readonly mirror: FileMirror;
  table: UnitTable = new UnitTable(new FileSet());
  state: ManagerState = initialState(0);
  readonly #informer: Informer;
  /** By object name. */
  readonly #units = new Map<string, Unit>();
  readonly #pending = new Map<string, (reply: Reply) => void>();
  readonly #leaving = new Set<string>();
  #serial: number | undefined;

  constructor(context: ServedFaceContext, mirror: FileMirror) {
    super();
    this.setMaxListeners(0);
    this.context = context;
    this.mirror = mirror;
    this.#informer = new Informer(
      context,
      [{ group }],
      undefined,
      (object) => storedFault(object, ownFault) === undefined,
    );
    this.#informer.onChange((changes) => this.#apply(changes));
  }

  /** Undefined before the first list. */
  get revision(): number | undefined {
    return this.#informer.revision < 0 ? undefined : this.#informer.revision;
  }

  /** Waits for the writes that were committed before the call, on any node. Rejects without a quorum. */
  async catchUp(): Promise<void> {
    await catchUp(this.context.objects, this.#informer);
  }

  /**
   * Waits briefly until the matching units have no commands under way.
   *
   * systemd forks and signals before it answers the next call, and scripts rely on that.
   */
  async settled(matches: (name: string) => boolean): Promise<void> {
    const isChanging = ({ isBusy, state }: Unit): boolean =>
      (isBusy && state.pod?.isUnplaced !== true) || state.refs.some((client) => this.#leaving.has(client));
    await this.#until(readTimeoutMs, () => !this.table.all().some((unit) => isChanging(unit) && matches(unit.name)));
  }

  /** A unit as it is loaded, or as it would be, with the table that has its dependencies. */
  peek(name: string): { readonly table: UnitTable; readonly unit: Unit } {
    const unit = this.table.get(name);
    if (unit !== undefined) return { table: this.table, unit };
    const table = this.table.copy();
    return { table, unit: table.load(name) };
  }

  placementOf(unit: Unit): Pick<UnitStatus, "node" | "pod"> {
    return statusOf<UnitStatus>(this.#informer.get(objectRef("Unit", unit.name))) ?? { node: "", pod: "" };
  }

  /** The pid and command line of each process of a unit. */
  async processes(unit: Unit): Promise<[number, string][]> {
    if (unit.state.pod?.hasProcesses !== true || unit.state.pod.outage !== undefined) return [];
    const { node, pod } = this.placementOf(unit);
    const signal = AbortSignal.timeout(readTimeoutMs);
    const channel = new ShimChannel(await relayTo(this.context, node, pod)(signal));
    try {
      const text = await Promise.race([channel.query("processes"), once(signal, "abort").then(() => "")]);
      return [...(text ?? "").matchAll(/^(\d+) (.*)$/gm)].map(([, pid, command = ""]) => [Number(pid), command.trim()]);
    } finally {
      await channel.close();
    }
  }

  /** Has the manager execute a request. `onJobs` is called before the notices about those jobs are emitted. */
  async request(request: Request, onJobs?: (jobs: readonly QueuedJob[]) => void): Promise<readonly QueuedJob[]> {
    const { objects, random } = this.context;
    const ref = objectRef("UnitRequest", random.bytes(12).toHex());
    const replies: Reply[] = [];
    this.#pending.set(ref.name, (reply) => {
      replies.push(reply);
      if ("jobs" in reply) onJobs?.(reply.jobs);
    });
    try {
      await objects.write({ writes: [put(ref, { spec: request })] });
      await this.#until(requestTimeoutMs, () => replies.length > 0);
      if (replies.length === 0) await objects.write({ writes: [{ type: "delete", ref }] });
    } finally {
      this.#pending.delete(ref.name);
    }
    const [reply] = replies;
    if (reply === undefined)
      throw busError("Timeout", "The cluster's unit manager did not answer. See 'revoada status'.");
    if ("error" in reply) throw new CallError(reply.error, reply.message);
    return reply.jobs;
  }

  /** Drops the references of a client that has gone. */
  disconnect(client: string): void {
    this.#leaving.add(client);
    const dropped = retry("failed to release units", this.context, () => this.request({ op: "disconnect", client }));
    void dropped.then(() => this.#leaving.delete(client));
  }

  /** Applies changes in one transaction. The last change of a path wins. */
  async changeFiles(changes: readonly FileChange[]): Promise<void> {
    const writes = [...new Map(changes.map(({ path, entry }) => [path, entry]))].map(([path, entry]): ObjectWrite =>
      entry === undefined
        ? { type: "delete", ref: fileRef(path) }
        : { type: "put", ref: fileRef(path), value: valueOf(fileObject(path, entry)) },
    );
    if (writes.length === 0) return;
    await this.context.objects.write({ writes });
    await this.catchUp();
  }

  async #until(timeoutMs: number, isDone: () => boolean): Promise<void> {
    if (isDone()) return;
    const signal = AbortSignal.timeout(timeoutMs);
    while (!isDone() && !signal.aborted)
      await once(this, "update", { signal }).catch(ignore("the timeout ends the loop"));
  }

  #apply(changes: readonly ObjectChange[]): void {
    const before = this.table;
    const refs = changes.map(changedRef);
    if (refs.every(({ kind }) => kind === "UnitRequest")) return;
    for (const ref of refs.filter(({ kind }) => kind === "Unit")) {
      const unit = unitOf(this.#informer.get(ref));
      if (unit === undefined) this.#units.delete(ref.name);
      else this.#units.set(ref.name, unit);
    }
    this.table = new UnitTable(touchesFiles(changes) ? readFiles(this.#informer) : before.files, this.#units.values());
    this.#updateMirror();
    const status = refs.some(({ kind }) => kind === managerRef.kind)
      ? statusOf<ManagerStatus>(this.#informer.get(managerRef))
      : undefined;
    const hasGap = status !== undefined && this.#serial !== undefined && status.serial !== this.#serial + 1;
    this.#serial = status?.serial ?? this.#serial;
    this.state = status?.state ?? this.state;
    for (const [name, reply] of Object.entries(status?.replies ?? {})) this.#pending.get(name)?.(reply);
    const haveLinksChanged = touchesFiles(changes) && configPaths(before.files) !== configPaths(this.table.files);
    this.emit("update", { before, notices: status?.notices ?? [], haveLinksChanged, hasGap });
  }

  #updateMirror(): void {
    const texts = new Map<string, string>();
    for (const [path, entry] of this.table.files.entries) if (entry.text !== undefined) texts.set(path, entry.text);
    for (const { source } of this.#units.values())
      for (const { path, text } of source.files) if (/^(transient|builtin)\//.test(path)) texts.set(path, text);
    this.mirror.update(texts);
  }
}

function configPaths(files: FileSet): string {
  return [...files.entries.keys()].filter((path) => !path.startsWith("lib/")).join("\n");
}

/** The state of one bus connection. */
export interface Client {
  readonly view: ClusterView;
  /** Unique in the cluster. */
  readonly name: string;
  readonly connectedMs: number;
  /** The jobs that the client asked for. It gets their signals without subscribing. */
  readonly jobs: Set<number>;
  isSubscribed: boolean;
  hasReferences: boolean;
}
