import {
  type Catalog,
  type Consistency,
  type Fence,
  type LeaseId,
  parseFence,
  type RangeRequest,
  type Revision,
} from "@revoada/fabric";
import { decodeCommand } from "../core/command.ts";
import { encodeOutcome, entryFields, leaseFields } from "../core/result.ts";
import { CatalogProtocolError } from "../errors.ts";
import { bytesOf, counterOf, dutyFields, listOf, messageBytes, optional } from "./messages.ts";

/** Handles one request and returns the fields of the response. */
type Verb = (catalog: Catalog, parameters: readonly unknown[], signal: AbortSignal) => Promise<unknown>;

function consistencyOf(value: unknown): Consistency {
  return value === 1 ? "stale" : "linearizable";
}

function fenceOf(value: unknown): Fence {
  const [duty, term, index] = listOf(value);
  return parseFence({ duty, token: { term, index } });
}

async function range(catalog: Catalog, parameters: readonly unknown[], signal: AbortSignal): Promise<unknown> {
  const [start, end, revision, limit, maxBytes, keysOnly, count, consistency] = parameters;
  const request: Record<string, unknown> = {
    start: bytesOf(start),
    keysOnly: keysOnly === true,
    count: count === true,
  };
  for (const [name, value] of Object.entries({ revision, limit })) {
    if (value !== null) request[name] = counterOf(value);
  }
  if (end !== null) request["end"] = bytesOf(end);
  request["maxBytes"] = Math.min(counterOf(maxBytes), messageBytes);
  const found = await catalog.range(request as unknown as RangeRequest, {
    consistency: consistencyOf(consistency),
    signal,
  });
  const { entries, more, ageMs, changedRevision } = found;
  return [found.revision, entries.map(entryFields), more, found.count, Math.round(ageMs), changedRevision ?? null];
}

/** The unary requests by name. */
export const verbs: Readonly<Record<string, Verb>> = {
  /** Fetches only the counters that every response carries. */
  hello: async () => null,
  get: async (catalog, [key, consistency], signal) => {
    const entry = await catalog.get(bytesOf(key), { consistency: consistencyOf(consistency), signal });
    return entry === undefined ? null : entryFields(entry);
  },
  range,
  txn: async (catalog, [bytes, timeoutMs, brief], signal) => {
    const command = decodeCommand(bytesOf(bytes));
    if (command?.type !== "txn") throw new CatalogProtocolError("a transaction cannot be read");
    const result = await catalog.txn(command.transaction, {
      timeoutMs: counterOf(timeoutMs),
      signal,
      brief: brief === true,
    });
    return encodeOutcome({ type: "txn", result });
  },
  space: async (catalog, [owner, request, timeoutMs], signal) => {
    if (typeof owner !== "string" || catalog.askSpace === undefined)
      throw new CatalogProtocolError("no such key space");
    return catalog.askSpace(owner, bytesOf(request), { timeoutMs: counterOf(timeoutMs), signal });
  },
  compact: async (catalog, [revision, fence], signal) => {
    const fenced = optional(fence, fenceOf);
    await catalog.compact(counterOf(revision) as Revision, {
      signal,
      ...(fenced === undefined ? {} : { fence: fenced }),
    });
    return null;
  },
  grant: async ({ leases }, [ttlMs, duty, holder, timeoutMs], signal) => {
    const request = {
      ttlMs: counterOf(ttlMs),
      ...(typeof duty === "string" ? { duty } : {}),
      ...(typeof holder === "string" ? { holder } : {}),
    };
    const lease = await leases.grant(request, { timeoutMs: counterOf(timeoutMs), signal });
    return [leaseFields(lease), leases.duties().map(dutyFields)];
  },
  keepAlive: async ({ leases }, [id, timeoutMs], signal) =>
    (await leases.keepAlive(counterOf(id) as LeaseId, { timeoutMs: counterOf(timeoutMs), signal })).ttlMs,
  revoke: async ({ leases }, [id, timeoutMs], signal) => {
    const { revision } = await leases.revoke(counterOf(id) as LeaseId, { timeoutMs: counterOf(timeoutMs), signal });
    return [revision, leases.duties().map(dutyFields)];
  },
  timeToLive: async ({ leases }, [id, timeoutMs], signal) => {
    const status = await leases.timeToLive(counterOf(id) as LeaseId, { timeoutMs: counterOf(timeoutMs), signal });
    return [leaseFields(status), Math.max(0, Math.round(status.remainingMs))];
  },
  leaseKeys: ({ leases }, [id, timeoutMs], signal) =>
    leases.keys(counterOf(id) as LeaseId, { timeoutMs: counterOf(timeoutMs), signal }),
  leases: async ({ leases }, [timeoutMs], signal) =>
    (await leases.list({ timeoutMs: counterOf(timeoutMs), signal })).map(leaseFields),
};
