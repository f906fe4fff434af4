import {
  type CatalogEntry,
  type CatalogObject,
  type Clock,
  type ClusterNodes,
  type FabricStrategy,
  type ObjectChange,
  type ObjectWrite,
  type Random,
  type ResourceRef,
  type Revision,
  silentLogger,
} from "@revoada/fabric";
import { sessionTimings } from "@revoada/fabric/internal";
import { equalBytes } from "@revoada/utils";
import { isActiveKind } from "../contract/active-kinds.ts";
import type { ControllerWrite, WriteOutcome } from "../contract/controller-writes.ts";
import { claimKey, sessionKey } from "../contract/session.ts";
import { ClusterState } from "../core/engine/cluster-state.ts";
import type { ClusterView } from "../core/engine/cluster-view.ts";
import { Engine } from "../core/engine/engine.ts";
import { readObject } from "../core/engine/indexed.ts";
import { type Indexed, ObjectIndex } from "../core/engine/object-index.ts";
import { isPassive } from "../core/engine/passive.ts";
import type { Task } from "../core/engine/tasks.ts";
import type { EventRecord } from "../events/event-record.ts";
import { refText, valueOf } from "../helpers/objects.ts";
import { activationKey, mayHaveDormant } from "./activation.ts";
import { Members } from "./members.ts";
import { Mirror } from "./mirror.ts";
import { momentOf } from "./moment.ts";

/** These bring no pod back: a Deployment's are replaced by its ReplicaSet. Some would act wrongly on a copy that lacks the passive objects. */
const skippedControllers: ReadonlySet<string> = new Set([
  "cron-job",
  "daemon-set",
  "deployment",
  "disruption-budget",
  "endpoints",
  "events",
  "garbage",
  "image-copies",
  "namespace",
  "patience",
  "service-addresses",
]);
const budget = { maxWrites: 400, maxEvents: 0, isSpent: () => false };
const newestRevision = Number.MAX_SAFE_INTEGER as Revision;

class FailoverEngine extends Engine {
  override add(task: Task, isResync?: boolean): void {
    // The replacement of a StatefulSet's pod waits until the former ephemeral claims are collected.
    if (!skippedControllers.has(task.controller) || task.ref.kind === "PersistentVolumeClaim")
      super.add(task, isResync);
  }
}

/** An index that can take its changes back, which is much cheaper than building another. */
class UndoableIndex extends ObjectIndex {
  #originals: Map<string, { readonly ref: ResourceRef; readonly item: Indexed | undefined }> | undefined;

  override set(item: Indexed): void {
    this.#remember(item.ref);
    super.set(item);
  }

  override delete(ref: ResourceRef): void {
    this.#remember(ref);
    super.delete(ref);
  }

  /** Goes back to the content at the first call. */
  rewind(): void {
    for (const { ref, item } of this.#originals?.values() ?? []) {
      if (item === undefined) super.delete(ref);
      else super.set(item);
    }
    this.#originals = new Map();
  }

  #remember(ref: ResourceRef): void {
    if (this.#originals?.has(refText(ref)) === false) this.#originals.set(refText(ref), { ref, item: this.get(ref) });
  }
}

/** Indexes objects for any number of dry runs, one after the other. */
export function indexObjects(objects: Iterable<CatalogObject>, keys: DryRunContext["keys"]): DryRunContext["index"] {
  const index = new UndoableIndex();
  const mayBeDormant = mayHaveDormant(keys.find(({ key }) => equalBytes(key, activationKey)));
  for (const object of objects)
    if (isActiveKind(object.ref) && !isPassive(object)) index.set(readObject(object, mayBeDormant).item);
  index.rewind();
  return index;
}

/** The surroundings of a {@link ControllerDryRun}. */
export interface DryRunContext {
  readonly index: ObjectIndex & { rewind(): void };
  /** The entries of `privateCatalog(catalog, workloadKeys)`. */
  readonly keys: readonly CatalogEntry[];
  readonly strategy: Pick<FabricStrategy, "placement" | "sessions">;
  readonly nodes: ClusterNodes;
  readonly clock: Clock;
  readonly random: Random;
  /** Writes to the copy of the catalog. */
  readonly commit: (writes: readonly ObjectWrite[]) => Revision;
  readonly review: (write: ControllerWrite) => Promise<WriteOutcome>;
}

/** Runs the controllers and the scheduler without a catalog. Disposing of it restores the index. */
export class ControllerDryRun implements Disposable {
  /** The warnings that would have become Events. */
  readonly warnings: EventRecord[] = [];
  readonly #context: DryRunContext;
  readonly #state: ClusterState;
  readonly #engine: Engine;
  readonly #mirror: Mirror;

  constructor(context: DryRunContext) {
    const { index, keys, strategy, nodes, clock } = context;
    this.#context = context;
    this.#state = new ClusterState(index);
    this.#state.isDryRun = true;
    this.#state.placement = strategy.placement;
    this.#state.sessionTimings = sessionTimings(strategy.sessions);
    this.#engine = new FailoverEngine(this.#state, true);
    this.#mirror = new Mirror(this.#state, this.#engine, silentLogger, false);
    for (const entry of keys) this.#mirror.putKey(entry);
    const members = new Members(nodes);
    // Otherwise all members would count as new, and every singleton would be reconciled.
    this.#state.members = members.read(index);
    members.apply(this.#state, this.#engine, clock);
  }

  get view(): ClusterView {
    return this.#state;
  }

  /** Takes a change of the copy. Those of this run itself are skipped. */
  observe(change: ObjectChange): void {
    if (isActiveKind(change.type === "put" ? change.object.ref : change.ref)) this.#mirror.change(change);
  }

  endSession(node: string): void {
    this.#mirror.key({ type: "delete", key: sessionKey(node), modRevision: newestRevision });
    this.#state.sessionlessSinceMs.set(node, this.#context.clock.monotonicMs());
  }

  /** What an agent does once it has stopped a singleton. */
  releaseClaim(podUid: string): void {
    this.#mirror.key({ type: "delete", key: claimKey(podUid), modRevision: newestRevision });
  }

  /** Does all that is due. Resolves with the wall time of the next alarm, or `Infinity`. */
  async settle(): Promise<number> {
    const { clock, random, commit, review } = this.#context;
    const engine = this.#engine;
    const wallMs = clock.wallMs();
    engine.queueDue(wallMs);
    while (!engine.isIdle) {
      const staged = engine.settle(momentOf(wallMs, clock.monotonicMs(), random), budget);
      const revision = commit(
        staged.writes.map(({ ref, object }) =>
          object === undefined ? { type: "delete", ref } : { type: "put", ref, value: valueOf(object) },
        ),
      );
      this.warnings.push(...engine.commit(revision).filter(({ type }) => type === "Warning"));
      this.#mirror.wrote(staged, revision);
      for (const asked of engine.takeReviews()) engine.finishReview(asked, await review(asked.write), wallMs);
    }
    return engine.queueDue(wallMs);
  }

  [Symbol.dispose](): void {
    this.#context.index.rewind();
  }
}
