import { parseArgs } from "node:util";
import { badDay } from "./bad-day/scenario.ts";
import { etcdHistories } from "./etcd/scenario.ts";
import { formationScenarios } from "./formation-scenarios.ts";
import { membershipScenarios } from "./membership-scenarios.ts";
import type { Scenario } from "./scenario.ts";

/** The parsed command line. */
export interface ChaosCommand {
  /** All by default. */
  readonly only?: readonly string[];
  /** Run only scenarios of this cluster size. Default: all sizes. */
  readonly nodes?: number;
  readonly seed: number;
  /** The number of faults of the bad day. */
  readonly faults: number;
  readonly maxMinutes: number;
  readonly json?: string;
  /** Keeps the directories and logs of scenarios with findings. */
  readonly keep: boolean;
}

/** A scenario and its cluster size. */
export interface Choice {
  readonly scenario: Scenario;
  readonly nodes: number;
}

const scenarios: readonly Scenario[] = [...membershipScenarios, ...formationScenarios, etcdHistories, badDay];
const defaultMaxMinutes = 60;
const defaultFaults = 100;
const maxFaults = 10_000;

/** The selected scenarios, in order. */
export function chosen({ only, nodes }: Pick<ChaosCommand, "only" | "nodes">): readonly Choice[] {
  return scenarios
    .filter(({ name }) => only?.includes(name) ?? true)
    .flatMap((scenario) => scenario.sizes.map((size) => ({ scenario, nodes: size })))
    .filter((choice) => nodes === undefined || choice.nodes === nodes);
}

/** The output of `--help`. */
export function helpText(): string {
  const list = scenarios.map(({ name, sizes, about }) => `  ${name.padEnd(20)} ${sizes.join(", ").padEnd(5)} ${about}`);
  return [
    "pnpm chaos: clusters of real processes, faults, timelines and verdicts",
    "",
    "  --only NAME,...     these scenarios; all unless told",
    "  --nodes N           only with this many nodes (3, 5 or 7)",
    "  --seed S            what callers do, and the faults of bad-day; the time unless told",
    `  --faults N          the number of faults of bad-day; ${defaultFaults} unless told`,
    `  --max-minutes M     broken off after this long; ${defaultMaxMinutes} unless told`,
    "  --keep              leaves data and logs of a scenario with findings where they are",
    "  --json FILE         timelines and verdicts",
    "",
    "Exit status: 0 where every verdict is good, 1 where one is not, 2 for a wrong command line, 130 and 143 where interrupted.",
    "A scenario that this host cannot play is left out by name.",
    "",
    "  scenario             nodes",
    ...list,
  ].join("\n");
}

function wholeNumber(text: string | undefined, from: number, to: number): number | undefined {
  const value = Number(text);
  return text !== undefined && Number.isSafeInteger(value) && value >= from && value <= to ? value : undefined;
}

/** Parses the command line. Returns the command, `help`, or an error message. */
export function parseChaosCommand(args: readonly string[], nowMs: number = Date.now()): ChaosCommand | string {
  let values;
  try {
    ({ values } = parseArgs({
      args: [...args],
      options: {
        only: { type: "string" },
        nodes: { type: "string" },
        seed: { type: "string", default: String(nowMs % 2 ** 32) },
        faults: { type: "string", default: String(defaultFaults) },
        "max-minutes": { type: "string", default: String(defaultMaxMinutes) },
        json: { type: "string" },
        keep: { type: "boolean", default: false },
        help: { type: "boolean", short: "h", default: false },
      },
    }));
  } catch (error) {
    return (error as Error).message;
  }
  if (values.help) return "help";
  const only = values.only?.split(",");
  const strange = only?.find((name) => !scenarios.some((scenario) => scenario.name === name));
  if (strange !== undefined)
    return `no such scenario ${JSON.stringify(strange)} (known: ${scenarios.map(({ name }) => name).join(", ")})`;
  const nodes = wholeNumber(values.nodes, 3, 7);
  if (values.nodes !== undefined && nodes === undefined)
    return `--nodes takes 3, 5 or 7, not ${JSON.stringify(values.nodes)}`;
  const seed = wholeNumber(values.seed, 0, 2 ** 32 - 1);
  if (seed === undefined) return `--seed takes a whole number below 2^32, not ${JSON.stringify(values.seed)}`;
  const faults = wholeNumber(values.faults, 1, maxFaults);
  if (faults === undefined)
    return `--faults takes a whole number from 1 to ${maxFaults}, not ${JSON.stringify(values.faults)}`;
  const maxMinutes = wholeNumber(values["max-minutes"], 1, 24 * 60);
  if (maxMinutes === undefined)
    return `--max-minutes takes a whole number of minutes, not ${JSON.stringify(values["max-minutes"])}`;
  const command: ChaosCommand = {
    ...{ seed, faults, maxMinutes, keep: values.keep },
    ...(only === undefined ? {} : { only }),
    ...(nodes === undefined ? {} : { nodes }),
    ...(values.json === undefined ? {} : { json: values.json }),
  };
  return chosen(command).length === 0 ? `nothing is played with ${values.nodes} nodes` : command;
}
