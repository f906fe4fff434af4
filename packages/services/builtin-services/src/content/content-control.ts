import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterContent } from "@revoada/content-p2p/cluster";
import { ContentError } from "@revoada/content-p2p/internal";
import { InvalidValueError, parseContentHash, type PlainValue } from "@revoada/fabric";
import { type ByteSource, FieldReader, toPlain } from "@revoada/utils";
import { BlobVerbs } from "./blob-verbs.ts";
import type { ContentServiceOptions } from "./options.ts";
import type { Registries } from "./registries.ts";

type Verb = (fields: FieldReader, signal: AbortSignal) => Promise<unknown>;

const progressMs = 100;

const text = (fields: FieldReader, name: string): string => fields.string(name, { maxLength: 1024 });
const optionalText = (fields: FieldReader, name: string): string | undefined =>
  fields.take(name) === undefined ? undefined : text(fields, name);

/** The control socket's methods `content.call` and `content.stream`. Both take `{verb, ...parameters}`. */
export class ContentControl {
  readonly #content: ClusterContent;
  readonly #blobs: BlobVerbs;
  readonly #verbs: Readonly<Record<string, Verb>>;
  readonly #uploads = new Map<string, WritableStreamDefaultWriter<Uint8Array>>();

  constructor(content: ClusterContent, registries: Registries, { cluster, nodes, access }: ContentServiceOptions) {
    const blobs = new BlobVerbs(content, nodes);
    this.#content = content;
    this.#blobs = blobs;
    this.#verbs = {
      write: (fields) => this.#write(text(fields, "id"), fields.take("bytes")),
      list: (fields) => blobs.list(fields.boolean("all")),
      stat: (fields, signal) => blobs.stat(text(fields, "blob"), fields.boolean("verify"), signal),
      providers: (fields, signal) => blobs.providers(text(fields, "blob"), signal),
      unpin: (fields) => blobs.unpin(text(fields, "blob")),
      remove: (fields) => blobs.remove(text(fields, "blob")),
      collect: (fields) =>
        blobs.collect(fields.boolean("all") ? 0 : cluster.declaration.strategy.content.gcRetentionMs),
      inventory: () => content.inventory(),
      listImages: () => content.images.list(),
      pruneImages: (fields) => content.images.prune(fields.number("ageMs")),
      removeImage: (fields) => content.images.remove(text(fields, "name")),
      token: (fields) => registries.issueToken(fields.oneOf("access", ["pull", "push"]), fields.number("ttlMs")),
      registries: async () => registries.urls,
      authority: () => access.certificateAuthority(),
    };
  }

  async call(parameters: PlainValue, signal: AbortSignal): Promise<PlainValue> {
    const fields = new FieldReader(parameters, "content");
    const verb = this.#verbs[fields.oneOf("verb", Object.keys(this.#verbs))];
    return toPlain((await verb?.(fields, signal)) ?? null);
  }

  stream(parameters: PlainValue, signal: AbortSignal): AsyncIterable<PlainValue> {
    const fields = new FieldReader(parameters, "content");
    const name = optionalText(fields, "name");
    const hash = optionalText(fields, "hash");
    const expected = hash === undefined ? undefined : parseContentHash(hash.toLowerCase(), "hash");
    switch (fields.oneOf("verb", ["add", "import", "get", "pin"])) {
      case "add":
        return this.#receive(signal, (source) => this.#blobs.add(source, name, expected));
      case "import":
        return this.#receive(signal, (source) => this.#content.images.import(source, name));
      case "get":
        return this.#get(text(fields, "blob"), signal);
      case "pin":
        return this.#pin(text(fields, "blob"), signal);
    }
  }

  /** Yields an id, passes what the verb `write` sends for that id to `consume`, and yields the result. */
  async *#receive(signal: AbortSignal, consume: (source: ByteSource) => Promise<unknown>): AsyncGenerator<PlainValue> {
    let fail = (): void => {};
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>({
      start: (controller) => void (fail = () => controller.error(uploadEnded())),
    });
    const id = randomUUID();
    this.#uploads.set(id, writable.getWriter());
    signal.addEventListener("abort", fail);
    try {
      yield id;
      signal.throwIfAborted();
      yield toPlain(await consume(readable));
    } finally {
      this.#uploads.delete(id);
      fail();
    }
  }

  /** Null ends the upload. */
  async #write(id: string, bytes: unknown): Promise<void> {
    if (bytes !== null && !(bytes instanceof Uint8Array)) throw new InvalidValueError("bytes", bytes, "bytes or null");
    const writer = this.#uploads.get(id);
    if (writer === undefined) throw uploadEnded();
    await (bytes === null ? writer.close() : writer.write(bytes)).catch(() => Promise.reject(uploadEnded()));
  }

  /** Yields `{size, bytes}` for each chunk. */
  async *#get(blob: string, signal: AbortSignal): AsyncGenerator<PlainValue> {
    const { blobs } = this.#content;
    const hash = await this.#blobs.resolve(blob);
    for await (const bytes of blobs.read(hash, { signal })) yield { size: blobs.stat(hash)?.size ?? 0, bytes };
  }

  /** Yields `{size, done}` while it fetches, and then `{result}`. */
  async *#pin(blob: string, signal: AbortSignal): AsyncGenerator<PlainValue> {
    let progress = { done: 0, size: 0 };
    const pinned = this.#blobs.pin(blob, signal, (done, size) => (progress = { done, size }));
    while ((await Promise.race([pinned, sleep(progressMs)])) === undefined) yield progress;
    yield { result: toPlain(await pinned) };
  }
}

function uploadEnded(): ContentError {
  return new ContentError("CONTENT_CLOSED", "the upload has ended");
}
