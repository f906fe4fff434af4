import { type AuditOutcome, InvalidValueError } from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";
import { type AuditRecord, isGap, outcomes } from "./record.ts";

/** Selects records that meet all conditions. Gaps need to meet only those on time, because they may hide any call. */
export interface AuditQuery {
  /** Unix time, inclusive. */
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
  /** Also matches the impersonated user. */
  readonly caller?: string | undefined;
  readonly face?: string | undefined;
  /** In either case. */
  readonly verb?: string | undefined;
  /** Any part of the resource. */
  readonly resource?: string | undefined;
  readonly outcome?: AuditOutcome | undefined;
  /** How many of the newest, from 1 to 10,000. Default: 100. */
  readonly limit?: number | undefined;
}

const defaultLimit = 100;
const maxLimit = 10_000;

/** Checks a query and fills in its limit. Throws `FABRIC_INVALID_VALUE`. */
export function parseAuditQuery(value: unknown): AuditQuery & { readonly limit: number } {
  const fields = new FieldReader(value, "query");
  const [sinceMs, untilMs, limit = defaultLimit] = ["sinceMs", "untilMs", "limit"].map((name) =>
    fields.optional(name, () => fields.number(name)),
  );
  const [caller, face, verb, resource] = ["caller", "face", "verb", "resource"].map((name) =>
    fields.optional(name, () => fields.string(name, { maxLength: 1024 })),
  );
  const outcome = fields.optional("outcome", () => fields.oneOf("outcome", outcomes));
  fields.finish();
  if (!Number.isInteger(limit) || limit < 1 || limit > maxLimit)
    throw new InvalidValueError(fields.at("limit"), limit, `a whole number from 1 to ${maxLimit}`);
  return { sinceMs, untilMs, caller, face, verb, resource, outcome, limit };
}

export function matches(record: AuditRecord, query: AuditQuery): boolean {
  const { sinceMs, untilMs, caller, face, verb, resource, outcome } = query;
  const isWanted =
    (caller === undefined || caller === record.caller || caller === record.as) &&
    (face === undefined || face === record.face) &&
    (verb === undefined || verb.toLowerCase() === record.verb.toLowerCase()) &&
    (resource === undefined || record.resource?.includes(resource) === true) &&
    (outcome === undefined || outcome === record.outcome);
  return (
    (isWanted || isGap(record)) &&
    (sinceMs === undefined || Date.parse(record.time) >= sinceMs) &&
    (untilMs === undefined || Date.parse(record.time) <= untilMs)
  );
}
