import { integerOf, spend } from "@revoada/format";
import { isMap, isNumeric } from "../api/object.ts";

interface Comparison {
  readonly path: readonly Step[];
  /** Empty for an existence test. */
  readonly operator: string;
  readonly value: unknown;
}

type Step =
  | { readonly type: "key"; readonly key: string }
  | { readonly type: "slice"; readonly from: number; readonly to: number | undefined }
  | { readonly type: "all" }
  | { readonly type: "descend" }
  | ({ readonly type: "filter" } & Comparison);

/** One step: filter, index, slice, wildcard, quoted key, recursive descent or key. */
const stepPattern =
  /\.?\[\?\((?<filter>(?:"[^"]*"|'[^']*'|[^)"'])*)\)\]|\.?\[(?<index>-?\d+)\]|\.?\[(?<from>-?\d*):(?<to>-?\d*)\]|(?<all>\.?(?:\[\*\]|\*))|\.?\[(?<quote>["'])(?<quoted>.*?)\k<quote>\]|(?<descend>\.(?=\.))|\.?(?<key>(?:\\.|[^.[\\])+)/y;

/** Bounds parsing, which is superlinear in the path's length. */
const maxLength = 1_000;

const comparisonPattern = /^\s*@(?<path>.*?)\s*(?:(?<operator>[=!]=|[<>]=?)\s*(?<value>.+?)\s*)?$/s;

function literal(text: string): unknown {
  if (/^(["']).*\1$/s.test(text)) return text.slice(1, -1);
  if (/^-?\d{16,19}$/.test(text)) return integerOf(BigInt(text));
  return text === "true" ? true : text === "false" ? false : Number(text);
}

function comparisonOf(text: string): Comparison | undefined {
  const { path = "", operator = "", value = "" } = comparisonPattern.exec(text)?.groups ?? {};
  const steps = parseJsonPath(path);
  return steps === undefined ? undefined : { path: steps, operator, value: literal(value) };
}

function stepOf(parts: Readonly<Partial<Record<string, string>>>): Step | undefined {
  const { filter, index, from, to, all, quoted, descend, key } = parts;
  if (filter !== undefined) {
    const comparison = comparisonOf(filter);
    return comparison && { type: "filter", ...comparison };
  }
  if (index !== undefined) return { type: "slice", from: Number(index), to: Number(index) + 1 || undefined };
  if (from !== undefined) return { type: "slice", from: Number(from), to: to ? Number(to) : undefined };
  if (all !== undefined) return { type: "all" };
  if (descend !== undefined) return { type: "descend" };
  return { type: "key", key: quoted ?? (key as string).replaceAll(/\\(.)/g, "$1") };
}

/** Parses a JSONPath such as `.status.conditions[?(@.type=="Ready")].status`; undefined if it is invalid. */
export function parseJsonPath(text: string): readonly Step[] | undefined {
  if (text.length > maxLength) return undefined;
  const path = text.replace(/^\{(.*)\}$/s, "$1").replace(/^\$/, "");
  const steps: Step[] = [];
  for (let at = 0; at < path.length;) {
    // Parsing a filter's nested path changes the pattern's `lastIndex`.
    stepPattern.lastIndex = at;
    const found = stepPattern.exec(path);
    const step = found?.groups && stepOf(found.groups);
    if (!found || !step) return undefined;
    steps.push(step);
    at += found[0].length;
  }
  return steps;
}

function holds(item: unknown, { path, operator, value }: Comparison): boolean {
  const [found] = readJsonPath(item, path);
  if (operator === "") return found !== undefined;
  if (operator === "==" || operator === "!=") return (found === value) === (operator === "==");
  const areOrdered = isNumeric(found) ? isNumeric(value) : typeof found === "string" && typeof value === "string";
  if (!areOrdered) return false;
  const isEqual = found === value;
  return (
    (operator.endsWith("=") && isEqual) || (!isEqual && (found as number) < (value as number) === (operator[0] === "<"))
  );
}

const below = (value: unknown): readonly unknown[] =>
  Array.isArray(value) ? value : isMap(value) ? Object.values(value) : [];

function everythingIn(value: unknown, found: unknown[] = []): readonly unknown[] {
  found.push(value);
  for (const item of below(value)) everythingIn(item, found);
  return found;
}

function take(value: unknown, step: Step): readonly unknown[] {
  switch (step.type) {
    case "key":
      return isMap(value) && Object.hasOwn(value, step.key) ? [value[step.key]] : [];
    case "slice":
      return Array.isArray(value) ? value.slice(step.from, step.to) : [];
    case "all":
      return below(value);
    case "descend":
      return everythingIn(value);
    case "filter":
      return below(value).filter((item) => holds(item, step));
  }
}

/** All values that a path selects. */
export function readJsonPath(value: unknown, path: readonly Step[]): readonly unknown[] {
  const metered = (one: unknown, step: Step): readonly unknown[] => {
    const found = take(one, step);
    spend(4 + 4 * found.length);
    return found;
  };
  return path.reduce<readonly unknown[]>((values, step) => values.flatMap((one) => metered(one, step)), [value]);
}
