import {
  isFabricError,
  type KeySpace,
  type NodeId,
  type ServedFaceContext,
  type SpaceEntry,
  type SpaceOutcome,
  type SpacePage,
  type SpaceQuery,
  type SpaceReadOptions,
  type SpaceStatus,
  type SpaceTransaction,
} from "@revoada/fabric";
import { ignore, keyAfter, waitAtMost, whenAborted } from "@revoada/utils";
import { type Int64, int64 } from "../core/int64.ts";
import { type Capacity, capacityOf, pageBytes, pageEntries } from "../core/limits.ts";
import type { Header } from "../core/messages.ts";
import { errors } from "../core/status.ts";
import { Compaction } from "./compaction.ts";
import { LeaseRights } from "./lease-rights.ts";
import { Semaphore } from "./semaphore.ts";

export const stale: SpaceReadOptions = { consistency: "stale" };
const termAgeMs = 1_000;
/** Bounds the pages that are on their way from the node. */
const maxReads = 128;
/** Without a quorum each read takes its whole timeout, so a full queue would take minutes. */
const maxQueuedMs = 3_000;
const catchUpMs = 1_000;

/** The id of a node or cluster as etcd's 64 bits. In hexadecimal, it begins as Revoada's does. */
export function shortId(id: string): Int64 {
  return int64(BigInt(`0x${id.slice(0, 16)}`));
}

/** The key space with what etcd adds to it: headers, a quota and compaction. */
export class Store {
  readonly context: ServedFaceContext;
  readonly space: KeySpace;
  readonly compaction: Compaction;
  readonly leaseRights: LeaseRights;
  readonly capacity: Capacity;
  readonly quotaBytes: number;
  readonly memberId: Int64;
  readonly #clusterId: Int64;
  readonly #reads = new Semaphore(maxReads);
  /** Apart from the others, which may all wait for a quorum. */
  readonly #staleReads = new Semaphore(maxReads);
  #term: number;
  #termRead: { readonly atMs: number; readonly leader: NodeId | undefined } | undefined;
  /** The highest revision that a client was told. This replica may be behind it. */
  #revision = 1;

  constructor(context: ServedFaceContext, space: KeySpace, { log }: SpaceStatus, quotaBytes: number) {
    const { clusterId = "1", term = 1 } = log ?? {};
    this.context = context;
    this.space = space;
    this.compaction = new Compaction(context.keys, space);
    this.capacity = capacityOf(context);
    this.leaseRights = new LeaseRights(space, context.clock);
    this.quotaBytes = quotaBytes;
    this.memberId = shortId(context.node.id);
    this.#clusterId = shortId(clusterId);
    this.#term = term;
    whenAborted(
      context.signal,
      context.nodes.onChange(() => this.#followTerm()),
    );
  }

  header(revision: number): Header {
    this.#followTerm();
    this.#revision = Math.max(this.#revision, revision);
    return { clusterId: this.#clusterId, memberId: this.memberId, revision, raftTerm: this.#term };
  }

  /** By default it needs no quorum. */
  async status(options: SpaceReadOptions = stale): Promise<SpaceStatus> {
    const status = await this.space.status(options);
    this.#term = Math.max(this.#term, status.log?.term ?? 0);
    return { ...status, revision: Math.max(status.revision, this.#revision) };
  }

  async currentHeader(): Promise<Header> {
    return this.header((await this.status()).revision);
  }

  /** A write over a range may have to wait for an earlier deletion. `signal` keeps it from taking effect long after its client has left. */
  txn(transaction: SpaceTransaction, signal?: AbortSignal): Promise<SpaceOutcome> {
    return this.space.txn(transaction, { quotaBytes: this.quotaBytes, inPages: true, ...(signal && { signal }) });
  }

  /** For a transaction that only reads. */
  serializableTxn(transaction: SpaceTransaction): Promise<SpaceOutcome> {
    return this.#readLocally((consistency) => this.space.txn(transaction, { consistency, inPages: true }));
  }

  /** The first page of a range. `limit` may be infinite. */
  page(query: SpaceQuery, options?: SpaceReadOptions): Promise<SpacePage> {
    const bounded = { ...query, limit: Math.min(query.limit ?? Infinity, pageEntries), maxBytes: pageBytes };
    if (options?.consistency !== "stale") return this.#read(bounded, options);
    return this.#readLocally((consistency) => this.#read(bounded, { ...options, consistency }), query.revision);
  }

  #read(query: SpaceQuery, options: SpaceReadOptions | undefined): Promise<SpacePage> {
    const { clock } = this.context;
    const deadlineMs = clock.monotonicMs() + maxQueuedMs;
    return (options?.consistency === "stale" ? this.#staleReads : this.#reads).run(() =>
      clock.monotonicMs() > deadlineMs ? Promise.reject(errors.timeout) : this.space.range(query, options),
    );
  }

  /**
   * A follower acknowledges a write before its replica has it; a member of etcd does not. So a replica that is behind this node's answers first
   * catches up, unless there is no quorum.
   */
  async #readLocally<Answer extends { readonly revision: number }>(
    read: (consistency: "stale" | "linearizable") => Promise<Answer>,
    revision = 0,
  ): Promise<Answer> {
    const told = this.#revision;
    try {
      const answer = await read("stale");
      if (answer.revision >= told || this.context.nodes.leader() === undefined) return answer;
      return (
        (await waitAtMost(catchUpMs, read("linearizable"), this.context).catch(ignore("the stale answer is used"))) ??
        answer
      );
    } catch (error) {
      if (isFabricError(error, "CATALOG_FUTURE_REVISION") && revision <= told) return read("linearizable");
      throw error;
    }
  }

  /** The pages after `first`, at the same revision. */
  async *pagesAfter(
    first: SpacePage,
    query: SpaceQuery,
    options: SpaceReadOptions,
  ): AsyncGenerator<readonly SpaceEntry[]> {
    const { revision = first.revision } = query;
    let page = first;
    let limit = query.limit ?? Infinity;
    for (;;) {
      const last = page.entries.at(-1);
      limit -= page.entries.length;
      if (last === undefined || !page.more || limit <= 0) return;
      options.signal?.throwIfAborted();
      page = await this.page({ ...query, key: keyAfter(last.key), revision, limit, count: false }, options);
      yield page.entries;
    }
  }

  #followTerm(): void {
    const atMs = this.context.clock.monotonicMs();
    const leader = this.context.nodes.leader();
    const last = this.#termRead;
    if (last !== undefined && last.leader === leader && atMs - last.atMs < termAgeMs) return;
    this.#termRead = { atMs, leader };
    this.status().catch((error: unknown) => this.context.logger.debug("failed to read the term", { error }));
  }
}
