import { EventEmitter, once } from "node:events";
import { isDeepStrictEqual } from "node:util";
import type { CatalogObject, ObjectTransaction, ResourceRef, ServedFaceContext } from "@revoada/fabric";
import { changedRef, Informer } from "@revoada/workload/controller";
import { refOf, refText } from "@revoada/workload/internal/objects";
import {
  apiGroup,
  fullName,
  isUsable,
  type Process,
  type ProcessGroup,
  processRef,
  programRef,
  storedGroup,
  storedProcess,
} from "../objects.ts";
import { Fault } from "./fault.ts";

/** The time that a request gets to reach a worker and be reported, beyond what the process itself may take. */
const clusterTimeoutMs = 30_000;

/** This node's cached view of the processes of the whole cluster. Reads work without a quorum. */
export class ProcessTable {
  readonly informer: Informer;
  readonly #context: ServedFaceContext;
  /** Emits the `refText` of each changed object. */
  readonly #changed = new EventEmitter().setMaxListeners(0);

  constructor(context: ServedFaceContext) {
    this.#context = context;
    this.informer = new Informer(context, [{ group: apiGroup }], undefined, isUsable);
    this.informer.onChange((changes) => {
      for (const change of changes) this.#changed.emit(refText(changedRef(change)));
    });
  }

  /** Sorted by group and name. */
  all(): Process[] {
    const key = ({ spec }: Process): string => `${spec.group} ${spec.name}`;
    return this.informer
      .list({ kind: "Process" })
      .flatMap((object) => storedProcess(object) ?? [])
      .sort((a, b) => (key(a) < key(b) ? -1 : 1));
  }

  /** In the order in which they are started. Groups of equal priority keep the order in which they were added. */
  byPriority(): Process[] {
    const added = ({ spec }: Process): number => this.informer.get(programRef(spec.group))?.createRevision ?? 0;
    const priority = ({ spec }: Process): number => Number(spec.options["priority"] ?? 999);
    const groups = Map.groupBy(
      this.all().sort((a, b) => a.spec.groupPriority - b.spec.groupPriority || added(a) - added(b)),
      ({ spec }) => spec.group,
    );
    return [...groups.values()].flatMap((group) => group.sort((a, b) => priority(a) - priority(b)));
  }

  ofGroup(name: string): Process[] {
    if (this.informer.get(programRef(name)) === undefined) throw new Fault("BAD_NAME", name);
    return this.byPriority().filter(({ spec }) => spec.group === name);
  }

  /** Finds `name` or `group:name`. */
  named(name: string): Process {
    const [group = "", process = group] = name.split(/:(.*)/s);
    const found = storedProcess(this.informer.get(processRef(group, process)));
    if (found === undefined) throw new Fault("BAD_NAME", name);
    return found;
  }

  programs(): { readonly object: CatalogObject; readonly group: ProcessGroup }[] {
    return this.informer.list({ kind: "Program" }).flatMap((object) => {
      const group = storedGroup(object);
      return typeof group === "string" ? [] : { object, group };
    });
  }

  /** Writes, and waits until the cache has the result. Returns false if an expectation failed. */
  async write(transaction: ObjectTransaction): Promise<boolean> {
    const { succeeded, revision } = await this.#context.objects.write(transaction, { signal: this.#context.signal });
    if (succeeded) await this.informer.synced(revision);
    return succeeded;
  }

  /** Waits until the controller has created the processes of a group. */
  created({ name, processes }: ProcessGroup): Promise<void> {
    const wanted = processes.map((options) => ({ ref: processRef(name, options["process_name"] ?? ""), options }));
    return this.#until(
      () =>
        wanted.find(
          ({ ref, options }) => !isDeepStrictEqual(storedProcess(this.informer.get(ref))?.spec.options, options),
        )?.ref,
      0,
      () => `${name}: waiting for the controller`,
    );
  }

  /** Waits for a version of the process that satisfies `condition`. */
  async when(process: Process, extraMs: number, condition: (latest: Process) => boolean): Promise<Process> {
    const name = fullName(process.spec.group, process.spec.name);
    const latest = (): Process => {
      const found = storedProcess(this.informer.get(refOf(process)));
      if (found === undefined || found.metadata.uid !== process.metadata.uid)
        throw new Fault("FAILED", `${name} was removed or changed`);
      return found;
    };
    await this.#until(
      () => (condition(latest()) ? undefined : refOf(process)),
      extraMs,
      () => `${name}: ${latest().status.waiting ?? (latest().status.report.spawnError || "waiting for its node")}`,
    );
    return latest();
  }

  /** Waits for changes of the object that `awaited` returns, until it returns none. */
  async #until(awaited: () => ResourceRef | undefined, extraMs: number, reason: () => string): Promise<void> {
    const deadline = new AbortController();
    const cancel = this.#context.clock.schedule(clusterTimeoutMs + extraMs, () => deadline.abort());
    try {
      const signal = AbortSignal.any([deadline.signal, this.#context.signal]);
      for (let ref = awaited(); ref !== undefined; ref = awaited()) await once(this.#changed, refText(ref), { signal });
    } catch (error) {
      throw deadline.signal.aborted
        ? new Fault("FAILED", `${reason()} (timed out, the request stays in effect)`)
        : error;
    } finally {
      cancel();
    }
  }
}
