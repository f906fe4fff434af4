/** Checks all apps for as long as this node leads. */
import { type App, type AppChange, type CatalogObject, rebootsKey } from "@revoada/fabric";
import { Notifier, sleep, sleepAligned, TaskFailures, waitAtMost, whenAborted } from "@revoada/utils";
import { Informer } from "@revoada/workload/controller";
import { isDecodable, storedFault } from "@revoada/workload/internal/controller";
import { PodPaths } from "@revoada/workload/internal/objects";
import { type Addresses, readAddresses } from "./ask/addresses.ts";
import { EntranceLog } from "./ask/entrance-log.ts";
import { nodeKind } from "./ask/entrances.ts";
import { FullClaims } from "./ask/full-claims.ts";
import { UrlChecks } from "./ask/url-checks.ts";
import { periodMs } from "./ask/url-log.ts";
import { type Dispatch, Visitor } from "./ask/visitor.ts";
import { byName, describeApp } from "./describe.ts";
import type { AppsHost } from "./host.ts";
import { Changes } from "./judge/changes.ts";
import { isFaulty, withChange } from "./judge/history.ts";
import { isLost, type Machines } from "./judge/machines.ts";
import { AppTracker, type Moment } from "./judge/tracker.ts";
import { Recorder } from "./recorder.ts";
import type { Store } from "./store.ts";
import { type Survey, survey, type Surveyed, surveySelectors } from "./survey/survey.ts";

/** Between two rounds. In a large cluster that keeps changing, rounds take a tenth of the time at most. */
const pause = { minMs: 500, factor: 10 };
/** It runs beside Raft. */
const sliceMs = 5;
/** Whoever has just cleaned or restored a full volume looks at once whether that has helped. */
const recheckFullMs = 5_000;
/** What gossip says of paths and addresses comes without an event. */
const gossipMs = periodMs / 3;

/** Other kinds are read field by field, and an app must not vanish because one of its objects is invalid. */
function isUsable(object: CatalogObject): boolean {
  return ["Pod", "Node"].includes(object.ref.kind) ? storedFault(object) === undefined : isDecodable(object);
}

export interface CheckerOptions {
  readonly store: Store;
  readonly dispatch: Dispatch;
  readonly machines: Machines;
  /** The start of a time without checks that has just ended. */
  readonly gapBeganMs: number | undefined;
}

export class Checker {
  readonly #host: AppsHost;
  readonly #options: CheckerOptions;
  readonly #cache: Informer;
  readonly #urls: UrlChecks;
  readonly #claims: FullClaims;
  readonly #trackers = new Map<string, AppTracker>();
  readonly #woken = new Notifier();
  readonly #judged = new Notifier();
  readonly #entranceLog = new EntranceLog();
  #survey: Survey | undefined;
  #changes: Changes | undefined;
  #addresses: Addresses = { pool: [], used: new Map(), filtered: new Set(), entrances: new Map() };
  #apps: readonly App[] | undefined;
  #isStale = true;
  #isWoken = true;
  /** The apps whose last round had the results of all requests that were asked for, and no verdict to confirm. */
  #current: ReadonlySet<string> = new Set();
  readonly #rounds = { begun: 0, ended: 0 };
  #slices = { count: 0, endMs: 0 };

  constructor(host: AppsHost, options: CheckerOptions) {
    const visitor = new Visitor(host, options.dispatch, this.#entranceLog);
    this.#host = host;
    this.#options = options;
    this.#cache = new Informer(host, [...surveySelectors, nodeKind], undefined, isUsable);
    this.#claims = new FullClaims(host);
    this.#urls = new UrlChecks({
      clock: host.clock,
      visit: (url) => visitor.visit(url, this.#addresses),
      onResult: () => this.#wake(),
    });
    const outdate = (): void => {
      this.#isStale = true;
      this.#wake();
    };
    this.#cache.onChange(outdate);
    whenAborted(host.signal, host.nodes.onChange(outdate));
  }

  /** Undefined until the first round has ended. */
  get apps(): readonly App[] | undefined {
    return this.#apps;
  }

  historyOf(id: string): readonly AppChange[] {
    return this.#trackers.get(id)?.history ?? [];
  }

