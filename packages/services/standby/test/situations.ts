import { newRecord, type VolumeRecord } from "../src/core/record.ts";
import { noPool, type Report } from "../src/core/report.ts";
import type { Member, Situation } from "../src/core/situation.ts";

export const snapshot = (sequence: number, since = 1) => `${since}-${sequence}-00000000`;

/** Node a is the primary, and b has its fifth snapshot. */
export function recordWith(change: Partial<VolumeRecord> = {}): VolumeRecord {
  const settings = { copies: 1, intervalMs: 10_000, maxLossMs: 60_000 };
  const claim = { namespace: "shop", name: "db" };
  const fresh = newRecord({ id: "pvc-1", claim, sizeBytes: 2 ** 30, settings, primary: "a", origin: {} });
  return { ...fresh, origin: undefined, standbys: [{ node: "b", snapshot: snapshot(5), atMs: 0 }], ...change };
}

export function primary(sequence: number, change: Partial<Report> = {}): Report {
  const newest = snapshot(sequence);
  return { ...noPool, hasPool: true, term: 1, live: 1, newest, snapshots: [newest], ...change };
}

export function standby(sequence: number, change: Partial<Report> = {}): Report {
  const copy = { since: 1, snapshot: snapshot(sequence) };
  return { ...noPool, hasPool: true, term: 1, copy, snapshots: [copy.snapshot], ageMs: 15_000, ...change };
}

/** The members are a to d. Those without a report are away. */
export function situation(
  reports: Record<string, Report>,
  change: Partial<Situation> = {},
  members: Record<string, Partial<Member>> = {},
): Situation {
  const memberOf = (name: string): Member => ({
    name,
    zone: "one",
    standing: name in reports ? "alive" : "away",
    isEligible: true,
    fitsPods: true,
    isRestricted: false,
    hasCompanion: false,
    load: 0,
    primaries: 0,
    volumes: 0,
    ...members[name],
  });
  return {
    members: new Map(["a", "b", "c", "d"].map((name) => [name, memberOf(name)])),
    reports: new Map(Object.entries(reports)),
    attachedTo: "a",
    hasPods: true,
    hasSessionEnded: false,
    sessionTtlMs: 10_000,
    renewedAgoMs: "a" in reports ? 0 : undefined,
    mayOutlastSession: false,
    keepsPods: true,
    primaryAwayMs: 0,
    rememberedAgesMs: new Map(),
    lagging: new Set(),
    epoch: 1,
    needsConsent: undefined,
    wallMs: 100_000,
    ...change,
  };
}
