import { compareQuantities, readQuantity } from "../schema/index.ts";
import { duplicate, forbidden, invalid, required, type FieldError } from "../api/field-error.ts";
import { at, isMap, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";
import { checkQualifiedName } from "../api/names.ts";
import {
  type FieldErrors,
  internalForm,
  invalidEach,
  notNegative,
  oneOf,
  positive,
  validIntOrPercent,
  validSelector,
} from "./checks.ts";
import { amountErrors, containerResourceErrors, quotaResourceErrors, resourceTypeErrors } from "./resources.ts";

export function disruptionBudgetErrors(budget: KubeObject): FieldErrors {
  const spec = budget["spec"];
  const available = at(spec, "minAvailable");
  const unavailable = at(spec, "maxUnavailable");
  const shown = internalForm(spec, ["MinAvailable", "Selector", "MaxUnavailable", "UnhealthyPodEvictionPolicy"]);
  const both = "minAvailable and maxUnavailable cannot be both set";
  return [
    ...(available !== undefined && unavailable !== undefined ? [invalid("spec", shown, both)] : []),
    ...validIntOrPercent("spec.minAvailable", available, true),
    ...validIntOrPercent("spec.maxUnavailable", unavailable, true),
    ...validSelector("spec.selector", at(spec, "selector")),
    ...oneOf(
      "spec.unhealthyPodEvictionPolicy",
      at(spec, "unhealthyPodEvictionPolicy"),
      ["AlwaysAllow", "IfHealthyBudget"],
      true,
    ),
  ];
}

export function leaseErrors(lease: KubeObject): FieldErrors {
  const spec = lease["spec"];
  return [
    ...positive("spec.leaseDurationSeconds", at(spec, "leaseDurationSeconds")),
    ...notNegative("spec.leaseTransitions", at(spec, "leaseTransitions")),
  ];
}

const scopes = [
  "BestEffort",
  "CrossNamespacePodAffinity",
  "NotBestEffort",
  "NotTerminating",
  "PriorityClass",
  "Terminating",
];
const opposites = [
  ["BestEffort", "NotBestEffort"],
  ["Terminating", "NotTerminating"],
] as const;
const podResources = /^(pods|(requests\.|limits\.)?(cpu|memory))$/;

/** True if a quota scope supports the resource. */
function canLimit(scope: string, resource: string): boolean {
  if (scope === "BestEffort") return resource === "pods";
  return resource.includes("/") || podResources.test(resource);
}

function scopeErrors(spec: unknown): FieldErrors {
  const given = listAt(spec, "scopes") as readonly string[];
  const resources = Object.keys(mapAt(spec, "hard"));
  const refuse = (why: string): FieldError => invalid("spec.scopes", given, why);
  return [
    ...[...new Set(given)].flatMap((scope) => [
      ...(scopes.includes(scope) ? [] : [refuse("unsupported scope")]),
      ...(scopes.includes(scope) && resources.some((name) => !canLimit(scope, name))
        ? [refuse("unsupported scope applied to resource")]
        : []),
    ]),
    ...(opposites.some((pair) => pair.every((one) => given.includes(one))) ? [refuse("conflicting scopes")] : []),
  ];
}

const onlyExists =
  "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity";

function scopeSelectorErrors(spec: unknown): FieldErrors {
  const path = "spec.scopeSelector.matchExpressions";
  return listAt(spec, "scopeSelector", "matchExpressions").flatMap((expression) => {
    const scope = textAt(expression, "scopeName");
    const operator = textAt(expression, "operator");
    const values = listAt(expression, "values");
    const errors: FieldError[] = [];
    if (!scopes.includes(scope)) errors.push(invalid(`${path}.scopeName`, scope, "unsupported scope"));
    else if (scope !== "PriorityClass" && operator !== "Exists")
      errors.push(invalid(`${path}.operator`, operator, onlyExists));
    if (operator === "In" || operator === "NotIn") {
      const text = "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector";
      if (values.length === 0) errors.push(required(`${path}.values`, text));
    } else if (operator !== "Exists" && operator !== "DoesNotExist")
      errors.push(invalid(`${path}.operator`, operator, "not a valid selector operator"));
    else if (values.length > 0) {
      const text = "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector";
      errors.push(invalid(`${path}.values`, values, text));
    }
    return errors;
  });
}

export function quotaErrors(quota: KubeObject): FieldErrors {
  const spec = quota["spec"];
  return [
    ...Object.entries(mapAt(spec, "hard")).flatMap(([name, amount]) => [
      ...quotaResourceErrors(`spec.hard[${name}]`, name),
      ...amountErrors(`spec.hard[${name}]`, name, amount),
    ]),
    ...scopeErrors(spec),
    ...scopeSelectorErrors(spec),
  ];
}

export function quotaUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const scopesOf = (object: KubeObject): ReadonlySet<unknown> => new Set(listAt(object, "spec", "scopes"));
  if (scopesOf(next).symmetricDifference(scopesOf(previous)).size === 0) return [];
  return [invalid("spec.scopes", listAt(next, "spec", "scopes"), "field is immutable")];
}

