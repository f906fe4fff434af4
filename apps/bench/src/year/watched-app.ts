import type { Incident } from "@revoada/fabric";
import type { Verdict } from "../home/observer.ts";
import type { AppDiary, Span } from "./claims.ts";
import type { AppName } from "./plan.ts";
import { type Edition, versionOf } from "./projects.ts";
import { judgeRecords, type Reading, type Saved, type StatedLoss, type WayBack } from "./records.ts";
import type { Regular } from "./regular.ts";

/** What a backup or a point should bring back. */
export interface SavedApp extends Saved {
  readonly edition: Edition;
}

/** The earlier release states a loss only for the pods, and without the time of the failover. */
function statedLosses(app: AppName, incidents: readonly Incident[]): readonly StatedLoss[] {
  return incidents.flatMap(({ volumes, programs, noticedMs = 0 }) => {
    if (volumes !== undefined)
      return volumes
        .filter(({ namespace }) => namespace === app)
        .map(({ failedOverMs, lostWritesMs }) => ({ atMs: failedOverMs, durationMs: lostWritesMs }));
    return programs.flatMap(({ namespace, lostWritesMs }) =>
      namespace === app && lostWritesMs !== undefined ? { atMs: noticedMs, durationMs: lostWritesMs } : [],
    );
  });
}

/** One app: what its owner expects of it, and what its visitor and the cluster have said. */
export class WatchedApp {
  readonly name: AppName;
  readonly visitor: Regular;
  readonly verdicts: Verdict[] = [];
  readonly stops: Span[] = [];
  /** What it should run. */
  edition: Edition;
  /** The last release that was published. */
  lastRelease: number;
  /** Where `compose rollback` should lead, and `--undo`. */
  point: SavedApp | undefined;
  undoPoint: SavedApp | undefined;
  readonly #losses: Span[] = [];
  #reading: Reading = { version: "", records: new Set(), lastSent: 0 };
  #wayBack: WayBack | undefined;

  constructor(name: AppName, visitor: Regular, edition: Edition) {
    this.name = name;
    this.visitor = visitor;
    this.edition = edition;
    this.lastRelease = edition.release;
  }

  /** Call it before a command that saves the app, and its result after that. */
  beginSaving(): () => SavedApp {
    const { edition } = this;
    const before = this.#reading;
    return () => ({ before, edition, lastSent: this.visitor.lastSent });
  }

  /** Runs a command that should take the app back. */
  async goBack<T>(to: SavedApp, command: () => Promise<T>): Promise<T> {
    // A write that is under way may reach either side.
    const lastSentBefore = this.visitor.lastSent - 1;
    const result = await command();
    this.#wayBack = { to, lastSentBefore, lastSentAfter: this.visitor.lastSent };
    this.edition = to.edition;
    return result;
  }

  checkVersion({ version }: Reading): readonly string[] {
    const expected = versionOf(this.edition);
    return version === expected ? [] : [`runs version ${version} instead of ${expected}`];
  }

  checkRecords(present: Reading, incidents: readonly Incident[]): readonly string[] {
    return this.#judge(present, incidents).findings;
  }

  /** Later readings are held against this one. Returns the time whose writes a failover has lost since the last. */
  accept(present: Reading, incidents: readonly Incident[]): number {
    const { lost } = this.#judge(present, incidents);
    const fromMs = lost[0]?.acknowledgedMs ?? 0;
    const toMs = lost.at(-1)?.sentMs ?? 0;
    if (lost.length > 0) this.#losses.push({ fromMs, toMs: Math.max(fromMs, toMs) });
    this.#reading = present;
    this.#wayBack = undefined;
    return (lost.at(-1)?.acknowledgedMs ?? 0) - (lost[0]?.sentMs ?? 0);
  }

  diary(incidents: readonly Incident[]): AppDiary {
    const own = incidents.flatMap(({ programs }) => programs).filter(({ namespace }) => namespace === this.name);
    const answeredMs = own.flatMap((program) => program.answeredMs ?? []);
    return {
      visits: this.visitor.visits,
      verdicts: this.verdicts,
      stops: this.stops,
      losses: this.#losses,
      answeredMs,
    };
  }

  #judge(present: Reading, incidents: readonly Incident[]): ReturnType<typeof judgeRecords> {
    const { writes } = this.visitor;
    const losses = statedLosses(this.name, incidents);
    return judgeRecords({ previous: this.#reading, present, wayBack: this.#wayBack, writes, losses });
  }
}
