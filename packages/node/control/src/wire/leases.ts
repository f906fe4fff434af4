import {
  type FaceLeases,
  InvalidValueError,
  type Lease,
  type LeaseOptions,
  type LeasePage,
  type LeaseRequest,
  type LeaseResourcePage,
  parseDutyName,
  parseLeaseId,
  parseLogIndex,
  parseRevision,
  parseTerm,
} from "@revoada/fabric";
import { parseResourceRef } from "@revoada/fabric/objects";
import { FieldReader } from "@revoada/utils";
import { parseAnswer, parseItems } from "./answer.ts";
import { compact } from "./encode.ts";

/** Names of the verbs about leases. */
export const leaseVerbNames = [
  "lease.grant",
  "lease.keepAlive",
  "lease.revoke",
  "lease.timeToLive",
  "lease.list",
  "lease.resources",
] as const;

/** The lease verbs. All are unary. */
export type LeaseVerb = (typeof leaseVerbNames)[number];

export function isLeaseVerb(verb: string): verb is LeaseVerb {
  return (leaseVerbNames as readonly string[]).includes(verb);
}

/** Sends a request to a remote face and returns the unvalidated response. */
type Ask = (verb: LeaseVerb, parameters: unknown, signal: AbortSignal | undefined) => Promise<unknown>;

/** The largest timeout that a request may ask for. */
const maxTimeoutMs = 300_000;
const maxHolderLength = 128;

/** The lease API of a remote face, which rejects the calls if it has no leases. */
export function leaseVerbs(ask: Ask): FaceLeases {
  const asked = async <T>(
    verb: LeaseVerb,
    parameters: Record<string, unknown>,
    { signal, timeoutMs }: LeaseOptions = {},
    parse: (answer: unknown) => T,
  ): Promise<T> => {
    const answer = await ask(verb, compact({ ...parameters, timeoutMs }), signal);
    return parseAnswer(verb, () => parse(answer));
  };
  return {
    supported: true,
    grant: async ({ ttlMs, duty, holder }, options) =>
      asked("lease.grant", { ttlMs, duty, holder }, options, (answer) => parseLease(answer, "answer")),
    keepAlive: async (id, options) =>
      asked("lease.keepAlive", { lease: parseLeaseId(id) }, options, (answer) => ({
        ttlMs: takeMs(new FieldReader(answer, "answer"), "ttlMs"),
      })),
    revoke: async (id, options) =>
      asked("lease.revoke", { lease: parseLeaseId(id) }, options, (answer) => ({
        revision: parseRevision(new FieldReader(answer, "answer").take("revision")),
      })),
    timeToLive: async (id, options) =>
      asked("lease.timeToLive", { lease: parseLeaseId(id) }, options, (answer) => ({
        ...parseLease(answer, "answer"),
        remainingMs: takeMs(new FieldReader(answer, "answer"), "remainingMs"),
      })),
    list: async ({ after, limit, ...options } = {}) => asked("lease.list", { after, limit }, options, parseLeasePage),
    resources: async (id, { after, limit, ...options } = {}) =>
      asked("lease.resources", { lease: parseLeaseId(id), after, limit }, options, parseResourcePage),
  };
}

/** Runs a lease verb with untrusted parameters. Throws `FABRIC_INVALID_VALUE`. */
export function runLease(
  leases: FaceLeases,
  verb: LeaseVerb,
  parameters: unknown,
  signal: AbortSignal,
): Promise<unknown> {
  const fields = new FieldReader(parameters, verb);
  const options = { ...takeTimeout(fields), signal };
  switch (verb) {
    case "lease.grant": {
      const request = takeRequest(fields);
      fields.finish();
      return leases.grant(request, options);
    }
    case "lease.list": {
      const page = compact({ after: fields.optional("after", parseLeaseId) });
      const limit = takeLimit(fields);
      fields.finish();
      return leases.list({ ...options, ...page, ...limit });
    }
    case "lease.resources": {
      const id = fields.read("lease", parseLeaseId);
      const page = compact({ after: fields.optional("after", parseResourceRef) });
      const limit = takeLimit(fields);
      fields.finish();
      return leases.resources(id, { ...options, ...page, ...limit });
    }
    case "lease.keepAlive":
    case "lease.revoke":
    case "lease.timeToLive": {
      const id = fields.read("lease", parseLeaseId);
      fields.finish();
      if (verb === "lease.keepAlive") return leases.keepAlive(id, options);
      return verb === "lease.revoke" ? leases.revoke(id, options) : leases.timeToLive(id, options);
    }
  }
}

/** The catalog checks the limits. */
function takeRequest(fields: FieldReader): LeaseRequest {
  const ttlMs = fields.number("ttlMs");
  const holder = fields.take("holder");
  if (holder !== undefined && typeof holder !== "string")
    throw new InvalidValueError(fields.at("holder"), holder, "a text");
  return { ttlMs, ...compact({ duty: fields.optional("duty", parseDutyName), holder }) };
}

function takeTimeout(fields: FieldReader): { readonly timeoutMs?: number } {
  if (fields.take("timeoutMs") === undefined) return {};
  const timeoutMs = takeMs(fields, "timeoutMs");
  if (timeoutMs < 1 || timeoutMs > maxTimeoutMs)
    throw new InvalidValueError(fields.at("timeoutMs"), timeoutMs, `milliseconds from 1 to ${maxTimeoutMs}`);
  return { timeoutMs };
}

export function takeLimit(fields: FieldReader): { readonly limit?: number } {
  return fields.take("limit") === undefined ? {} : { limit: fields.number("limit") };
}

function takeMs(fields: FieldReader, name: string): number {
  const value = fields.take(name);
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return value;
  throw new InvalidValueError(fields.at(name), value, "whole milliseconds");
}

function parseLease(value: unknown, path: string): Lease {
  const fields = new FieldReader(value, path);
  const token = new FieldReader(fields.take("token"), fields.at("token"));
  const holder = fields.take("holder");
  if (holder !== undefined && (typeof holder !== "string" || holder.length > maxHolderLength))
    throw new InvalidValueError(fields.at("holder"), holder, `a text of at most ${maxHolderLength} characters`);
  return {
    id: fields.read("id", parseLeaseId),
    ttlMs: takeMs(fields, "ttlMs"),
    keys: takeMs(fields, "keys"),
    token: {
      term: token.read("term", parseTerm),
      index: token.read("index", parseLogIndex),
    },
    ...compact({ duty: fields.optional("duty", parseDutyName), holder }),
  };
}

function parseLeasePage(answer: unknown): LeasePage {
  const fields = new FieldReader(answer, "answer");
  return {
    leases: parseItems(fields.take("leases"), fields.at("leases"), parseLease),
    ...compact({ next: fields.optional("next", parseLeaseId) }),
  };
}

function parseResourcePage(answer: unknown): LeaseResourcePage {
  const fields = new FieldReader(answer, "answer");
  return {
    resources: parseItems(fields.take("resources"), fields.at("resources"), parseResourceRef),
    ...compact({ next: fields.optional("next", parseResourceRef) }),
  };
}
