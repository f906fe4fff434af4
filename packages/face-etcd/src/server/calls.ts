import type { ServedFaceContext } from "@revoada/fabric";
import { whenAborted } from "@revoada/fabric/util";
import { Caller } from "../core/caller.ts";
import { maxAnonymousBytes, maxAnonymousCalls, maxCalls, maxReceivedBytes } from "../core/limits.ts";
import { errors, StatusError } from "../core/status.ts";
import { timeoutMsOf } from "../wire/grpc.ts";
import type { Budget } from "../wire/inbox.ts";
import type { Authenticator } from "./authenticator.ts";
import type { ServerCall } from "./call.ts";

const sweepMs = 1_000;
/** As etcd does, streams that require a leader sit out an election. */
const leaderlessSweeps = 3;
const requestTimeoutMs = 30_000;
const deadlineExceeded = new StatusError("DeadlineExceeded", "context deadline exceeded");
const everybody = new Caller(undefined, ["etcd:readwrite"], Infinity);

/** Admits calls, and ends those whose deadline, credential or leader is gone. */
export class Calls {
  readonly #context: ServedFaceContext;
  readonly #authenticator: Authenticator | undefined;
  /** The calls in progress, with the time of their start. */
  readonly #protected = new Map<ServerCall, number>();
  readonly #public = new Map<ServerCall, number>();
  readonly #budget: Budget = { freeBytes: maxReceivedBytes };
  /** Calls by method and code since the last sweep. Counting each on its own would cost a message to the node. */
  readonly #counts = new Map<string, Map<string, number>>();
  #cancelSweep: (() => void) | undefined;
  #sweepsWithoutLeader = 0;
  #probe: "answered" | "waiting" | "failed" = "answered";

  /** Without an authenticator, everybody may do everything. */
  constructor(context: ServedFaceContext, authenticator: Authenticator | undefined) {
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
    const { clock, nodes } = this.#context;
    const isPublic = call.route.method.access !== undefined;
    const calls = isPublic ? this.#public : this.#protected;
    let cancelDeadline: (() => void) | undefined;
    let code = "OK";
    try {
      if (isPublic) this.#makeRoom();
      else if (calls.size >= maxCalls) throw errors.tooManyRequests;
      calls.set(call, clock.monotonicMs());
      this.#scheduleSweep();
      const timeoutMs = timeoutMsOf(call.exchange.headers["grpc-timeout"]);
      if (timeoutMs !== undefined) cancelDeadline = clock.schedule(timeoutMs, () => call.fail(deadlineExceeded));
      if (!isPublic) {
        call.caller = this.#authenticator ? await this.#authenticator.authenticate(call.exchange) : everybody;
        call.caller.require("read");
      }
      if (call.requiresLeader && nodes.leader() === undefined) throw errors.noLeader;
      await call.run(isPublic ? { freeBytes: maxAnonymousBytes } : this.#budget);
    } catch (error) {
      call.fail(error);
      call.auditFailure();
      code = call.error?.status ?? "Unknown";
    }
    cancelDeadline?.();
    calls.delete(call);
    const counts = this.#counts.get(call.route.verb) ?? new Map<string, number>();
    this.#counts.set(call.route.verb, counts.set(code, (counts.get(code) ?? 0) + 1));
  }

  /** Ends the oldest public call, so that idle ones cannot keep users from logging in. */
  #makeRoom(): void {
    const [oldest] = this.#public.keys();
    if (oldest === undefined || this.#public.size < maxAnonymousCalls) return;
    this.#public.delete(oldest);
    oldest.fail(errors.tooManyRequests);
  }

  /** One at a time, so that each credential is verified once. */
  async #authenticateAgain(authenticator: Authenticator): Promise<void> {
    authenticator.forget();
    for (const call of Array.from(this.#protected.keys()))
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

  /** Whether the last probe was answered. A node may know the leader from gossip and still get nothing from it, so that its watches stay silent. */
  #probeLeader(): boolean {
    const { nodes, space } = this.#context;
    const last = this.#probe;
    if (last === "waiting" || nodes.leader() === undefined) return false;
    this.#probe = "waiting";
    space?.status().then(
      () => (this.#probe = "answered"),
      () => (this.#probe = "failed"),
    );
    return last === "answered";
  }

  #sweep(): void {
    const { clock, metrics } = this.#context;
    const calls = [...this.#protected, ...this.#public];
    const needsLeader = calls.some(([call]) => "stream" in call.route.method && call.requiresLeader);
    this.#sweepsWithoutLeader = needsLeader && !this.#probeLeader() ? this.#sweepsWithoutLeader + 1 : 0;
    for (const [call, startedMs] of calls) {
      if (call.caller.expiresMs <= clock.wallMs()) this.#interrupt(call, errors.invalidCredential);
      else if ("stream" in call.route.method) {
        if (this.#sweepsWithoutLeader >= leaderlessSweeps && call.requiresLeader) call.fail(errors.noLeader);
      } else if (call.requestBytes === undefined && clock.monotonicMs() - startedMs > requestTimeoutMs)
        call.fail(errors.timeout);
    }
    for (const [method, counts] of this.#counts)
      for (const [code, count] of counts) metrics.count("revoada_etcd_calls_total", count, { method, code });
    this.#counts.clear();
    this.#cancelSweep = undefined;
    if (calls.length > 0) this.#scheduleSweep();
  }
}
