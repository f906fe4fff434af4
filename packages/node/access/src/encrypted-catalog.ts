import { setImmediate as nextTurn } from "node:timers/promises";
import {
  type Catalog,
  type CatalogEntry,
  type CatalogEvent,
  type CatalogOperation,
  type Compare,
  InvalidValueError,
  isFabricError,
  type PrivateCatalog,
  type RestoredEntry,
  type WatchBatch,
} from "@revoada/fabric";
import { resourceRange } from "@revoada/fabric/internal";
import { privateKey } from "@revoada/fabric/objects";
import { ignore, mapAsync } from "@revoada/utils";
import { keyIdOfValue } from "./cipher.ts";

/** Encrypts and decrypts the value of a catalog key. */
export interface ValueCipher {
  encrypt(key: Uint8Array, value: Uint8Array): Promise<Uint8Array>;
  /** Rejects with `ACCESS_SECRET_UNREADABLE` if the encryption key is unknown or this node may not read the value. */
  decrypt(key: Uint8Array, value: Uint8Array): Promise<Uint8Array>;
}

interface KeyRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

/** The owner of the private keys that hold the keyring and the certificate authority. */
export const accessOwner = "access";

const secrets = resourceRange({ group: "", kind: "Secret" });
const privateKeys = { start: Uint8Array.of(255), end: Uint8Array.of(255, 255) };
const accessKeys = {
  start: privateKey(accessOwner, Uint8Array.of()),
  end: privateKey(accessOwner, Uint8Array.of(255)),
};
const keyringKeys = {
  start: privateKey(accessOwner, Buffer.from("keyring")),
  end: privateKey(accessOwner, Buffer.from("keyring\0")),
};
const secretPrefix = Buffer.from("secret/");
const concurrency = 16;

/** The ranges that can contain sensitive keys. */
export const sensitiveRanges: readonly KeyRange[] = [secrets, privateKeys];

function contains({ start, end }: KeyRange, key: Uint8Array): boolean {
  return Buffer.compare(start, key) <= 0 && Buffer.compare(key, end) < 0;
}

/** True for Secrets and for private keys that start with `secret/`. */
export function isSensitive(key: Uint8Array): boolean {
  // Runs for every key that is read, written or watched, and a call of `Buffer.compare` costs more than this loop.
  if (key[0] !== privateKeys.start[0]) {
    for (let at = 0; at < secrets.start.length; at++) if (key[at] !== secrets.start[at]) return false;
    return contains(secrets, key);
  }
  if (!contains(privateKeys, key)) return false;
  const afterOwner = key.indexOf(0) + 1;
  return secretPrefix.equals(key.subarray(afterOwner, afterOwner + secretPrefix.length));
}

function overlapsSensitive(start: Uint8Array, end: Uint8Array | undefined): boolean {
  if (end === undefined) return isSensitive(start);
  return sensitiveRanges.some((range) => Buffer.compare(start, range.end) < 0 && Buffer.compare(range.start, end) < 0);
}

function isEncrypted(entry: CatalogEntry | undefined): entry is CatalogEntry {
  return entry !== undefined && isSensitive(entry.key) && keyIdOfValue(entry.value) !== undefined;
}

/** Maps with bounded concurrency: on a node without the keys, each call is a request to a master. */
async function mapBounded<T>(items: readonly T[], map: (item: T) => Promise<T>): Promise<readonly T[]> {
  const mapped: T[] = [];
  for (let first = 0; first < items.length; first += concurrency) {
    // A local cipher never waits, so a large batch would delay heartbeats.
    if (first > 0 && first % (4 * concurrency) === 0) await nextTurn();
    mapped.push(...(await Promise.all(items.slice(first, first + concurrency).map(map))));
  }
  return mapped;
}

/** Keeps the ciphertext of an unreadable value, so that it does not end a scan or a watch. Decoding it fails later. */
async function tryDecrypt(cipher: ValueCipher, entry: CatalogEntry): Promise<CatalogEntry> {
  const { key, value } = entry;
  try {
    return isEncrypted(entry) ? { ...entry, value: await cipher.decrypt(key, value) } : entry;
  } catch (error) {
    if (isFabricError(error, "ACCESS_SECRET_UNREADABLE")) return entry;
    throw error;
  }
}

async function decryptEntries<T extends { readonly entries: readonly CatalogEntry[] }>(
  cipher: ValueCipher,
  result: T,
): Promise<T> {
  if (!result.entries.some(isEncrypted)) return result;
  return { ...result, entries: await mapBounded(result.entries, (entry) => tryDecrypt(cipher, entry)) };
}

function isSensitiveEvent(event: CatalogEvent): boolean {
  return isSensitive(event.type === "put" ? event.entry.key : event.key);
}

function decryptBatch(cipher: ValueCipher, batch: WatchBatch): WatchBatch | Promise<WatchBatch> {
  if (batch.type === "reset") return decryptEntries(cipher, batch);
  if (batch.type === "progress" || !batch.events.some(isSensitiveEvent)) return batch;
  return mapBounded(batch.events, async (event) => ({
    ...event,
    ...(event.type === "put" ? { entry: await tryDecrypt(cipher, event.entry) } : {}),
    ...(event.previous === undefined ? {} : { previous: await tryDecrypt(cipher, event.previous) }),
  })).then((events) => ({ ...batch, events }));
}

