import { Budget } from "@revoada/format";
import { MeteredRegex, type Spend } from "@revoada/format/internal/hcl";
import { type Filter, parseFilter, type Selector } from "./parse.ts";

/** Fields of API objects that are Go maps, in which a missing key is not an error. */
const mapFields = new Set(["Meta", "Attributes", "Env", "TaskStates", "Items", "Drivers", "Summary", "TaskGroups"]);
/** Each level of `any` or `all` multiplies the work per item. */
const maxQuantifiers = 3;
/** For all items of one request together. */
const maxSteps = 5_000_000;

/** `bindings` holds the variables of enclosing `any` and `all` expressions. */
type Predicate = (item: unknown, bindings: ReadonlyMap<string, unknown>) => boolean;

/** Compiles a filter expression. Throws on a syntax error; the predicate throws on unknown fields and type errors. */
export function compileFilter(text: string): (item: unknown) => boolean {
  const budget = new Budget(maxSteps, "the filter");
  const predicate = compile(parseFilter(text), 0, (steps) => budget.spend(steps));
  return (item) => predicate(item, new Map());
}

function compile(filter: Filter, quantifiers: number, spend: Spend): Predicate {
  switch (filter.kind) {
    case "and":
    case "or": {
      const operands = filter.operands.map((operand) => compile(operand, quantifiers, spend));
      return (...input) => operands[filter.kind === "and" ? "every" : "some"]((operand) => operand(...input));
    }
    case "not": {
      const operand = compile(filter.operand, quantifiers, spend);
      return (...input) => !operand(...input);
    }
    case "any":
    case "all": {
      if (quantifiers === maxQuantifiers) throw new Error(`more than ${maxQuantifiers} levels of "any" and "all"`);
      const body = compile(filter.body, quantifiers + 1, spend);
      return (item, bindings) => {
        const members = bind(filter.names, select(filter.selector, item, bindings));
        spend(4 * members.length);
        return members[filter.kind === "all" ? "every" : "some"]((bound) =>
          body(item, new Map([...bindings, ...bound])),
        );
      };
    }
    default: {
      const test = filter.kind === "matches" ? matches(filter.value, spend) : tests[filter.kind](filter.value);
      return (...input) => {
        const value = select(filter.selector, ...input);
        spend(1 + (typeof value === "object" ? Object.keys(value ?? {}).length : 0));
        if (typeof value === "string") spend(value.length / 64);
        return test(value);
      };
    }
  }
}

/** Two names bind key and value. One name binds the value of a list, and the key of a map. */
function bind([first = "", second]: readonly string[], collection: unknown): (readonly [string, unknown])[][] {
  if (typeof collection !== "object") throw new Error(`a ${typeof collection} is not a list or a map`);
  return Object.entries(collection ?? {}).map(([key, value]) =>
    second === undefined
      ? [[first, Array.isArray(collection) ? value : key]]
      : [
          [first, key],
          [second, value],
        ],
  );
}

function select(selector: Selector, item: unknown, bindings: ReadonlyMap<string, unknown>): unknown {
  return selector.reduce((parent, key, part) => {
    if (part === 0 && bindings.has(key)) return bindings.get(key);
    if (parent === null) return null;
    if (typeof parent === "object" && Object.hasOwn(parent, key))
      return (parent as Record<string, unknown>)[key] ?? null;
    if (part > 0 && (!/^[A-Z]/.test(key) || mapFields.has(selector[part - 1] ?? ""))) return null;
    throw new Error(
      `error finding value in datum: /${selector.join("/")} at part ${part}: couldn't find key: struct field with name "${key}"`,
    );
  }, item);
}

const tests = {
  equals: (text: string) => (value: unknown) => equals(value, text),
  contains: (text: string) => (value: unknown) => {
    if (typeof value === "string") return value.includes(text);
    if (typeof value !== "object") throw new Error(`Cannot perform in/contains operations on type ${typeof value}`);
    return Array.isArray(value) ? value.some((item) => equals(item, text)) : Object.hasOwn(value ?? {}, text);
  },
  empty: () => (value: unknown) => (typeof value === "object" ? Object.keys(value ?? {}).length === 0 : value === ""),
  nil: () => (value: unknown) => value === null,
};

function matches(pattern: string, spend: Spend): (value: unknown) => boolean {
  const regex = new MeteredRegex(pattern, (steps) => spend(16 * steps));
  return (value) => {
    if (value !== null && typeof value !== "string")
      throw new Error(`cannot match a ${typeof value} against a pattern`);
    return value !== null && regex.test(value);
  };
}

/** The literal takes the type of the field. */
function equals(value: unknown, text: string): boolean {
  if (value === null || typeof value === "string") return value === text;
  if (typeof value === "object") throw new Error("unable to find suitable primitive comparison function for matching");
  const isBool = typeof value === "boolean";
  if (isBool && /^(?:[01tf]|true|false)$/i.test(text)) return value === /^[1t]/i.test(text);
  if (!isBool && text !== "" && !Number.isNaN(Number(text))) return Number(value) === Number(text);
  throw new Error(
    `error getting match value in expression: strconv.Parse${isBool ? "Bool" : "Int"}: parsing "${text}": invalid syntax`,
  );
}
