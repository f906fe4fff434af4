import type { RunProcess } from "@revoada/fabric";
import { processAnnotation } from "../../contract/pod-marks.ts";
import { messageOf } from "../../helpers/errors.ts";
import type { Pod } from "../../types/pod.ts";
import type { Unresolved } from "./fields.ts";

interface Rule {
  readonly expected: string;
  readonly accepts: (value: unknown) => boolean;
}

const text: Rule = { expected: "a string", accepts: (value) => typeof value === "string" };
const flag: Rule = { expected: "true or false", accepts: (value) => typeof value === "boolean" };
const integer = (min: number, max: number): Rule => ({
  expected: `an integer from ${min} to ${max}`,
  accepts: (value) => typeof value === "number" && Number.isInteger(value) && value >= min && value <= max,
});

const rules: Readonly<Record<keyof RunProcess, Rule>> = {
  user: text,
  group: text,
  umask: integer(0, 0o777),
  mergeStderr: flag,
  stopAsGroup: flag,
  maxProcesses: integer(1, 4_194_304),
  keptRuns: integer(1, 100),
};

/** Parses the pod's {@link processAnnotation}. */
export function processOptionsOf({ metadata }: Pod): RunProcess | Unresolved {
  const invalid = (cause: string): Unresolved => ({ problem: `invalid annotation ${processAnnotation}: ${cause}` });
  let options: unknown;
  try {
    options = JSON.parse(metadata.annotations?.[processAnnotation] ?? "{}");
  } catch (error) {
    return invalid(messageOf(error));
  }
  if (typeof options !== "object" || options === null || Array.isArray(options))
    return invalid("expected a JSON object");
  for (const [name, value] of Object.entries(options)) {
    if (!Object.hasOwn(rules, name)) return invalid(`unknown field "${name}"`);
    const { expected, accepts } = rules[name as keyof RunProcess];
    if (!accepts(value)) return invalid(`${name} must be ${expected}`);
  }
  return options;
}
