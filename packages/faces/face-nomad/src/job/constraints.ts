import { Budget, spend } from "@revoada/format";
import { MeteredRegex } from "@revoada/format/internal/hcl";
import { messageOf } from "@revoada/utils";
import { type Fields, own } from "../decode.ts";
import { quote } from "../errors.ts";
import { compareText } from "../names.ts";
import type { Constraint } from "./types.ts";

interface Version {
  readonly numbers: readonly number[];
  readonly prerelease: string;
}

function parseVersion(text: string): Version | undefined {
  const [, numbers, prerelease = ""] = /^v?(\d+(?:\.\d+)*)(?:-([\w.~-]+))?(?:\+[\w.~-]*)?$/.exec(text) ?? [];
  return numbers === undefined ? undefined : { numbers: numbers.split(".").map(Number), prerelease };
}

function compareVersions(a: Version, b: Version): number {
  for (let index = 0; index < Math.max(a.numbers.length, b.numbers.length); index += 1) {
    const difference = (a.numbers[index] ?? 0) - (b.numbers[index] ?? 0);
    if (difference !== 0) return difference;
  }
  if (a.prerelease === "" || b.prerelease === "") return b.prerelease.length - a.prerelease.length;
  return a.prerelease.localeCompare(b.prerelease, "en", { numeric: true });
}

function holds(operator: string, order: number): boolean {
  if (operator === "!=") return order !== 0;
  return operator.includes(order === 0 ? "=" : order < 0 ? "<" : ">");
}

const members = (set: string): readonly string[] => set.split(",").map((member) => member.trim());

function parseRange(range: string): readonly { readonly operator: string; readonly bound: Version | undefined }[] {
  return members(range).map((term) => {
    const [, operator = "=", bound = ""] = /^(~>|[<>!]=|[<>=])?\s*(.*)$/s.exec(term) ?? [];
    return { operator, bound: parseVersion(bound) };
  });
}

function isInRange(text: string, range: string): boolean {
  const version = parseVersion(text);
  return parseRange(range).every(({ operator, bound }) => {
    if (version === undefined || bound === undefined) return false;
    const order = compareVersions(version, bound);
    if (operator !== "~>") return holds(operator, order);
    return order >= 0 && bound.numbers.slice(0, -1).every((number, index) => number === version.numbers[index]);
  });
}

type Test = (left: string, right: string) => boolean;

function regexOf(pattern: string): MeteredRegex {
  const budget = new Budget(10_000, "the regular expression");
  return new MeteredRegex(pattern, (steps) => {
    spend(20 * steps);
    budget.spend(steps);
  });
}

const equals: Test = (left, right) => left === right;
const containsAll: Test = (left, right) => new Set(members(right)).isSubsetOf(new Set(members(left)));

function ordered(operator: string): Test {
  return (left, right) => {
    const difference = Number(left) - Number(right);
    return holds(operator, Number.isNaN(difference) ? compareText(left, right) : difference);
  };
}

/** The operators that fail if either side is unset. */
const tests: Fields<Test> = {
  "=": equals,
  "==": equals,
  is: equals,
  "<": ordered("<"),
  "<=": ordered("<="),
  ">": ordered(">"),
  ">=": ordered(">="),
  version: isInRange,
  semver: isInRange,
  regexp: (left, right) => regexOf(right).test(left),
  set_contains: containsAll,
  set_contains_all: containsAll,
  set_contains_any: (left, right) => !new Set(members(right)).isDisjointFrom(new Set(members(left))),
};

/** Resolves `${attr.…}`, `${meta.…}` or `${node.…}`. Any other text is a literal. */
export function resolveTarget(target: string, properties: Fields<string>): string | undefined {
  return target.startsWith("${") ? own(properties, target.slice(2, -1)) : target;
}

/** Tests a node's properties. The `distinct_` operators depend on other allocations and always pass here. */
export function satisfies({ LTarget, RTarget, Operand }: Constraint, properties: Fields<string>): boolean {
  if (Operand.startsWith("distinct_")) return true;
  const left = resolveTarget(LTarget, properties);
  const right = Operand === "regexp" ? RTarget : resolveTarget(RTarget, properties);
  if (Operand === "is_set") return left !== undefined;
  if (Operand === "is_not_set") return left === undefined;
  if (Operand === "!=" || Operand === "not") return left !== right;
  return left !== undefined && right !== undefined && own(tests, Operand)?.(left, right) === true;
}

export function* constraintErrors({ LTarget, RTarget, Operand }: Constraint): Generator<string> {
  if (Operand === "") yield "Missing constraint operand";
  if (Operand === "distinct_hosts") return;
  if (Operand === "distinct_property") {
    if (!/^([1-9]\d*)?$/.test(RTarget))
      yield `Distinct Property must have an allowed count of 1 or greater: ${RTarget} < 1`;
  } else if (Operand === "is_set" || Operand === "is_not_set") {
    if (RTarget !== "") yield `Operator ${quote(Operand)} does not support an RTarget`;
  } else if (Operand === "version" || Operand === "semver") {
    if (parseRange(RTarget).some(({ bound }) => bound === undefined))
      yield `Version constraint is invalid: Malformed constraint: ${RTarget}`;
  } else if (Operand === "regexp") {
    try {
      regexOf(RTarget);
    } catch (error) {
      yield `Regular expression failed to compile: ${messageOf(error)}`;
    }
  } else if (!Object.hasOwn(tests, Operand) && Operand !== "!=" && Operand !== "not")
    yield `Unknown constraint type ${quote(Operand)}`;
  else if (RTarget === "") yield `Operator ${quote(Operand)} requires an RTarget`;
  if (LTarget === "") yield "No LTarget provided but is required by constraint";
}
