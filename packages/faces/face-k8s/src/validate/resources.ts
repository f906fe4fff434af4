import { spend } from "@revoada/format";
import { compareQuantities, readQuantity } from "../schema/index.ts";
import { duplicate, type FieldError, fieldError, forbidden, invalid, required } from "../api/field-error.ts";
import { at, listAt, mapAt, textAt, scalarText } from "../api/object.ts";
import { checkQualifiedName } from "../api/names.ts";
import { type FieldErrors, invalidEach, oneOf, validAmount } from "./checks.ts";

const containerNames = new Set(["cpu", "memory", "ephemeral-storage"]);
const wholeNames = new Set([
  "configmaps",
  "persistentvolumeclaims",
  "pods",
  "replicationcontrollers",
  "resourcequotas",
  "secrets",
  "services",
  "services.loadbalancers",
  "services.nodeports",
]);
const quotaNames = new Set([
  ...containerNames,
  ...wholeNames,
  ...["cpu", "memory", "storage", "ephemeral-storage"].map((name) => `requests.${name}`),
  ...["cpu", "memory", "ephemeral-storage"].map((name) => `limits.${name}`),
]);

const isHugePage = (name: string): boolean => name.startsWith("hugepages-");

/** True for native resources, such as `cpu`. */
function isNative(name: string): boolean {
  return !name.includes("/") || name.includes("kubernetes.io/");
}

/** True for extended resources, such as `nvidia.com/gpu`. */
function isExtended(name: string): boolean {
  return !isNative(name) && !name.startsWith("requests.") && checkQualifiedName(`requests.${name}`).length === 0;
}

/** A resource name must be standard or have a prefix. */
export function resourceTypeErrors(path: string, name: string): FieldErrors {
  const errors = invalidEach(path, name, checkQualifiedName(name));
  const isStandard = name === "storage" || quotaNames.has(name) || /^(requests\.)?hugepages-/.test(name);
  if (errors.length > 0 || name.includes("/") || isStandard) return errors;
  return [invalid(path, name, "must be a standard resource type or fully qualified")];
}

/** Validates a container's resource name. */
export function containerResourceErrors(path: string, name: string): FieldErrors {
  const errors = resourceTypeErrors(path, name);
  if (!name.includes("/"))
    return containerNames.has(name) || isHugePage(name)
      ? errors
      : [...errors, invalid(path, name, "must be a standard resource for containers")];
  return isNative(name) || isExtended(name)
    ? errors
    : [...errors, invalid(path, name, "doesn't follow extended resource name standard")];
}

/** Validates a quota's resource name. */
export function quotaResourceErrors(path: string, name: string): FieldErrors {
  const errors = resourceTypeErrors(path, name);
  const isKnown = name.includes("/") || quotaNames.has(name) || /^(requests\.)?hugepages-/.test(name);
  return isKnown ? errors : [...errors, invalid(path, name, "must be a standard resource for quota")];
}

/** A quantity must not be negative, and must be an integer for counted resources. */
export function amountErrors(path: string, name: string, amount: unknown): FieldErrors {
  const isWhole = (readQuantity(String(amount))?.nano ?? 0n) % 1_000_000_000n === 0n;
  const mustBeWhole = wholeNames.has(name) || isExtended(name);
  return [
    ...validAmount(path, amount),
    ...(mustBeWhole && !isWhole ? [invalid(path, amount, "must be an integer")] : []),
  ];
}

/** A request must not exceed its limit, and must equal it for resources that cannot be overcommitted. */
function requestErrors(path: string, name: string, request: string, limit: unknown): FieldErrors {
  const canLend = isNative(name) && !isHugePage(name);
  if (limit === undefined)
    return canLend ? [] : [required(`${path}.limits`, "Limit must be set for non overcommitable resources")];
  const order = compareQuantities(request, scalarText(limit));
  const where = `${path}.requests`;
  if (!canLend && order !== 0)
    return [invalid(where, request, `must be equal to ${name} limit of ${scalarText(limit)}`)];
  return order > 0
    ? [invalid(where, request, `must be less than or equal to ${name} limit of ${scalarText(limit)}`)]
    : [];
}

function deviceErrors(path: string, claims: readonly unknown[], known: readonly string[]): FieldErrors {
  const names = new Set<string>();
  return claims.flatMap((claim, index): FieldErrors => {
    const own = `${path}[${index}]`;
    const name = textAt(claim, "name");
    if (name === "") return [required(own)];
    const key = [name, textAt(claim, "request")].filter((part) => part !== "").join("/");
    const errors: FieldError[] = names.has(key) ? [duplicate(own, key)] : [];
    names.add(key);
    spend(known.length / 2);
    if (known.includes(name)) return errors;
    const rest = known.length === 0 ? " which is empty" : `: ${known.toSorted().join(", ")}`;
    const text = `Not found: ${JSON.stringify(name)}: must be one of the names in pod.spec.resourceClaims${rest}`;
    return [...errors, fieldError(own, "not-found", text)];
  });
}

/** Validates requests and limits. `claims` are the pod's resource claims. */
export function resourceErrors(path: string, resources: unknown, claims: readonly string[]): FieldErrors {
  const limits = mapAt(resources, "limits");
  const requests = mapAt(resources, "requests");
  const errors: FieldError[] = [];
  for (const [part, amounts] of [["limits", limits] as const, ["requests", requests] as const])
    for (const [name, amount] of Object.entries(amounts)) {
      const own = `${path}.${part}[${name}]`;
      errors.push(...containerResourceErrors(own, name), ...amountErrors(own, name, amount));
      if (part === "requests") errors.push(...requestErrors(path, name, String(amount), limits[name]));
    }
  const names = [...Object.keys(limits), ...Object.keys(requests)];
  if (names.some(isHugePage) && !names.includes("cpu") && !names.includes("memory"))
    errors.push(forbidden(path, "HugePages require cpu or memory"));
  return [...errors, ...deviceErrors(`${path}.claims`, listAt(resources, "claims"), claims)];
}

const resizePolicies = ["NotRequired", "RestartContainer"];

/** Validates `resizePolicy`. */
export function resizeErrors(path: string, policies: readonly unknown[], restartPolicy: string): FieldErrors {
  const seen = new Set<string>();
  return policies.flatMap((policy, index) => {
    const name = textAt(policy, "resourceName");
    const restart = textAt(policy, "restartPolicy");
    const errors: FieldError[] = seen.has(name) ? [duplicate(`${path}[${index}]`, name)] : [];
    seen.add(name);
    errors.push(...oneOf(path, name, ["cpu", "memory"]), ...oneOf(path, restart, resizePolicies));
    if (restartPolicy === "Never" && at(policy, "restartPolicy") !== "NotRequired")
      errors.push(invalid(path, restart, "must be 'NotRequired' when `restartPolicy` is 'Never'"));
    return errors;
  });
}