/** The bounds and defaults of one resource. */
type Amounts = Readonly<
  Record<"min" | "max" | "default" | "defaultRequest" | "maxLimitRequestRatio", string | undefined>
>;

const parts = ["max", "min", "default", "defaultRequest", "maxLimitRequestRatio"] as const;

/** Required orderings: the smaller field, the larger one, the field to blame, and the message. */
const orders = [
  ["min", "max", "min", "min", "min value", "max value"],
  ["min", "defaultRequest", "defaultRequest", "defaultRequest", "min value", "default request value"],
  ["defaultRequest", "max", "defaultRequest", "defaultRequest", "default request value", "max value"],
  ["defaultRequest", "default", "defaultRequest", "defaultRequest", "default request value", "default limit value"],
  ["min", "default", "default", "min", "min value", "default value"],
  ["default", "max", "default", "max", "default value", "max value"],
] as const;

function orderErrors(path: string, name: string, amounts: Amounts): FieldErrors {
  return orders.flatMap(([less, more, field, shown, lessText, moreText]) => {
    const one = amounts[less];
    const other = amounts[more];
    if (one === undefined || other === undefined || compareQuantities(one, other) <= 0) return [];
    return [
      invalid(`${path}.${field}[${name}]`, amounts[shown], `${lessText} ${one} is greater than ${moreText} ${other}`),
    ];
  });
}

function ratioErrors(path: string, name: string, { maxLimitRequestRatio: ratio, min, max }: Amounts): FieldErrors {
  if (ratio === undefined) return [];
  const own = `${path}.maxLimitRequestRatio[${name}]`;
  const number = (text: string): number => Number(readQuantity(text)?.nano ?? 0n) / 1e9;
  const errors: FieldError[] = number(ratio) < 1 ? [invalid(own, ratio, `ratio ${ratio} is less than 1`)] : [];
  if (min === undefined || max === undefined) return errors;
  const most = number(max) / number(min);
  return number(ratio) > most
    ? [...errors, invalid(own, ratio, `ratio ${ratio} is greater than max/min = ${most.toFixed(6)}`)]
    : errors;
}

function limitErrors(path: string, limit: unknown): FieldErrors {
  const type = textAt(limit, "type");
  const errors: FieldError[] = [];
  const isPod = type === "Pod";
  for (const part of isPod ? (["default", "defaultRequest"] as const) : [])
    if (Object.keys(mapAt(limit, part)).length > 0)
      errors.push(forbidden(`${path}.${part}`, "may not be specified when `type` is 'Pod'"));
  const used = isPod ? parts.filter((part) => !part.startsWith("default")) : parts;
  const check = isPod || type === "Container" ? containerResourceErrors : resourceTypeErrors;
  for (const part of used)
    for (const name of Object.keys(mapAt(limit, part))) errors.push(...check(`${path}.${part}[${name}]`, name));
  const hasStorage = ["min", "max"].some((part) => at(limit, part, "storage") !== undefined);
  if (type === "PersistentVolumeClaim" && !hasStorage) {
    const text = "either minimum or maximum storage value is required, but neither was provided";
    errors.push(required(`${path}.limits`, text));
  }
  const names = new Set(used.flatMap((part) => Object.keys(mapAt(limit, part))));
  for (const name of names) {
    const amounts = Object.fromEntries(
      used.map((part) => [part, isMap(at(limit, part)) ? (at(limit, part, name) as string | undefined) : undefined]),
    ) as Amounts;
    errors.push(...orderErrors(path, name, amounts), ...ratioErrors(path, name, amounts));
  }
  return errors;
}

export function limitRangeErrors(range: KubeObject): FieldErrors {
  const types = new Set<string>();
  return listAt(range, "spec", "limits").flatMap((limit, index) => {
    const path = `spec.limits[${index}]`;
    const type = textAt(limit, "type");
    const texts = checkQualifiedName(type);
    const isKnown = type.includes("/") || ["Container", "PersistentVolumeClaim", "Pod"].includes(type);
    const isTwice = types.has(type);
    types.add(type);
    return [
      ...invalidEach(`${path}.type`, type, texts),
      ...(texts.length === 0 && !isKnown
        ? [invalid(`${path}.type`, type, "must be a standard limit type or fully qualified")]
        : []),
      ...(isTwice ? [duplicate(`${path}.type`, type)] : []),
      ...limitErrors(path, limit),
    ];
  });
}
