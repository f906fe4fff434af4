import { InvariantError, keySpaceLimits, type SpaceEntry } from "@revoada/fabric";
import { readCounter, readUint32, writeCounter, writeUint32 } from "@revoada/utils";

/** A version of a key without its value, which is in the event log. */
export interface Head extends Omit<SpaceEntry, "key" | "value"> {
  /** Among the events of `modRevision`. */
  readonly place: number;
  readonly valueBytes: number;
}

export interface KeyHead {
  readonly key: Uint8Array;
  readonly head: Head;
}

const headBytes = 44;

export function headOf({ value, createRevision, modRevision, version, lease }: SpaceEntry, place: number): Head {
  return { createRevision, modRevision, version, lease, place, valueBytes: value.length };
}

/** The size of the entry, as `spaceEntryBytes` counts it. */
export function bytesOf(key: Uint8Array, head: Head | undefined): number {
  return head === undefined ? 0 : key.length + head.valueBytes + keySpaceLimits.entryBytes;
}

export function encodeHead({ createRevision, modRevision, version, lease, place, valueBytes }: Head): Uint8Array {
  const bytes = new Uint8Array(headBytes);
  writeCounter(bytes, 0, createRevision);
  writeCounter(bytes, 8, modRevision);
  writeCounter(bytes, 16, version);
  if (lease !== undefined) {
    writeUint32(bytes, 24, Number(lease >> 32n));
    writeUint32(bytes, 28, Number(BigInt.asUintN(32, lease)));
  }
  writeCounter(bytes, 32, place);
  writeUint32(bytes, 40, valueBytes);
  return bytes;
}

export function decodeHead(bytes: Uint8Array): Head {
  if (bytes.length !== headBytes) throw new InvariantError("catalog: a stored version of a key space cannot be read");
  const high = readUint32(bytes, 24);
  const low = readUint32(bytes, 28);
  return {
    createRevision: readCounter(bytes, 0) ?? 0,
    modRevision: readCounter(bytes, 8) ?? 0,
    version: readCounter(bytes, 16) ?? 0,
    lease: high === 0 && low === 0 ? undefined : (BigInt(high | 0) << 32n) | BigInt(low),
    place: readCounter(bytes, 32) ?? 0,
    valueBytes: readUint32(bytes, 40),
  };
}
