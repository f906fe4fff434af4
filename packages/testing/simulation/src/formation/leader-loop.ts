import {
  type Configuration,
  type Formation,
  type Hash,
  type LogIndex,
  type NodeId,
  replicasOf,
  type ShiftDecision,
  type TopologyStrategy,
  type Transition,
} from "@revoada/fabric";
import { hasFollowed, sameReplicas } from "@revoada/fabric/internal";
import type { ClusterDeclaration } from "@revoada/formation";
import { SwitchWatch } from "@revoada/formation/internal";
import { type Observation, topologyReactor, type TopologyReactor } from "@revoada/topology";
import {
  givenUpBy,
  type LeaderSituation,
  nextLeaderAction,
  ReplicationObserver,
  type ReplicationStatus,
} from "@revoada/topology/internal";
import { ReactorPromises } from "@revoada/topology/testing";
import type { SimulatedMachine } from "./machine.ts";
import type { SharedLog } from "./shared-log.ts";
import type { FormationEvent, FormationTotals } from "./totals.ts";

const maxActionsPerTick = 12;

/** Maps decisions to counted events. */
const counted: Readonly<Record<string, FormationEvent>> = {
  evict: "evictions",
  readmit: "readmissions",
  replace: "replacements",
  form: "firstShapes",
  grow: "grownQuorums",
  "give-up": "givenUp",
  "force-out": "forcedOut",
  "step-back": "stepsBack",
  relocate: "relocations",
  migrate: "migrations",
  standbys: "standbys",
};

export interface LoopParts {
  readonly log: SharedLog;
  readonly machines: readonly SimulatedMachine[];
  /** The active declaration. */
  readonly declaration: () => ClusterDeclaration;
  /** Called when the declaration changes. */
  readonly switched: (verb: Transition["verb"] | undefined, before: Formation, after: Formation) => void;
  readonly totals: FormationTotals;
  /** Called after each significant entry. It may kill the leader. */
  readonly afterEntry: (leader: SimulatedMachine) => void;
  readonly handOver: (heir: SimulatedMachine) => void;
  readonly note: (node: string, event: string) => void;
}

/** Carries out what {@link nextLeaderAction} decides, as the production loop does; each action may be cut short. */
export class LeaderLoop {
  readonly #parts: LoopParts;
  readonly #switches: SwitchWatch;
  #made: { readonly topology: TopologyStrategy; readonly reactor: TopologyReactor } | undefined;
  #nowMs = 0;
  readonly #promises = new ReactorPromises();
  readonly #decisions: ShiftDecision[] = [];
  readonly #replication = new ReplicationObserver();
  /** When the current leader gained its quorum. */
  quorumSinceMs = 0;
  /** The term of the last voter change. */
  #votersTerm = -1;
  #jointTerm = -1;

  constructor(parts: LoopParts) {
    this.#parts = parts;
    const inForce = {
      get current(): ClusterDeclaration {
        return parts.declaration();
      },
      follows: () => true,
      refusal: undefined,
    };
    this.#switches = new SwitchWatch({ monotonicMs: () => this.#nowMs }, inForce);
  }

  /** As in production, each topology gets its own reactor. */
  #reactor(): TopologyReactor {
    const { topology } = this.#parts.declaration();
    if (this.#made?.topology !== topology) this.#made = { topology, reactor: topologyReactor({ topology }) };
    return this.#made.reactor;
  }

