/** Checks what a caller in plain JavaScript can get wrong. It loads no schema library, because definitions run at import. */
import { FabricError, InvalidValueError } from "@revoada/fabric";
import { refuseUnknown, requireOneOf } from "@revoada/utils";

/** The `typeof` of an option, its allowed values, or a function that throws for a wrong one. */
type Rule =
  | "string"
  | "number"
  | "boolean"
  | "function"
  | "object"
  | readonly string[]
  | ((path: string, value: unknown) => void);

/** A rule for each option. The compiler refuses a table that lacks one, or has one too many. */
export type Rules<Options> = { readonly [Name in keyof Options]-?: Rule };

/** Throws `FABRIC_INVALID_VALUE` unless the value follows the rule. */
export function requireValue(path: string, value: unknown, rule: Rule): void {
  if (typeof rule === "function") return rule(path, value);
  if (typeof rule !== "string") return requireOneOf(path, value, rule);
  if (typeof value !== rule || value === null)
    throw new InvalidValueError(path, value, rule === "object" ? "an object" : `a ${rule}`);
}

/** Throws `FABRIC_INVALID_VALUE` for an option that is unknown, wrong, or required and missing. */
export function checkOptions<Options extends object>(
  path: string,
  options: Options,
  rules: Rules<NoInfer<Options>>,
  required: readonly (keyof Options & string)[] = [],
): void {
  requireValue(path, options, "object");
  const names = Object.keys(rules) as (keyof Options & string)[];
  refuseUnknown(path, options, names);
  for (const name of names)
    if (options[name] !== undefined || required.includes(name))
      requireValue(`${path}.${name}`, options[name], rules[name]);
}

function hasMember(value: unknown, member: string): boolean {
  return typeof value === "object" && value !== null && member in value;
}

/** The rule for a list whose entries each have `member`. */
export function listWith(member: string, expected: string): Rule {
  return (path, list) => {
    if (!Array.isArray(list)) throw new InvalidValueError(path, list, "a list");
    for (const [index, entry] of list.entries())
      if (!hasMember(entry, member)) throw new InvalidValueError(`${path}.${index}`, entry, expected);
  };
}

/** Throws if the first argument was left out. The message does not quote what took its place, which may be a secret. */
export function requireFirst(path: string, role: "host" | "client", value: unknown, member: string): void {
  if (!hasMember(value, member))
    throw new FabricError("FABRIC_INVALID_VALUE", `${path}: expected the ${role} as the first argument`);
}
