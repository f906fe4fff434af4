/** Versioned values under a service's private keys in the catalog. */
import {
  type CatalogEntry,
  type CatalogOperation,
  type Consistency,
  FabricError,
  type Fence,
  type PrivateCatalog,
  type Revision,
  type ServiceHost,
} from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import { encodeUtf8, equalBytes, keyAfter } from "@revoada/utils";
import { checkOptions, requireFirst, requireValue, type Rules } from "./options.ts";
import { type RecordFormat, wrappedFormat } from "./record-format.ts";
import { type Schema, validate } from "./schema.ts";
import { queueWrite } from "./write-queue.ts";

const maxAttempts = 16;
/** Small, because Raft shares this thread. */
const pageEntries = 500;
/** Reports of progress would wake an idle node after every write. */
const progressMs = 3_600_000;

/** Options of {@link defineRecord}. */
export interface RecordDefinition<Value> {
  /** The name of the service. No face serves its keys. */
  readonly service: string;
  /** Below `secret/`, the value is encrypted before it reaches the log, and errors quote nothing of it. */
  readonly key: string;
  /** Checks what is read and written. Without it, values are taken on trust. */
  readonly schema?: Schema<unknown, Value>;
  /** Default: 1. A record with a higher one is neither read nor overwritten: `CATALOG_NEWER_FORMAT`. */
  readonly version?: number;
  /** Converts the value of a lower version, before the schema checks it. */
  readonly upgrade?: (value: unknown, version: number) => unknown;
  /** Turns on `isRestored`. A new key gets this value first, so readers must take it for "nothing yet". */
  readonly blank?: NoInfer<Value>;
  /** Default: JSON of `{ version, value }`. */
  readonly format?: RecordFormat;
}

/** A record as it was read. */
export interface StoredRecord<Value> {
  readonly value: Value;
  /** The catalog's revision at its last write. */
  readonly revision: Revision;
  /** True from a restore of the cluster until the record's next write. Always false for a record without `blank`. */
  readonly isRestored: boolean;
}

/** What records need of a node. */
export interface RecordHost {
  readonly catalog: Pick<PrivateCatalog, "get" | "range" | "txn">;
  readonly signal?: AbortSignal | undefined;
}

/** Options of reads and writes. */
export interface RecordOptions {
  /** `stale` reads this node's replica, and needs no quorum. A write that has read an old value reads again. */
  readonly consistency?: Consistency;
  /** A write rejects with `CATALOG_FENCED` once this lease has ended. */
  readonly fence?: Fence | undefined;
  /** Replaces the `CATALOG_CONFLICT` of a write that was overtaken 16 times. */
  readonly conflict?: (attempts: number) => Error;
}

/** One replicated value, and the folder of values below its key. */
export interface ServiceRecord<Value> {
  readonly definition: RecordDefinition<Value>;
  /** The record `KEY/NAME`, with the same schema. */
  at(name: string): ServiceRecord<Value>;
  get(host: RecordHost, options?: RecordOptions): Promise<Value | undefined>;
  /** Like `get`, with what else is known of the value. */
  read(host: RecordHost, options?: RecordOptions): Promise<StoredRecord<Value> | undefined>;
  /** The records of `at`, by name. */
  list(host: RecordHost, options?: RecordOptions): Promise<Map<string, Value>>;
  /** Replaces the value by compare-and-swap, so `change` may be called again. The updates of one node take turns. Undefined deletes it. Resolves with the new value. */
  update<Next extends Value | undefined>(
    host: RecordHost,
    change: (value: Value | undefined) => Next,
    options?: RecordOptions,
  ): Promise<Next>;
  /** Yields whether the record exists: now, and after each change. It needs no quorum on a replica, and decrypts nothing. */
  watch(host: Pick<ServiceHost, "cluster" | "signal">): AsyncIterable<boolean>;
  /** Resolves once the record exists. For a service's `untilUsed`. */
  untilStored(host: Pick<ServiceHost, "cluster" | "signal">): Promise<void>;
}

/** The reads and writes of {@link transact}. Reads do not see its own writes. */
export interface RecordTransaction {
  get<Value>(record: ServiceRecord<Value>): Promise<Value | undefined>;
  read<Value>(record: ServiceRecord<Value>): Promise<StoredRecord<Value> | undefined>;
  /** Undefined deletes the record. Unless the transaction has read it, this replaces whatever is there. */
  set<Value>(record: ServiceRecord<Value>, value: NoInfer<Value> | undefined): void;
}

type Definition = RecordDefinition<unknown>;

