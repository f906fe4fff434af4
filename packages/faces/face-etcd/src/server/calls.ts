import type { ServedFaceContext } from "@revoada/fabric";
import { sleep, unlessAborted, whenAborted } from "@revoada/utils";
import { Caller } from "../core/caller.ts";
import { capacityOf, maxAnonymousBytes, maxAnonymousCalls } from "../core/limits.ts";
import { errors, StatusError } from "../core/status.ts";
import { timeoutMsOf } from "../wire/grpc.ts";
import type { Budget } from "../wire/inbox.ts";
import type { Authenticator } from "./authenticator.ts";
import type { ServerCall } from "./call.ts";

const sweepMs = 1_000;
/** As etcd does, streams that require a leader sit out an election. */
const leaderlessSweeps = 3;
/** For this long after a start, a watch that requires a leader waits for the first one. */
const firstLeaderMs = 120_000;
const firstLeaderRetryMs = 250;
const requestTimeoutMs = 30_000;
const deadlineExceeded = new StatusError("DeadlineExceeded", "context deadline exceeded");
const everybody = new Caller(undefined, ["etcd:readwrite"], Infinity);

/** Admits calls, and ends those whose deadline, credential or leader is gone. */
export class Calls {
  readonly #context: ServedFaceContext;
  readonly #authenticator: Authenticator | undefined;
  /** The calls in progress. A sweep does not visit them, because most are idle watches. */
  readonly #protected = new Set<ServerCall>();
  readonly #public = new Set<ServerCall>();
  readonly #requiringLeader = new Set<ServerCall>();
  /** The unary calls whose request may not have arrived, with the time of their start. */
  readonly #unread = new Map<ServerCall, number>();
  #nextExpiryMs = Infinity;
  readonly #budget: Budget;
  readonly #maxCalls: number;
  /** Calls by method and code since the last sweep. Counting each on its own would cost a message to the node. */
  readonly #counts = new Map<string, Map<string, number>>();
  #cancelSweep: (() => void) | undefined;
  readonly #startedMs: number;
  #firstLeader: Promise<void> | undefined;
  #sweepsWithoutLeader = 0;
  #wasLeaderHeard = true;

