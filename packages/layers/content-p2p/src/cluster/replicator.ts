import { type ContentHash, type NodeId, parseContentHash } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { type FieldReader, messageOf, sleepOrThrow, unlessAborted } from "@revoada/utils";
import type { ContentNode } from "../content-node.ts";
import { ContentError } from "../errors.ts";
import { encode, withStream, type MessageStream } from "../exchange/wire.ts";
import { parseValueHold } from "../large-values/reference.ts";
import { placement, type ContentMember } from "./placement.ts";
import { holdKey, type Records } from "./records.ts";

/**
 * `spread`: on any nodes; a majority of the copies must exist before a commit.
 * `voters`: on the voters first, so that a catalog value survives whatever the log survives; all copies must exist before a commit.
 */
type Policy = "spread" | "voters";

function policyOf(holds: readonly { readonly key: string }[]): Policy {
  return holds.some(({ key }) => parseValueHold(key) !== undefined) ? "voters" : "spread";
}

function storersAmong(members: readonly ContentMember[]): readonly ContentMember[] {
  return members.filter(({ isVoteOnly }) => isVoteOnly !== true);
}

/** How many nodes beyond the preferred holders are tried. */
const spareHolders = 5;
/** A commit that failed may still take effect, so the copies stay pinned this much longer. */
const unknownOutcomeMs = 30_000;

/**
 * Keeps copies of held blobs on the nodes that their placement prefers.
 *
 * It adds the stream `replicate {hash}` to the protocol: the receiver fetches the blob, answers `{}`, and pins it until the stream is closed.
 */
export class Replicator {
  readonly #node: ContentNode;
  readonly #records: Records;
  readonly #members: () => readonly ContentMember[];

