/** Decides when a standby has been behind for long enough that another node should get a copy. */
import { isBehind, isFailing, isSending, overdueAfterMs, reportedAgeMs } from "../core/copies.ts";
import type { Standby, VolumeRecord } from "../core/record.ts";
import { lostAfterMs, type Situation } from "../core/situation.ts";
import { Durations } from "./durations.ts";

/** One late report is no fault. */
const leastSilenceMs = 3_000;
/** About 0.5 MB/s. A standby that gets its changes this fast has a working path, and a full copy elsewhere would only slow it. */
const busyBytesPerMs = 500;
/** A large write takes up to this many transfers: the one in which it begins, the one in which it ends, and the rest. */
const catchUpCopies = 3;
/** Standbys that fall behind twice within this time are expected to do so again. */
const relapseMs = 600_000;

interface Progress {
  readonly receivedBytes: number;
  readonly seenAtMs: number;
  readonly busyAtMs: number;
  readonly snapshot: string | undefined;
  /** The number of copies that it has got since it fell behind. */
  readonly lateCopies: number;
}

export type Lag = Pick<Situation, "lagging" | "isUnsteady" | "overdueInMs">;

/** Times the standbys of one volume under one primary, on the leader's monotonic clock. */
export class LagTimer {
  readonly #behind = new Durations();
  readonly #served = new Durations();
  readonly #ageless = new Durations();
  #progress = new Map<string, Progress>();
  #wasLagging = false;
  #laggedAtMs = Number.NEGATIVE_INFINITY;
  #isUnsteady = false;

  update(record: VolumeRecord, situation: Situation, nowMs: number): Lag {
    // A standby is not to blame for the time in which its primary cannot send, or in which it reboots on an order.
    const served = record.standbys.filter(
      ({ node }) => isSending(record, situation) && situation.members.get(node)?.isRebooting !== true,
    );
    const behind = served.filter((one) => isBehind(record, one, situation)).map(({ node }) => node);
    this.#progress = new Map(
      served.map((one) => [one.node, this.#progressOf(one, behind.includes(one.node), situation, nowMs)]),
    );
    const lasting = [...this.#behind.update(behind, nowMs)].filter(
      ([node, durationMs]) => durationMs >= lostAfterMs && !this.#isCatchingUp(node, situation, nowMs),
    );
    const left = [...this.#timesLeftMs(record, served, situation, nowMs)];
    const lagging = new Set([...lasting, ...left.filter(([, leftMs]) => leftMs <= 0)].map(([node]) => node));
    const isLagging = lagging.values().some((node) => situation.reports.has(node));
    this.#isUnsteady = nowMs - this.#laggedAtMs < relapseMs && (this.#isUnsteady || (isLagging && !this.#wasLagging));
    this.#wasLagging = isLagging;
    if (isLagging) this.#laggedAtMs = nowMs;
    const overdueInMs = Math.min(...left.map(([, leftMs]) => leftMs).filter((leftMs) => leftMs > 0));
    return { lagging, isUnsteady: this.#isUnsteady, overdueInMs };
  }

  /** True while a standby receives a large write at a good pace. Another node would need that and all other files. */
  #isCatchingUp(node: string, situation: Situation, nowMs: number): boolean {
    const { busyAtMs = Number.NEGATIVE_INFINITY, lateCopies = 0 } = this.#progress.get(node) ?? {};
    const isHindered = isFailing(situation, node) || situation.members.get(node)?.hasBadPath === true;
    return nowMs - busyAtMs < lostAfterMs && lateCopies < catchUpCopies && !isHindered;
  }

  /** By standby, the time until another copy must be begun to keep within `maxLoss`. */
  #timesLeftMs(
    record: VolumeRecord,
    served: readonly Standby[],
    situation: Situation,
    nowMs: number,
  ): ReadonlyMap<string, number> {
    const { intervalMs, maxLossMs } = record.settings;
    const graceMs = overdueAfterMs(record, situation) - intervalMs;
    // The copy of a closed term has every write.
    const judged = served.filter(
      ({ snapshot }) => maxLossMs > 0 && (snapshot === undefined || snapshot !== record.final),
    );
    const nodes = judged.map(({ node }) => node);
    const ageless = nodes.filter((node) => reportedAgeMs(record, node, situation) === undefined);
    const servedMs = this.#served.update(nodes, nowMs);
    const agelessMs = this.#ageless.update(ageless, nowMs);
    const timeLeftMs = ({ node, snapshot }: Standby): number => {
      const ageMs = reportedAgeMs(record, node, situation) ?? situation.rememberedAgesMs.get(node);
      const unknownMs = agelessMs.get(node);
      // First copies of one snapshot are sent in turn.
      const ahead = snapshot === undefined && situation.reports.has(node) ? nodes : [node];
      const busyAtMs = Math.max(...ahead.map((one) => this.#progress.get(one)?.busyAtMs ?? Number.NEGATIVE_INFINITY));
      const lateMs = Math.min(
        ageMs === undefined ? (unknownMs ?? 0) : ageMs - intervalMs,
        servedMs.get(node) ?? 0,
        isFailing(situation, node) ? Number.POSITIVE_INFINITY : nowMs - busyAtMs,
      );
      return Math.max(graceMs - lateMs, leastSilenceMs - (unknownMs ?? Number.POSITIVE_INFINITY));
    };
    return new Map(judged.map((one) => [one.node, timeLeftMs(one)]));
  }

  #progressOf({ node, snapshot }: Standby, isLate: boolean, { reports }: Situation, nowMs: number): Progress {
    const first = { receivedBytes: 0, seenAtMs: nowMs, busyAtMs: Number.NEGATIVE_INFINITY, snapshot, lateCopies: 0 };
    const last = this.#progress.get(node) ?? first;
    const { receivedBytes = 0 } = reports.get(node) ?? {};
    // Each stream counts from zero.
    const newBytes = receivedBytes < last.receivedBytes ? receivedBytes : receivedBytes - last.receivedBytes;
    // A first copy may take as long as it needs, while it moves at all.
    const leastBytes = snapshot === undefined ? 0 : busyBytesPerMs * (nowMs - last.seenAtMs);
    const busyAtMs = newBytes > leastBytes ? nowMs : last.busyAtMs;
    const lateCopies = isLate ? last.lateCopies + Number(snapshot !== last.snapshot) : 0;
    return { receivedBytes, seenAtMs: nowMs, busyAtMs, snapshot, lateCopies };
  }
}