const definitionRules: Rules<Definition> = {
  service: "string",
  key: "string",
  schema: "function",
  version: "number",
  upgrade: "function",
  // Any value may be the blank.
  blank: () => {},
  format: "object",
};
const optionRules: Rules<RecordOptions> = {
  consistency: ["linearizable", "stale"],
  fence: "object",
  conflict: "function",
};

function checkArguments(path: string, host: RecordHost, options: RecordOptions = {}): void {
  requireFirst(path, "host", host, "catalog");
  checkOptions(path, options, optionRules);
}

const keyOf = ({ service, key }: Definition): Uint8Array => privateKey(service, encodeUtf8(key));
const nameOf = ({ service, key }: Definition): string => `${service}/${key}`;

function encode({ format = wrappedFormat, version = 1 }: Definition, value: unknown): Uint8Array {
  return format.encode(value, version);
}

async function check<Value>(definition: RecordDefinition<Value>, value: unknown): Promise<Value> {
  const { schema, key } = definition;
  if (schema === undefined) return value as Value;
  return validate(schema, value, nameOf(definition), { hidesValues: key.startsWith("secret/") });
}

/** Returns the key of a record in the whole catalog. */
export function recordKey({ definition }: ServiceRecord<unknown>): Uint8Array {
  return keyOf(definition);
}

/** Returns the entry that stores a value, for a write that is no {@link transact}, such as the restore of a snapshot. It checks nothing. */
export function encodeRecord<Value>(
  { definition }: ServiceRecord<Value>,
  value: NoInfer<Value>,
): Pick<CatalogEntry, "key" | "value"> {
  return { key: keyOf(definition), value: encode(definition, value) };
}

/** Parses the bytes of a record that come from elsewhere, such as a snapshot or a watch. */
export async function decodeRecord<Value>(
  { definition }: Pick<ServiceRecord<Value>, "definition">,
  bytes: Uint8Array,
): Promise<Value> {
  const { format = wrappedFormat, version = 1, upgrade } = definition;
  const stored = format.decode(bytes);
  if (stored.version > version) {
    const message = `the record ${nameOf(definition)} has version ${stored.version}; upgrade this node`;
    throw new FabricError("CATALOG_NEWER_FORMAT", message);
  }
  return check(definition, stored.version < version && upgrade ? upgrade(stored.value, stored.version) : stored.value);
}

async function decode<Value>(definition: RecordDefinition<Value>, entry: CatalogEntry): Promise<StoredRecord<Value>> {
  const { blank } = definition;
  // A restore creates every key anew, whereas the first write of a transaction is the blank.
  const isRestored = blank !== undefined && entry.version === 1 && !equalBytes(entry.value, encode(definition, blank));
  return { value: await decodeRecord({ definition }, entry.value), revision: entry.modRevision, isRestored };
}

function readOptions({ signal }: RecordHost, { consistency = "linearizable" }: RecordOptions = {}) {
  return { consistency, ...(signal && { signal }) };
}

/** One attempt of {@link transact}. */
class Attempt implements RecordTransaction {
  readonly #host: RecordHost;
  readonly #options: RecordOptions;
  readonly #reads = new Map<string, { key: Uint8Array; entry: Promise<CatalogEntry | undefined> }>();
  readonly #writes = new Map<string, { definition: Definition; value: unknown }>();

  constructor(host: RecordHost, options: RecordOptions) {
    this.#host = host;
    this.#options = options;
  }

  async get<Value>(record: ServiceRecord<Value>): Promise<Value | undefined> {
    return (await this.read(record))?.value;
  }

  async read<Value>({ definition }: ServiceRecord<Value>): Promise<StoredRecord<Value> | undefined> {
    const entry = await this.#entryOf(definition);
    return entry && decode(definition, entry);
  }

  set<Value>({ definition }: ServiceRecord<Value>, value: Value | undefined): void {
    this.#writes.set(nameOf(definition), { definition, value });
  }

  /** Resolves with false if the work must be done again. */
  async commit(): Promise<boolean> {
    const operations: CatalogOperation[] = [];
    const blanks: CatalogOperation[] = [];
    for (const { definition, value } of this.#writes.values()) {
      const key = keyOf(definition);
      if (value === undefined) {
        operations.push({ type: "delete", key });
        continue;
      }
      // A value that could not be read again must not be written.
      await check(definition, value);
      operations.push({ type: "put", key, value: encode(definition, value) });
      if (definition.blank !== undefined && (await this.#entryOf(definition)) === undefined)
        blanks.push({ type: "put", key, value: encode(definition, definition.blank) });
    }
    if (operations.length === 0) return true;
    const compare = await Array.fromAsync(
      this.#reads.values(),
      async ({ key, entry }) =>
        ({ key, target: "modRevision", is: "=", value: (await entry)?.modRevision ?? 0 }) as const,
    );
    const { catalog, signal } = this.#host;
    const { fence } = this.#options;
    const then = blanks.length > 0 ? blanks : operations;
    const { succeeded } = await catalog.txn({ compare, then, else: [], ...(fence && { fence }) }, signal && { signal });
    return succeeded && blanks.length === 0;
  }

  #entryOf(definition: Definition): Promise<CatalogEntry | undefined> {
    const key = keyOf(definition);
    const read = this.#reads.get(nameOf(definition)) ?? {
      key,
      entry: this.#host.catalog.get(key, readOptions(this.#host, this.#options)),
    };
    this.#reads.set(nameOf(definition), read);
    return read.entry;
  }
}

