/** Draws a cluster. It knows nothing of the predictor's rules. */
import type { SeededRandom } from "@revoada/fabric/memory";
import { diskLabel, drawProgram, type Program, riskyTraits, roomLabel, soundTraits, type Trait } from "./programs.ts";

/** The weaknesses of a cluster as a whole. */
export const weaknesses = [
  "oneVoter",
  "earlierLoss",
  "wholeZone",
  "cordons",
  "taints",
  "missingRuntime",
  "staleCopies",
  "firstSeconds",
  "cutPath",
] as const;

export type Weakness = (typeof weaknesses)[number];

export interface PlannedMachine {
  readonly name: string;
  readonly zone: string;
  readonly hasFastDisk: boolean;
}

export interface Plan {
  readonly machines: readonly PlannedMachine[];
  readonly programs: readonly Program[];
  readonly weakness: Weakness | undefined;
  /** The standbys of each volume. */
  readonly copies: number;
}

export interface PlanOptions {
  readonly names: readonly string[];
  /** Of the largest machine. */
  readonly memoryBytes: number;
  readonly weakness: Weakness | undefined;
  /** The traits that the machines cannot have. */
  readonly without: readonly Trait[];
}

export function drawPlan(random: SeededRandom, { names, memoryBytes, weakness, without }: PlanOptions): Plan {
  const zones = random.pick([2, 3, 3]);
  const fast = random.shuffle(names).slice(0, random.pick([1, 1, 2]));
  const machines = names.map((name, index) => ({
    name,
    zone: `zone-${index % zones}`,
    hasFastDisk: fast.includes(name),
  }));
  const some = (all: readonly Trait[], count: number): readonly Trait[] =>
    random.shuffle(all.filter((trait) => !without.includes(trait))).slice(0, count);
  const traits = new Set([...some(soundTraits, 1 + random.below(3)), ...some(riskyTraits, random.below(4))]);
  if (weakness === "staleCopies" || weakness === "firstSeconds") traits.add("standbyVolume");
  // These two are weak only in company.
  if (traits.has("podAffinity")) traits.add("nodeLabel");
  if (traits.has("largeOnVolume")) traits.add("largeRequest");
  const order = random.shuffle([...traits]);
  const partner = `app-${order.indexOf("nodeLabel")}`;
  const programs = order.map((trait, index) =>
    drawProgram(trait, { name: `app-${index}`, partner, random, machines, memoryBytes }),
  );
  return { machines, programs, weakness, copies: random.pick([1, 1, 2]) };
}

export function describePlan({ machines, programs, weakness }: Plan): string {
  const traits = programs.map(({ name, trait }) => `${name} ${trait}`);
  return [`${machines.length} machines`, ...(weakness === undefined ? [] : [weakness]), ...traits].join(", ");
}

export function labelsOf({ zone, hasFastDisk }: PlannedMachine): Readonly<Record<string, string>> {
  return { [roomLabel]: zone, [diskLabel]: hasFastDisk ? "fast" : "slow" };
}
