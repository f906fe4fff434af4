/** The order and the moments of a campaign's faults. */
import type { SeededRandom } from "@revoada/fabric/memory";

/** A `kill` ends all processes of a machine, a `cut` pulls its cable, and a `power cut` is a kill that drops unsynced writes. */
export type Fault = "kill" | "cut" | "power cut";

const damageKinds = ["damaged primary", "altered stream", "damaged standby"] as const;

/** A block goes bad on a disk, or a standby receives a wrong one. */
export type DamageKind = (typeof damageKinds)[number];

export const fillers: readonly ["app", "program"] = ["app", "program"];

/** What fills a disk: an app whose volume has no limit, or a program outside the cluster. */
export type Filler = (typeof fillers)[number];

/** What a pool is doing when a fault strikes. */
export type Resizing = "growing" | "shrinking";

/** Each fault at each phase. */
export const resizeFaults: readonly { readonly kind: Resizing; readonly fault: Fault }[] = [
  { kind: "shrinking", fault: "power cut" },
  { kind: "growing", fault: "power cut" },
  { kind: "shrinking", fault: "kill" },
  { kind: "growing", fault: "kill" },
];

/** One round. Its fault strikes the database's machine, except in `receiving`. */
export type Step =
  | { readonly kind: "move" | "drain" | "read-only pool" }
  | { readonly kind: "damage"; readonly damage: DamageKind }
  | { readonly kind: "full disk"; readonly filler: Filler }
  | { readonly kind: "blackout" | "blackout without the primary" }
  | { readonly kind: "any time" | "sending" | "receiving" | "brief" | Resizing; readonly fault: Fault }
  | { readonly kind: "failover"; readonly fault: Fault; readonly second: Fault };

/** How often each thing happens. Every second planned move is a drain. */
export interface Counts {
  readonly kills: number;
  readonly cuts: number;
  readonly powerCuts: number;
  readonly moves: number;
  /** The kinds take turns. */
  readonly damages?: number;
  /** Power cuts of all machines. After the first and every second one, the primary stays off. */
  readonly blackouts?: number;
  /** Full disks. The fillers take turns. They come with one pool that turns read-only for certain. */
  readonly fills?: number;
  /** Further faults, while a pool grows or shrinks. */
  readonly resizes?: number;
}

/** Each kind of fault takes these in turn. Two `failover`s make one step. */
const moments = [
  "sending",
  "any time",
  "failover",
  "receiving",
  "brief",
  "sending",
  "any time",
  "failover",
  "sending",
  "any time",
] as const;

/** Steps with exactly these counts, in a random order. */
export function plan(
  { kills, cuts, powerCuts, moves, damages = 0, blackouts = 0, fills = 0, resizes = 0 }: Counts,
  random: SeededRandom,
): readonly Step[] {
  const steps: Step[] = Array.from({ length: moves }, (_, index) => ({ kind: index % 2 === 0 ? "move" : "drain" }));
  for (let index = 0; index < damages; index += 1)
    steps.push({ kind: "damage", damage: damageKinds[index % damageKinds.length] ?? "damaged primary" });
  for (let index = 0; index < blackouts; index += 1)
    steps.push({ kind: index % 2 === 0 ? "blackout without the primary" : "blackout" });
  for (let index = 0; index < fills; index += 1)
    steps.push({ kind: "full disk", filler: fillers[index % fillers.length] ?? "app" });
  if (fills > 0) steps.push({ kind: "read-only pool" });
  for (let index = 0; index < resizes; index += 1) steps.push(resizeFaults[index % resizeFaults.length] as Step);
  const toPair: Fault[] = [];
  const add = (fault: Fault, count: number): void => {
    for (let index = 0; index < count; index += 1) {
      const kind = moments[index % moments.length] ?? "any time";
      if (kind === "failover") toPair.push(fault);
      else steps.push({ kind, fault });
    }
  };
  add("kill", kills);
  add("cut", cuts);
  add("power cut", powerCuts);
  const unpaired = [...random.shuffle(toPair)];
  for (let fault = unpaired.pop(); fault !== undefined; fault = unpaired.pop()) {
    const second = unpaired.pop();
    steps.push(second === undefined ? { kind: "any time", fault } : { kind: "failover", fault, second });
  }
  return random.shuffle(steps);
}

/** A step in words. */
export function describeStep(step: Step): string {
  switch (step.kind) {
    case "move":
    case "drain":
    case "read-only pool":
    case "blackout":
    case "blackout without the primary":
      return step.kind;
    case "damage":
      return step.damage;
    case "full disk":
      return `disk filled by ${step.filler === "app" ? "an app" : "another program"}`;
    case "growing":
    case "shrinking":
      return `${step.fault} of a ${step.kind} pool's machine`;
    case "any time":
      return step.fault;
    case "sending":
      return `${step.fault} during a copy`;
    case "receiving":
      return `${step.fault} of a standby during a copy`;
    case "brief":
      return `brief ${step.fault}`;
    case "failover":
      return `${step.fault}, and ${step.second} of the successor`;
  }
}
