import type { Catalog, CatalogEntry, Duty, NodeId, PrivateCatalog } from "@revoada/fabric";
import { decryptValue, keyIdOfValue } from "./cipher.ts";
import { ClusterKeys, type ClusterKeysOptions } from "./cluster-access.ts";
import {
  encryptedCatalog,
  encryptValues,
  isSensitive,
  sensitiveRanges,
  type ValueCipher,
} from "./encrypted-catalog.ts";
import { AccessDeniedError, describeKey } from "./errors.ts";
import { compareAndPut } from "./json-entry.ts";
import { formatKeys, mayBecomeMaster, parseKeys } from "./keyring.ts";

/** The output of `revoada encryption status`. */
export interface EncryptionReport {
  /** The primary key comes first. */
  readonly keyIds: readonly string[];
  /** Names of the nodes that hold the keys. */
  readonly holders: readonly string[];
  readonly encrypted: number;
  readonly plaintext: number;
  /** Values whose key is not in the keyring. */
  readonly unreadable: readonly string[];
}

const scanBytes = 1_048_576;

async function* sensitiveEntries(catalog: PrivateCatalog): AsyncGenerator<CatalogEntry> {
  for (const range of sensitiveRanges) {
    for (let { start } = range; ;) {
      const { entries, more } = await catalog.range({ start, end: range.end, maxBytes: scanBytes, count: false });
      yield* entries.filter(({ key }) => isSensitive(key));
      const last = entries.at(-1);
      if (!more || last === undefined) break;
      start = Uint8Array.from([...last.key, 0]);
    }
  }
}

/** Encryption at rest for one node. Catalogs can be wrapped before the cluster runs; access to sensitive values waits for {@link start}. */
export class Encryption {
  readonly #started = Promise.withResolvers<ClusterKeysOptions & { readonly keys: ClusterKeys }>();
  readonly #cipher: ValueCipher = {
    encrypt: async (key, value) => (await this.#started.promise).keys.encrypt(key, value),
    decrypt: async (key, value) => (await this.#started.promise).keys.decrypt(key, value),
  };

  #nodes: ClusterKeysOptions["nodes"] | undefined;

  start(options: ClusterKeysOptions): ClusterKeys {
    this.#nodes = options.nodes;
    const keys = new ClusterKeys(options);
    this.#started.resolve({ ...options, keys });
    return keys;
  }

  mayDecrypt(peer: NodeId): boolean {
    return this.#nodes !== undefined && mayBecomeMaster(this.#nodes.formation(), peer);
  }

  catalog(stored: Catalog): Catalog {
    return encryptedCatalog(stored, this.#cipher);
  }

  /** Decrypts `get` only. The agent watches all Secrets for changes, but needs the content of few. */
  agentCatalog(stored: Catalog): Catalog {
    return {
      ...this.catalog(stored),
      range: (request, options) => stored.range(request, options),
      watch: (request) => stored.watch(request),
    };
  }

  /** Encrypts writes and never decrypts, for requests from nodes with a limited role. */
  writeOnlyCatalog(stored: Catalog): Catalog {
    return encryptedCatalog(stored, { ...this.#cipher, decrypt: async (_key, value) => value });
  }

  duty(duty: Duty): Duty {
    return {
      ...duty,
      start: (context) =>
        duty.start({ ...context, catalog: { ...context.catalog, ...encryptValues(context.catalog, this.#cipher) } }),
    };
  }

  async status(): Promise<EncryptionReport> {
    const { keys, catalog, nodes } = await this.#started.promise;
    const { keyIds, holders } = await keys.keyring.describe();
    const counts = { encrypted: 0, plaintext: 0 };
    const unreadable: string[] = [];
    for await (const { key, value } of sensitiveEntries(catalog)) {
      const id = keyIdOfValue(value);
      if (id === undefined) counts.plaintext += 1;
      else if (keyIds.includes(id)) counts.encrypted += 1;
      else unreadable.push(describeKey(key));
    }
    const names = nodes.list().flatMap(({ id, name, isAlive }) => (isAlive && holders.includes(id) ? [name] : []));
    return { keyIds, holders: names, ...counts, unreadable };
  }

  /** The text of the key file. Rejects with `ACCESS_NOT_HELD` except on a master. */
  async exportKeys(): Promise<string> {
    const { keyring } = (await this.#started.promise).keys;
    return Buffer.from(formatKeys(await keyring.keys("linearizable"))).toString();
  }

  /** Restores a snapshot with its authority, token key and revocations. Add its keys first. */
  restoreWithCredentials(stored: Catalog, ...input: Parameters<Catalog["restore"]>): ReturnType<Catalog["restore"]> {
    return encryptedCatalog(stored, this.#cipher, "keyring").restore(...input);
  }

  /** Adds the keys of a key file, or a new primary key without one, and re-encrypts all readable values with the primary key. */
  async addKeys(keyFile?: string): Promise<EncryptionReport> {
    const { keys, catalog } = await this.#started.promise;
    const { keyring } = keys;
    if (!keyring.isEntitled)
      throw new AccessDeniedError("only a master can change the encryption keys; revoada status lists the masters");
    await (keyFile === undefined ? keyring.rotate() : keyring.import(parseKeys(keyFile)));
    const [, ...oldKeyIds] = (await keyring.describe()).keyIds;
    for await (const { key, value, modRevision, lease } of sensitiveEntries(catalog)) {
      const id = keyIdOfValue(value);
      if (id !== undefined && !oldKeyIds.includes(id)) continue;
      const encrypted = await keys.encrypt(key, id === undefined ? value : await keys.decrypt(key, value));
      await compareAndPut(catalog, key, modRevision, encrypted, lease);
    }
    return this.status();
  }
}

/** Decrypts a stored entry with the text of a key file. Undefined if the entry is not encrypted with one of its keys. */
export function decryptWithKeyFile(keyFile: string, key: Uint8Array, value: Uint8Array): Uint8Array | undefined {
  return keyIdOfValue(value) === undefined ? undefined : decryptValue(parseKeys(keyFile), value, key);
}