  constructor(node: ContentNode, records: Records, members: () => readonly ContentMember[]) {
    this.#node = node;
    this.#records = records;
    this.#members = members;
    node.server.handle("replicate", (request, stream) => this.#serve(request, stream));
  }

  /** Copies local blobs to their holders, then runs `commit`, which must write a hold for each. No copy can be collected in between. */
  async publish<T>(hashes: readonly ContentHash[], policy: Policy, commit: () => Promise<T>): Promise<T> {
    const required = this.#required(policy);
    const { promise: released, resolve: release } = Promise.withResolvers<void>();
    try {
      for (const hash of hashes) await this.#replicate(hash, policy, required, released);
    } catch (error) {
      release();
      throw error;
    }
    const committed = commit();
    const linger = (): Promise<void> =>
      sleepOrThrow(unknownOutcomeMs, { clock: this.#node.context.clock, signal: this.#node.signal });
    void committed.then(() => undefined, linger).then(release, release);
    return committed;
  }

  /** Restores the number of copies of each held blob that this node has. Returns how many still have too few. */
  async repair(): Promise<number> {
    const held = Map.groupBy(await this.#records.list("hold/"), ({ key }) => key.split("/")[1] as ContentHash);
    const failures: unknown[] = [];
    for (const [hash, holds] of held) {
      this.#node.signal.throwIfAborted();
      if (!(await this.#node.has(hash))) continue;
      const policy = policyOf(holds);
      const holders = this.candidates(hash, policy).slice(0, this.#copies(policy));
      if ((await this.#countComplete(hash, holders)) === holders.length) continue;
      await this.#replicate(hash, policy, holders.length, Promise.resolve()).catch((error: unknown) =>
        failures.push(error),
      );
    }
    const { logger, metrics } = this.#node.context;
    metrics.gauge("revoada_content_under_replicated_blobs", failures.length);
    if (failures.length > 0) logger.warn("blobs have too few copies", { blobs: failures.length, error: failures[0] });
    return failures.length;
  }

  /**
   * True if this node must keep its copy: the blob is held, and too few nodes that precede this one in the placement have it.
   *
   * Counting only preceding nodes means that two nodes never rely on each other's copy.
   */
  async isRetained(hash: ContentHash): Promise<boolean> {
    const holds = await this.#records.list(holdKey(hash, ""));
    if (holds.length === 0) return false;
    const { transport } = this.#node.context;
    const policy = policyOf(holds);
    const order = this.candidates(hash, policy);
    const copies = this.#copies(policy);
    const position = order.indexOf(transport.localId);
    const preceding = position < 0 ? order : order.slice(0, position);
    return preceding.length < copies || (await this.#countComplete(hash, preceding)) < copies;
  }

  /** True if some node has the whole blob. Answers as soon as a likely one confirms it. */
  async isAvailable(hash: ContentHash, likely: readonly NodeId[] = []): Promise<boolean> {
    if (await this.#node.has(hash)) return true;
    const nodes = [...likely, ...this.#node.context.peers(hash).slice(0, this.#copies("voters"))];
    const { promise: confirmed, resolve } = Promise.withResolvers<boolean>();
    const answers = nodes.map(async (node) => (await this.#countComplete(hash, [node])) > 0 && resolve(true));
    void Promise.all(answers).then(() => resolve(false));
    return (await confirmed) || (await this.#node.providers(hash)).some(({ complete }) => complete);
  }

  /** The live nodes that may hold a blob, in order of preference. */
  candidates(hash: ContentHash, policy: Policy): NodeId[] {
    const members = this.#members();
    const voters = policy === "voters" ? members.filter(({ isVoter }) => isVoter) : [];
    const order = new Set([...placement(hash, voters), ...placement(hash, storersAmong(members))]);
    return [...order].slice(0, this.#copies(policy) + spareHolders);
  }

  #copies(policy: Policy): number {
    const members = this.#members();
    const voters = members.filter(({ isVoter }) => isVoter).length;
    return Math.max(1, policy === "voters" ? voters : Math.min(voters, storersAmong(members).length));
  }

  /** The copies that a commit needs. Any quorum can make those of `spread`, also one that has vote-only nodes. */
  #required(policy: Policy): number {
    if (policy === "voters") return this.#copies(policy);
    const voters = this.#members().filter(({ isVoter }) => isVoter);
    const voteOnly = voters.length - storersAmong(voters).length;
    return Math.max(1, Math.floor(voters.length / 2) + 1 - voteOnly);
  }

  async #countComplete(hash: ContentHash, nodes: readonly NodeId[]): Promise<number> {
    const answers = await Promise.all(nodes.map((node) => this.#node.askProvider(node, hash, this.#node.signal)));
    return answers.filter((answer) => answer?.complete === true).length;
  }

  async #replicate(hash: ContentHash, policy: Policy, required: number, released: Promise<void>): Promise<void> {
    const { transport } = this.#node.context;
    void released.then(this.#node.pin(hash));
    const candidates = [...new Set([...this.candidates(hash, policy), transport.localId])];
    let reason = `only ${candidates.length} nodes are alive`;
    const placeOneCopy = async (): Promise<boolean> => {
      for (let peer = candidates.shift(); peer !== undefined; peer = candidates.shift()) {
        try {
          await (peer === transport.localId ? this.#node.fetch(hash) : this.#copyTo(peer, hash, released));
          return true;
        } catch (error) {
          reason = `node ${shortId(peer)}: ${messageOf(error)}`;
        }
      }
      return false;
    };
    const stored = (await Promise.all(Array.from({ length: this.#copies(policy) }, placeOneCopy))).filter(
      Boolean,
    ).length;
    if (stored >= required) return;
    throw new ContentError("CONTENT_UNDER_REPLICATED", `stored ${stored} of ${required} required copies: ${reason}`);
  }

  /** Resolves when the peer has the blob, and leaves the stream open until `released`. */
  #copyTo(peer: NodeId, hash: ContentHash, released: Promise<void>): Promise<void> {
    const { context, signal } = this.#node;
    return new Promise((resolve, reject) => {
      withStream(context, { peer, request: { type: "replicate", hash }, signal }, async (stream) => {
        stream.clearDeadline();
        await stream.receive();
        resolve();
        await unlessAborted(released, signal);
      }).catch(reject);
    });
  }

  async #serve(request: FieldReader, stream: MessageStream): Promise<void> {
    const hash = parseContentHash(request.take("hash"));
    const unpin = this.#node.pin(hash);
    try {
      stream.clearDeadline();
      await this.#node.fetch(hash, { from: [stream.peer] });
      await stream.send(encode({}));
      await stream.finish();
    } finally {
      unpin();
    }
  }
}
