import { keySpaceLimits } from "../seams/key-space.ts";

/** The limits in which the formats of a key space differ. */
export interface SpaceRules {
  readonly keyBytes: number;
  /** What a zero byte counts in a key. */
  readonly zeroBytes: number;
  readonly changes: number;
  readonly visits: number;
  readonly readBytes: number;
  readonly resultBytes: number;
  readonly leases: number;
  readonly leaseKeys: number;
}

/** Of a space that is stored in ordinary keys. They are part of the log's format, and never change. */
export const firstSpaceRules: SpaceRules = {
  keyBytes: 900,
  zeroBytes: 2,
  changes: 16_384,
  visits: 65_536,
  readBytes: 134_217_728,
  resultBytes: 6_291_456,
  leases: 65_536,
  leaseKeys: 16_384,
};

export const openRules: SpaceRules = {
  keyBytes: keySpaceLimits.keyBytes,
  zeroBytes: 1,
  changes: Infinity,
  visits: Infinity,
  readBytes: Infinity,
  resultBytes: Infinity,
  leases: keySpaceLimits.leases,
  leaseKeys: Infinity,
};

/** The size beyond which a space with `liveBytes` drops its oldest history. A full space keeps some, so that its watches and paged reads go on. */
export function spaceHistoryLimit(quotaBytes: number | undefined, liveBytes: number): number {
  if (quotaBytes === undefined) return keySpaceLimits.historyBytes;
  return Math.floor(Math.max(0.75 * quotaBytes - liveBytes, quotaBytes / 16));
}

/** A page of the keys of a lease ends once they have this size, each with 64 bytes. A smaller one is the last. */
export const leaseKeysPageBytes = 262_144;
