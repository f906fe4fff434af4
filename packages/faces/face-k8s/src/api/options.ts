import { integerOf } from "@revoada/format";
import { forbidden, invalid, required, tooLong, unsupported, type FieldError } from "./field-error.ts";
import { isMap, isNumeric, type Json } from "./object.ts";
import { flag } from "./request-info.ts";
import { badRequest, invalidObject } from "./status.ts";

/** How unknown and duplicate fields are treated. */
export type FieldValidation = "Ignore" | "Warn" | "Strict";

/** The options of a create, update or patch. */
export interface WriteOptions {
  readonly isDryRun: boolean;
  readonly fieldManager: string;
  readonly fieldValidation: FieldValidation;
  /** Apply only: take fields from other managers. */
  readonly force: boolean;
}

export type PropagationPolicy = "Foreground" | "Background" | "Orphan";

export interface DeleteOptions {
  readonly isDryRun: boolean;
  readonly gracePeriodSeconds?: number | bigint;
  readonly propagationPolicy?: PropagationPolicy;
  readonly uid?: string;
  readonly resourceVersion?: string;
}

/** The options of a list or a watch, checked. */
export interface ListOptions {
  readonly isWatch: boolean;
  readonly labelSelector: string;
  readonly fieldSelector: string;
  readonly resourceVersion: string;
  readonly match: "" | "Exact" | "NotOlderThan";
  readonly limit: number;
  readonly continue: string;
  readonly timeoutSeconds?: number;
  readonly allowBookmarks: boolean;
  readonly sendInitialEvents: boolean;
}

function refuse(kind: string, errors: readonly FieldError[]): void {
  if (errors.length > 0) throw invalidObject("meta.k8s.io", kind, "", errors);
}

/** An integer query parameter; undefined if absent. Throws a 400 if it is malformed. */
function int64(query: URLSearchParams, name: string): number | bigint | undefined {
  const text = query.get(name);
  if (text === null || text === "") return undefined;
  const failure = (why: string): Error => badRequest(`strconv.ParseInt: parsing ${JSON.stringify(text)}: ${why}`);
  if (!/^[+-]?\d+$/.test(text)) throw failure("invalid syntax");
  const value = BigInt(text);
  if (BigInt.asIntN(64, value) !== value) throw failure("value out of range");
  return integerOf(value);
}

/** Like {@link int64}, for a limit that is never reached if it is that large. */
function integer(query: URLSearchParams, name: string): number | undefined {
  const value = int64(query, name);
  return typeof value === "bigint" ? Math.sign(Number(value)) * Number.MAX_SAFE_INTEGER : value;
}

function dryRunErrors(values: readonly string[]): readonly FieldError[] {
  return values.every((value) => value === "All") ? [] : [unsupported("dryRun", values, ["All"])];
}

const maxManagerLength = 128;

function managerErrors(manager: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  if (Buffer.byteLength(manager) > maxManagerLength) errors.push(tooLong("fieldManager", maxManagerLength));
  const position = manager.search(/[\p{C}\p{Z}]/u);
  if (position >= 0 && manager[position] !== " ") {
    const point = manager.codePointAt(position) ?? 0;
    const name = `U+${point.toString(16).toUpperCase().padStart(4, "0")}`;
    errors.push(invalid("fieldManager", manager, `invalid character ${name} (at position ${position})`));
  }
  return errors;
}

const validations = ["", "Ignore", "Strict", "Warn"];

/** The default field manager: the User-Agent up to the first slash. */
function agentName(userAgent: string): string {
  return (userAgent.split("/")[0] as string).slice(0, maxManagerLength) || "unknown";
}

export type WriteOptionsKind = "CreateOptions" | "UpdateOptions" | "PatchOptions";

/** Parses write options. Throws a 422 that lists all errors. */
export function writeOptions(
  query: URLSearchParams,
  kind: WriteOptionsKind,
  request: { readonly userAgent: string; readonly isApply: boolean },
): WriteOptions {
  const manager = query.get("fieldManager") ?? "";
  const dryRun = query.getAll("dryRun").filter((value) => value !== "");
  const validation = query.get("fieldValidation") ?? "";
  const errors: FieldError[] = [];
  if (kind === "PatchOptions") {
    if (request.isApply) {
      if (manager === "") errors.push(required("fieldManager", "is required for apply patch"));
    } else if (query.has("force")) errors.push(forbidden("force", "may not be specified for non-apply patch"));
  }
  errors.push(...managerErrors(manager), ...dryRunErrors(dryRun));
  if (!validations.includes(validation)) errors.push(unsupported("fieldValidation", validation, validations));
  refuse(kind, errors);
  return {
    isDryRun: dryRun.length > 0,
    fieldManager: manager === "" ? agentName(request.userAgent) : manager,
    fieldValidation: validation === "" ? "Warn" : (validation as FieldValidation),
    force: flag(query, "force"),
  };
}

