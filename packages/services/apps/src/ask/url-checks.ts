/** Asks each URL when it is due. */
import type { Clock } from "@revoada/fabric";
import { alignedDelayMs } from "@revoada/utils";
import { latestChangeMs } from "../survey/part.ts";
import type { Survey } from "../survey/survey.ts";
import type { Url } from "../survey/urls.ts";
import { periodMs, type Sample, UrlLog, type UrlResult } from "./url-log.ts";

const concurrency = 24;
/** After a change, for the proxy to follow. It also bounds the rate while an app keeps changing. */
const settleMs = 1_000;

interface Entry {
  url: Url;
  /** Changes with everything that could change the answer. */
  signature: string;
  /** When a pod of its app was last created, or asked to stop. */
  updatedMs?: number;
  /** Monotonic. */
  dueMs: number;
  /** The numbers of the last visit that has begun, and of the last that has ended. */
  begun: number;
  ended: number;
  /** The numbers of the first visit after the last change, and after the last call of `askSoon`. */
  changed: number;
  wanted: number;
  readonly log: UrlLog;
}

const isAsking = ({ begun, ended }: Entry): boolean => begun > ended;

export interface UrlChecksOptions {
  readonly clock: Clock;
  /** Never rejects. */
  readonly visit: (url: Url) => Promise<Sample>;
  readonly onResult: () => void;
}

export class UrlChecks {
  readonly #options: UrlChecksOptions;
  #entries = new Map<string, Entry>();
  #asking = 0;

  constructor(options: UrlChecksOptions) {
    this.#options = options;
  }

  /** The monotonic time at which {@link askDue} has work. */
  get dueMs(): number {
    if (this.#asking >= concurrency) return Infinity;
    return this.#entries
      .values()
      .reduce((first, one) => (isAsking(one) ? first : Math.min(first, one.dueMs)), Infinity);
  }

  resultOf({ key }: Url): UrlResult | undefined {
    const entry = this.#entries.get(key);
    return entry?.log.resultOf(entry.ended >= entry.changed);
  }

  /** True until a visit has ended that began after the last change, and after the last call of {@link askSoon}. */
  isAwaited({ key }: Url): boolean {
    const entry = this.#entries.get(key);
    return entry !== undefined && entry.ended < Math.max(entry.changed, entry.wanted);
  }

  update({ apps }: Survey): void {
    const nowMs = this.#options.clock.monotonicMs();
    const entries = new Map<string, Entry>();
    for (const { urls, parts } of apps.values())
      for (const url of urls) {
        const { key, skip, target, addresses, backend } = url;
        const isStopped = backend.parts.length > 0 && backend.parts.every(({ state }) => state === "stopped");
        if (skip !== undefined || isStopped || entries.has(key)) continue;
        const states = parts.map(({ state, isJob }) => isJob || state);
        const signature = JSON.stringify([
          target,
          addresses,
          url.ingress.revision,
          backend.endpoints,
          backend.fault,
          states,
        ]);
        const fresh = { url, signature, dueMs: nowMs, begun: 0, ended: 0, changed: 1, wanted: 1, log: new UrlLog() };
        const entry: Entry = this.#entries.get(key) ?? fresh;
        if (entry.signature !== signature)
          Object.assign(entry, { signature, changed: entry.begun + 1, dueMs: Math.min(entry.dueMs, nowMs + settleMs) });
        const updatedMs = latestChangeMs(parts);
        if (entry.updatedMs !== updatedMs) entry.log.noteUpdate();
        Object.assign(entry, { url, updatedMs });
        entries.set(key, entry);
      }
    this.#entries = entries;
  }

  /** Without `urls`, all. */
  askSoon(urls?: readonly Url[]): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const entry of urls?.flatMap(({ key }) => this.#entries.get(key) ?? []) ?? this.#entries.values())
      Object.assign(entry, { wanted: entry.begun + 1, dueMs: Math.min(entry.dueMs, nowMs) });
  }

  askDue(): void {
    const nowMs = this.#options.clock.monotonicMs();
    const due = [...this.#entries.values()].filter((one) => !isAsking(one) && one.dueMs <= nowMs);
    for (const entry of due.toSorted((one, other) => one.dueMs - other.dueMs).slice(0, concurrency - this.#asking))
      void this.#ask(entry, nowMs);
  }

  async #ask(entry: Entry, startMs: number): Promise<void> {
    const { clock, visit, onResult } = this.#options;
    this.#asking += 1;
    entry.begun += 1;
    entry.dueMs = Infinity;
    entry.log.add(await visit(entry.url), clock.wallMs());
    this.#asking -= 1;
    entry.ended = entry.begun;
    const { soonerMs } = entry.log;
    const nowMs = clock.monotonicMs();
    // All that are well share one round, so an idle node wakes once.
    const nextMs = soonerMs === undefined ? nowMs + alignedDelayMs(periodMs, clock) : startMs + soonerMs;
    entry.dueMs = Math.min(entry.dueMs, Math.max(nextMs, nowMs + settleMs));
    onResult();
    this.askDue();
  }
}
