import {
  type Clock,
  type Formation,
  isFabricError,
  type Logger,
  type Membership,
  type NodeId,
  replicasOf,
  type Transport,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { alignedDelayMs, encodePaths, ignore, pathsKey, type ProbeOutcome } from "@revoada/utils";
import { publishKey } from "../gossip-keys.ts";
import { protocols } from "../protocols.ts";

export interface PathProbesOptions {
  readonly transport: Pick<Transport, "localId" | "request" | "handle" | "probe">;
  readonly membership: Pick<Membership, "view" | "set">;
  readonly formation: () => Formation;
  /** How long gossip suspects a silent node before it holds it dead. */
  readonly suspicionMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

const intervalMs = 3_000;
const answerTimeoutMs = 2_500;
/** Counted in probes, so that a pause of this process is no failure. */
const minFailedProbes = 4;
/** More than a jumbo frame holds. */
const fullSizeBytes = 9_216;
const probesPerFullSize = 10;
/** Longer than the transport takes to close a connection on which nothing arrives. */
const fullSizeTimeoutMs = 15_000;
const failedFullSizeProbes = 3;

/** What is known of the path to one start of another voter. */
interface Path {
  readonly generation: number | undefined;
  /** Undefined while it is not known. */
  outcome: ProbeOutcome | undefined;
  isAnswering: boolean;
  /** The probes that have failed in a row while the path was to blame. */
  failures: number;
  /** Undefined until a full-size request has passed or failed. */
  fullSizeFailures: number | undefined;
  probesUntilFullSize: number;
  isFullSizePending: boolean;
}

/**
 * While this node votes, it sends requests to each other voter and gossips the results. Gossip's own verdicts cannot show a cut pair, because any
 * node that hears a suspect keeps it alive.
 */
export class PathProbes {
  readonly #options: PathProbesOptions;
  readonly #abort = new AbortController();
  readonly #withdrawals: readonly (() => void)[];
  #paths = new Map<NodeId, Path>();
  #cancelRound: (() => void) | undefined;

  constructor(options: PathProbesOptions) {
    this.#options = options;
    this.#withdrawals = [protocols.path, protocols.fullSizePath].map((protocol) =>
      options.transport.handle(protocol, { onRequest: async () => new Uint8Array() }),
    );
  }

  start(): void {
    const { clock } = this.#options;
    this.#cancelRound = clock.schedule(alignedDelayMs(intervalMs, clock), () => this.start());
    this.#followVoters();
    this.#publish();
    for (const [id, path] of this.#paths) void this.#probe(id, path).then(() => this.#publish());
  }

  stop(): void {
    this.#abort.abort();
    this.#cancelRound?.();
    for (const withdraw of this.#withdrawals) withdraw();
  }

  #followVoters(): void {
    const { transport, membership, formation } = this.#options;
    const voters = replicasOf(formation(), "voter");
    const others = voters.includes(transport.localId) ? voters.filter((id) => id !== transport.localId) : [];
    const { members } = membership.view();
    const pathTo = (id: NodeId): Path => {
      const generation = members.get(id)?.generation;
      const known = this.#paths.get(id);
      if (known !== undefined && known.generation === generation) return known;
      return {
        generation,
        outcome: undefined,
        isAnswering: false,
        failures: 0,
        fullSizeFailures: undefined,
        probesUntilFullSize: 0,
        isFullSizePending: false,
      };
    };
    this.#paths = new Map(others.map((id) => [id, pathTo(id)]));
  }

  #publish(): void {
    if (this.#abort.signal.aborted) return;
    const results = new Map<NodeId, ProbeOutcome>();
    for (const [id, { outcome }] of this.#paths) if (outcome !== undefined) results.set(id, outcome);
    publishKey(this.#options.membership, pathsKey, encodePaths(results));
  }

  async #probe(id: NodeId, path: Path): Promise<void> {
    const { signal } = this.#abort;
    try {
      await this.#options.transport.request(id, protocols.path, new Uint8Array(), {
        timeoutMs: answerTimeoutMs,
        signal,
      });
    } catch (error) {
      if (signal.aborted) return;
      // A node that is still starting has answered, but its path cannot be probed in full.
      path.isAnswering = isFabricError(error, "TRANSPORT_UNSUPPORTED");
      if (!path.isAnswering) return this.#noteFailure(id, path);
      path.outcome = undefined;
      return;
    }
    path.isAnswering = true;
    path.failures = 0;
    this.#judgeAnswering(id, path);
    path.probesUntilFullSize -= 1;
    if (path.probesUntilFullSize > 0 || path.isFullSizePending) return;
    await this.#probeFullSize(id, path);
    if (path.isAnswering) this.#judgeAnswering(id, path);
  }

  /** On the bulk connection: a packet that is too large blocks all that follows it, and Raft and gossip may still get by. */
  async #probeFullSize(id: NodeId, path: Path): Promise<void> {
    const options = { timeoutMs: fullSizeTimeoutMs, signal: this.#abort.signal };
    path.isFullSizePending = true;
    try {
      await this.#options.transport.request(id, protocols.fullSizePath, new Uint8Array(fullSizeBytes), options);
      path.fullSizeFailures = 0;
      path.probesUntilFullSize = probesPerFullSize;
    } catch (error) {
      // A connection that stays open is only busy.
      const isBroken = isFabricError(error, "TRANSPORT_CLOSED") || isFabricError(error, "TRANSPORT_UNREACHABLE");
      if (isBroken && path.isAnswering) path.fullSizeFailures = (path.fullSizeFailures ?? 0) + 1;
    } finally {
      path.isFullSizePending = false;
    }
  }

  #judgeAnswering(id: NodeId, path: Path): void {
    const { fullSizeFailures } = path;
    if (fullSizeFailures === 0) this.#settle(id, path, "works");
    else this.#settle(id, path, (fullSizeFailures ?? 0) >= failedFullSizeProbes ? "small-only" : undefined);
  }

  async #noteFailure(id: NodeId, path: Path): Promise<void> {
    const { transport, membership, suspicionMs } = this.#options;
    const status = membership.view().members.get(id)?.status;
    const isAlone = [...this.#paths.values()].every(({ isAnswering }) => !isAnswering);
    if ((status !== "alive" && status !== "suspect") || isAlone) {
      path.failures = 0;
      path.fullSizeFailures = undefined;
      path.probesUntilFullSize = 0;
      path.outcome = "down";
      return;
    }
    path.failures += 1;
    // A machine that has died must be known dead first.
    const lastingProbes = Math.max(minFailedProbes, Math.ceil((2 * suspicionMs) / intervalMs));
    if (path.failures < lastingProbes) {
      // A wrong MTU also breaks the connection of the small probes now and then.
      if (path.outcome !== "small-only") path.outcome = undefined;
      return;
    }
    const port = await transport
      .probe(id, { timeoutMs: answerTimeoutMs, signal: this.#abort.signal })
      .catch(ignore("the failure is the answer", "unreachable" as const));
    if (path.failures < lastingProbes) return;
    this.#settle(id, path, ({ unreachable: "silent", refused: "refused", open: "rejected" } as const)[port]);
  }

  #settle(id: NodeId, path: Path, outcome: ProbeOutcome | undefined): void {
    if (outcome === path.outcome || this.#abort.signal.aborted) return;
    path.outcome = outcome;
    if (outcome === undefined || outcome === "works") return;
    this.#options.logger.warn("the path to another voter fails", { node: shortId(id), outcome });
  }
}
