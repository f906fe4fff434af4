import { isBehind, isFailing, reportedAgeMs } from "../core/copies.ts";
import { standbyOn, type VolumeRecord } from "../core/record.ts";
import { lostAfterMs, primaryState, type Situation } from "../core/situation.ts";

/** A new leader restarts every lease, which is no renewal. Nor do the machines of one power cut stop in the same instant. */
const takeoverMs = 3_000;

/** Times a condition of several nodes. */
class Durations {
  #sinceMs = new Map<string, number>();

  /** Takes the nodes for which it holds now, and returns for how long it has. */
  update(nodes: readonly string[], nowMs: number): ReadonlyMap<string, number> {
    this.#sinceMs = new Map(nodes.map((node) => [node, this.#sinceMs.get(node) ?? nowMs]));
    return new Map(Array.from(this.#sinceMs, ([node, sinceMs]) => [node, nowMs - sinceMs]));
  }
}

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
  readonly #behind = new Durations();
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

  /** The standbys that have long been behind a primary that works. */
  lagging(record: VolumeRecord, situation: Situation, nowMs: number): ReadonlySet<string> {
    // A full copy would fail at the first of these, again and again.
    const unreadable = situation.reports.get(record.primary)?.damage?.files ?? [];
    const isSending =
      primaryState(record, situation) === "sound" && !isFailing(situation, record.primary) && unreadable.length === 0;
    const behind = record.standbys
      .filter((one) => isSending && isBehind(record, one, situation))
      .map(({ node }) => node);
    const durationsMs = this.#behind.update(behind, nowMs);
    return new Set(behind.filter((node) => (durationsMs.get(node) ?? 0) >= lostAfterMs));
  }
}
