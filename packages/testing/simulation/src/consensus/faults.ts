import type { SeededRandom } from "@revoada/fabric/memory";

/** A fault or an operator action. */
export type FaultKind = (typeof everyFaultKind)[number] | "copy";

/** Each seed uses a subset of these. `copy` is drawn separately. */
export const everyFaultKind = [
  "kill",
  "power-cut",
  "blackout",
  "restart",
  "partition",
  "one-way",
  "weather",
  "stall",
  "freeze-leader",
  "last-word",
  "short-reigns",
  "clock-jump",
  "bit-flip",
  "wipe",
  "failing-sync",
  "failing-write",
  "full-disk",
  "hanging-disk",
  "slow-disk",
  "slow-disks",
  "outage",
  "reconfigure",
  "transfer",
] as const;

/** Faults that need more than one node. */
const needOthers: readonly FaultKind[] = [
  "outage",
  "partition",
  "one-way",
  "weather",
  "freeze-leader",
  "last-word",
  "short-reigns",
  "reconfigure",
  "transfer",
];
const needMajority: readonly FaultKind[] = ["bit-flip", "wipe", "failing-write"];

/** The fault kinds that apply to a cluster of this size. */
export function faultKindsFor(nodes: number): readonly FaultKind[] {
  return everyFaultKind.filter(
    (kind) => (nodes > 1 || !needOthers.includes(kind)) && (nodes > 2 || !needMajority.includes(kind)),
  );
}

/** Faults that always occur: they are deferred if their target is down. */
const certain: readonly FaultKind[] = [
  "kill",
  "blackout",
  "restart",
  "partition",
  "one-way",
  "stall",
  "freeze-leader",
  "clock-jump",
  "failing-sync",
  "hanging-disk",
  "slow-disk",
];

/** Takes the first `count` of `shuffled`, plus enough to guarantee that `least` kinds occur. */
export function chooseKinds(shuffled: readonly FaultKind[], count: number, least: number): readonly FaultKind[] {
  const sure = shuffled.filter((kind) => certain.includes(kind)).slice(0, least);
  return [...sure, ...shuffled.slice(0, count).filter((kind) => !sure.includes(kind))];
}

/** A scheduled fault. Its effect depends on the state at that time. */
export interface Fault {
  readonly kind: FaultKind;
  /** The target node, as a fraction of the node count. */
  readonly at: number;
  /** Target the leader, if there is one. */
  readonly leader: boolean;
  readonly forMs: number;
  /** Seeds the fault's other random choices. */
  readonly label: string;
}

export interface TimedFault {
  readonly atMs: number;
  readonly fault: Fault;
}

/** Operator actions that occur in every run: voter changes and leadership transfers. */
const operations: readonly FaultKind[] = ["reconfigure", "transfer"];

function lengthOf(kind: FaultKind, random: SeededRandom, electionTimeoutMs: number): number {
  switch (kind) {
    case "kill":
    case "power-cut":
    case "blackout":
    case "restart":
    case "bit-flip":
    case "wipe":
    case "last-word":
      return random.chance(0.25) ? 3000 + random.below(4000) : 50 + random.below(2000);
    case "stall":
      return random.float() * 4 * electionTimeoutMs;
    case "freeze-leader":
      return (2 + random.float() * 3.5) * electionTimeoutMs;
    case "short-reigns":
      return (3 + random.float() * 6) * electionTimeoutMs;
    case "partition":
    case "one-way":
    case "outage":
      return (0.5 + random.float() * 12) * electionTimeoutMs;
    case "hanging-disk":
    case "slow-disk":
    case "slow-disks":
    case "full-disk":
      return (1 + random.float() * 15) * electionTimeoutMs;
    default:
      return 500 + random.below(4000);
  }
}

/** Some seeds clone running machines and start the clones beside them. */
function planCopies(
  { chaosMs, electionTimeoutMs }: { readonly chaosMs: number; readonly electionTimeoutMs: number },
  random: SeededRandom,
): readonly TimedFault[] {
  if (!random.chance(0.4)) return [];
  return Array.from({ length: 1 + random.below(3) }, (_, number) => ({
    atMs: 2000 + random.float() * (chaosMs - 4000),
    fault: {
      kind: "copy",
      at: random.float(),
      leader: random.chance(0.4),
      forMs: (5 + random.float() * 20) * electionTimeoutMs,
      label: `copy-${number}`,
    },
  }));
}

/** Plans the chaos phase: kinds drawn from those that the seed tries, and changes of voters and of leaders throughout. */
export function planFaults(
  plan: {
    readonly kinds: readonly FaultKind[];
    readonly faults: number;
    readonly chaosMs: number;
    readonly electionTimeoutMs: number;
  },
  random: SeededRandom,
): readonly TimedFault[] {
  const planned: TimedFault[] = [];
  for (let number = 0; number < plan.faults; number += 1) {
    const own = random.fork(`fault-${number}`);
    // Use every kind once, then draw at random.
    const kind = plan.kinds[number] ?? (own.chance(0.3) ? own.pick(operations) : own.pick(plan.kinds));
    const fault: Fault = {
      kind,
      at: own.float(),
      leader: own.chance(0.4),
      forMs: lengthOf(kind, own, plan.electionTimeoutMs),
      label: `fault-${number}`,
    };
    planned.push({ atMs: 400 + own.float() * (plan.chaosMs - 1000), fault });
  }
  planned.push(...planCopies(plan, random.fork("copies")));
  return planned.toSorted((left, right) => left.atMs - right.atMs);
}

/** A one-line description. */
export function describeFault({ atMs, fault }: TimedFault): string {
  const whom = fault.leader ? "the leader" : `node at ${fault.at.toFixed(2)}`;
  return `${atMs.toFixed(0)} ms: ${fault.kind}, ${whom}, ${fault.forMs.toFixed(0)} ms`;
}