/**
 * Writes several records, all or none, provided that those it has read are unchanged. Otherwise `work` is called again, so it must have no other
 * effect. After `RAFT_OUTCOME_UNKNOWN` the write may have happened.
 */
export async function transact<Result>(
  host: RecordHost,
  work: (transaction: RecordTransaction) => Result | Promise<Result>,
  options: RecordOptions = {},
): Promise<Result> {
  checkArguments("transact", host, options);
  for (let attempts = 0; attempts < maxAttempts; attempts += 1) {
    const attempt = new Attempt(host, attempts === 0 ? options : { ...options, consistency: "linearizable" });
    const result = await work(attempt);
    if (await attempt.commit()) return result;
  }
  const message = `the records changed ${maxAttempts} times during one write`;
  throw options.conflict?.(maxAttempts) ?? new FabricError("CATALOG_CONFLICT", message, { retryable: true });
}

async function list<Value>(
  definition: RecordDefinition<Value>,
  host: RecordHost,
  options?: RecordOptions,
): Promise<Map<string, Value>> {
  checkArguments(`${nameOf(definition)}.list`, host, options);
  const folder = keyOf({ ...definition, key: `${definition.key}/` });
  // "0" is the character after "/".
  const end = keyOf({ ...definition, key: `${definition.key}0` });
  const values = new Map<string, Value>();
  for (let start = folder; ;) {
    const request = { start, end, limit: pageEntries, count: false };
    const { entries, more } = await host.catalog.range(request, readOptions(host, options));
    for (const entry of entries) {
      const name = new TextDecoder().decode(entry.key.subarray(folder.length));
      values.set(name, (await decode({ ...definition, key: `${definition.key}/${name}` }, entry)).value);
    }
    const last = entries.at(-1);
    if (!more || last === undefined) return values;
    start = keyAfter(last.key);
  }
}

async function* watch(definition: Definition, host: Pick<ServiceHost, "cluster" | "signal">): AsyncIterable<boolean> {
  requireFirst(`${nameOf(definition)}.watch`, "host", host, "cluster");
  const start = keyOf(definition);
  const { signal } = host;
  const catalog = host.cluster.catalog();
  const { entries, revision } = await catalog.range({ start }, { consistency: "stale", signal });
  yield entries.length > 0;
  for await (const batch of catalog.watch({ start, fromRevision: (revision + 1) as Revision, progressMs, signal })) {
    if (batch.type === "events") yield batch.events.at(-1)?.type === "put";
    if (batch.type === "reset") yield batch.entries.length > 0;
  }
  signal.throwIfAborted();
  throw new FabricError("CATALOG_COMPACTED", "the watch of a record has ended", { retryable: true });
}

/** Defines a value that the cluster replicates, and that its backups hold. */
export function defineRecord<Value>(definition: RecordDefinition<Value>): ServiceRecord<Value> {
  checkOptions("defineRecord", definition, definitionRules, ["service", "key"]);
  const path = nameOf(definition);
  const record: ServiceRecord<Value> = {
    definition,
    at: (name) => defineRecord({ ...definition, key: `${definition.key}/${name}` }),
    get: async (host, options) => (await record.read(host, options))?.value,
    async read(host, options = {}) {
      checkArguments(`${path}.read`, host, options);
      return new Attempt(host, options).read(record);
    },
    list: (host, options) => list(definition, host, options),
    async update(host, change, options) {
      checkArguments(`${path}.update`, host, options);
      requireValue(`${path}.update.change`, change, "function");
      const work = async (transaction: RecordTransaction) => {
        const value = change(await transaction.get(record));
        // To await it would deadlock on a nested update, and JSON would store it as `{}`.
        if (value instanceof Promise)
          throw new FabricError("FABRIC_INVALID_VALUE", `${path}.update: the change must not be async; use transact`);
        transaction.set(record, value);
        return value;
      };
      return queueWrite(host, path, () => transact(host, work, options));
    },
    watch: (host) => watch(definition, host),
    async untilStored(host) {
      for await (const isStored of record.watch(host)) if (isStored) return;
    },
  };
  return record;
}
