import type { PlainValue } from "@revoada/fabric";
import { HclError, HclValueError } from "./errors.ts";
import type { HclExpression } from "./syntax.ts";
import { asBool, asList, asNumeric, asObject, asString, fieldOf, setOf, unify } from "./values.ts";

/** A type constraint, as the function that converts a value to the type. */
export type Conversion = (value: PlainValue) => PlainValue;

const primitives = new Map<string, Conversion>([
  ["string", asString],
  ["number", asNumeric],
  ["bool", asBool],
  ["any", (value) => value],
]);

/** Compiles a type expression such as `list(object({ port = number }))`. Null belongs to every type. */
export function compileType(type: HclExpression): Conversion {
  const convert = type.kind === "variable" ? primitives.get(type.name) : compileConstructor(type);
  if (convert !== undefined) return (value) => (value === null ? null : convert(value));
  const expected = "string, number, bool, any, list(…), set(…), map(…), tuple([…]) or object({…})";
  throw new HclError(type.range, "Invalid type specification", `Expected ${expected}.`);
}

function compileConstructor(type: HclExpression): Conversion | undefined {
  if (type.kind !== "call" || type.args.length !== 1) return undefined;
  const [argument] = type.args as readonly [HclExpression];
  if (type.name === "tuple") return argument.kind === "tuple" ? tupleType(argument.items.map(compileType)) : undefined;
  if (type.name === "object") return argument.kind === "object" ? objectType(argument.entries) : undefined;
  const element = compileType(argument);
  if (type.name === "list") return (value) => unify(asList(value).map(element));
  if (type.name === "set") return (value) => setOf(asList(value).map(element));
  if (type.name !== "map") return undefined;
  return (value) => Object.fromEntries(Object.entries(asObject(value)).map(([key, item]) => [key, element(item)]));
}

function tupleType(elements: readonly Conversion[]): Conversion {
  return (value) => {
    const items = asList(value);
    if (items.length !== elements.length) throw new HclValueError(`tuple of ${elements.length} elements required`);
    return elements.map((convert, index) => convert(items[index] ?? null));
  };
}

function objectType(entries: readonly (readonly [HclExpression, HclExpression])[]): Conversion {
  const fields = entries.map(([key, type]) => {
    if (key.kind !== "literal")
      throw new HclError(key.range, "Invalid type specification", "Expected an attribute name.");
    return { name: asString(key.value), convert: compileType(type) };
  });
  return (value) =>
    Object.fromEntries(
      fields.map(({ name, convert }) => {
        const item = fieldOf(asObject(value), name);
        if (item === undefined) throw new HclValueError(`attribute "${name}" is required`);
        return [name, convert(item)];
      }),
    );
}
