import {
  type AppliedResource,
  type Face,
  InvalidValueError,
  parseFence,
  parseLeaseId,
  parseRevision,
  type ResourceFormat,
  type ResourceList,
  type Revision,
  type StoredResource,
} from "@revoada/fabric";
import { parseResourceSelector, type ResourceWatchEvent } from "@revoada/fabric/internal";
import { parseResourceRef } from "@revoada/fabric/objects";
import { copyBytes, FieldReader } from "@revoada/utils";
import { parseAnswer, parseItems } from "./answer.ts";
import { compact } from "./encode.ts";
import { isLeaseVerb, type LeaseVerb, leaseVerbNames, leaseVerbs, runLease, takeLimit } from "./leases.ts";

/** Verbs with one answer. */
export type UnaryVerb = (typeof resourceVerbs)[number] | LeaseVerb;
/** The methods of a face that can be called remotely. */
export type FaceVerbs = Pick<Face, "apply" | "get" | "list" | "delete" | "watch" | "snapshot" | "restore" | "leases">;

const resourceVerbs = ["apply", "get", "list", "delete"] as const;

/** Names of the verbs with one answer. */
export const unaryVerbNames: readonly UnaryVerb[] = [...resourceVerbs, ...leaseVerbNames];

export function isUnaryVerb(verb: string): verb is UnaryVerb {
  return (unaryVerbNames as readonly string[]).includes(verb);
}

/** Sends a request to a remote face and returns the unvalidated response. */
export type AskVerb = (verb: UnaryVerb, parameters: unknown, signal: AbortSignal | undefined) => Promise<unknown>;

/** Implements the unary verbs over `ask`. */
export function unaryVerbs(ask: AskVerb): Pick<Face, (typeof resourceVerbs)[number] | "leases"> {
  return {
    leases: leaseVerbs(ask),
    async apply({ format, body, source, ifRevision, ifRevisions, lease, fence }, options) {
      const parameters = compact({ format, body, source, ifRevision, ifRevisions, lease, fence });
      const answer = await ask("apply", parameters, options?.signal);
      return parseAnswer("apply", () => parseApplied(answer));
    },
    async get(ref, options = {}) {
      const { format, consistency, signal } = options;
      const answer = await ask("get", compact({ ref: parseResourceRef(ref), format, consistency }), signal);
      return parseAnswer("get", () => parseStored(answer, "answer"));
    },
    async list(selector, options = {}) {
      const { format, consistency, limit, next, signal } = options;
      const parameters = compact({ selector: parseResourceSelector(selector), format, consistency, limit, next });
      const answer = await ask("list", parameters, signal);
      return parseAnswer("list", () => parseList(answer));
    },
    async delete(ref, options = {}) {
      const { ifRevision, fence, signal } = options;
      const answer = await ask("delete", compact({ ref: parseResourceRef(ref), ifRevision, fence }), signal);
      return parseAnswer("delete", () => ({
        revision: parseRevision(new FieldReader(answer, "answer").take("revision")),
      }));
    },
  };
}

/** The wire form of a watch request. */
export function watchParameters(
  selector: Parameters<Face["watch"]>[0],
  options: Omit<Parameters<Face["watch"]>[1], "signal">,
): unknown {
  const { fromRevision, format } = options;
  return compact({ selector: parseResourceSelector(selector), fromRevision, format });
}

/**
 * Runs a verb with untrusted parameters. Rejects unknown fields, so that an option of a newer release is not ignored.
 * Throws `FABRIC_INVALID_VALUE`.
 */
export function runUnary(face: Face, verb: UnaryVerb, parameters: unknown, signal: AbortSignal): Promise<unknown> {
  if (isLeaseVerb(verb)) return runLease(face.leases, verb, parameters, signal);
  const fields = new FieldReader(parameters, verb);
  switch (verb) {
    case "apply": {
      const input = takeApply(fields);
      fields.finish();
      return face.apply(input, { signal });
    }
    case "get": {
      const ref = fields.read("ref", parseResourceRef);
      const options = takeReadOptions(fields);
      fields.finish();
      return face.get(ref, { ...options, signal });
    }
    case "list": {
      const selector = fields.read("selector", parseResourceSelector);
      const options = { ...takeReadOptions(fields), ...takeLimit(fields), ...takeNext(fields) };
      fields.finish();
      return face.list(selector, { ...options, signal });
    }
    case "delete": {
      const ref = fields.read("ref", parseResourceRef);
      const options = compact({
        ifRevision: fields.optional("ifRevision", parseRevision),
        fence: fields.optional("fence", parseFence),
      });
      fields.finish();
      return face.delete(ref, { ...options, signal });
    }
  }
}

/** Runs a watch with untrusted parameters. Throws `FABRIC_INVALID_VALUE`. */
export function runWatch(face: Face, parameters: unknown, signal: AbortSignal): AsyncIterable<ResourceWatchEvent> {
  const fields = new FieldReader(parameters, "watch");
  const selector = fields.read("selector", parseResourceSelector);
  const fromRevision = fields.optional("fromRevision", parseRevision);
  const format = takeFormat(fields);
  fields.finish();
  return face.watch(selector, { signal, ...compact({ fromRevision, format }) });
}

