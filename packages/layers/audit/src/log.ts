import { type Auditor, type Clock, FabricError, type Logger, type Metrics } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { ignore, messageOf, sleep, waitAtMost } from "@revoada/utils";
import { Backlog } from "./backlog.ts";
import { type Chain, type Line, parseLine, resumeChain, type SealKind } from "./chain.ts";
import { holesOfSeals } from "./holes.ts";
import type { AuditKey } from "./key.ts";
import { type AuditQuery, matches, parseAuditQuery } from "./query.ts";
import { type AuditRecord, encodingAuditor, gapEntry, parseAuditRecord } from "./record.ts";
import type { AuditBatch, AuditSink } from "./sink.ts";

/** Options of {@link openAuditLog}. */
export interface AuditLogOptions {
  readonly sink: AuditSink;
  readonly key: AuditKey;
  /** The ids of the keys that `key` has replaced. It vouches for what they signed before it. */
  readonly formerKeys?: readonly string[];
  readonly clock?: Clock;
  readonly logger?: Logger;
  readonly metrics?: Metrics;
}

/** The state of a log since it was opened. */
export interface AuditStatus {
  /** The last stored seal, as `SEQ:HASH`. Kept elsewhere, it shows a later rewrite even by someone who has the key. */
  readonly anchor?: string | undefined;
  /** Calls that were dropped. */
  readonly lost: number;
  /** Why the sink takes nothing at present. */
  readonly error?: string | undefined;
}

/** An open log. Disposing of it writes the last seal, and waits at most 3 s for the sink. */
export interface AuditLog extends AsyncDisposable {
  auditor(face: string): Auditor;
  /** Adds an entry of `encodingAuditor`. */
  append(entry: string): void;
  /** Records that an unknown number of calls may be missing. */
  gap(cause: string): void;
  /** Passes all waiting records to the sink. False if it has not taken them after `timeoutMs`, by default a second. */
  flush(timeoutMs?: number): Promise<boolean>;
  /**
   * The newest matching records, oldest first, after the gap `rotated` if the sink has deleted lines that might match. Verifies nothing. Rejects with
   * `AUDIT_UNREADABLE` or `FABRIC_INVALID_VALUE`.
   */
  search(query?: AuditQuery, options?: { readonly signal?: AbortSignal }): Promise<readonly AuditRecord[]>;
  status(): AuditStatus;
}

/** Continues the log in a sink. Records reach the sink within 100 ms and are signed within 10 s. An idle log has no timer. */
export function openAuditLog(options: AuditLogOptions): AuditLog {
  return new Log(options);
}

const batchMs = 100;
const sealMs = 10_000;
const retryMs = 1000;
const hangMs = 10_000;
const closeMs = 3000;
/** The lines to hash or parse in one turn of the event loop: a few milliseconds. */
const sliceLines = 2048;
const formatVersion = 1;

class Log implements AuditLog {
  readonly #options: AuditLogOptions;
  readonly #clock: Clock;
  readonly #backlog: Backlog;
  readonly #abandoned = new AbortController();
  /** The last write. It rejects only once the log is abandoned. */
  #writing: Promise<Chain>;
  /** True while that write has yet to take the backlog. */
  #isQueued = false;
  #dueSeal: SealKind | undefined;
  #cancelBatch: (() => void) | undefined;
  #cancelSeal: (() => void) | undefined;
  #cancelHang: (() => void) | undefined;
  #searching: Promise<unknown> = Promise.resolve();
  #closing: Promise<void> | undefined;
  #anchor: string | undefined;
  #error: string | undefined;

  constructor(options: AuditLogOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock();
    this.#backlog = new Backlog(this.#clock, options.metrics);
    this.#writing = this.#start();
    this.#writing.catch(ignore("writes are logged and retried until the log is closed"));
  }

