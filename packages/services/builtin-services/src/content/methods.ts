/**
 * The methods behind `revoada content` and `revoada image`. The socket has two, which take `{verb, ...parameters}`. Each verb is a command of its own,
 * to be called on a {@link verbClient}.
 */
import type { ContentItem, ImageInfo, ImportedImage, NamedFile, RegistryAccess } from "@revoada/content-p2p/internal";
import type { PlainValue } from "@revoada/fabric";
import {
  type Command,
  type CommandClient,
  defineCommand,
  defineStreamCommand,
  type Schema,
  type SchemaBuilder,
  type StreamCommand,
} from "@revoada/service-kit/internal/command";
import { auditFields, auditVerb, fieldOf, isRecord } from "@revoada/utils";
import type { BlobLine, ProviderLine, Removal } from "./blob-verbs.ts";

/** A verb, beside its parameters. */
export interface VerbOrder {
  readonly verb: string;
}

/** Its name, its hash, or a unique prefix of that. */
interface Blob {
  readonly blob: string;
}

/** Yields an id for {@link writeUpload}, and then the result. */
export type Upload<Input, Result> = StreamCommand<Input, string | Result>;

const inputName = "content";
const text = (v: SchemaBuilder) => v.pipe(v.string(), v.nonEmpty(), v.maxLength(1024));
const verbOrder: Schema<unknown, VerbOrder> = (v) => v.looseObject({ verb: v.string() });
const blob: Schema<Blob> = (v) => v.object({ blob: text(v) });
const all: Schema<{ readonly all: boolean }> = (v) => v.object({ all: v.boolean() });

export const contentCall: Command<VerbOrder, PlainValue> = defineCommand({
  name: "content.call",
  audit: {
    input: auditVerb("content", auditFields("blob", "name", "access")),
    // The chunks of an upload, which has a record already.
    skips: (parameters) => fieldOf(parameters, "verb") === "write",
  },
  inputName,
  input: verbOrder,
});

export const contentStream: StreamCommand<VerbOrder, PlainValue> = defineStreamCommand({
  name: "content.stream",
  audit: { input: auditVerb("content", auditFields("blob", "name")) },
  inputName,
  input: verbOrder,
});

/** Sends the commands below over a control socket. */
export function verbClient(control: CommandClient): CommandClient {
  const orderOf = (verb: string, parameters: unknown): VerbOrder => ({ verb, ...(isRecord(parameters) && parameters) });
  return {
    call: (verb, parameters, options) => contentCall.call(control, orderOf(verb, parameters), options),
    stream: (verb, parameters, options) => contentStream.stream(control, orderOf(verb, parameters), options),
  };
}

export const addFile: Upload<{ readonly name?: string | undefined; readonly hash?: string | undefined }, NamedFile> =
  defineStreamCommand({
    name: "add",
    inputName,
    input: (v) => v.object({ name: v.optional(text(v)), hash: v.optional(text(v)) }),
  });

export const importImages: Upload<{ readonly name?: string | undefined }, readonly ImportedImage[]> =
  defineStreamCommand({
    name: "import",
    inputName,
    input: (v) => v.object({ name: v.optional(text(v)) }),
  });

/** Null ends the upload. */
export const writeUpload: Command<{ readonly id: string; readonly bytes: Uint8Array | null }, void> = defineCommand({
  name: "write",
  inputName,
  input: (v) => v.object({ id: text(v), bytes: v.nullable(v.instance(Uint8Array)) }),
});

/** Yields the chunks, each with the size of the whole. */
export const getBlob: StreamCommand<Blob, { readonly size: number; readonly bytes: Uint8Array }> = defineStreamCommand({
  name: "get",
  inputName,
  input: blob,
});

/** The bytes that have been fetched, and at last the result. */
export type PinProgress = { readonly done: number; readonly size: number } | { readonly result: BlobLine };

export const pinBlob: StreamCommand<Blob, PinProgress> = defineStreamCommand({ name: "pin", inputName, input: blob });
export const unpinBlob: Command<Blob, BlobLine> = defineCommand({ name: "unpin", inputName, input: blob });
export const removeBlob: Command<Blob, Removal> = defineCommand({ name: "remove", inputName, input: blob });

export const listProviders: Command<Blob, readonly ProviderLine[]> = defineCommand({
  name: "providers",
  inputName,
  input: blob,
});

export const listBlobs: Command<{ readonly all: boolean }, readonly BlobLine[]> = defineCommand({
  name: "list",
  inputName,
  input: all,
});

export const statBlob: Command<Blob & { readonly verify: boolean }, BlobLine & { readonly copies: number }> =
  defineCommand({
    name: "stat",
    inputName,
    input: (v) => v.object({ blob: text(v), verify: v.boolean() }),
  });

export const collectBlobs: Command<{ readonly all: boolean }, { readonly blobs: number; readonly bytes: number }> =
  defineCommand({ name: "collect", inputName, input: all });

export const inventory: Command<void, readonly ContentItem[]> = defineCommand({ name: "inventory" });
export const listImages: Command<void, readonly ImageInfo[]> = defineCommand({ name: "listImages" });

export const pruneImages: Command<{ readonly ageMs: number }, readonly string[]> = defineCommand({
  name: "pruneImages",
  inputName,
  input: (v) => v.object({ ageMs: v.number() }),
});

export const removeImage: Command<{ readonly name: string }, string> = defineCommand({
  name: "removeImage",
  inputName,
  input: (v) => v.object({ name: text(v) }),
});

export const registryToken: Command<
  { readonly access: RegistryAccess; readonly ttlMs: number },
  { readonly token: string; readonly expiresMs: number }
> = defineCommand({
  name: "token",
  inputName,
  input: (v) => v.object({ access: v.picklist(["pull", "push"]), ttlMs: v.number() }),
});

export const registryUrls: Command<void, readonly string[]> = defineCommand({ name: "registries" });
export const registryAuthority: Command<void, string> = defineCommand({ name: "authority" });
