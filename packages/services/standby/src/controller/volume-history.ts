import { reportedAgeMs } from "../core/copies.ts";
import { standbyOn, type VolumeRecord } from "../core/record.ts";
import type { Situation } from "../core/situation.ts";
import { Durations } from "./durations.ts";
import { LagTimer } from "./lag.ts";

/** A new leader restarts every lease, which is no renewal. Nor do the machines of one power cut stop in the same instant. */
const takeoverMs = 3_000;

/** What this leader has seen of one volume under one primary. Times are on its monotonic clock. */
export class VolumeHistory {
  readonly since: number;
  readonly obstacles: Pick<Durations, "update"> = new Durations();
  /** As of the last check that found pods. */
  needsConsent: string | undefined;
  /** The size of the files, as a primary has last reported it. */
  dataBytes: number | undefined;
  /** Since when it has known that runs of Jobs have ended. */
  readonly endedJobs: Pick<Durations, "update"> = new Durations();
  readonly lag: LagTimer = new LagTimer();
  readonly #copies = new Map<string, { readonly snapshot: string; readonly currentAtMs: number }>();
  readonly #startedMs: number;

  constructor(since: number, nowMs: number) {
    this.since = since;
    this.#startedMs = nowMs;
  }

  isTakingOver(atMs: number): boolean {
    return atMs < this.#startedMs + takeoverMs;
  }

  /** The ages of the recorded copies, by the last reports that gave them. */
  agesMs(record: VolumeRecord, nowMs: number): ReadonlyMap<string, number> {
    const recorded = [...this.#copies].filter(([node, { snapshot }]) => standbyOn(record, node)?.snapshot === snapshot);
    return new Map(recorded.map(([node, { currentAtMs }]) => [node, nowMs - currentAtMs]));
  }

  /** `askedMs` is from before the reports. */
  noteAges(record: VolumeRecord, situation: Situation, askedMs: number): void {
    for (const [node, { copy }] of situation.reports) {
      const ageMs = reportedAgeMs(record, node, situation);
      if (copy !== undefined && ageMs !== undefined)
        this.#copies.set(node, { snapshot: copy.snapshot, currentAtMs: askedMs - ageMs });
    }
  }
}
