/** One project's points in private keys of the catalog, which no API serves. Objects are encrypted, and each version is stored once. */
import { hash } from "node:crypto";
import { codec } from "@revoada/backup/internal";
import { type CatalogOperation, FabricError, type PrivateCatalog, type ResourceRef } from "@revoada/fabric";
import { privateCatalog, privateKey } from "@revoada/fabric/objects";
import { type History, type HistoryPoint, refOf, valueOf } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { type Capture, imagesByService, mountsOf } from "./core/capture.ts";
import { refuse } from "./core/refusal.ts";
import { keysIn } from "./first-use.ts";
import { type HistoryHost, serviceName } from "./host.ts";

const version = 1;
const maxOperations = 500;
/** More would not fit into the commit of a rollback. */
const maxObjects = 1_000;
/** An encrypted value cannot become a blob. */
const maxObjectBytes = 2 ** 20 - 128;

/** What a point has besides its files. */
export interface Manifest extends Omit<Capture, "objects"> {
  /** The id of the pool, or the uid of the record of a project without one. Numbers repeat between sources. */
  readonly source: string;
  readonly atMs: number;
  readonly objects: readonly { readonly ref: ResourceRef; readonly digest: string }[];
  readonly services: Readonly<Record<string, string>>;
  readonly mounts?: Readonly<Record<string, string>>;
  /** The revision that created the project's record. A restore changes it. */
  readonly epoch: number | undefined;
  /** Why it has no objects. */
  readonly obstacle?: string | undefined;
}

/** The points of a project without a claim. */
export interface OwnHistory extends History {
  readonly source: string;
  /** The uid of the request behind `lastRollback`. */
  readonly rollbackId?: string | undefined;
}

/** The request that a leader has begun. */
export interface Journal {
  readonly request: string;
  readonly beganMs: number;
  /** The Secrets that were created ahead of the commit. */
  readonly staged: readonly string[];
}

interface Values {
  readonly history: OwnHistory;
  readonly journal: Journal;
}

const encode = (value: object): Uint8Array => Buffer.from(JSON.stringify({ version, ...value }));

function decode<Value>(bytes: Uint8Array): Value {
  const { version: found, ...value } = JSON.parse(Buffer.from(bytes).toString()) as { readonly version: number };
  if (found !== version)
    throw new FabricError("CATALOG_NEWER_FORMAT", `a history has version ${found}; upgrade this node`);
  return value as Value;
}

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
  readonly #keys: PrivateCatalog;
  readonly #namespace: string;
  readonly #signal: AbortSignal;

  constructor({ catalog, signal }: HistoryHost, namespace: string) {
    this.#keys = privateCatalog(catalog, serviceName);
    this.#namespace = namespace;
    this.#signal = signal;
  }

  async get<Name extends keyof Values>(name: Name): Promise<Values[Name] | undefined> {
    const entry = await this.#keys.get(this.#key(name), { signal: this.#signal });
    return entry && decode(entry.value);
  }

  /** Undefined deletes it. */
  set<Name extends keyof Values>(name: Name, value: Values[Name] | undefined): Promise<void> {
    const key = this.#key(name);
    return this.#write([value === undefined ? { type: "delete", key } : { type: "put", key, value: encode(value) }]);
  }

  /** The same for a transaction on the whole catalog. */
  historyWrite(history: OwnHistory): CatalogOperation {
    return { type: "put", key: privateKey(serviceName, this.#key("history")), value: encode(history) };
  }

  /** By the numbers of their points. */
  async manifests(): Promise<Map<number, Manifest>> {
    const manifests = new Map<number, Manifest>();
    for (const number of await this.#names("point")) {
      const entry = await this.#keys.get(this.#key("point", number), { signal: this.#signal });
      if (entry !== undefined) manifests.set(Number(number), decode(entry.value));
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
    const stored = new Set(await this.#names("secret"));
    const encoded = encodeObjects(capture);
    for (const { digest, bytes } of encoded)
      if (!stored.has(digest)) await this.#write([{ type: "put", key: this.#key("secret", digest), value: bytes }]);
    const objects = encoded.map(({ ref, digest }) => ({ ref, digest }));
    const shown = { services: imagesByService(capture), mounts: mountsOf(capture) };
    const manifest = { ...capture, ...shown, objects, source, epoch, atMs, obstacle };
    await this.#write([{ type: "put", key: this.#key("point", String(number)), value: encode(manifest) }]);
    return manifest;
  }

  async load({ objects: listed, images, others }: Manifest): Promise<Capture> {
    const objects = [];
    for (const { ref, digest } of listed) {
      const entry = await this.#keys.get(this.#key("secret", digest), { signal: this.#signal });
      if (entry === undefined) refuse(`the point has lost the ${ref.kind} ${ref.name}; choose another`);
      objects.push(objectOf({ ref, value: codec.decode(entry.value, ref) }));
    }
    return { objects, images, others };
  }

  /** Deletes all other points, and the objects that only they had. */
  async keepOnly(kept: ReadonlyMap<number, Manifest>): Promise<void> {
    const needed = new Set([...kept.values()].flatMap(({ objects }) => objects.map(({ digest }) => digest)));
    const points = (await this.#names("point")).filter((name) => !kept.has(Number(name)));
    const objects = (await this.#names("secret")).filter((digest) => !needed.has(digest));
    const keys = [...points.map((name) => this.#key("point", name)), ...objects.map((one) => this.#key("secret", one))];
    await this.#write(keys.map((key) => ({ type: "delete", key })));
  }

  /** The catalog encrypts what is below `secret/`. */
  #key(folder: keyof Values | "point" | "secret", name = ""): Uint8Array {
    return Buffer.from(`${folder}/${this.#namespace}/${name}`);
  }

  async #names(folder: "point" | "secret"): Promise<readonly string[]> {
    const start = this.#key(folder);
    const keys = await keysIn(this.#keys, { start, end: this.#key(folder, "~") }, this.#signal);
    return keys.map((key) => Buffer.from(key.subarray(start.length)).toString());
  }

  async #write(operations: readonly CatalogOperation[]): Promise<void> {
    for (let first = 0; first < operations.length; first += maxOperations) {
      this.#signal.throwIfAborted();
      const then = operations.slice(first, first + maxOperations);
      await this.#keys.txn({ compare: [], then, else: [] }, { signal: this.#signal });
    }
  }
}