  /** Without an authenticator, everybody may do everything. */
  constructor(context: ServedFaceContext, authenticator: Authenticator | undefined) {
    const capacity = capacityOf(context);
    this.#budget = { freeBytes: capacity.receivedBytes };
    this.#maxCalls = capacity.calls;
    this.#startedMs = context.clock.monotonicMs();
    this.#context = context;
    this.#authenticator = authenticator;
    const unsubscribe = authenticator && context.access.onChange?.(() => void this.#authenticateAgain(authenticator));
    whenAborted(context.signal, () => {
      unsubscribe?.();
      this.#cancelSweep?.();
    });
  }

  /** Never rejects. */
  async serve(call: ServerCall): Promise<void> {
    const { clock } = this.#context;
    const isPublic = call.route.method.access !== undefined;
    const calls = isPublic ? this.#public : this.#protected;
    let cancelDeadline: (() => void) | undefined;
    let code = "OK";
    try {
      if (isPublic) this.#makeRoom();
      else if (calls.size >= this.#maxCalls) throw errors.tooManyRequests;
      calls.add(call);
      if ("unary" in call.route.method) this.#unread.set(call, clock.monotonicMs());
      this.#scheduleSweep();
      const timeoutMs = timeoutMsOf(call.exchange.headers["grpc-timeout"]);
      if (timeoutMs !== undefined) cancelDeadline = clock.schedule(timeoutMs, () => call.fail(deadlineExceeded));
      if (!isPublic) {
        call.caller = this.#authenticator ? await this.#authenticator.authenticate(call.exchange) : everybody;
        call.caller.require("read");
        this.#nextExpiryMs = Math.min(this.#nextExpiryMs, call.caller.expiresMs);
      }
      if (call.requiresLeader) await this.#requireLeader(call);
      await call.run(isPublic ? { freeBytes: maxAnonymousBytes } : this.#budget);
    } catch (error) {
      call.fail(error);
      call.auditFailure();
      code = call.error?.status ?? "Unknown";
    }
    cancelDeadline?.();
    calls.delete(call);
    this.#unread.delete(call);
    this.#requiringLeader.delete(call);
    const counts = this.#counts.get(call.route.verb) ?? new Map<string, number>();
    this.#counts.set(call.route.verb, counts.set(code, (counts.get(code) ?? 0) + 1));
  }

  async #requireLeader(call: ServerCall): Promise<void> {
    // etcd serves nobody until it has had a leader. Clients repeat other calls, but give up a watch that is refused.
    if (call.route.verb === "Watch") await unlessAborted((this.#firstLeader ??= this.#reachLeader()), call.signal);
    if (this.#context.nodes.leader() === undefined) throw errors.noLeader;
    if ("stream" in call.route.method) this.#requiringLeader.add(call);
  }

  async #reachLeader(): Promise<void> {
    const { clock, nodes, signal } = this.#context;
    while (!signal.aborted && clock.monotonicMs() - this.#startedMs < firstLeaderMs) {
      if (nodes.leader() !== undefined && (await this.#hearsLeader())) return;
      await sleep(firstLeaderRetryMs, this.#context);
    }
  }

  /** Ends the oldest public call, so that idle ones cannot keep users from logging in. */
  #makeRoom(): void {
    const [oldest] = this.#public;
    if (oldest === undefined || this.#public.size < maxAnonymousCalls) return;
    this.#public.delete(oldest);
    oldest.fail(errors.tooManyRequests);
  }

  /** One at a time, so that each credential is verified once. */
  async #authenticateAgain(authenticator: Authenticator): Promise<void> {
    authenticator.forget();
    for (const call of Array.from(this.#protected))
      await authenticator.authenticate(call.exchange).catch((error: unknown) => this.#interrupt(call, error));
  }

  /** Clients repeat a call that was refused for its token, so one that may have written gets another error. */
  #interrupt(call: ServerCall, error: unknown): void {
    call.fail("unary" in call.route.method && call.requestBytes !== undefined ? errors.timeout : error);
  }

  #scheduleSweep(): void {
    const { clock, signal } = this.#context;
    if (this.#cancelSweep === undefined && !signal.aborted)
      this.#cancelSweep = clock.schedule(sweepMs, () => this.#sweep());
  }

  /** A node may know the leader from gossip and still get nothing from it, so that its watches stay silent. */
  async #hearsLeader(): Promise<boolean> {
    const { space, logger } = this.#context;
    try {
      // A linearizable read would also wait for a lagging replica, so it is only the second choice.
      if ((await space?.status({ consistency: "stale" }))?.log?.quorum !== true) await space?.status();
      return true;
    } catch (error) {
      logger.debug("the leader did not answer a probe", { error });
      return false;
    }
  }

  /** Whether a probe has succeeded since the last sweep. Probes overlap, so that none waits for one that hangs. */
  #probeLeader(): boolean {
    if (this.#context.nodes.leader() === undefined) return false;
    const wasHeard = this.#wasLeaderHeard;
    this.#wasLeaderHeard = false;
    void this.#hearsLeader().then((isHeard) => (this.#wasLeaderHeard ||= isHeard));
    return wasHeard;
  }

  #sweep(): void {
    const { clock, metrics } = this.#context;
    const isLeaderless = this.#requiringLeader.size > 0 && !this.#probeLeader();
    this.#sweepsWithoutLeader = isLeaderless ? this.#sweepsWithoutLeader + 1 : 0;
    if (this.#sweepsWithoutLeader >= leaderlessSweeps)
      for (const call of this.#requiringLeader) call.fail(errors.noLeader);
    this.#endExpired();
    for (const [call, startedMs] of this.#unread) {
      if (call.requestBytes !== undefined) this.#unread.delete(call);
      else if (clock.monotonicMs() - startedMs > requestTimeoutMs) call.fail(errors.timeout);
    }
    for (const [method, counts] of this.#counts)
      for (const [code, count] of counts) metrics.count("revoada_etcd_calls_total", count, { method, code });
    this.#counts.clear();
    this.#cancelSweep = undefined;
    if (this.#protected.size + this.#public.size > 0) this.#scheduleSweep();
  }

  #endExpired(): void {
    const nowMs = this.#context.clock.wallMs();
    if (nowMs < this.#nextExpiryMs) return;
    this.#nextExpiryMs = Infinity;
    for (const call of this.#protected) {
      const { expiresMs } = call.caller;
      if (expiresMs <= nowMs) this.#interrupt(call, errors.invalidCredential);
      else this.#nextExpiryMs = Math.min(this.#nextExpiryMs, expiresMs);
    }
  }
}
