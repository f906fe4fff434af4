import {
  type Committed,
  type Configuration,
  type Consensus,
  type ConsensusStatus,
  type Generation,
  isFabricError,
  type LogIndex,
  type NodeId,
  type ProposeOptions,
  type ReplicaId,
  type StateMachine,
  type StoreId,
  type Term,
  type WaitOptions,
} from "@revoada/fabric";
import { describeValue } from "@revoada/fabric/internal";
import { messageOf } from "@revoada/utils";
import { checkConfiguration } from "../core/configuration.ts";
import { RaftBadCommandError, RaftNotLeaderError, RaftStoppedError } from "../errors.ts";
import type { HostLink } from "./host-link.ts";
import { ApplyPace } from "./apply-pace.ts";
import { checkedOptions } from "./checked-options.ts";
import { checkTimeout, resolveOptions, type RaftOptions, type ResolvedOptions } from "./options.ts";
import { checkMachine, MachineRunner } from "./machine-runner.ts";
import { Replica } from "./replica.ts";
import type { SessionLimits } from "../sessions/core/limits.ts";
import { envelopedOptions, type SessionedConsensus, SessionedRaft } from "../sessions/sessioned-raft.ts";

const emptyConfiguration: Configuration = { voters: [], learners: [], generation: 0 as Generation };
const noStore = "0".repeat(32) as StoreId;

/**
 * Creates one replica of a replicated log. The caller starts the transport, then calls `start`.
 *
 * Without `bootstrap` or an existing log it waits until a leader adds it with `changeVoters`.
 */
export function raft<Command, Result>(
  options: RaftOptions<Command, Result> & { readonly sessions: Partial<SessionLimits> },
): SessionedConsensus<Command, Result>;
export function raft<Command, Result>(options: RaftOptions<Command, Result>): Consensus<Command, Result>;
export function raft<Command, Result>(options: RaftOptions<Command, Result>): Consensus<Command, Result> {
  return createReplica(options, undefined);
}

/** Creates a replica that is alone on its transport, or one group of `host`. */
export function createReplica<Command, Result>(
  given: RaftOptions<Command, Result>,
  host: HostLink | undefined,
): Consensus<Command, Result> {
  const options = checkedOptions(given);
  if (options.sessions === undefined) return new Raft(resolveOptions(options, host));
  const resolved = resolveOptions(envelopedOptions(options), host);
  return new SessionedRaft(options, resolved, new Raft(resolved));
}

/** Strips any extra fields from the caller's members. */
function plain(members: readonly ReplicaId[]): readonly ReplicaId[] {
  return members.map(({ id, storeId }) => ({ id, storeId }));
}

class Raft<Command, Result> implements Consensus<Command, Result> {
  readonly #options: ResolvedOptions<Command, Result>;
  readonly #listeners = new Set<(status: ConsensusStatus) => void>();
  #state: "new" | "starting" | "running" | "stopped" = "new";
  #replica: Replica<Command, Result> | undefined;
  #stopCause: unknown;
  #stopping: Promise<void> | undefined;

  constructor(options: ResolvedOptions<Command, Result>) {
    this.#options = options;
  }

  async start(machine: StateMachine<Command, Result>): Promise<void> {
    if (this.#state !== "new") throw new RaftStoppedError(new Error(`it was started before and is ${this.#state}`));
    checkMachine(machine);
    this.#state = "starting";
    const { codec, clock, limits } = this.#options;
    const runner: MachineRunner<Command, Result> = new MachineRunner(
      machine,
      new ApplyPace(clock, limits.maxApplyBytes),
      (bytes) => codec.decodeCommand(bytes),
      (error) => replica.fail(error),
      () => replica.proposals.resultDetail,
    );
    const replica: Replica<Command, Result> = new Replica(this.#options, runner, {
      changed: () => this.#notify(),
      stopped: (error) => this.#onStopped(error),
    });
    try {
      await replica.open();
    } catch (error) {
      if (this.#state === "starting") this.#state = "new";
      throw error;
    }
    // A shutdown may have overtaken the start.
    if (this.#state !== "starting") {
      await replica.shutdown();
      throw new RaftStoppedError();
    }
    this.#replica = replica;
    this.#state = "running";
    replica.takePart();
  }

  propose(command: Command, options: ProposeOptions = {}): Promise<Committed<Result>> {
    return new Promise((resolve, reject) => {
      const { proposals } = this.#running();
      const timeoutMs = checkTimeout(options.timeoutMs);
      const payload = this.#encode(command);
      proposals.submit(
        payload,
        {
          signal: options.signal,
          timeoutMs,
          brief: options.brief,
          localOnly: this.#options.forward ? undefined : "once a leader is known",
        },
        resolve,
        reject,
      );
    });
  }

  #encode(command: Command): Uint8Array {
    let payload: unknown;
    try {
      payload = this.#options.codec.encodeCommand(command);
    } catch (error) {
      if (isFabricError(error, "RAFT_BAD_COMMAND")) throw error;
      throw new RaftBadCommandError(messageOf(error), error);
    }
    if (payload instanceof Uint8Array) return payload;
    throw new RaftBadCommandError(`the codec returned ${describeValue(payload)}`);
  }