const policies: readonly string[] = ["Foreground", "Background", "Orphan"];

/** Parses delete options from the body or, without one, from the query. */
export function deleteOptions(query: URLSearchParams, body: unknown): DeleteOptions {
  const given: Json = isMap(body) ? body : {};
  const preconditions = isMap(given["preconditions"]) ? given["preconditions"] : {};
  const fromQuery = body === undefined;
  const dryRun = fromQuery ? query.getAll("dryRun").filter((value) => value !== "") : textsOf(given["dryRun"]);
  const policy = fromQuery ? (query.get("propagationPolicy") ?? undefined) : given["propagationPolicy"];
  const orphans =
    fromQuery && query.has("orphanDependents") ? flag(query, "orphanDependents") : given["orphanDependents"];
  const errors: FieldError[] = [];
  if (typeof orphans === "boolean" && policy !== undefined && policy !== null) {
    const text = "orphanDependents and deletionPropagation cannot be both set";
    errors.push(invalid("propagationPolicy", policy, text));
  }
  if (policy !== undefined && policy !== null && !policies.includes(policy as string))
    errors.push(unsupported("propagationPolicy", policy, [...policies, "nil"]));
  errors.push(...dryRunErrors(dryRun));
  refuse("DeleteOptions", errors);
  const grace = fromQuery ? int64(query, "gracePeriodSeconds") : given["gracePeriodSeconds"];
  const chosen = policy ?? (typeof orphans === "boolean" ? (orphans ? "Orphan" : "Background") : undefined);
  return {
    isDryRun: dryRun.length > 0,
    ...(isNumeric(grace) ? { gracePeriodSeconds: grace } : {}),
    ...(typeof chosen === "string" ? { propagationPolicy: chosen as PropagationPolicy } : {}),
    ...(typeof preconditions["uid"] === "string" ? { uid: preconditions["uid"] } : {}),
    ...(typeof preconditions["resourceVersion"] === "string"
      ? { resourceVersion: preconditions["resourceVersion"] }
      : {}),
  };
}

function textsOf(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.filter((item): item is string => typeof item === "string") : [];
}

function listErrors(query: URLSearchParams, match: string, version: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  const path = "resourceVersionMatch";
  if (match !== "") {
    if (version === "") errors.push(forbidden(path, `${path} is forbidden unless resourceVersion is provided`));
    if (query.get("continue")) errors.push(forbidden(path, `${path} is forbidden when continue is provided`));
    if (match !== "Exact" && match !== "NotOlderThan")
      errors.push(unsupported(path, match, ["Exact", "NotOlderThan", ""]));
    if (match === "Exact" && version === "0")
      errors.push(forbidden(path, `${path} "exact" is forbidden for resourceVersion "0"`));
  }
  if (query.has("sendInitialEvents"))
    errors.push(forbidden("sendInitialEvents", "sendInitialEvents is forbidden for list"));
  return errors;
}

function watchErrors(query: URLSearchParams, match: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  const path = "resourceVersionMatch";
  const hasInitial = query.has("sendInitialEvents");
  if (hasInitial && match !== "NotOlderThan")
    errors.push(forbidden(path, `sendInitialEvents requires setting ${path} to NotOlderThan`));
  if (match === "") return errors;
  if (!hasInitial) errors.push(forbidden(path, `${path} is forbidden for watch unless sendInitialEvents is provided`));
  if (match !== "NotOlderThan") errors.push(unsupported(path, match, ["NotOlderThan"]));
  if (query.get("continue")) errors.push(forbidden(path, `${path} is forbidden when continue is provided`));
  return errors;
}

/** Parses list or watch options. Throws a 400 or a 422. */
export function listOptions(query: URLSearchParams, isWatch: boolean): ListOptions {
  const match = query.get("resourceVersionMatch") ?? "";
  const resourceVersion = query.get("resourceVersion") ?? "";
  const timeoutSeconds = integer(query, "timeoutSeconds");
  const limit = integer(query, "limit") ?? 0;
  refuse("ListOptions", isWatch ? watchErrors(query, match) : listErrors(query, match, resourceVersion));
  const isFromNow = resourceVersion === "" || resourceVersion === "0";
  return {
    isWatch,
    labelSelector: query.get("labelSelector") ?? "",
    fieldSelector: query.get("fieldSelector") ?? "",
    resourceVersion,
    match: match as ListOptions["match"],
    limit: Math.max(0, limit),
    continue: query.get("continue") ?? "",
    ...(timeoutSeconds === undefined ? {} : { timeoutSeconds }),
    allowBookmarks: flag(query, "allowWatchBookmarks"),
    // A watch without a resource version starts with the current objects.
    sendInitialEvents: isWatch && (query.has("sendInitialEvents") ? flag(query, "sendInitialEvents") : isFromNow),
  };
}
