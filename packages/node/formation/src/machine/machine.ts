import {
  type AppliedEntry,
  type ApplyContext,
  type Attestor,
  type ClusterId,
  type Configuration,
  InvariantError,
  type LogIndex,
  type MachinePosition,
  type MachineSnapshot,
  type MachineStore,
  type ResultDetail,
  type StateMachine,
  type StoreReader,
  type StoreTransaction,
  type SubCommand,
  type SubMachine,
  type Term,
} from "@revoada/fabric";
import { textKey } from "../codec.ts";
import { type CatalogKind, isCatalogKind, type CommandKind, isHashMarker, openEnvelope } from "./envelope.ts";
import { FormationMachine } from "./formation-machine.ts";
import { MachineRefusal } from "./result.ts";
import { applySkip } from "./skip.ts";
import { hashTrees, SnapshotReader, writeSnapshot } from "./snapshot.ts";
import { decodePosition, encodePosition } from "./state-codec.ts";
import { TokenMachine } from "./token-machine.ts";
import { trees } from "./trees.ts";

const positionKey = textKey("position");
const origin: MachinePosition = { index: 0 as LogIndex, term: 0 as Term };

export interface ClusterMachineOptions {
  readonly store: MachineStore;
  readonly attestor: Attestor;
  readonly clusterId: ClusterId;
  /** The catalog's sub-machine. */
  readonly catalog: SubMachine;
}

/** A state hash and the log index that it is of: hashes are compared at one index only. */
export interface StateHash {
  readonly appliedIndex: LogIndex;
  readonly hash: string;
}

/**
 * The one machine: a versioned envelope routed to sub-machines that all write in one transaction with the applied index and the
 * configuration, so that no crash can split them.
 *
 * @internal
 */
export class ClusterMachine implements StateMachine<Uint8Array, Uint8Array> {
  readonly formation: FormationMachine;
  readonly durable: boolean;
  readonly #store: MachineStore;
  readonly #clusterId: ClusterId;
  readonly #tokens = new TokenMachine();
  readonly #catalog: SubMachine;
  readonly #listeners = new Set<() => void>();
  readonly #markerListeners = new Set<() => void>();
  #position: MachinePosition = origin;
  #flushed: LogIndex = origin.index;

  constructor(options: ClusterMachineOptions) {
    this.#store = options.store;
    this.#clusterId = options.clusterId;
    this.#catalog = options.catalog;
    this.durable = options.store.durable;
    this.formation = new FormationMachine(options.attestor);
    this.#reload();
    this.#refuseOtherCluster();
    // State loaded from a durable store at startup is already flushed.
    if (this.durable) this.#flushed = this.#position.index;
  }

