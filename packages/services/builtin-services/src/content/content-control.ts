import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterContent } from "@revoada/content-p2p/cluster";
import { ContentError } from "@revoada/content-p2p/internal";
import { InvalidValueError, parseContentHash, type PlainValue, type ServiceMethod } from "@revoada/fabric";
import { type ByteSource, mapAsync, toPlain } from "@revoada/utils";
import { BlobVerbs } from "./blob-verbs.ts";
import * as verbs from "./methods.ts";
import type { ContentServiceOptions } from "./options.ts";
import type { Registries } from "./registries.ts";

const progressMs = 100;

/** Answers the verbs of the control methods `content.call` and `content.stream`. */
export class ContentControl {
  readonly #content: ClusterContent;
  readonly #host: ContentServiceOptions;
  readonly #blobs: BlobVerbs;
  readonly #verbs: readonly ServiceMethod<ContentServiceOptions>[];
  readonly #uploads = new Map<string, WritableStreamDefaultWriter<Uint8Array>>();

  constructor(content: ClusterContent, registries: Registries, host: ContentServiceOptions) {
    const { cluster, nodes, access } = host;
    const blobs = new BlobVerbs(content, nodes);
    this.#content = content;
    this.#host = host;
    this.#blobs = blobs;
    this.#verbs = [
      verbs.addFile.handle(({ name, hash }, { signal }) => {
        const expected = hash === undefined ? undefined : parseContentHash(hash.toLowerCase(), "hash");
        return this.#receive(signal, (source) => blobs.add(source, name, expected));
      }),
      verbs.importImages.handle(({ name }, { signal }) =>
        this.#receive(signal, (source) => content.images.import(source, name)),
      ),
      verbs.writeUpload.handle(({ id, bytes }) => this.#write(id, bytes)),
      verbs.getBlob.handle(({ blob }, { signal }) => this.#get(blob, signal)),
      verbs.pinBlob.handle(({ blob }, { signal }) => this.#pin(blob, signal)),
      verbs.listBlobs.handle(({ all }) => blobs.list(all)),
      verbs.statBlob.handle(({ blob, verify }, { signal }) => blobs.stat(blob, verify, signal)),
      verbs.listProviders.handle(({ blob }, { signal }) => blobs.providers(blob, signal)),
      verbs.unpinBlob.handle(({ blob }) => blobs.unpin(blob)),
      verbs.removeBlob.handle(({ blob }) => blobs.remove(blob)),
      verbs.collectBlobs.handle(({ all }) =>
        blobs.collect(all ? 0 : cluster.declaration.strategy.content.gcRetentionMs),
      ),
      verbs.inventory.handle(() => content.inventory()),
      verbs.listImages.handle(() => content.images.list()),
      verbs.pruneImages.handle(({ ageMs }) => content.images.prune(ageMs)),
      verbs.removeImage.handle(({ name }) => content.images.remove(name)),
      verbs.registryToken.handle((order) => registries.issueToken(order.access, order.ttlMs)),
      verbs.registryUrls.handle(() => registries.urls),
      verbs.registryAuthority.handle(() => access.certificateAuthority()),
    ];
  }

  async call(order: verbs.VerbOrder, signal: AbortSignal): Promise<PlainValue> {
    const verb = choose(
      this.#verbs.filter((one) => "answer" in one),
      order,
    );
    return toPlain((await verb.answer(toPlain(order), { host: this.#host, signal })) ?? null);
  }

  stream(order: verbs.VerbOrder, signal: AbortSignal): AsyncIterable<PlainValue> {
    const verb = choose(
      this.#verbs.filter((one) => "stream" in one),
      order,
    );
    return mapAsync(verb.stream(toPlain(order), { host: this.#host, signal }), toPlain);
  }

  /** Yields an id, passes what the verb `write` sends for that id to `consume`, and yields the result. */
  async *#receive<Result>(
    signal: AbortSignal,
    consume: (source: ByteSource) => Promise<Result>,
  ): AsyncGenerator<string | Result> {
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
      yield await consume(readable);
    } finally {
      this.#uploads.delete(id);
      fail();
    }
  }

  async #write(id: string, bytes: Uint8Array | null): Promise<void> {
    const writer = this.#uploads.get(id);
    if (writer === undefined) throw uploadEnded();
    await (bytes === null ? writer.close() : writer.write(bytes)).catch(() => Promise.reject(uploadEnded()));
  }

  async *#get(blob: string, signal: AbortSignal): AsyncGenerator<{ size: number; bytes: Uint8Array }> {
    const { blobs } = this.#content;
    const hash = await this.#blobs.resolve(blob);
    for await (const bytes of blobs.read(hash, { signal })) yield { size: blobs.stat(hash)?.size ?? 0, bytes };
  }

  async *#pin(blob: string, signal: AbortSignal): AsyncGenerator<verbs.PinProgress> {
    let progress = { done: 0, size: 0 };
    const pinned = this.#blobs.pin(blob, signal, (done, size) => (progress = { done, size }));
    while ((await Promise.race([pinned, sleep(progressMs)])) === undefined) yield progress;
    yield { result: await pinned };
  }
}

function choose<Verb extends { readonly name: string }>(choices: readonly Verb[], { verb }: verbs.VerbOrder): Verb {
  const found = choices.find(({ name }) => name === verb);
  if (found !== undefined) return found;
  throw new InvalidValueError("content.verb", verb, `one of ${choices.map(({ name }) => name).join(", ")}`);
}

function uploadEnded(): ContentError {
  return new ContentError("CONTENT_CLOSED", "the upload has ended");
}
