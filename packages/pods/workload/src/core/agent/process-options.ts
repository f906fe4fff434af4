import type { RunIsolation, RunPathRule, RunProcess } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { processAnnotation } from "../../contract/pod-marks.ts";
import type { Container } from "../../types/container.ts";
import type { Pod } from "../../types/pod.ts";
import { capabilityNames } from "./capabilities.ts";
import { isUnresolved, type Unresolved } from "./fields.ts";
import { isolationAnnotation, isolationOf } from "./isolation.ts";

interface Rule {
  readonly expected: string;
  readonly accepts: (value: unknown) => boolean;
}

type Rules = Readonly<Record<string, Rule>>;

const maxListLength = 256;

const text: Rule = { expected: "a string", accepts: (value) => typeof value === "string" };
const flag: Rule = { expected: "true or false", accepts: (value) => typeof value === "boolean" };
const integer = (min: number, max: number): Rule => ({
  expected: `an integer from ${min} to ${max}`,
  accepts: (value) => typeof value === "number" && Number.isInteger(value) && value >= min && value <= max,
});

const rules: Readonly<Record<Exclude<keyof RunProcess, "isolation" | "formerDirectories">, Rule>> = {
  user: text,
  group: text,
  umask: integer(0, 0o777),
  mergeStderr: flag,
  stopAsGroup: flag,
  maxProcesses: integer(1, 4_194_304),
  keptRuns: integer(1, 100),
};

const listOf = (expected: string, accepts: Rule["accepts"]): Rule => ({
  expected: `a list of at most ${maxListLength} ${expected}`,
  accepts: (value) => Array.isArray(value) && value.length <= maxListLength && value.every(accepts),
});
const oneOf = (values: readonly unknown[]): Rule => ({
  expected: `one of ${values.join(", ")}`,
  accepts: (value) => values.includes(value),
});
const objectOf = (fields: Rules, required: readonly string[]): Rule => ({
  expected: `objects with ${required.join(" and ")}`,
  accepts: (value) => faultOf(value, fields) === undefined && required.every((name) => name in (value as object)),
});

const pathFields: Readonly<Record<keyof RunPathRule, Rule>> = {
  path: { expected: "an absolute path", accepts: (value) => typeof value === "string" && /^\/[^\0]*$/.test(value) },
  access: oneOf(["read-only", "writable", "hidden", "empty", "private"]),
  isOptional: flag,
  isOpening: flag,
  create: objectOf({ type: oneOf(["file", "directory"]), mode: integer(0, 0o7777) }, ["type", "mode"]),
};
const capabilities = listOf("capabilities such as NET_RAW", oneOf(capabilityNames).accepts);

const isolationRules: Readonly<Record<keyof RunIsolation, Rule>> = {
  refusesRoot: flag,
  noNewPrivileges: flag,
  switchesUser: flag,
  boundingCapabilities: capabilities,
  ambientCapabilities: capabilities,
  paths: listOf("objects with an absolute path and an access", objectOf(pathFields, ["path", "access"]).accepts),
};

function faultOf(options: unknown, fields: Rules): string | undefined {
  if (typeof options !== "object" || options === null || Array.isArray(options)) return "expected a JSON object";
  for (const [name, value] of Object.entries(options)) {
    if (!Object.hasOwn(fields, name)) return `unknown field "${name}"`;
    const { expected, accepts } = fields[name] as Rule;
    if (!accepts(value)) return `${name} must be ${expected}`;
  }
  return undefined;
}

function parse<Options>({ metadata }: Pod, annotation: string, fields: Rules): Options | Unresolved {
  const invalid = (cause: string): Unresolved => ({ problem: `invalid annotation ${annotation}: ${cause}` });
  try {
    const options: unknown = JSON.parse(metadata.annotations?.[annotation] ?? "{}");
    const fault = faultOf(options, fields);
    return fault === undefined ? (options as Options) : invalid(fault);
  } catch (error) {
    return invalid(messageOf(error));
  }
}

/** Parses the pod's {@link processAnnotation} and {@link isolationAnnotation}, and adds a container's security context. */
export function processOptionsOf(pod: Pod, container: Container = { name: "" }): RunProcess | Unresolved {
  const options = parse<RunProcess>(pod, processAnnotation, rules);
  if (isUnresolved(options)) return options;
  const annotated = parse<RunIsolation>(pod, isolationAnnotation, isolationRules);
  if (isUnresolved(annotated)) return annotated;
  const own = isolationOf(pod.spec, container);
  const paths = [...(annotated.paths ?? []), ...(own.paths ?? [])];
  const isolation = { ...annotated, ...own, ...(paths.length === 0 ? {} : { paths }) };
  return Object.keys(isolation).length === 0 ? options : { ...options, isolation };
}
