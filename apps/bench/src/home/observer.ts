import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { App, AppFault, AppState } from "@revoada/fabric";
import { Visitor } from "@revoada/harness/machines";
import { type HomeApp, hostOf } from "./home-app.ts";
import { authorityFile, type Home } from "./home.ts";

const reportIntervalMs = 2000;
const visitIntervalMs = 15_000;
/** While an app is expected to change, or has failed. */
const closeIntervalMs = 4000;

/** One visit: a read and a write. */
export interface Visit {
  /** When it began. */
  readonly atMs: number;
  readonly endedMs: number;
  readonly failure: string | undefined;
}

/** What the cluster says of an app, from this time on. */
export interface Verdict {
  readonly atMs: number;
  readonly state: AppState | "not listed";
  readonly fault?: AppFault | undefined;
}

/** What was seen of one app, the oldest first. */
export interface Timeline {
  readonly visits: readonly Visit[];
  readonly verdicts: readonly Verdict[];
}

interface Watched extends Timeline {
  readonly visits: Visit[];
  readonly verdicts: Verdict[];
  readonly visitor: Visitor;
  isWatchedClosely: boolean;
  firstRecord?: number;
}

function describeFailure(error: unknown): string {
  const text = String(error);
  const [, code, words = ""] = /curl: \((\d+)\) (.*)/.exec(text) ?? [];
  if (code === undefined) return text.replace(/^Error: /, "").split("\n")[0] ?? "";
  const verb = text.includes("--data") ? "write" : "read";
  if (code === "28") return `${verb}: timeout`;
  if (code === "7") return `${verb}: no connection`;
  return `${verb}: ${words.replace(/^(The requested URL returned error|SSL certificate problem): /, "")}`;
}

/** Keeps visiting each app, and asking the cluster about it. Each change goes to `observer.log`. */
export class Observer implements AsyncDisposable {
  readonly #home: Home;
  readonly #watched = new Map<string, Watched>();
  readonly #loops: Promise<void>[];
  #isStopped = false;

  constructor(home: Home, apps: readonly HomeApp[]) {
    this.#home = home;
    const run = (...command: readonly string[]): Promise<string> => home.hub.run(...command, "--max-time", "5");
    for (const { name } of apps) {
      const visitor = new Visitor(run, `https://${hostOf(name)}/cgi-bin/records`, authorityFile);
      this.#watched.set(name, { visitor, visits: [], verdicts: [], isWatchedClosely: false });
    }
    const visiting = apps.map((app, place) => this.#keepVisiting(app, (place / apps.length) * closeIntervalMs));
    this.#loops = [...visiting, this.#keepAsking()];
  }

  /** The apps that it visits. */
  get names(): readonly string[] {
    return [...this.#watched.keys()];
  }

  timelineOf(name: string): Timeline {
    return this.#named(name);
  }

  /** True if the last visit began after that time, and succeeded. */
  answers(name: string, sinceMs = 0): boolean {
    const last = this.#named(name).visits.at(-1);
    return last !== undefined && last.atMs > sinceMs && last.failure === undefined;
  }

  stateOf(name: string): Verdict["state"] | undefined {
    return this.#named(name).verdicts.at(-1)?.state;
  }

  /** Visits these apps more often, until the result is disposed of. */
  watchClosely(names: readonly string[]): Disposable {
    const set = (isOn: boolean): void => {
      for (const name of names) this.#named(name).isWatchedClosely = isOn;
    };
    set(true);
    return { [Symbol.dispose]: () => set(false) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }

  #named(name: string): Watched {
    const watched = this.#watched.get(name);
    if (watched === undefined) throw new Error(`nobody visits ${name}`);
    return watched;
  }

  async #keepVisiting(app: HomeApp, delayMs: number): Promise<void> {
    const watched = this.#named(app.name);
    for (await sleep(delayMs); !this.#isStopped; await sleep(250)) {
      const last = watched.visits.at(-1);
      const isClose = watched.isWatchedClosely || last?.failure !== undefined || this.stateOf(app.name) === "down";
      const atMs = Date.now();
      if (last !== undefined && atMs < last.atMs + (isClose ? closeIntervalMs : visitIntervalMs)) continue;
      const failure = await this.#visit(app, watched).then(() => undefined, describeFailure);
      if (last === undefined || failure !== last.failure) this.#log(`${app.name}: visitor: ${failure ?? "answers"}`);
      watched.visits.push({ atMs, endedMs: Date.now(), failure });
    }
  }

  async #visit({ data }: HomeApp, watched: Watched): Promise<void> {
    const { records } = await watched.visitor.read();
    if (watched.firstRecord !== undefined && !records.includes(watched.firstRecord))
      throw new Error("read: 200, without its records");
    if (data === "none") return;
    const { record } = await watched.visitor.write();
    watched.firstRecord ??= record;
  }

  async #keepAsking(): Promise<void> {
    let lastFailure = "";
    for (; !this.#isStopped; await sleep(reportIntervalMs)) {
      try {
        this.#note((await this.#home.report()).apps);
        lastFailure = "";
      } catch (error) {
        // The daemon restarts, or is of a release without the report.
        if (String(error) !== lastFailure) this.#log(`no report: ${String(error)}`);
        lastFailure = String(error);
      }
    }
  }

  #note(apps: readonly App[]): void {
    for (const [name, { verdicts }] of this.#watched) {
      const { state = "not listed", fault, planned } = apps.find((app) => app.name === name) ?? {};
      const last = verdicts.at(-1);
      if (last?.state === state && last.fault?.message === fault?.message) continue;
      verdicts.push({ atMs: Date.now(), state, fault });
      this.#log(`${name}: cluster: ${state} ${JSON.stringify({ fault, planned })}`);
    }
  }

  #log(line: string): void {
    appendFileSync(join(this.#home.hub.directory, "observer.log"), `${new Date().toISOString()} ${line}\n`);
  }
}
