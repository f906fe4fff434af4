/** Picks names and numbers out of input that has not been validated. Nothing here throws. */
import type { ResourceFormat } from "@revoada/fabric";
import { defaultFormats } from "@revoada/format";
import type { Facts, Rule } from "./call.ts";

const maxNames = 64;
/** A body is parsed again on the main thread. */
const maxParsedBytes = 64 * 1024;

export function at(value: unknown, name: string | number): unknown {
  return (value as Record<string | number, unknown> | null | undefined)?.[name];
}

/** Joins the texts and numbers among the parts. */
export function words(parts: readonly unknown[], separator = " "): string | undefined {
  let text: string | undefined;
  for (const part of parts)
    if ((typeof part === "string" && part !== "") || typeof part === "number")
      text = text === undefined ? String(part) : text + separator + part;
  return text;
}

/** The values of some fields, and a note if the call changes nothing. */
export function named(...names: readonly string[]): (value: unknown) => Facts {
  return (value) => {
    const parts = names.flatMap((name) => at(value, name)).slice(0, maxNames);
    return { resource: words([...parts, at(value, "dryRun") === true && "(dry run)"]) };
  };
}

/** `Kind.group namespace/name` of a reference, or as much of it as a selector has. */
export function refName(ref: unknown): string | undefined {
  const [kind, group, namespace, name] = [at(ref, "kind"), at(ref, "group"), at(ref, "namespace"), at(ref, "name")];
  return words([words([kind, group], "."), words([namespace, name ?? "*"], "/")]);
}

/** The names of items that have a `ref`. */
export function refNames(items: unknown): string | undefined {
  if (!Array.isArray(items)) return undefined;
  const names = items.slice(0, maxNames).map((item) => refName(at(item, "ref")));
  return words([...names, items.length > maxNames && "…"], ", ");
}

function sizeOf(body: unknown): number | undefined {
  return typeof body === "string" || body instanceof Uint8Array ? Buffer.byteLength(body) : undefined;
}

function namesInBody(input: unknown): Facts {
  const body = at(input, "body");
  if ((sizeOf(body) ?? Infinity) > maxParsedBytes) return {};
  try {
    const format = defaultFormats().get(at(input, "format") as ResourceFormat);
    return { resource: refNames(format.decode(Buffer.from(body as Uint8Array | string), "body")) };
  } catch {
    return {};
  }
}

export function revisionOf(result: unknown): Facts {
  return { revision: at(result, "revision") as number | undefined };
}

export function agentFacts(call: unknown): Facts {
  const pod = at(call, "pod");
  return {
    verb: `pod.${words([at(call, "verb")]) ?? "open"}`,
    resource: pod === undefined ? undefined : words(["Pod", refName(pod), at(call, "container"), at(call, "port")]),
  };
}

export const ofRef = (ref: unknown): Facts => ({ resource: refName(ref) });
export const ofName = (name: unknown): Facts => ({ resource: words([name]) });

const itemsOf = (list: unknown): readonly unknown[] => (Array.isArray(list) ? list : []);

export const faceRules: Record<"apply" | "get" | "list" | "delete" | "watch" | "snapshot" | "restore", Rule> = {
  apply: {
    input: (input) => ({ bytes: sizeOf(at(input, "body")) }),
    failure: namesInBody,
    result: (applied) => ({
      resource: refNames(applied),
      revision: itemsOf(applied).reduce<number>((most, one) => Math.max(most, Number(at(one, "revision"))), 0),
    }),
  },
  get: {
    input: ofRef,
    result: (found) => ({ revision: Number(at(found, "revision")), bytes: sizeOf(at(found, "body")) }),
  },
  list: {
    input: ofRef,
    result: (page) => ({
      revision: Number(at(page, "revision")),
      bytes: itemsOf(at(page, "items")).reduce<number>((sum, one) => sum + (sizeOf(at(one, "body")) ?? 0), 0),
    }),
  },
  delete: { input: ofRef, result: revisionOf },
  watch: { input: ofRef, opens: "soon" },
  snapshot: {},
  restore: { result: (revision) => ({ revision: Number(revision) }) },
};

export const leaseRules: Record<"grant" | "revoke" | "timeToLive" | "list" | "resources", Rule> = {
  grant: { verb: "lease.grant", input: named("duty"), result: named("id", "duty") },
  revoke: { verb: "lease.revoke", input: ofName, result: revisionOf },
  timeToLive: { verb: "lease.timeToLive", input: ofName },
  list: { verb: "lease.list" },
  resources: { verb: "lease.resources", input: ofName },
};

/** Raw keys are not named, because their owner may keep sessions under their tokens. */
export const keyRules: Record<"get" | "range" | "txn" | "watch", Rule> = {
  get: { verb: "keys.get", result: (entry) => ({ bytes: sizeOf(at(entry, "value")) }) },
  range: { verb: "keys.range", result: revisionOf },
  txn: { verb: "keys.txn", result: revisionOf },
  watch: { verb: "keys.watch", opens: "soon" },
};