  /** Waits until each app has a state, also one that was created a moment ago. */
  async settle(waitMs: number): Promise<void> {
    const round = this.#rounds.begun + Number(this.#isStale);
    const isKnown = (): boolean => this.#apps?.every(({ state }) => state !== "unknown") === true;
    await this.#until(() => this.#rounds.ended >= round && isKnown(), waitMs);
  }

  /** Asks these apps now. Resolves with the ids of those whose results are late. */
  async ask(ids: readonly string[] | "all", waitMs: number): Promise<ReadonlySet<string>> {
    const isChosen = ({ id }: { readonly id: string }): boolean => ids === "all" || ids.includes(id);
    this.#urls.askSoon([...(this.#survey?.apps.values() ?? [])].filter(isChosen).flatMap(({ urls }) => urls));
    const round = this.#rounds.begun + 1;
    const late = (): readonly string[] =>
      (this.#apps ?? [])
        .filter(isChosen)
        .flatMap(({ id }) => (this.#rounds.ended >= round && this.#current.has(id) ? [] : id));
    this.#wake();
    await this.#until(() => this.#rounds.ended >= round && late().length === 0, waitMs);
    return new Set(late());
  }

  /** Rejects when the signal aborts. */
  async run(): Promise<void> {
    const { signal } = this.#host;
    const records = await this.#options.store.records({ signal });
    const recorder = new Recorder(this.#host, this.#options.store, records, this.#entranceLog.records);
    this.#entranceLog.load(await this.#options.store.entrances({ signal }), () => recorder.refresh());
    await this.#cache.synced();
    // Otherwise an app that is failing for its volume would seem to have recovered.
    const wasFailing = [...records.values()].some(({ changes }) => changes.at(-1)?.state === "failing");
    if (wasFailing) await this.#claims.measure(new Set(this.#host.nodes.list().map(({ name }) => name)));
    await Promise.all([recorder.run(), this.#keepJudging(recorder), this.#keepMeasuring()]);
  }

  async #until(condition: () => boolean, waitMs: number): Promise<void> {
    const end = new AbortController();
    const signal = AbortSignal.any([end.signal, this.#host.signal]);
    await waitAtMost(waitMs, Promise.allSettled([this.#judged.until(condition, signal)]), this.#host);
    end.abort();
  }

  #wake(): void {
    this.#isWoken = true;
    this.#woken.notify();
  }

  async #keepMeasuring(): Promise<void> {
    const { signal } = this.#host;
    const nodesWithClaims = (): readonly string[] =>
      [...(this.#survey?.apps.values() ?? [])].flatMap(({ parts }) =>
        parts.flatMap(({ claims, nodes }) => (claims.length > 0 ? nodes : [])),
      );
    for (;;) {
      await this.#judged.until(() => nodesWithClaims().length > 0, signal);
      await sleepAligned(this.#claims.isAnyFull ? recheckFullMs : periodMs, this.#host);
      signal.throwIfAborted();
      await this.#claims.measure(new Set(nodesWithClaims()));
      this.#wake();
    }
  }

  async #keepJudging(recorder: Recorder): Promise<void> {
    const { clock, signal } = this.#host;
    const failures = new TaskFailures("cannot check the apps", this.#host);
    let listedAt = this.#cache.listedAt;
    for (;;) {
      await this.#woken.until(() => this.#isWoken, signal);
      this.#isWoken = false;
      this.#rounds.begun += 1;
      this.#slices = { count: 1, endMs: clock.monotonicMs() + sliceMs };
      // A restore has replaced the stored histories.
      if (listedAt !== this.#cache.listedAt) recorder.refresh();
      listedAt = this.#cache.listedAt;
      let delayMs = gossipMs;
      try {
        delayMs = await this.#round(recorder);
        this.#rounds.ended = this.#rounds.begun;
        failures.clear();
      } catch (error) {
        this.#isStale = true;
        failures.record(error);
      }
      this.#judged.notify();
      const cancel = Number.isFinite(delayMs) ? clock.schedule(delayMs, () => this.#wake()) : undefined;
      try {
        await sleep(Math.max(pause.minMs, pause.factor * this.#slices.count * sliceMs), this.#host);
        await this.#woken.until(() => this.#isWoken, signal);
      } finally {
        cancel?.();
      }
    }
  }

  /** Resolves with the time until the next one is due, if nothing happens. */
  async #round(recorder: Recorder): Promise<number> {
    const { clock, nodes } = this.#host;
    if (this.#isStale || this.#survey === undefined || this.#changes === undefined) {
      this.#isStale = false;
      const lost = new Set(
        nodes
          .list()
          .filter(isLost)
          .map(({ name }) => name),
      );
      this.#survey = await survey({ cache: this.#cache, lost, pause: () => this.#pause() }, this.#survey);
      this.#changes = new Changes(this.#survey);
      this.#urls.update(this.#survey);
    }
    const { apps } = this.#survey;
    const isServed = apps.values().some(({ urls, published }) => urls.length + published.length > 0);
    if (isServed) {
      this.#addresses = await readAddresses(this.#host, this.#cache);
      const ofIngresses = apps.values().flatMap(({ urls }) => urls.flatMap(({ addresses }) => addresses));
      this.#entranceLog.update(this.#addresses.entrances, ofIngresses);
    }
    const nowMs = clock.wallMs();
    const { machines } = this.#options;
    machines.observe(nowMs);
    const moment: Moment = {
      nowMs,
      changes: this.#changes,
      machines,
      reboot: this.#host.service(rebootsKey)?.present(),
      addresses: this.#addresses.used,
      entrances: this.#addresses.entrances,
      ingressEntrances: this.#entranceLog.records,
      paths: new PodPaths(nodes.list(), nodes.formation()),
      resultOf: (url) => this.#urls.resultOf(url),
      isFull: (claim, node) => this.#claims.isFull(claim, node),
    };
    const dueMs = Math.min(await this.#judgeAll(apps, moment, recorder), recorder.keepOnly(apps, nowMs));
    this.#urls.askDue();
    const gossipDelayMs = isServed ? gossipMs - (clock.monotonicMs() % gossipMs) : Infinity;
    return Math.max(0, Math.min(dueMs - nowMs, this.#urls.dueMs - clock.monotonicMs(), gossipDelayMs));
  }

  async #judgeAll(apps: Survey["apps"], moment: Moment, recorder: Recorder): Promise<number> {
    const rows: App[] = [];
    const current = new Set<string>();
    let dueMs = Infinity;
    for (const app of apps.values()) {
      const { id, namespace, isProject } = app;
      const tracker = this.#trackers.get(id) ?? this.#track(app, recorder, moment.nowMs);
      const wasFaulty = isFaulty(tracker.standing.state);
      tracker.observe(app, moment);
      if (tracker.isSettled && app.urls.every((url) => !this.#urls.isAwaited(url))) current.add(id);
      // Others may be down for the same reason, and belong in the same message.
      if (!wasFaulty && isFaulty(tracker.standing.state)) this.#urls.askSoon();
      recorder.set({ id, namespace, isProject, changes: tracker.history });
      rows.push(describeApp(app, tracker.standing, { ids: apps, resultOf: (url) => moment.resultOf(url) }));
      dueMs = Math.min(dueMs, tracker.dueMs);
      await this.#pause();
    }
    for (const id of this.#trackers.keys()) if (!apps.has(id)) this.#trackers.delete(id);
    this.#current = current;
    this.#apps = rows.toSorted(byName);
    return dueMs;
  }

  #track({ id, parts }: Surveyed, recorder: Recorder, nowMs: number): AppTracker {
    const { gapBeganMs } = this.#options;
    const stored = recorder.historyOf(id);
    const hadGap = this.#apps === undefined && gapBeganMs !== undefined && stored.length > 0;
    const history = hadGap ? withChange(stored, { atMs: gapBeganMs, state: "unknown" }) : stored;
    const createdMs = Math.min(nowMs, ...parts.map((part) => part.createdMs));
    const tracker = new AppTracker(history, stored.length === 0 ? createdMs : nowMs);
    this.#trackers.set(id, tracker);
    return tracker;
  }

  #pause(): Promise<void> | undefined {
    const { clock } = this.#host;
    if (clock.monotonicMs() < this.#slices.endMs) return undefined;
    return new Promise((resolve) =>
      clock.nextTurn(() => {
        this.#slices = { count: this.#slices.count + 1, endMs: clock.monotonicMs() + sliceMs };
        resolve();
      }),
    );
  }
}