function comparesSensitiveValue({ key, target }: Compare): boolean {
  return target === "value" && isSensitive(key);
}

/** Wraps reads and writes so that sensitive values are encrypted before they reach the log. Stored plaintext is read as it is. */
export function encryptValues(catalog: PrivateCatalog, cipher: ValueCipher): PrivateCatalog {
  const isAffected = (operation: CatalogOperation): boolean =>
    overlapsSensitive(operation.key, operation.type === "get" ? operation.end : undefined);
  const encrypt = async (operation: CatalogOperation): Promise<CatalogOperation> =>
    operation.type === "put" && isSensitive(operation.key)
      ? { ...operation, value: await cipher.encrypt(operation.key, operation.value) }
      : operation;
  const sensitiveTxn: PrivateCatalog["txn"] = async (transaction, options) => {
    if (transaction.compare.some(comparesSensitiveValue))
      throw new InvalidValueError("compare.target", "value", "a revision or version, since the value is encrypted");
    const success = await mapBounded(transaction.then, encrypt);
    const failure = await mapBounded(transaction.else, encrypt);
    const outcome = await catalog.txn({ ...transaction, then: success, else: failure }, options);
    const results = await mapBounded(outcome.results, async (result) => {
      if (result.type === "get") return decryptEntries(cipher, result);
      if (result.type === "delete" || result.previous === undefined) return result;
      // The write is committed and must not be reported as failed; `previous` is optional.
      const previous = await tryDecrypt(cipher, result.previous).catch(ignore("the previous value is optional"));
      return previous === undefined ? { type: result.type } : { ...result, previous };
    });
    return { ...outcome, results };
  };
  return {
    revision: () => catalog.revision(),
    get(key, options) {
      const reading = catalog.get(key, options);
      if (!isSensitive(key)) return reading;
      return reading.then(async (entry) =>
        isEncrypted(entry) ? { ...entry, value: await cipher.decrypt(key, entry.value) } : entry,
      );
    },
    range(request, options) {
      const reading = catalog.range(request, options);
      return overlapsSensitive(request.start, request.end)
        ? reading.then((result) => decryptEntries(cipher, result))
        : reading;
    },
    txn(transaction, options) {
      const { compare, then, else: otherwise } = transaction;
      const isPlain = !then.some(isAffected) && !otherwise.some(isAffected) && !compare.some(comparesSensitiveValue);
      return isPlain ? catalog.txn(transaction, options) : sensitiveTxn(transaction, options);
    },
    watch(request) {
      const { ignores } = request;
      const hint = ignores && { ignores: (entry: CatalogEntry) => !isSensitive(entry.key) && ignores(entry) };
      const batches = catalog.watch({ ...request, ...hint });
      return overlapsSensitive(request.start, request.end)
        ? mapAsync(batches, (batch) => decryptBatch(cipher, batch))
        : batches;
    },
  };
}

/** Encrypts the plaintext Secrets of a snapshot, and replaces its entries in `own` with those of `catalog`. */
async function* adaptSnapshot(
  catalog: Catalog,
  cipher: ValueCipher,
  own: KeyRange,
  batches: AsyncIterable<readonly RestoredEntry[]>,
): AsyncIterable<readonly RestoredEntry[]> {
  const isPlainSecret = ({ key, value }: RestoredEntry): boolean =>
    isSensitive(key) && keyIdOfValue(value) === undefined;
  const encrypt = async (entry: RestoredEntry): Promise<RestoredEntry> =>
    isPlainSecret(entry) ? { key: entry.key, value: await cipher.encrypt(entry.key, entry.value) } : entry;
  let hasOwnKeys = false;
  for await (const batch of batches) {
    const kept = batch.filter(({ key }) => !contains(own, key));
    const entries = kept.some(isPlainSecret) ? await mapBounded(kept, encrypt) : kept;
    const at = hasOwnKeys ? -1 : entries.findIndex(({ key }) => Buffer.compare(key, own.end) >= 0);
    if (at >= 0) hasOwnKeys = true;
    yield at < 0 ? entries : entries.toSpliced(at, 0, ...(await catalog.range(own)).entries);
  }
  if (!hasOwnKeys) yield (await catalog.range(own)).entries;
}

/** {@link encryptValues} for a whole catalog. A restore encrypts plaintext Secrets, and keeps this cluster's keyring and, by default, its credentials. */
export function encryptedCatalog(
  catalog: Catalog,
  cipher: ValueCipher,
  keeps: "credentials" | "keyring" = "credentials",
): Catalog {
  const own = keeps === "keyring" ? keyringKeys : accessKeys;
  return {
    ...encryptValues(catalog, cipher),
    leases: catalog.leases,
    askSpace: catalog.askSpace?.bind(catalog),
    revisionIfDifferent: (key, value) => (isSensitive(key) ? undefined : catalog.revisionIfDifferent?.(key, value)),
    compactedRevision: () => catalog.compactedRevision(),
    compact: (revision, options) => catalog.compact(revision, options),
    counts: () => catalog.counts(),
    snapshot: (options) => catalog.snapshot(options),
    restore: (chunks, options) =>
      catalog.restore(chunks, {
        ...options,
        transform: (batches) => adaptSnapshot(catalog, cipher, own, options?.transform?.(batches) ?? batches),
      }),
  };
}
