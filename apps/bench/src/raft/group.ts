import type { ConsensusStatus, ReplicaId } from "@revoada/fabric";
import { closely, until } from "@revoada/harness";
import { startOrDispose } from "../leftovers.ts";
import { type GroupNode, NodeGroup } from "../node-group.ts";
import type { Program } from "../turns.ts";
import type * as Replica from "./replica.ts";

const script = new URL("./replica.ts", import.meta.url);
/** Timeout for any group operation. */
const patienceMs = 60_000;
const maxFormAttempts = 10;

export type GroupMember = GroupNode<typeof Replica>;

/** Restart timings, measured from when the process had loaded its code. */
export interface Restart {
  /** Until the log was open: read, and checked. */
  readonly openMs: number;
  /** Until everything that the leader had committed at its end had been applied. */
  readonly appliedMs: number;
}

/** Three processes of `@revoada/consensus-raft`, over TLS, with fsync. */
export class RaftGroup extends NodeGroup<typeof Replica> {
  readonly #timing: Replica.GroupTiming;

  static async open(timing: Replica.GroupTiming, nodeArguments: readonly string[] = []): Promise<RaftGroup> {
    return startOrDispose(new RaftGroup(timing, nodeArguments), (group) => group.#found());
  }

  private constructor(timing: Replica.GroupTiming, nodeArguments: readonly string[]) {
    super(script, 3, { nodeArguments });
    this.#timing = timing;
  }

  async #found(): Promise<void> {
    await this.each((member) => member.open());
    const started = await this.each((member, index) => member.call("start", index === 0, this.places, this.#timing));
    await this.#grow(started.map(({ replica }) => replica));
    await this.whole();
  }

  /** Retries on the new leader if leadership changes. */
  async #grow(replicas: readonly ReplicaId[]): Promise<void> {
    for (let attempt = 1; ; attempt += 1) {
      const leader = await this.#leader();
      if ((await leader.call("status")).configuration.voters.length === replicas.length) return;
      try {
        return await leader.call("grow", replicas);
      } catch (error) {
        if (attempt === maxFormAttempts) throw error;
      }
    }
  }

  /** Waits for a leader, and until the statuses of the living members are `enough`. */
  #leader(enough?: (leading: ConsensusStatus, all: readonly ConsensusStatus[]) => boolean): Promise<GroupMember> {
    return until(
      "a whole group",
      async () => {
        const alive = this.members.filter(({ isAlive }) => isAlive);
        const statuses = await Promise.all(alive.map((member) => member.call("status")));
        // If two members claim to lead, the higher term wins.
        const leading = statuses.toSorted((a, b) => b.term - a.term).find(({ role }) => role === "leader");
        if (leading === undefined || enough?.(leading, statuses) === false) return undefined;
        return alive[statuses.indexOf(leading)];
      },
      closely(patienceMs),
    );
  }

  /** Resolves once all members follow one leader and have applied up to its commit index. */
  async whole(): Promise<{ readonly leader: GroupMember; readonly followers: readonly GroupMember[] }> {
    const leader = await this.#leader(
      (leading, all) =>
        all.length === this.members.length &&
        all.every((status) => status.leader === leading.leader && status.appliedIndex >= leading.commitIndex),
    );
    return { leader, followers: this.others(leader) };
  }

  /** Starts a member again that was killed. */
  async restart(member: GroupMember): Promise<Restart> {
    const { commitIndex } = await (await this.#leader()).call("status");
    await member.open();
    const { openMs } = await member.call("start", false, this.places, this.#timing);
    return { openMs, appliedMs: await member.call("reached", commitIndex) };
  }

  /** Callers in the leader's process. */
  program(): Program {
    const members = async (): Promise<readonly GroupMember[]> => {
      const { leader, followers } = await this.whole();
      return [leader, ...followers];
    };
    const load: Program["load"] = async (options) => {
      const { leader } = await this.whole();
      return leader.call("load", options);
    };
    return { name: "Revoada", members, load };
  }
}