  auditor(face: string): Auditor {
    return encodingAuditor(face, this.#clock, (entry) => this.append(entry));
  }

  append(entry: string): void {
    if (this.#closing !== undefined) return;
    this.#backlog.add(entry);
    this.#cancelBatch ??= this.#clock.schedule(batchMs, () => this.#queueWrite());
    this.#cancelSeal ??= this.#clock.schedule(sealMs, () => this.#queueWrite("interval"));
  }

  gap(cause: string): void {
    this.append(gapEntry(this.#now(), cause));
  }

  async flush(timeoutMs = 1000): Promise<boolean> {
    this.#queueWrite();
    return (
      (await waitAtMost(timeoutMs, this.#writing, { clock: this.#clock }).catch(ignore("the result is false"))) !==
      undefined
    );
  }

  async search(given: AuditQuery = {}, options: { readonly signal?: AbortSignal } = {}): Promise<AuditRecord[]> {
    const query = parseAuditQuery(given);
    await this.flush();
    // One at a time: reads of a hanging disk must not take all of Node's I/O threads.
    const found = this.#searching.then(() => this.#scan(query, options.signal));
    this.#searching = Promise.allSettled([found]).then(() => undefined);
    return found.catch((cause: unknown) => {
      options.signal?.throwIfAborted();
      throw new FabricError("AUDIT_UNREADABLE", `cannot read the audit log: ${messageOf(cause)}`, { cause });
    });
  }

  status(): AuditStatus {
    return { anchor: this.#anchor, lost: this.#backlog.lost, error: this.#error };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    this.#queueWrite("stop");
    if (await this.flush(closeMs)) return;
    this.#abandoned.abort();
    this.#cancelHang?.();
    this.#options.logger?.error("the audit sink did not take the last records", { error: this.#error });
  }

  async #scan(query: AuditQuery, signal: AbortSignal | undefined): Promise<AuditRecord[]> {
    const { sink } = this.#options;
    if (sink.read === undefined) throw new Error("its sink only writes");
    const records: AuditRecord[] = [];
    let count = 0;
    let oldest: Line | undefined;
    for await (const text of sink.read()) {
      signal?.throwIfAborted();
      const line = parseLine(text);
      oldest = line ?? oldest;
      const record = parseAuditRecord(line);
      if (record !== undefined && matches(record, query) && records.push(record) === query.limit) break;
      if (++count % sliceLines === 0) await this.#nextTurn();
    }
    const beginsMs = typeof oldest?.["time"] === "string" && oldest.seq > 1 ? Date.parse(oldest["time"]) : Number.NaN;
    // Without it, calls that were deleted would seem never to have been made.
    if (records.length !== query.limit && beginsMs >= (query.sinceMs ?? -Infinity))
      records.push({
        seq: 0,
        time: new Date(beginsMs).toISOString(),
        face: "audit",
        verb: "gap",
        outcome: "failed",
        code: "rotated",
      });
    return records.toReversed();
  }

  async #start(): Promise<Chain> {
    const { sink, key, formerKeys = [], logger } = this.#options;
    const time = this.#now();
    const { chain, damage, holes, wasInterrupted } = await this.#insist(() => resumeChain(sink, key, formerKeys));
    if (damage !== undefined) logger?.error("the audit log was changed while it was closed", { damage });
    const former = formerKeys.length > 0 ? formerKeys : undefined;
    const seals = holesOfSeals(holes).map((some) =>
      chain.seal("start", time, { version: formatVersion, former, damage, holes: some }),
    );
    await this.#store(chain, seals, "start");
    if (wasInterrupted)
      await this.#store(chain, [chain.link(gapEntry(time, "unclean-stop")), chain.seal("interval", time)], "interval");
    return chain;
  }

  #queueWrite(seal?: SealKind): void {
    this.#cancelBatch?.();
    this.#cancelBatch = undefined;
    if (seal !== undefined) {
      this.#cancelSeal?.();
      [this.#cancelSeal, this.#dueSeal] = [undefined, seal];
    }
    if (this.#isQueued) return;
    this.#isQueued = true;
    this.#writing = this.#writing.then((chain) => this.#write(chain));
    this.#writing.catch(ignore("writes are logged and retried until the log is closed"));
  }

  async #write(chain: Chain): Promise<Chain> {
    const seal = this.#dueSeal;
    [this.#isQueued, this.#dueSeal] = [false, undefined];
    const entries = this.#backlog.take(seal !== undefined);
    const lines: string[] = [];
    for (const entry of entries) if (lines.push(chain.link(entry)) % sliceLines === 0) await this.#nextTurn();
    const count = entries.splice(0).length;
    if (seal !== undefined) lines.push(chain.seal(seal, this.#now()));
    if (lines.length > 0) await this.#store(chain, lines, seal);
    this.#options.metrics?.count("revoada_audit_records_total", count);
    return chain;
  }

  async #store(chain: Chain, lines: readonly string[], seal: SealKind | undefined): Promise<void> {
    const firstSeq = chain.seq - lines.length + 1;
    const batch: AuditBatch = { lines, firstSeq, seal, head: (firstKept) => chain.head(firstKept) };
    await this.#insist(() => this.#options.sink.append(batch));
    if (seal !== undefined) this.#anchor = `${chain.seq}:${chain.hash}`;
  }

  /** Repeats a call of the sink until it succeeds. One that hangs is not repeated, because it may still take effect. */
  async #insist<Result>(call: () => Promise<Result>): Promise<Result> {
    const { signal } = this.#abandoned;
    for (; ; await sleep(retryMs, { clock: this.#clock, signal })) {
      signal.throwIfAborted();
      this.#cancelHang = this.#clock.schedule(hangMs, () => this.#report("the sink does not answer"));
      try {
        const result = await call();
        this.#report(undefined);
        return result;
      } catch (error) {
        this.#report(messageOf(error));
      } finally {
        this.#cancelHang();
      }
    }
  }

  #report(error: string | undefined): void {
    const { logger, metrics } = this.#options;
    if (error !== undefined && this.#error === undefined) logger?.warn("failed to write the audit log", { error });
    if (error === undefined && this.#error !== undefined) logger?.info("writing the audit log again");
    metrics?.gauge("revoada_audit_sink_failing", error === undefined ? 0 : 1);
    this.#error = error;
  }

  #nextTurn(): Promise<void> {
    return new Promise((resolve) => this.#clock.nextTurn(resolve));
  }

  #now(): string {
    return new Date(this.#clock.wallMs()).toISOString();
  }
}
