import type { NodeId, Term } from "../../ids.ts";
import type { Committed, Consensus, ConsensusStatus, ReplicaId } from "../../seams/consensus.ts";
import { bytesOf, check, type ContractTime, ContractViolation, equal } from "../case.ts";
import { ListMachine } from "./list-machine.ts";

/** Three voters and a spare, none of them started. Commands and results are bytes. */
export interface ConsensusFixture extends AsyncDisposable {
  readonly time: ContractTime;
  /** The three voters of the initial configuration. */
  readonly voters: readonly ReplicaId[];
  /** A reachable node that is in no configuration. */
  readonly spare: ReplicaId;
  /** Creates an unstarted replica on the node's disk. Called again for a node only after a crash. */
  replica(id: NodeId): Consensus<Uint8Array, Uint8Array>;
  /** Simulates a power cut: the node stops sending, and only durable data survives. */
  crash(id: NodeId): Promise<void>;
  /** Cuts a node off from every other, both ways. */
  isolate(id: NodeId): void;
  /** Removes all partitions. */
  heal(): void;
}

/** A node's currently running replica. */
export interface Running {
  readonly member: ReplicaId;
  readonly consensus: Consensus<Uint8Array, Uint8Array>;
  readonly machine: ListMachine;
}

/** A test body over replicas that run. */
export type Body = (replicas: Replicas) => Promise<void>;

/** The replicas of a fixture, and a record of all observed leaders. */
export class Replicas implements AsyncDisposable {
  readonly fixture: ConsensusFixture;
  readonly time: ContractTime;
  readonly #running = new Map<NodeId, Running>();
  readonly #leaders = new Map<Term, NodeId>();
  #twoLeaders: string | undefined;

  constructor(fixture: ConsensusFixture) {
    this.fixture = fixture;
    this.time = fixture.time;
  }

  get all(): readonly Running[] {
    return [...this.#running.values()];
  }

  async startAll(): Promise<void> {
    const begun = [...this.fixture.voters, this.fixture.spare].map((member) => this.#begin(member, new ListMachine()));
    await this.time.run(Promise.all(begun));
  }

  async start(member: ReplicaId, machine: ListMachine = new ListMachine()): Promise<Running> {
    return this.time.run(this.#begin(member, machine));
  }

  async crash(id: NodeId): Promise<void> {
    this.#running.delete(id);
    await this.fixture.crash(id);
  }

  of(id: NodeId): Running {
    const running = this.#running.get(id);
    if (running === undefined) throw new ContractViolation(`the kit asked for ${id}, which does not run`);
    return running;
  }

  /** Waits for a leader among the running replicas that satisfy `among`, followed by a majority. */
  async leader(among: (running: Running) => boolean = () => true): Promise<Running> {
    const find = (): Running | undefined =>
      this.all.find((running) => {
        const { role, quorum } = running.consensus.status();
        return role === "leader" && quorum && among(running);
      });
    await this.time.until(() => find() !== undefined);
    return find() as Running;
  }

  /** The voters of the first configuration that run, without `excepted`. */
  others(excepted: Running): readonly Running[] {
    return this.voting().filter(({ member }) => member.id !== excepted.member.id);
  }

  /** Waits for a leader, and returns it with one of the other voters. */
  async leaderAndFollower(): Promise<readonly [Running, Running]> {
    const leader = await this.leader();
    const [follower] = this.others(leader);
    check(follower !== undefined, "no other voter runs");
    return [leader, follower];
  }

  propose(at: Running, command: string): Promise<Committed<Uint8Array>> {
    return this.time.run(at.consensus.propose(bytesOf(command)));
  }

  /** Proposes a command, retrying after definite refusals. */
  async insist(at: () => Promise<Running>, command: string): Promise<Committed<Uint8Array>> {
    for (let attempt = 0; attempt < 20; attempt += 1) {
      try {
        return await this.propose(await at(), command);
      } catch (error) {
        const { code } = error as { readonly code?: string };
        if (code !== "RAFT_NO_QUORUM" && code !== "RAFT_NOT_LEADER" && code !== "RAFT_BACKPRESSURE") throw error;
      }
    }
    throw new ContractViolation(`"${command}" was refused twenty times`);
  }

  /** Waits until each of these machines holds `commands`, and nothing else, in this order. */
  async expectCommands(commands: readonly string[], machines: readonly Running[] = this.voting()): Promise<void> {
    await this.time.until(() => machines.every(({ machine }) => machine.commands.length >= commands.length));
    for (const { machine, member } of machines) {
      equal(machine.commands, commands, `the commands of ${member.id.slice(0, 12)}`);
    }
  }

  /** The running voters of the initial configuration. */
  voting(): readonly Running[] {
    const voters = new Set(this.fixture.voters.map(({ id }) => id));
    return this.all.filter(({ member }) => voters.has(member.id));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { consensus } of this.all) await this.time.run(consensus.shutdown());
    await this.fixture[Symbol.asyncDispose]();
    // Election safety: at most one leader per term.
    check(this.#twoLeaders === undefined, this.#twoLeaders ?? "");
  }

  async #begin(member: ReplicaId, machine: ListMachine): Promise<Running> {
    const consensus = this.fixture.replica(member.id);
    consensus.onChange((status) => this.#witness(status));
    const running = { member, consensus, machine };
    this.#running.set(member.id, running);
    await consensus.start(machine);
    return running;
  }

  #witness({ id, role, term }: ConsensusStatus): void {
    if (role !== "leader") return;
    const known = this.#leaders.get(term);
    if (known !== undefined && known !== id) this.#twoLeaders = `term ${term} had the leaders ${known} and ${id}`;
    this.#leaders.set(term, id);
  }
}