  async readBarrier(options: WaitOptions = {}): Promise<LogIndex> {
    checkTimeout(options.timeoutMs);
    return await this.#running().reads.wait(options);
  }

  role(): ConsensusStatus["role"] {
    return this.#state === "stopped" ? "stopped" : (this.#replica?.role ?? "stopped");
  }

  status(): ConsensusStatus {
    const { id } = this.#options;
    const replica = this.#replica;
    if (replica !== undefined) return replica.status(this.#state === "stopped");
    const zero = 0 as LogIndex;
    return {
      id,
      storeId: noStore,
      role: "stopped",
      term: 0 as Term,
      firstIndex: zero,
      lastIndex: zero,
      durableIndex: zero,
      commitIndex: zero,
      appliedIndex: zero,
      configuration: emptyConfiguration,
      configurationIndex: zero,
      quorum: false,
      quorumSinceMs: 0,
      progress: new Map(),
      storage: "ok",
    };
  }

  onChange(listener: (status: ConsensusStatus) => void): () => void {
    // Wrapped, so that a function can be subscribed twice and unsubscribed separately.
    const own = (status: ConsensusStatus): void => listener(status);
    this.#listeners.add(own);
    return () => void this.#listeners.delete(own);
  }

  async changeVoters(
    change: Pick<Configuration, "voters" | "learners" | "generation">,
    options: { readonly signal?: AbortSignal } = {},
  ): Promise<void> {
    const target: Configuration = {
      voters: plain(change.voters),
      learners: plain(change.learners),
      generation: change.generation,
    };
    checkConfiguration(target, "change");
    const replica = this.#running();
    if (!replica.isLeader) throw this.#notLeader(replica);
    await replica.identity?.checkChange(target, options.signal);
    // Confirms the leadership, and with it that an entry of the own term has committed.
    await replica.reads.wait({ ...options, indexOnly: true });
    await replica.control.change(target, options.signal);
  }

  async transferLeadership(to: NodeId, options: WaitOptions = {}): Promise<void> {
    const replica = this.#running();
    if (!replica.isLeader) throw this.#notLeader(replica);
    const timeoutMs =
      checkTimeout(options.timeoutMs) ?? 3 * this.#options.electionTimeoutMs + 2 * replica.transferAllowanceMs;
    await replica.control.transfer(to, timeoutMs, options.signal);
  }

  async trimLog(keepBytes: number): Promise<void> {
    await this.#running().trimLog(keepBytes);
  }

  shutdown(): Promise<void> {
    this.#stopping ??= this.#shutDown().finally(() => this.#options.host?.released());
    return this.#stopping;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.shutdown();
  }

  async #shutDown(): Promise<void> {
    this.#state = "stopped";
    await this.#replica?.shutdown();
    this.#notify();
  }

  #running(): Replica<Command, Result> {
    if (this.#state === "running" && this.#replica !== undefined) return this.#replica;
    throw new RaftStoppedError(this.#stopCause);
  }

  #notLeader(replica: Replica<Command, Result>): RaftNotLeaderError {
    return new RaftNotLeaderError(replica.knownLeader());
  }

  /** The replica stopped itself after a machine failure or a broken invariant. */
  #onStopped(error: unknown): void {
    this.#state = "stopped";
    this.#stopCause = error;
    this.#options.logger.error("the replica has stopped", { error });
    this.#notify();
  }

  #notify(): void {
    if (this.#listeners.size === 0) return;
    const status = this.status();
    for (const listener of this.#listeners) {
      try {
        listener(status);
      } catch (error) {
        this.#options.logger.error("a listener threw", { error });
      }
    }
  }
}
