/** The order and the moments of a campaign's faults. */
import type { SeededRandom } from "@revoada/fabric/memory";

/** A `kill` ends all processes of a machine, a `cut` pulls its cable, and a `power cut` is a kill that drops unsynced writes. */
export type Fault = "kill" | "cut" | "power cut";

/** One round. Its fault strikes the database's machine, except in `receiving`. */
export type Step =
  | { readonly kind: "move" | "drain" }
  | { readonly kind: "any time" | "sending" | "receiving" | "brief"; readonly fault: Fault }
  | { readonly kind: "failover"; readonly fault: Fault; readonly second: Fault };

/** How often each thing happens. Every second planned move is a drain. */
export interface Counts {
  readonly kills: number;
  readonly cuts: number;
  readonly powerCuts: number;
  readonly moves: number;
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
export function plan({ kills, cuts, powerCuts, moves }: Counts, random: SeededRandom): readonly Step[] {
  const steps: Step[] = Array.from({ length: moves }, (_, index) => ({ kind: index % 2 === 0 ? "move" : "drain" }));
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
      return step.kind;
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
