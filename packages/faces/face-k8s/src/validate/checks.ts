import { isIP } from "node:net";
import { compareQuantities } from "@revoada/workload/internal/objects";
import { forbidden, invalid, required, unsupported, type FieldError } from "../api/field-error.ts";
import { at, equal, isMap, isNumeric, type Json, listAt, mapAt, scalarText, textAt } from "../api/object.ts";
import { checkLabelValue, checkQualifiedName, type NameCheck } from "../api/names.ts";

export type FieldErrors = readonly FieldError[];

/** One Invalid error per message. */
export function invalidEach(path: string, value: unknown, texts: readonly string[]): FieldErrors {
  return texts.map((text) => invalid(path, value, text));
}

/** A name that may be empty. */
export function optionalName(path: string, name: string, check: NameCheck): FieldErrors {
  return name === "" ? [] : invalidEach(path, name, check(name));
}

/** A name that must not be empty. `detail` is for the error about an empty one. */
export function requiredName(path: string, name: string, check: NameCheck, detail?: string): FieldErrors {
  return name === "" ? [required(path, detail)] : invalidEach(path, name, check(name));
}

/** A number that may be absent and must not be negative. */
export function notNegative(path: string, value: unknown): FieldErrors {
  return isNumeric(value) && value < 0 ? [invalid(path, value, "must be greater than or equal to 0")] : [];
}

/** A number that may be absent and must be above zero. */
export function positive(path: string, value: unknown): FieldErrors {
  return isNumeric(value) && value <= 0 ? [invalid(path, value, "must be greater than 0")] : [];
}

export function validPort(path: string, value: unknown): FieldErrors {
  return typeof value === "number" && value >= 1 && value <= 65_535
    ? []
    : [invalid(path, value, "must be between 1 and 65535, inclusive")];
}

/** One of a few values; an absent one is wrong too unless `isOptional`. */
export function oneOf(path: string, value: unknown, values: readonly string[], isOptional = false): FieldErrors {
  if (value === undefined || value === "") return isOptional ? [] : [required(path)];
  return values.includes(value as string) ? [] : [unsupported(path, value, values)];
}

/** One of a few values, or absent. The field is a pointer in Kubernetes' types, so an empty value is not an absent one. */
export function absentOrOneOf(path: string, value: unknown, values: readonly string[]): FieldErrors {
  if (value === undefined || values.includes(value as string)) return [];
  return [{ ...unsupported(path, value, values), ...(value === "" && { isEmptyEnum: true }) }];
}

/** True for the error of {@link absentOrOneOf} about an empty value. Earlier releases stored such values. */
export function isEmptyEnum(error: FieldError): boolean {
  return "isEmptyEnum" in error;
}

/** Labels, or a selector by labels. */
export function validLabels(path: string, labels: unknown): FieldErrors {
  return Object.entries(isMap(labels) ? labels : {}).flatMap(([key, value]) => [
    ...invalidEach(path, key, checkQualifiedName(key)),
    ...invalidEach(path, value, checkLabelValue(String(value))),
  ]);
}

const setOperators = ["In", "NotIn"];
const presenceOperators = ["Exists", "DoesNotExist"];

/** A selector of objects by their labels. */
export function validSelector(path: string, selector: unknown): FieldErrors {
  const expressions = listAt(selector, "matchExpressions").flatMap((expression, index) => {
    const own = `${path}.matchExpressions[${index}]`;
    const operator = textAt(expression, "operator");
    const values = listAt(expression, "values");
    const key = textAt(expression, "key");
    const errors: FieldError[] = [];
    if (setOperators.includes(operator)) {
      if (values.length === 0)
        errors.push(required(`${own}.values`, "must be specified when `operator` is 'In' or 'NotIn'"));
    } else if (!presenceOperators.includes(operator))
      errors.push(invalid(`${own}.operator`, operator, "not a valid selector operator"));
    else if (values.length > 0)
      errors.push(forbidden(`${own}.values`, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'"));
    return [
      ...errors,
      ...invalidEach(`${own}.key`, key, checkQualifiedName(key)),
      ...values.flatMap((value, place) =>
        invalidEach(`${own}.values[${place}]`, value, checkLabelValue(String(value))),
      ),
    ];
  });
  return [...validLabels(`${path}.matchLabels`, at(selector, "matchLabels")), ...expressions];
}

export function isEmptySelector(selector: unknown): boolean {
  return Object.keys(mapAt(selector, "matchLabels")).length === 0 && listAt(selector, "matchExpressions").length === 0;
}

/** Refuses a change of an immutable field. */
export function unchanged(path: string, next: unknown, previous: unknown): FieldErrors {
  return equal(next, previous) ? [] : [invalid(path, next, "field is immutable")];
}

/** A non-negative quantity. */
export function validAmount(path: string, value: unknown): FieldErrors {
  const isNegative = value !== undefined && compareQuantities(scalarText(value), "0") < 0;
  return isNegative ? [invalid(path, value, "must be greater than or equal to 0")] : [];
}

/** A whole number or a percentage; zero for anything else. */
export function numberOf(value: unknown): number {
  return typeof value === "number" ? value : Number.parseInt(String(value), 10) || 0;
}

/** A non-negative integer or percentage. With `isPart`, at most 100%. */
export function validIntOrPercent(path: string, value: unknown, isPart = false): FieldErrors {
  if (typeof value === "number") return notNegative(path, value);
  if (value === undefined) return [];
  if (typeof value === "string" && /^[0-9]+%$/.test(value))
    return isPart && numberOf(value) > 100 ? [invalid(path, value, "must not be greater than 100%")] : [];
  const text = "a valid percent string must be a numeric string followed by an ending '%'";
  return [invalid(path, value, `${text} (e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')`)];
}

/** An IPv4 or IPv6 address. */
export function validAddress(path: string, value: unknown): FieldErrors {
  if (isIP(String(value)) > 0) return [];
  return [invalid(path, value, "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)")];
}

/** A CIDR. */
export function validNetwork(path: string, value: unknown): FieldErrors {
  const [address = "", prefix = "", ...rest] = String(value).split("/");
  const family = isIP(address);
  const isValid =
    family > 0 && rest.length === 0 && /^\d+$/.test(prefix) && Number(prefix) <= (family === 4 ? 32 : 128);
  return isValid ? [] : [invalid(path, value, "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)")];
}

/** A user or group id. */
export function validId(path: string, value: unknown): FieldErrors {
  const isValid = !isNumeric(value) || (value >= 0 && value <= 2_147_483_647);
  return isValid ? [] : [invalid(path, value, "must be between 0 and 2147483647, inclusive")];
}

/**
 * Formats a value like Kubernetes' internal Go type, with all fields under their Go names. `parts` lists the fields of
 * nested structs.
 */
export function internalForm(
  value: unknown,
  fields: readonly string[],
  parts: Readonly<Record<string, readonly string[]>> = {},
): Json {
  return Object.fromEntries(
    fields.map((field) => {
      const name = field.replace(/^[A-Z]+(?=[A-Z][a-z])|^[A-Z]/, (start) => start.toLowerCase());
      const own = at(value, name) ?? null;
      const inner = parts[field];
      return [field, inner === undefined || own === null ? own : internalForm(own, inner)];
    }),
  );
}

/** The indexes of the items that repeat an earlier one. */
export function repeatsIn(items: readonly unknown[]): ReadonlySet<number> {
  const places = Map.groupBy(items.keys(), (index) => items[index]);
  return new Set(places.values().flatMap((indexes) => indexes.slice(1)));
}
