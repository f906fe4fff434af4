/** Finds the time in which nobody checked, because there was no quorum or all machines were off. Nothing can be committed then, so each replica notes it. */
import { mkdir, stat, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ignore, keepWatching, sleepAligned, unlessMissing, whenAborted } from "@revoada/utils";
import { type AppsHost, serviceName } from "./host.ts";

/** A power cut is dated up to this much too early. */
const markMs = 5 * 60_000;
/** Shorter gaps, such as elections, are ignored. */
const minMonitoringGapMs = 15_000;

type Host = Pick<AppsHost, "directory" | "cluster" | "clock" | "logger" | "signal">;

export class MonitoringGaps {
  readonly #host: Host;
  /** Its modification time is the last at which this node knew of a quorum. */
  readonly #file: string;
  readonly #startMark: Promise<number | undefined>;
  /** Undefined until the first quorum after the start. */
  #lostMs: number | undefined;
  #hasQuorum = false;
  #last: { readonly fromMs: number | undefined; readonly toMs: number; readonly term: number } | undefined;

  constructor(host: Host) {
    this.#host = host;
    this.#file = join(host.directory, serviceName, "checked");
    this.#startMark = stat(this.#file).then(
      ({ mtimeMs }) => mtimeMs,
      ignore("without the file, the gap began at the last stored change"),
    );
    whenAborted(
      host.signal,
      host.cluster.replica().consensus.onChange(() => this.#observe()),
    );
    this.#observe();
    void keepWatching("cannot note the time of the app checks", host, async () => {
      await sleepAligned(markMs, host);
      if (!host.signal.aborted) await this.mark();
    });
  }

  /** When the gap began that ended with this term's election. Others were over before: another leader has checked since. */
  async beganMs(): Promise<number | undefined> {
    const last = this.#last;
    if (last?.term !== this.#host.cluster.replica().consensus.status().term) return undefined;
    const fromMs = last.fromMs ?? (await this.#startMark) ?? 0;
    return last.toMs - fromMs < minMonitoringGapMs ? undefined : fromMs;
  }

  async mark(): Promise<void> {
    if (!this.#hasQuorum) return;
    const seconds = this.#host.clock.wallMs() / 1000;
    const touch = (): Promise<true> => utimes(this.#file, seconds, seconds).then(() => true);
    if (await touch().catch(unlessMissing)) return;
    await mkdir(join(this.#file, ".."), { recursive: true, mode: 0o700 });
    await writeFile(this.#file, "", { mode: 0o600 });
    await touch();
  }

  #observe(): void {
    const { quorum, term } = this.#host.cluster.replica().consensus.status();
    if (quorum === this.#hasQuorum) return;
    const nowMs = this.#host.clock.wallMs();
    this.#hasQuorum = quorum;
    if (quorum) this.#last = { fromMs: this.#lostMs, toMs: nowMs, term };
    else this.#lostMs = nowMs;
  }
}
