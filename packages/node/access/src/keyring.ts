import { existsSync } from "node:fs";
import { readdir, readFile, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import {
  FabricError,
  type Consistency,
  type Formation,
  type NodeId,
  type PrivateCatalog,
  type Random,
} from "@revoada/fabric";
import { syncDirectory } from "@revoada/fabric/node";
import { privateCatalog } from "@revoada/fabric/objects";
import { Mutex } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { keyId, keyLength } from "./cipher.ts";
import { accessOwner } from "./encrypted-catalog.ts";
import { KeysUnavailableError } from "./errors.ts";
import { compareAndPut, decodeJson, encodeJson } from "./json-entry.ts";

/** Encryption keys. The first one encrypts; all decrypt. */
export type Keys = readonly [Uint8Array, ...Uint8Array[]];

interface KeyringRecord {
  readonly version: 1;
  readonly keyIds: readonly string[];
  /** The key file, sealed for each holder's node key, in base64. Empty for a removed voter. */
  readonly holders: Readonly<Record<string, string>>;
  /**
   * The same for {@link spareHolders}. They are listed apart, because a master of an earlier release would take them out of `holders` again and
   * again. It drops this field only when it has a change of its own to write.
   */
  readonly spares?: Readonly<Record<string, string>>;
  /** The members that hold or once held the keys. Earlier releases do not keep it. */
  readonly everHeldBy?: readonly string[];
}

interface KeyringState {
  readonly revision: number;
  readonly record?: KeyringRecord;
  /** Undefined if this node cannot open the keyring. */
  readonly keys?: Keys | undefined;
}

export interface KeyringOptions {
  readonly node: NodeId;
  /** The seed of the node's identity key. */
  readonly seed: Uint8Array;
  readonly catalog: PrivateCatalog;
  /** The local copy of the keys. Operators back it up, and it carries the keys across a rotation of the node key. */
  readonly file: string;
  readonly formation: () => Formation;
  readonly isRemoved?: ((node: NodeId) => boolean) | undefined;
  readonly random: Random;
}

const recordKey = new TextEncoder().encode("keyring");
const keyLine = /^revoada-key-1:([0-9a-f]{64})$/;

export function formatKeys(keys: Keys): Uint8Array {
  return Buffer.from(keys.map((key) => `revoada-key-1:${key.toHex()}\n`).join(""));
}

/** Parses a key file. The error does not quote the input, which may be secret. */
export function parseKeys(text: string): Keys {
  const parseLine = (line: string): Uint8Array => {
    const hex = keyLine.exec(line)?.[1];
    if (hex !== undefined) return Buffer.from(hex, "hex");
    throw new FabricError("ACCESS_KEY_FILE_INVALID", "not a key file: expected a copy of a master's encryption.key");
  };
  const [first = "", ...rest] = text.trim().split(/\s+/);
  return [parseLine(first), ...rest.map(parseLine)];
}

/** True for the key file, one that a reset has kept, and an unfinished copy. An operator's own copies have other names. */
export function isKeyFile(name: string, keyFile: string): boolean {
  return name.startsWith(keyFile) && /^(\.before-reset-\d+|\.[0-9a-f]+\.tmp)?$/.test(name.slice(keyFile.length));
}

/** The nodes entitled to the keys: masters, and arbiters too, so that the keys survive every failure that the log survives. */
export function keyHolders({ nodes }: Formation): readonly NodeId[] {
  return [...nodes]
    .filter(([, { role, replica }]) => replica === "voter" || role === "master" || role === "bootstrap")
    .map(([id]) => id);
}

/** The other nodes with a log that may become masters. They serve no keys, but `revoada recover` can make each of them the whole cluster. */
function spareHolders(formation: Formation): readonly NodeId[] {
  const holders = keyHolders(formation);
  return [...formation.nodes]
    .filter(([id, { replica }]) => replica === "learner" && mayBecomeMaster(formation, id) && !holders.includes(id))
    .map(([id]) => id);
}

/** True for members whose join token did not limit their role. */
export function mayBecomeMaster({ nodes }: Formation, node: NodeId): boolean {
  const record = nodes.get(node);
  return record !== undefined && record.limitedTo === undefined;
}

function sealedKeysOf(record: KeyringRecord | undefined, node: NodeId): string | undefined {
  return record?.holders[node] ?? record?.spares?.[node];
}

/** Without a history, any member that may become a master may have been one. */
function hasHeldKeys(record: KeyringRecord, formation: Formation, node: NodeId): boolean {
  if (sealedKeysOf(record, node) !== undefined) return true;
  return record.everHeldBy?.includes(node) ?? mayBecomeMaster(formation, node);
}

/** The keys in a node's file, if they are those of the record. */
async function savedKeys(record: KeyringRecord, file: string): Promise<Keys | undefined> {
  const saved = existsSync(file) ? parseKeys(await readFile(file, "utf8")) : undefined;
  return saved?.map(keyId).join() === record.keyIds.join() ? saved : undefined;
}

/** True if the catalog of a stopped node has a keyring that neither its identity nor its key file opens. Changes nothing. */
export async function lacksKeys(catalog: PrivateCatalog, node: NodeId, file: string): Promise<boolean> {
  const entry = await privateCatalog(catalog, accessOwner).get(recordKey);
  if (entry === undefined) return false;
  const record = decodeJson(entry.value) as KeyringRecord;
  return !sealedKeysOf(record, node) && (await savedKeys(record, file)) === undefined;
}

/** The cluster's encryption keys, replicated in one catalog entry that only {@link keyHolders} and {@link spareHolders} can open. */
export class Keyring {
  readonly #options: KeyringOptions;
  #state: KeyringState = { revision: 0 };
  #isErased = false;
  readonly #mutex = new Mutex();

  constructor(options: KeyringOptions) {
    this.#options = options;
  }

  get isEntitled(): boolean {
    return keyHolders(this.#options.formation()).includes(this.#options.node);
  }

  /** True if this master cannot open the keyring, as last read, and no member that could is left. */
  get isLost(): boolean {
    const { record, keys } = this.#state;
    return this.isEntitled && record !== undefined && keys === undefined && !this.#isHeld(record);
  }

  /** Returns the keys, creating the first one on first use. Rejects with `ACCESS_NOT_HELD` if this node does not hold them. */
  async keys(consistency: Consistency = "stale"): Promise<Keys> {
    const { keys } = await this.#read(consistency);
    return (
      keys ??
      this.#update(({ record, keys: held }) => (record === undefined && this.isEntitled ? [this.#newKey()] : held))
    );
  }

  async describe(): Promise<{ readonly keyIds: readonly string[]; readonly holders: readonly string[] }> {
    const { record } = await this.#read("linearizable");
    return { keyIds: record?.keyIds ?? [], holders: Object.keys({ ...record?.holders, ...record?.spares }) };
  }

  /** True if a member holds the keys or may have held them. */
  async wasHeldBy(node: NodeId): Promise<boolean> {
    const formation = this.#options.formation();
    try {
      const { record } = await this.#read("linearizable");
      return record !== undefined && hasHeldKeys(record, formation, node);
    } catch {
      return mayBecomeMaster(formation, node);
    }
  }

  /** Reseals the keys for the current holders, and deletes the local copy once this node is no longer one of them. */
  async reconcile(): Promise<void> {
    if (!this.#keepsCopy() && !existsSync(this.#options.file)) return;
    const { keys, record } = await this.#read("stale");
    if (record === undefined) return;
    if (keys !== undefined && !this.#isCurrent(record, keys)) await this.#update((state) => state.keys);
    if (this.#keepsCopy()) return;
    // A replica that is replaying its log sees old keyrings, so only a linearizable read may cause the deletion.
    const latest = await this.#read("linearizable");
    if (this.#keepsCopy() || sealedKeysOf(latest.record, this.#options.node) !== undefined) return;
    this.#state = { ...latest, keys: undefined };
    await rm(this.#options.file, { force: true });
  }

  /**
   * Deletes the key file of a node that has left, and the copies beside it. A file stays if it has a key that no live member holds, by the
   * keyring as last read. Returns those files.
   */
  erase(): Promise<readonly string[]> {
    const { file, node, formation } = this.#options;
    return this.#mutex.run(async () => {
      const { record } = this.#state;
      const isHeld = formation()
        .nodes.entries()
        .some(([id, { state }]) => id !== node && state !== "failed" && Boolean(sealedKeysOf(record, id)));
      const held = isHeld ? (record?.keyIds ?? []) : [];
      const kept: string[] = [];
      this.#isErased = true;
      for (const name of (await readdir(dirname(file))).filter((one) => isKeyFile(one, basename(file)))) {
        const path = join(dirname(file), name);
        const lines = (await readFile(path, "utf8")).split(/\s+/).filter((line) => keyLine.test(line));
        if (lines.every((line) => held.includes(keyId(parseKeys(line)[0])))) await rm(path);
        else kept.push(path);
      }
      await syncDirectory(dirname(file));
      return kept;
    });
  }

  /** Makes a new key the primary one. */
  rotate(): Promise<Keys> {
    return this.#update((state) => [this.#newKey(), ...this.#keysToKeep(state)]);
  }

  /** Adds keys for decryption. They never become primary, so clusters do not end up sharing a key. */
  import(added: Keys): Promise<Keys> {
    return this.#update((state) => {
      const [primary = this.#newKey(), ...kept] = this.#keysToKeep(state);
      const others = new Map([...kept, ...added].map((key) => [keyId(key), key]));
      others.delete(keyId(primary));
      return [primary, ...others.values()];
    });
  }

  /** A keyring that this node cannot open may be replaced only after all its holders are lost. */
  #keysToKeep({ keys, record }: KeyringState): readonly Uint8Array[] {
    if (keys !== undefined) return keys;
    if (this.#isHeld(record) || !this.isEntitled) throw new KeysUnavailableError();
    return [];
  }

  #isHeld(record: KeyringRecord | undefined): boolean {
    const { nodes } = this.#options.formation();
    return [...nodes].some(([id, { state }]) => state !== "failed" && sealedKeysOf(record, id) !== undefined);
  }

  #keepsCopy(): boolean {
    return this.isEntitled || this.#spares().includes(this.#options.node);
  }

  #spares(): readonly NodeId[] {
    const { formation, isRemoved } = this.#options;
    return spareHolders(formation()).filter((id) => isRemoved?.(id) !== true);
  }

  #newKey(): Uint8Array {
    return this.#options.random.bytes(keyLength);
  }

  #isCurrent(record: KeyringRecord, keys: Keys): boolean {
    const isSealedFor = (ids: readonly NodeId[], sealed: KeyringRecord["holders"] = {}): boolean =>
      ids.toSorted().join() === Object.keys(sealed).toSorted().join();
    return (
      keys.map(keyId).join() === record.keyIds.join() &&
      isSealedFor(keyHolders(this.#options.formation()), record.holders) &&
      isSealedFor(this.#spares(), record.spares)
    );
  }

  async #update(change: (state: KeyringState) => Keys | undefined): Promise<Keys> {
    const { catalog, formation, isRemoved, random } = this.#options;
    const { sealFor } = await import("./sealed-box.ts");
    for (;;) {
      const state = await this.#read("linearizable");
      const keys = change(state);
      if (keys === undefined) throw new KeysUnavailableError();
      if (state.record !== undefined && this.#isCurrent(state.record, keys)) return keys;
      const seal = (id: NodeId): string => sealFor(id, formatKeys(keys), random).toBase64();
      // A removed voter stays listed, or a master of an earlier release would add it again, with the keys.
      const holders = keyHolders(formation()).map((id) => [id, isRemoved?.(id) === true ? "" : seal(id)] as const);
      const spares = this.#spares().map((id) => [id, seal(id)] as const);
      const { record: before } = state;
      const everHeldBy = [...formation().nodes.keys()].filter(
        (id) =>
          [...holders, ...spares].some(([holder]) => holder === id) ||
          (before !== undefined && hasHeldKeys(before, formation(), id)),
      );
      const record: KeyringRecord = {
        version: 1,
        keyIds: keys.map(keyId),
        holders: Object.fromEntries(holders),
        spares: Object.fromEntries(spares),
        everHeldBy,
      };
      if (!(await compareAndPut(catalog, recordKey, state.revision, encodeJson(record)))) continue;
      await this.#read("linearizable");
      return keys;
    }
  }

  async #read(consistency: Consistency): Promise<KeyringState> {
    const entry = await this.#options.catalog.get(recordKey, { consistency });
    // Serialized, so that an older keyring never overwrites the file.
    return this.#mutex.run(async () => {
      if (entry === undefined || entry.modRevision <= this.#state.revision) return this.#state;
      const record = decodeJson(entry.value) as KeyringRecord;
      this.#state = { revision: entry.modRevision, record, keys: await this.#open(record) };
      return this.#state;
    });
  }

  async #open(record: KeyringRecord): Promise<Keys | undefined> {
    const { node, seed, file } = this.#options;
    const sealed = sealedKeysOf(record, node);
    if (sealed === undefined || sealed === "") return savedKeys(record, file);
    const { openSealed } = await import("./sealed-box.ts");
    const plain = openSealed(node, seed, Buffer.from(sealed, "base64"));
    if (!this.#isErased) await writeDurably(file, [plain], { mode: 0o600 });
    return parseKeys(new TextDecoder().decode(plain));
  }
}