  /** Calls `listener` after each applied batch and each restored snapshot, until the returned function is called. */
  onApplied(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Calls `listener` when a hash marker is the last applied entry, until the returned function is called. */
  onHashMarker(listener: () => void): () => void {
    this.#markerListeners.add(listener);
    return () => this.#markerListeners.delete(listener);
  }

  position(): MachinePosition {
    return this.#position;
  }

  flushedIndex(): LogIndex {
    return this.#flushed;
  }

  async flush(): Promise<void> {
    const { index } = this.#position;
    await this.#store.flush();
    if (this.durable && index > this.#flushed) this.#flushed = index;
  }

  apply(
    entries: readonly AppliedEntry<Uint8Array>[],
    detail: ResultDetail = "full",
    isOverdue?: () => boolean,
  ): readonly (Uint8Array | undefined)[] {
    // Replicas batch differently, so a transaction must end at the marker.
    const end = 1 + entries.findLastIndex((entry) => entry.kind === "command" && isHashMarker(entry.command));
    if (end === 0) return this.#applyBatch(entries, detail, isOverdue);
    const results = this.#applyBatch(entries.slice(0, end), detail, isOverdue);
    if (results.length < end) return results;
    for (const listener of this.#markerListeners) listener();
    return end === entries.length ? results : [...results, ...this.#applyBatch(entries.slice(end), detail, isOverdue)];
  }

  #applyBatch(
    entries: readonly AppliedEntry<Uint8Array>[],
    detail: ResultDetail,
    isOverdue: (() => boolean) | undefined,
  ): readonly (Uint8Array | undefined)[] {
    let position = positionAfter(this.#position, entries);
    let results: readonly (Uint8Array | undefined)[];
    try {
      results = this.#store.transact((transaction) => {
        const applied = this.#applyEntries(transaction, entries, detail, isOverdue);
        if (applied.length < entries.length) position = positionAfter(this.#position, entries.slice(0, applied.length));
        transaction.put(trees.position, positionKey, encodePosition(position));
        return applied;
      });
    } catch (error) {
      // The transaction was rolled back, so the caches of the sub-machines must be dropped.
      this.#reload();
      throw error;
    }
    this.#position = position;
    for (const machine of this.#machines()) machine.committed();
    this.#announce();
    return results;
  }

  async snapshot(): Promise<MachineSnapshot> {
    const view = this.#store.view();
    const usesAdded = this.#catalog.addedTrees?.some((tree) => [...view.range(tree, { limit: 1 })].length > 0) === true;
    return {
      position: storedPosition(view),
      chunks: () => writeSnapshot(view, this.#clusterId, usesAdded ? this.#replicated() : this.#earlierTrees()),
      dispose: () => view.dispose(),
    };
  }

  async restore(position: MachinePosition, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const replacement = await this.#store.replace();
    try {
      const reader = new SnapshotReader(replacement, this.#clusterId, this.#replicated(), this.#earlierTrees());
      for await (const chunk of chunks) {
        reader.push(chunk);
        await replacement.drained();
      }
      reader.finish();
      replacement.put(trees.position, positionKey, encodePosition(position));
      await replacement.commit();
    } catch (error) {
      await replacement.abandon();
      throw error;
    }
    this.#reload();
    await this.flush();
    this.#announce();
  }

  /** The hash of everything replicated, at the index that was applied when this was called. */
  async stateHash(): Promise<StateHash> {
    const view = this.#store.view();
    try {
      return { appliedIndex: storedPosition(view).index, hash: await hashTrees(view, this.#replicated()) };
    } finally {
      view.dispose();
    }
  }

  /** Passes each run of catalog commands to the catalog at once. */
  #applyEntries(
    transaction: StoreTransaction,
    entries: readonly AppliedEntry<Uint8Array>[],
    detail: ResultDetail,
    isOverdue: (() => boolean) | undefined,
  ): readonly (Uint8Array | undefined)[] {
    const results: (Uint8Array | undefined)[] = [];
    let { configuration } = this.#position;
    let run: SubCommand[] = [];
    const endRun = (): void => {
      if (run.length === 0) return;
      const applied =
        this.#catalog.applyAll?.(transaction, run, detail) ??
        run.map(({ command, context }) => this.#catalog.apply(transaction, command, context));
      for (let at = 0; at < run.length; at++) results.push(applied[at]);
      run = [];
    };
    for (const entry of entries) {
      if (entry.kind !== "command") {
        endRun();
        if (entry.kind === "configuration") configuration = entry.configuration;
        results.push(undefined);
        continue;
      }
      const { kind, body } = openEnvelope(entry.command);
      const context = this.#contextOf(entry, kind);
      if (isCatalogKind(kind)) run.push({ command: body, context });
      else {
        endRun();
        results.push(this.#route(transaction, kind, { command: body, context }, configuration));
      }
      // A few bytes from a client of a key space can cover a long range.
      if ((kind !== "spaces" && kind !== "spaceTrees") || isOverdue === undefined) continue;
      endRun();
      if (isOverdue()) break;
    }
    endRun();
    return results;
  }

  #contextOf({ index, term }: AppliedEntry<Uint8Array>, kind: CommandKind): ApplyContext {
    const state = this.formation.state;
    return {
      clusterId: this.#clusterId,
      index,
      term,
      timeMs: state?.timeMs ?? 0,
      writable: state?.formed ?? false,
      trustsHints: kind === "hints",
    };
  }

  #route(
    transaction: StoreTransaction,
    kind: Exclude<CommandKind, CatalogKind>,
    { command: body, context }: SubCommand,
    configuration: Configuration | undefined,
  ): Uint8Array {
    switch (kind) {
      case "genesis":
        return this.formation.applyGenesis(transaction, body, this.#clusterId);
      case "formation":
        return this.formation.apply(transaction, body, context, configuration);
      case "decided":
        return this.formation.applyDecided(transaction, body, context, configuration);
      case "seal":
        return this.formation.applySeal(transaction, body);
      case "cosignature":
        return this.formation.applyCosignature(transaction, body);
      case "order":
        return this.formation.applyOrder(transaction, body, context);
      case "drop":
        return this.formation.applyDrop(transaction, body);
      case "name":
        return this.formation.applyName(transaction, body);
      case "rights":
        return this.formation.applyRights(transaction, body);
      case "clusterVersion":
        return this.formation.applyVersion(transaction, body);
      case "token":
        return this.#tokens.apply(transaction, body, context);
      case "skip":
        return applySkip(transaction, this.#catalog);
      case "timedSkip":
        return applySkip(transaction, this.#catalog, body);
    }
  }

  #machines(): readonly SubMachine[] {
    return [this.formation, this.#tokens, this.#catalog];
  }

  #replicated(): readonly string[] {
    return this.#machines().flatMap((machine) => machine.trees);
  }

  /** The trees that every release has. The catalog's come last, so each keeps its number. */
  #earlierTrees(): readonly string[] {
    return this.#replicated().filter((tree) => this.#catalog.addedTrees?.includes(tree) !== true);
  }

  #reload(): void {
    this.#position = storedPosition(this.#store);
    for (const machine of this.#machines()) machine.restored(this.#store);
  }

  /** A store that was filled for another cluster would vote and answer with that cluster's state. */
  #refuseOtherCluster(): void {
    const found = this.formation.state?.genesis.clusterId;
    if (found === undefined || found === this.#clusterId) return;
    throw new MachineRefusal("CLUSTER_OTHER_GENESIS", `the store holds cluster ${found}, expected ${this.#clusterId}`);
  }

  #announce(): void {
    for (const listener of this.#listeners) listener();
  }
}

function positionAfter(position: MachinePosition, entries: readonly AppliedEntry<Uint8Array>[]): MachinePosition {
  let { index, term, configuration } = position;
  for (const entry of entries) {
    if (entry.index !== index + 1) throw new InvariantError(`entry ${entry.index} cannot be applied behind ${index}`);
    ({ index, term } = entry);
    if (entry.kind === "configuration") configuration = entry.configuration;
  }
  return configuration === undefined ? { index, term } : { index, term, configuration };
}

function storedPosition(store: StoreReader): MachinePosition {
  const bytes = store.get(trees.position, positionKey);
  return bytes === undefined ? origin : (decodePosition(bytes) as MachinePosition);
}
