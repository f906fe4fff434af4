/** Visitors who come often enough to time an outage. */
import { appendFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { Visitor } from "@revoada/harness/machines";
import type { HomeApp } from "./home-app.ts";

const intervalMs = 500;
const retryMs = 100;

/** What one visitor has seen. */
export interface Visits {
  readonly name: string;
  readonly answered: number;
  readonly failed: number;
  /** The longest time between two answers, which is never less than the pause between two visits. */
  readonly longestGapMs: number;
  /** The number of acknowledged records that the app lacks. */
  readonly lost: number;
}

interface Tally {
  readonly visitor: Visitor;
  answered: number;
  failed: number;
  longestGapMs: number;
  answeredMs: number;
}

/** One for each app. It writes a record, or reads if the app has no data. Each failure and each long gap goes to `logFile`. */
export class SteadyVisitors implements AsyncDisposable {
  readonly #tallies = new Map<string, Tally>();
  readonly #logFile: string;
  readonly #loops: Promise<unknown>;
  #isStopped = false;

  constructor(apps: readonly HomeApp[], visitorOf: (app: HomeApp) => Visitor, logFile: string) {
    this.#logFile = logFile;
    const loops = apps.map(async (app, place) => {
      const tally = { visitor: visitorOf(app), answered: 0, failed: 0, longestGapMs: 0, answeredMs: Date.now() };
      this.#tallies.set(app.name, tally);
      await sleep((place / apps.length) * intervalMs);
      await this.#keepVisiting(app, tally);
    });
    this.#loops = Promise.all(loops);
  }

  /** True if each app has answered after that time. */
  haveAnswers(sinceMs: number): boolean {
    return this.#tallies.values().every(({ answeredMs }) => answeredMs > sinceMs);
  }

  /** What they have seen since the last call. The apps must answer. */
  async take(): Promise<readonly Visits[]> {
    const all: Visits[] = [];
    for (const [name, tally] of this.#tallies) {
      const { answered, failed, longestGapMs } = tally;
      Object.assign(tally, { answered: 0, failed: 0, longestGapMs: 0 });
      all.push({ name, answered, failed, longestGapMs, lost: (await tally.visitor.takeLost()).length });
    }
    return all;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#loops;
  }

  async #keepVisiting({ name, data }: HomeApp, tally: Tally): Promise<void> {
    const log = (text: string): void => appendFileSync(this.#logFile, `${new Date().toISOString()} ${name}: ${text}\n`);
    while (!this.#isStopped) {
      const startedMs = Date.now();
      try {
        await (data === "none" ? tally.visitor.read() : tally.visitor.write());
      } catch (error) {
        tally.failed += 1;
        log(/curl: .*/.exec(String(error))?.[0] ?? String(error));
        await sleep(retryMs);
        continue;
      }
      const gapMs = Date.now() - tally.answeredMs;
      if (gapMs > 2 * intervalMs) log(`answers after ${gapMs} ms`);
      tally.answered += 1;
      tally.answeredMs += gapMs;
      tally.longestGapMs = Math.max(tally.longestGapMs, gapMs);
      await sleep(Math.max(0, startedMs + intervalMs - Date.now()));
    }
  }
}
