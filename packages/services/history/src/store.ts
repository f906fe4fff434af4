/** One project's points in private keys of the catalog, which no API serves. Objects are encrypted, and each version is stored once. */
import { hash } from "node:crypto";
import { codec } from "@revoada/backup/internal";
import type { CatalogOperation } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import { type ServiceRecord, transact } from "@revoada/service-kit";
import { encodeRecord } from "@revoada/service-kit/internal";
import { type HistoryPoint, refOf, valueOf } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { type Capture, imagesByService, mountsOf } from "./core/capture.ts";
import { refuse } from "./core/refusal.ts";
import { keysIn } from "./first-use.ts";
import { type HistoryHost, serviceName } from "./host.ts";
import {
  historyRecords,
  type Journal,
  journalRecords,
  type Manifest,
  manifestRecords,
  objectRecords,
  type OwnHistory,
} from "./records.ts";

const maxOperations = 500;
/** More would not fit into the commit of a rollback. */
const maxObjects = 1_000;
/** An encrypted value cannot become a blob. */
const maxObjectBytes = 2 ** 20 - 128;

function encodeObjects({ objects }: Capture) {
  return objects.map((object) => {
    const ref = refOf(object);
    const bytes = codec.encode(valueOf(object), ref);
    // An object has a random uid, so its digest does not help to guess a Secret.
    return { ref, bytes, digest: hash("sha256", bytes) };
  });
}

/** Why a point cannot keep these objects. */
export function whyTooLarge(capture: Capture): string | undefined {
  if (capture.objects.length > maxObjects) return `the project has over ${maxObjects} objects`;
  const ref = encodeObjects(capture).find(({ bytes }) => bytes.length > maxObjectBytes)?.ref;
  return ref && `the ${ref.kind} ${ref.name} takes over 1 MiB; remove the project's label from it`;
}

/** True if the manifest is of exactly these objects and images. */
export function describes(manifest: Manifest, capture: Capture): boolean {
  const digests = encodeObjects(capture).map(({ digest }) => digest);
  const textOf = (...values: readonly unknown[]): string => JSON.stringify(values);
  return (
    textOf(digests, imagesByService(capture)) ===
    textOf(
      manifest.objects.map(({ digest }) => digest),
      manifest.services,
    )
  );
}

export class Store {
  readonly #host: HistoryHost;
  readonly #manifests: ServiceRecord<Manifest>;
  readonly #objects: ServiceRecord<Uint8Array>;
  readonly #history: ServiceRecord<OwnHistory>;
  readonly #journal: ServiceRecord<Journal>;

  constructor(host: HistoryHost, namespace: string) {
    this.#host = host;
    this.#manifests = manifestRecords.at(namespace);
    this.#objects = objectRecords.at(namespace);
    this.#history = historyRecords.at(`${namespace}/`);
    this.#journal = journalRecords.at(`${namespace}/`);
  }

  journal(): Promise<Journal | undefined> {
    return this.#journal.get(this.#host);
  }

  /** Replaces the journal. Undefined deletes it. */
  setJournal(journal: Journal | undefined): Promise<void> {
    return this.#set([this.#journal], journal);
  }

  history(): Promise<OwnHistory | undefined> {
    return this.#history.get(this.#host);
  }

  /** Replaces the history. Undefined deletes it. */
  setHistory(history: OwnHistory | undefined): Promise<void> {
    return this.#set([this.#history], history);
  }

  /** Returns the write of {@link setHistory}, for a transaction on the whole catalog. */
  historyWrite(history: OwnHistory): CatalogOperation {
    return { type: "put", ...encodeRecord(this.#history, history) };
  }

  /** Reads the manifests, by the numbers of their points. One at a time, because they can be large and Raft shares this thread. */
  async manifests(): Promise<Map<number, Manifest>> {
    const manifests = new Map<number, Manifest>();
    for (const number of await this.#namesIn(this.#manifests)) {
      const manifest = await this.#manifests.at(number).get(this.#host);
      if (manifest !== undefined) manifests.set(Number(number), manifest);
    }
    return manifests;
  }

  /** The manifest comes last, so it never names an object that is missing. */
  async save(
    { number, atMs }: HistoryPoint,
    given: Capture,
    { source, epoch }: Pick<Manifest, "source" | "epoch">,
  ): Promise<Manifest> {
    const obstacle = whyTooLarge(given);
    const capture = obstacle === undefined ? given : { objects: [], images: [], others: [] };
    const stored = new Set(await this.#namesIn(this.#objects));
    const encoded = encodeObjects(capture);
    for (const { digest, bytes } of encoded)
      if (!stored.has(digest)) await this.#set([this.#objects.at(digest)], bytes);
    const objects = encoded.map(({ ref, digest }) => ({ ref, digest }));
    const shown = { services: imagesByService(capture), mounts: mountsOf(capture) };
    const manifest = { ...capture, ...shown, objects, source, epoch, atMs, obstacle };
    await this.#set([this.#manifests.at(String(number))], manifest);
    return manifest;
  }

  async load({ objects: listed, images, others }: Manifest): Promise<Capture> {
    const objects = [];
    for (const { ref, digest } of listed) {
      const bytes = await this.#objects.at(digest).get(this.#host);
      if (bytes === undefined) refuse(`the point has lost the ${ref.kind} ${ref.name}; choose another`);
      objects.push(objectOf({ ref, value: codec.decode(bytes, ref) }));
    }
    return { objects, images, others };
  }

  /** Deletes all other points, and then the objects that only they had. */
  async keepOnly(kept: ReadonlyMap<number, Manifest>): Promise<void> {
    const needed = new Set([...kept.values()].flatMap(({ objects }) => objects.map(({ digest }) => digest)));
    const points = (await this.#namesIn(this.#manifests)).filter((name) => !kept.has(Number(name)));
    const objects = (await this.#namesIn(this.#objects)).filter((digest) => !needed.has(digest));
    await this.#set<unknown>(
      [...points.map((name) => this.#manifests.at(name)), ...objects.map((digest) => this.#objects.at(digest))],
      undefined,
    );
  }

  /** Lists a folder without reading or decrypting its values. */
  async #namesIn({ definition: { key } }: ServiceRecord<unknown>): Promise<readonly string[]> {
    const { catalog, signal } = this.#host;
    const start = Buffer.from(`${key}/`);
    const keys = await keysIn(privateCatalog(catalog, serviceName), { start, end: Buffer.from(`${key}/~`) }, signal);
    return keys.map((one) => Buffer.from(one.subarray(start.length)).toString());
  }

  /** Writes or deletes records in their order, in as few transactions as fit. A former leader begins none. */
  async #set<Value>(records: readonly ServiceRecord<Value>[], value: Value | undefined): Promise<void> {
    for (let first = 0; first < records.length; first += maxOperations) {
      this.#host.signal.throwIfAborted();
      await transact(this.#host, (transaction) => {
        for (const record of records.slice(first, first + maxOperations)) transaction.set(record, value);
      });
    }
  }
}
