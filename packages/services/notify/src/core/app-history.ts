/** The recent faults of one app, as the sender has seen them. Times are the cluster's. */
import type { App, AppFault } from "@revoada/fabric";
import { oneLine } from "./text.ts";

/** Shorter faults mend themselves, as in a failover. */
const lastingMs = 60_000;
/** Other apps with the same cause may be noticed a minute later, and need two checks then. */
const sharedCauseMs = 10_000;
const flapping = { faults: 3, withinMs: 10 * 60_000 };
/** A fault may be seen a moment before the planned change that explains it. */
const settleMs = 6_000;
const maxEpisodes = 32;
const maxWhyLength = 200;

/** What is wrong with an app. `flapping` stands for several short faults. */
export interface Fault {
  readonly state: "down" | "failing" | "flapping";
  readonly why: string;
  readonly link?: AppFault["link"] | undefined;
  readonly cause?: string | undefined;
  readonly sinceMs: number;
}

/** A time in which an app was down, or failing. */
interface Episode {
  fault: Fault;
  /** The `sinceMs` of the app, which may begin again after its state was not known. */
  statedMs: number | undefined;
  /** As `fault.sinceMs`, but moved by the time in which the state was not known. */
  fromMs: number;
  toMs: number;
  /** When this node first saw it. */
  readonly seenMs: number;
  wasPlanned: boolean;
  isReported: boolean;
}

export class AppHistory {
  #episodes: Episode[] = [];
  #open: Episode | undefined;
  #wellSinceMs: number | undefined;
  #app: App | undefined;
  #nowMs = 0;

  observe(app: App, nowMs: number): void {
    this.#app = app;
    this.#nowMs = nowMs;
    this.#episodes = this.#episodes
      .filter((one) => one === this.#open || Math.abs(nowMs - one.toMs) < flapping.withinMs)
      .slice(-maxEpisodes);
    const sinceMs = Math.round(Math.min(Math.max(app.sinceMs ?? nowMs, this.#episodes.at(-1)?.toMs ?? 0), nowMs));
    if (app.state === "down" || app.state === "failing") this.#observeFault(app, app.state, sinceMs);
    else if (app.state === "up" || app.state === "running") {
      this.#open = undefined;
      this.#wellSinceMs = Math.min(this.#wellSinceMs ?? sinceMs, nowMs);
    }
  }

  /** The fault that the app has now, unless it is planned. */
  get fault(): Fault | undefined {
    const isKnown = this.#app?.state === this.#open?.fault.state;
    return isKnown && this.#app?.planned === undefined ? this.#open?.fault : undefined;
  }

  /** The fault that the app has now, if it is planned. */
  get plannedFault(): Fault | undefined {
    return this.#app?.planned === undefined || this.#app.state !== this.#open?.fault.state
      ? undefined
      : this.#open.fault;
  }

  /** Since when it has worked, if it works now. */
  get wellSinceMs(): number | undefined {
    return this.#app?.state === "up" || this.#app?.state === "running" ? this.#wellSinceMs : undefined;
  }

  get isFlapping(): boolean {
    return swingsOf(this.#episodes.filter(({ wasPlanned }) => !wasPlanned)) >= flapping.faults;
  }

  /** For how long the app was not in its present state before that began. Zero if that is not known. */
  get gapMs(): number {
    const open = this.#open;
    const previous = this.#episodes.findLast((one) => one !== open && one.fault.state === open?.fault.state);
    return open === undefined || previous === undefined ? 0 : open.fault.sinceMs - previous.toMs;
  }

  /** The faults so far in these states count towards no further message. */
  markReported(states: readonly Fault["state"][]): void {
    for (const episode of this.#episodes) episode.isReported ||= states.includes(episode.fault.state);
  }

  /** An app that goes from failing to down keeps its `sinceMs`. If this node has not seen that change, the outage counts from when it saw it. */
  markFailingAt(atMs: number): void {
    const open = this.#open;
    if (open?.fault.state !== "down" || open.fault.sinceMs >= atMs) return;
    open.fault = { ...open.fault, sinceMs: open.seenMs };
    open.fromMs = Math.max(open.fromMs, open.seenMs);
  }

  /** The present fault, if it has lasted. Time before `notBeforeMs` does not count. */
  lastingFault(notBeforeMs: number): Fault | undefined {
    const { fault } = this;
    if (fault === undefined || this.#open === undefined) return undefined;
    const forMs = this.#nowMs - Math.max(this.#open.fromMs, notBeforeMs);
    return forMs >= lastingMs + (fault.cause === undefined ? 0 : sharedCauseMs) ? fault : undefined;
  }

  /** Stands for short faults in these states that are many, or long together. Those of a lost node are its incident's. */
  recurringFault(states: readonly Fault["state"][], notBeforeMs: number): Fault | undefined {
    if (this.fault === undefined && this.wellSinceMs === undefined) return undefined;
    const episodes = this.#episodes
      .filter(({ wasPlanned, isReported, fromMs }) => !wasPlanned && !isReported && fromMs >= notBeforeMs)
      .filter(({ fault }) => states.includes(fault.state) && fault.cause?.startsWith("node/") !== true)
      .filter((one) => one !== this.#open || one.toMs - one.fromMs >= settleMs);
    const [first] = episodes;
    const last = episodes.at(-1);
    if (first === undefined || last === undefined || first === last) return undefined;
    const totalMs = episodes.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
    if (totalMs < lastingMs && swingsOf(episodes) < flapping.faults) return undefined;
    // One fault that has only changed its state is no swing.
    const state = swingsOf(episodes) > 1 ? "flapping" : this.fault?.state;
    return state && { ...last.fault, state, sinceMs: first.fault.sinceMs };
  }

  #observeFault(app: App, state: Fault["state"], sinceMs: number): void {
    const why = oneLine(app.fault?.message ?? "", maxWhyLength) || "the cause is not known";
    const fault = { state, why, link: app.fault?.link, cause: app.fault?.cause, sinceMs };
    this.#wellSinceMs = undefined;
    if (this.#open?.fault.state !== state) {
      const times = { statedMs: app.sinceMs, fromMs: sinceMs, toMs: sinceMs, seenMs: this.#nowMs };
      this.#open = { fault, ...times, wasPlanned: false, isReported: false };
      this.#episodes.push(this.#open);
    }
    const open = this.#open;
    if (open.statedMs !== app.sinceMs) open.fromMs += sinceMs - open.toMs;
    open.fault = { ...fault, sinceMs: open.fault.sinceMs };
    open.statedMs = app.sinceMs;
    open.fromMs = Math.min(open.fromMs, this.#nowMs);
    open.toMs = this.#nowMs;
    open.wasPlanned ||= app.planned !== undefined;
  }
}

/** How often the app entered the same state. */
function swingsOf(episodes: readonly Episode[]): number {
  const down = episodes.filter(({ fault }) => fault.state === "down").length;
  return Math.max(down, episodes.length - down);
}
