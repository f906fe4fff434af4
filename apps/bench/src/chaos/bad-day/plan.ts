import { seededRandom } from "@revoada/fabric/memory";

/** The shortest and longest duration of each kind of fault. After a crash it is the time until the daemon is started again. */
const durationsMs = {
  "disk stall": [500, 6000],
  "daemon stall": [500, 6000],
  "daemon crash": [0, 3000],
  "node outage": [500, 3000],
  "network outage": [500, 3000],
  "CPU starvation": [2000, 5000],
} as const;

export type FaultKind = keyof typeof durationsMs;

export interface Fault {
  readonly kind: FaultKind;
  /** The index of the victim. An outage of the network has none, and ignores it. */
  readonly node: number;
  readonly forMs: number;
  /** The pause between the cluster's recovery and the next fault. */
  readonly restMs: number;
}

/** Draws faults in rounds, each of which has every kind once. */
export function planFaults(seed: number, count: number, nodes: number): readonly Fault[] {
  const random = seededRandom(seed);
  const between = (from: number, to: number): number => from + Math.floor(random.float() * (to - from + 1));
  const round: FaultKind[] = [];
  return Array.from({ length: count }, () => {
    if (round.length === 0) round.push(...(Object.keys(durationsMs) as FaultKind[]));
    const [kind] = round.splice(between(0, round.length - 1), 1) as [FaultKind];
    const [fromMs, toMs] = durationsMs[kind];
    return { kind, node: between(0, nodes - 1), forMs: between(fromMs, toMs), restMs: between(200, 2000) };
  });
}

export function describeFault({ kind, node, forMs }: Fault): string {
  return `${kind}${kind === "network outage" ? "" : ` of n${node + 1}`}, ${(forMs / 1000).toFixed(1)} s`;
}