  tick(leader: SimulatedMachine, nowMs: number): void {
    for (let round = 0; round < maxActionsPerTick; round += 1) if (!this.#round(leader, nowMs)) return;
  }

  /** Commits an order, or the transitions of an operator's command. Returns false if refused or not committed. */
  order(leader: SimulatedMachine, nowMs: number, transitions: readonly Transition[]): boolean {
    return this.#commit(leader, nowMs, { kind: "order", transitions, reason: "an operator", inputs: {} });
  }

  /** The leader's view of the cluster. */
  observation(leader: SimulatedMachine, nowMs: number): Observation {
    const { log } = this.#parts;
    const { strategy } = this.#parts.declaration();
    const { formation, timeMs } = log.state;
    return {
      view: { self: leader.id, members: leader.members(nowMs) },
      formation,
      replication: this.#replication.observe(this.#status(leader, nowMs), formation, strategy, nowMs),
      strategy,
      leader: leader.id,
      nowMs: Math.max(wallMs(leader, nowMs), timeMs),
      givenUp: givenUpBy(this.#decisions),
    };
  }

  /** True if the log and the seals have followed the formation. */
  isLevel(): boolean {
    const { log } = this.#parts;
    return log.state.sealing.pending === undefined && hasFollowed(log.configuration, log.state.formation);
  }

  /** Carries out the next action; true if another may follow. */
  #round(leader: SimulatedMachine, nowMs: number): boolean {
    const { log } = this.#parts;
    if (!leader.acts(nowMs) || !log.canCommit(leader, nowMs)) return false;
    const observation = this.observation(leader, nowMs);
    this.#nowMs = nowMs;
    const switchEnd = this.#switches.judge(log.state, {
      id: leader.id,
      term: log.term,
      configuration: log.configuration,
    });
    const situation: LeaderSituation = {
      observation,
      awaitsSeal: log.state.sealing.pending !== undefined,
      declaration: "followed",
      ...(switchEnd === undefined ? {} : { switchEnd }),
    };
    const reactor = this.#reactor();
    const action = nextLeaderAction(situation, reactor);
    switch (action.kind) {
      case "wait":
        return false;
      case "seal":
        return this.#seal(leader, nowMs);
      case "configure":
        return this.#configure(leader, nowMs, action.configuration);
      case "transfer":
        this.#transfer(leader, nowMs, action.to);
        return false;
      case "end-switch":
        return this.#commitAll(leader, nowMs, [action.decision]);
      case "commit":
        this.#promises.decided(observation, action.decisions, reactor.observe(observation));
        return this.#commitAll(leader, nowMs, action.decisions);
    }
  }

  /** Leadership goes to a voter that answers and has caught up; otherwise the transfer fails and is tried again. */
  #transfer(leader: SimulatedMachine, nowMs: number, to: NodeId): void {
    const { log, handOver } = this.#parts;
    const heir = log.voters().find(({ id }) => id === to);
    if (heir !== undefined && leader.reaches(heir, nowMs) && heir.match === log.commitIndex) handOver(heir);
  }

  #configure(leader: SimulatedMachine, nowMs: number, target: Configuration): boolean {
    const { log, totals, note } = this.#parts;
    log.checkFollows(target);
    const { voters, outgoing } = log.configuration;
    const isChange = !sameReplicas(voters, target.voters);
    if (outgoing !== undefined) {
      // Finish the joint change that a previous leader began.
      const { outgoing: _old, ...begun } = log.configuration;
      if (!log.configure(leader, nowMs, begun)) return false;
      if (this.#jointTerm !== log.term) totals.inheritedJointChanges += 1;
      note(leader.id, `finishes the joint change of term ${this.#jointTerm}`);
      return true;
    }
    if (isChange) {
      if (this.#votersTerm !== log.term) totals.inheritedChanges += 1;
      if (!log.configure(leader, nowMs, { ...target, outgoing: voters })) return false;
      this.#jointTerm = log.term;
      this.#parts.afterEntry(leader);
      if (!leader.acts(nowMs) || !log.canCommit(leader, nowMs)) return false;
      totals.voterChanges += 1;
    }
    return log.configure(leader, nowMs, target);
  }

  /** The leader's signature and those of a majority of the voters in force before. */
  #seal(leader: SimulatedMachine, nowMs: number): boolean {
    const { log, machines } = this.#parts;
    const { head, sealed, sealing } = log.state;
    if (head.height <= sealed.height) return true;
    const signers = machines.filter(
      (machine) =>
        sealing.voters.includes(machine.id) &&
        (machine === leader || leader.reaches(machine, nowMs)) &&
        !machine.isSlow,
    );
    const needed = Math.floor(sealing.voters.length / 2) + 1;
    if (!signers.includes(leader) || signers.length < needed) return false;
    const chosen = [leader, ...signers.filter((machine) => machine !== leader)].slice(0, needed);
    const signatures = chosen
      .map(({ attestor }) => attestor.signHead(log.clusterId, head))
      .toSorted((a, b) => (a.signer < b.signer ? -1 : 1));
    const seal = leader.attestor.encodeSeal({ head, leader: leader.id, signatures });
    if (!log.commit(leader, nowMs, "seal", seal)) return false;
    this.#parts.afterEntry(leader);
    return log.state.sealed.height >= head.height;
  }

  #commitAll(leader: SimulatedMachine, nowMs: number, decisions: readonly ShiftDecision[]): boolean {
    for (const decision of decisions) {
      if (!this.#commit(leader, nowMs, decision)) return false;
      this.#parts.afterEntry(leader);
      if (!leader.acts(nowMs)) return false;
    }
    return decisions.length > 0;
  }

  #commit(leader: SimulatedMachine, nowMs: number, decision: ShiftDecision): boolean {
    const { log, totals, note } = this.#parts;
    const { formation, timeMs } = log.state;
    const command = leader.attestor.signCommand({
      version: 1,
      clusterId: log.clusterId,
      baseGeneration: formation.generation,
      transitions: decision.transitions,
      reason: decision.reason.slice(0, 160),
      decisionHash: "d".repeat(64) as Hash,
      timeMs: Math.max(wallMs(leader, nowMs), timeMs),
      proposer: leader.id,
      term: log.term,
    });
    const voters = replicasOf(formation, "voter").join();
    if (!log.commit(leader, nowMs, "formation", command)) return false;
    if (log.state.formation === formation) {
      totals.refusedCommands += 1;
      note(leader.id, `refused: ${decision.kind} ${decision.reason}`);
      return false;
    }
    if (replicasOf(log.state.formation, "voter").join() !== voters) this.#votersTerm = log.term;
    const verb = decision.transitions[0]?.verb;
    if (log.state.formation.declared !== formation.declared) this.#parts.switched(verb, formation, log.state.formation);
    this.#decisions.push(decision);
    this.#promises.committed(decision, log.state.timeMs);
    this.#count(decision);
    note(leader.id, `${decision.kind}: ${decision.reason}`);
    return true;
  }

  #count({ kind, inputs }: ShiftDecision): void {
    const { totals } = this.#parts;
    totals.decisions += 1;
    const event = counted[kind];
    if (event !== undefined) totals[event] += 1;
    if (kind === "forget" && inputs["state"] === "failed") totals.forgotten += 1;
  }

  /** The replication status that the leader's log would report. */
  #status(leader: SimulatedMachine, nowMs: number): ReplicationStatus {
    const { log, machines } = this.#parts;
    const progress = new Map(
      machines
        .filter((machine) => log.isReplica(machine))
        .map(({ id, match }) => [id, { matchIndex: match as LogIndex, silentMs: leader.silentMs(id, nowMs) }]),
    );
    return {
      term: log.term,
      commitIndex: log.commitIndex as LogIndex,
      configuration: log.configuration,
      progress,
      quorum: true,
      quorumSinceMs: nowMs - this.quorumSinceMs,
    };
  }
}

/** The leader's wall clock, including its skew. */
function wallMs({ skewMs }: SimulatedMachine, nowMs: number): number {
  return 1_000_000_000 + nowMs + skewMs;
}
