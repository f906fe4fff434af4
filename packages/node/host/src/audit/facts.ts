/** Picks names and numbers out of input that has not been validated. Nothing here throws. */
import type { ResourceFormat } from "@revoada/fabric";
import { defaultFormats } from "@revoada/format";
import { auditedName, auditFields, fieldOf, joinWords } from "@revoada/utils";
import type { Facts, Rule } from "./call.ts";

const maxNames = 64;
/** A body is parsed again on the main thread. */
const maxParsedBytes = 64 * 1024;

/** The names of items that have a `ref`. */
export function refNames(items: unknown): string | undefined {
  if (!Array.isArray(items)) return undefined;
  const names = items.slice(0, maxNames).map((item) => auditedName(fieldOf(item, "ref")));
  return joinWords([...names, items.length > maxNames && "…"], ", ");
}

function sizeOf(body: unknown): number | undefined {
  return typeof body === "string" || body instanceof Uint8Array ? Buffer.byteLength(body) : undefined;
}

function namesInBody(input: unknown): Facts {
  const body = fieldOf(input, "body");
  if ((sizeOf(body) ?? Infinity) > maxParsedBytes) return {};
  try {
    const format = defaultFormats().get(fieldOf(input, "format") as ResourceFormat);
    return { resource: refNames(format.decode(Buffer.from(body as Uint8Array | string), "body")) };
  } catch {
    return {};
  }
}

export function revisionOf(result: unknown): Facts {
  return { revision: fieldOf(result, "revision") as number | undefined };
}

export const ofRef = (ref: unknown): Facts => ({ resource: auditedName(ref) });
export const ofName = (name: unknown): Facts => ({ resource: joinWords([name]) });

const itemsOf = (list: unknown): readonly unknown[] => (Array.isArray(list) ? list : []);

export const faceRules: Record<"apply" | "get" | "list" | "delete" | "watch" | "snapshot" | "restore", Rule> = {
  apply: {
    input: (input) => ({ bytes: sizeOf(fieldOf(input, "body")) }),
    failure: namesInBody,
    result: (applied) => ({
      resource: refNames(applied),
      revision: itemsOf(applied).reduce<number>((most, one) => Math.max(most, Number(fieldOf(one, "revision"))), 0),
    }),
  },
  get: {
    input: ofRef,
    result: (found) => ({ revision: Number(fieldOf(found, "revision")), bytes: sizeOf(fieldOf(found, "body")) }),
  },
  list: {
    input: ofRef,
    result: (page) => ({
      revision: Number(fieldOf(page, "revision")),
      bytes: itemsOf(fieldOf(page, "items")).reduce<number>((sum, one) => sum + (sizeOf(fieldOf(one, "body")) ?? 0), 0),
    }),
  },
  delete: { input: ofRef, result: revisionOf },
  watch: { input: ofRef, opens: "soon" },
  snapshot: {},
  restore: { result: (revision) => ({ revision: Number(revision) }) },
};

export const leaseRules: Record<"grant" | "revoke" | "timeToLive" | "list" | "resources", Rule> = {
  grant: { verb: "lease.grant", input: auditFields("duty"), result: auditFields("id", "duty") },
  revoke: { verb: "lease.revoke", input: ofName, result: revisionOf },
  timeToLive: { verb: "lease.timeToLive", input: ofName },
  list: { verb: "lease.list" },
  resources: { verb: "lease.resources", input: ofName },
};

/** Raw keys are not named, because their owner may keep sessions under their tokens. */
export const keyRules: Record<"get" | "range" | "txn" | "watch", Rule> = {
  get: { verb: "keys.get", result: (entry) => ({ bytes: sizeOf(fieldOf(entry, "value")) }) },
  range: { verb: "keys.range", result: revisionOf },
  txn: { verb: "keys.txn", result: revisionOf },
  watch: { verb: "keys.watch", opens: "soon" },
};