const maxFormatLength = 64;
const maxSourceLength = 4_096;
const maxTokenLength = 1_024;
const consistencies = ["linearizable", "stale"] as const;

function takeApply(fields: FieldReader): Parameters<Face["apply"]>[0] {
  const input = { format: takeFormat(fields) ?? "yaml", body: fields.bytes("body") };
  const source = takeText(fields, "source", maxSourceLength);
  const ifRevision = fields.optional("ifRevision", parseRevision);
  const ifRevisions = fields.optional("ifRevisions", parseRevisions);
  const lease = fields.optional("lease", parseLeaseId);
  const fence = fields.optional("fence", parseFence);
  if ((source ?? ifRevision ?? ifRevisions ?? lease ?? fence) === undefined) return input;
  return { ...input, ...compact({ source, ifRevision, ifRevisions, lease, fence }) };
}

/** Validates the `ifRevisions` of an apply. */
export function parseRevisions(value: unknown, path: string): readonly (Revision | null)[] {
  if (!Array.isArray(value)) throw new InvalidValueError(path, value, "a list of revisions");
  return value.map((one: unknown) => (one === null ? null : parseRevision(one, path)));
}

/** The face checks whether the format exists. */
function takeFormat(fields: FieldReader): ResourceFormat | undefined {
  return takeText(fields, "format", maxFormatLength) as ResourceFormat | undefined;
}

function takeText(fields: FieldReader, name: string, maxLength: number): string | undefined {
  return fields.take(name) === undefined ? undefined : fields.string(name, { maxLength });
}

function takeReadOptions(fields: FieldReader): Pick<NonNullable<Parameters<Face["get"]>[1]>, "format" | "consistency"> {
  const format = takeFormat(fields);
  const consistency = fields.optional("consistency", () => fields.oneOf("consistency", consistencies));
  return compact({ format, consistency });
}

function takeNext(fields: FieldReader): { readonly next?: string } {
  return fields.take("next") === undefined ? {} : { next: fields.string("next", { maxLength: maxTokenLength }) };
}

const outcomes = ["created", "updated", "unchanged"] as const;

function parseApplied(value: unknown): readonly AppliedResource[] {
  return parseItems(value, "answer", (item, path) => {
    const fields = new FieldReader(item, path);
    return {
      ref: fields.read("ref", parseResourceRef),
      revision: fields.read("revision", parseRevision),
      outcome: fields.oneOf("outcome", outcomes),
    };
  });
}

function takeAge(fields: FieldReader): { readonly ageMs?: number } {
  const ageMs = fields.take("ageMs");
  if (ageMs === undefined) return {};
  if (typeof ageMs !== "number" || !(ageMs >= 0))
    throw new InvalidValueError(fields.at("ageMs"), ageMs, "milliseconds");
  return { ageMs };
}

function parseStored(value: unknown, path: string): StoredResource {
  const fields = new FieldReader(value, path);
  const body = fields.bytes("body");
  return {
    ref: fields.read("ref", parseResourceRef),
    revision: fields.read("revision", parseRevision),
    format: fields.string("format", { maxLength: maxFormatLength }) as ResourceFormat,
    // A view would keep the whole frame alive, and might be a Buffer.
    body: copyBytes(body),
    ...compact({ lease: fields.optional("lease", parseLeaseId) }),
    ...takeAge(fields),
  };
}

function parseList(value: unknown): ResourceList {
  const fields = new FieldReader(value, "answer");
  return {
    revision: fields.read("revision", parseRevision),
    ...takeAge(fields),
    items: parseItems(fields.take("items"), fields.at("items"), parseStored),
    ...takeNext(fields),
  };
}

const resetReasons = ["compacted", "overflow", "restored"] as const;

/** An untrusted watch event. Throws `FABRIC_INVALID_VALUE`. */
export function parseWatchEvent(value: unknown): ResourceWatchEvent {
  const fields = new FieldReader(value, "event");
  const type = fields.oneOf("type", ["added", "modified", "deleted", "reset"] as const);
  const revision = fields.read("revision", parseRevision);
  switch (type) {
    case "reset":
      return { type, revision, reason: fields.oneOf("reason", resetReasons) };
    case "deleted":
      return { type, revision, ref: fields.read("ref", parseResourceRef) };
    case "added":
    case "modified":
      return { type, ...parseStored(value, "event") };
  }
}

/** An untrusted piece of a snapshot. Throws `FABRIC_INVALID_VALUE`. */
export function parseChunk(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return new Uint8Array(value);
  throw new InvalidValueError("chunk", value, "bytes");
}

const pieceBytes = 512 * 1024;

/** The same bytes in pieces that fit into a message. */
export async function* inPieces(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of chunks) {
    for (let offset = 0; offset < chunk.length; offset += pieceBytes) yield chunk.subarray(offset, offset + pieceBytes);
  }
}
