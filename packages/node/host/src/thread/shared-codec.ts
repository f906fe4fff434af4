import type { ObjectValue, ResourceRef } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import type { ObjectCodec } from "@revoada/fabric/objects";
import { storedAsValue } from "@revoada/format/internal";
import { isRecord } from "@revoada/utils";
import { asDecoded, detached, frozen, sharedBytesOf } from "./shared-values.ts";

interface Version {
  /** The stored bytes, one per character. A view would keep the whole batch alive that it arrived in. */
  readonly stored: string;
  readonly value: ObjectValue;
  readonly bytes: number;
}

/** A watch also reads the previous version, and a reader may be one write behind. */
const versionsPerObject = 2;
const entryBytes = 256;

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
}

function bytesOf(versions: readonly Version[] = []): number {
  return versions.reduce((sum, { bytes }) => sum + bytes, 0);
}

/**
 * Gives all readers of a recent object the same frozen value, which is decoded once or taken from its writer.
 *
 * A value is found by its bytes, not by its revision. So no restore, failed write or change of keys has to invalidate anything.
 */
export class SharedCodec implements ObjectCodec {
  readonly #codec: ObjectCodec;
  readonly #generationBytes: number;
  /** The versions of each object, newest first. When the young generation is full, it replaces the old one. */
  #young = new Map<string, readonly Version[]>();
  #old = new Map<string, readonly Version[]>();
  #youngBytes = 0;
  /** A new object often resembles the one before it, as the pods of a ReplicaSet do. */
  #latest: Version | undefined;

  /** `codec` must be a `storedObjectCodec`. */
  constructor(codec: ObjectCodec, maxBytes: number) {
    this.#codec = codec;
    this.#generationBytes = maxBytes / 2;
  }

  encode(value: ObjectValue, ref: ResourceRef): Uint8Array {
    const bytes = this.#codec.encode(value, ref);
    const name = formatResourceRef(ref);
    const stored = textOf(bytes);
    if (storedAsValue(bytes) && isRecord(value) && this.#find(name, stored) === undefined)
      this.#share(name, stored, value, "written");
    return bytes;
  }

  decode(bytes: Uint8Array, ref: ResourceRef): ObjectValue {
    const name = formatResourceRef(ref);
    const stored = textOf(bytes);
    const known = this.#find(name, stored);
    if (known !== undefined) return known;
    const value = this.#codec.decode(bytes, ref);
    // A document that is kept byte for byte is not canonical, so a writer could not reuse its parts.
    return storedAsValue(bytes) ? this.#share(name, stored, value, "decoded") : value;
  }

  mayHaveField(bytes: Uint8Array, name: string): boolean {
    return this.#codec.mayHaveField?.(bytes, name) ?? true;
  }

  #versionsOf(name: string): readonly Version[] {
    return this.#young.get(name) ?? this.#old.get(name) ?? [];
  }

  #find(name: string, stored: string): ObjectValue | undefined {
    return this.#versionsOf(name).find((version) => version.stored === stored)?.value;
  }

  /** Returns the shared value, or the given one if it cannot be shared. */
  #share(name: string, stored: string, given: ObjectValue, origin: "written" | "decoded"): ObjectValue {
    const bytes = entryBytes + name.length + stored.length + sharedBytesOf(given);
    if (bytes * versionsPerObject > this.#generationBytes) return given;
    const earlier = this.#versionsOf(name);
    const like = (earlier[0] ?? this.#latest)?.value;
    const value = frozen(origin === "written" ? asDecoded(given, like) : given, like) as ObjectValue;
    this.#latest = { stored, value, bytes };
    this.#keep(detached(name), [this.#latest, ...earlier].slice(0, versionsPerObject));
    return value;
  }

  #keep(name: string, versions: readonly Version[]): void {
    this.#youngBytes += bytesOf(versions) - bytesOf(this.#young.get(name));
    if (this.#youngBytes > this.#generationBytes) {
      this.#old = this.#young;
      this.#young = new Map();
      this.#youngBytes = bytesOf(versions);
    }
    this.#old.delete(name);
    this.#young.set(name, versions);
  }
}
