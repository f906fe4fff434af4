import type { Clock, Configuration, NodeId } from "@revoada/fabric";
import { onAbort, Settlement } from "@revoada/utils";
import type { Effect, Event } from "../core/types.ts";
import {
  RaftBackpressureError,
  RaftChangeInProgressError,
  RaftOutcomeUnknownError,
  RaftTransferFailedError,
  type RaftStoppedError,
} from "../errors.ts";

interface Request {
  /** The target of a transfer; undefined for a change of voters. */
  readonly to: NodeId | undefined;
  readonly caller: Settlement<void>;
}

export interface ControlDependencies {
  readonly clock: Clock;
  dispatch(event: Event): void;
  notLeader(): Error;
}

/** Disjoint from the ids of proposals and reads. */
const firstControlId: number = 2 ** 41;
const maxRequests = 64;

/** Pending changes of voters and transfers of leadership. */
export class Control {
  readonly #dependencies: ControlDependencies;
  readonly #requests = new Map<number, Request>();
  #nextId = firstControlId;
  #stopped: RaftStoppedError | undefined;

  constructor(dependencies: ControlDependencies) {
    this.#dependencies = dependencies;
  }

  change({ voters, learners, generation }: Configuration, signal: AbortSignal | undefined): Promise<void> {
    return this.#request(undefined, signal, undefined, (id) => ({ type: "change", id, voters, learners, generation }));
  }

  transfer(to: NodeId, timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    return this.#request(to, signal, timeoutMs, (id) => ({ type: "transfer", id, to }));
  }

  #request(
    to: NodeId | undefined,
    signal: AbortSignal | undefined,
    timeoutMs: number | undefined,
    eventOf: (id: number) => Event,
  ): Promise<void> {
    if (this.#stopped !== undefined) return Promise.reject(this.#stopped);
    if (signal?.aborted === true) return Promise.reject(signal.reason as Error);
    if (this.#requests.size >= maxRequests)
      return Promise.reject(new RaftBackpressureError(`${maxRequests} changes and transfers`));
    const id = this.#nextId;
    this.#nextId += 1;
    // An abort does not undo the request, so it is not reported with the signal's reason.
    return Settlement.run(undefined, (caller) => {
      const abandoned = (): void =>
        caller.reject(new RaftOutcomeUnknownError("its caller stopped waiting", signal?.reason));
      if (signal !== undefined) caller.onSettled(onAbort(signal, abandoned));
      if (timeoutMs !== undefined && to !== undefined) {
        const late = (): void => caller.reject(new RaftTransferFailedError(to, `not within ${timeoutMs} ms`));
        caller.onSettled(this.#dependencies.clock.schedule(timeoutMs, late));
      }
      this.#requests.set(id, { to, caller });
      caller.onSettled(() => this.#requests.delete(id));
      this.#dependencies.dispatch(eventOf(id));
    });
  }

  onChangeDone(id: number): void {
    this.#succeed(id);
  }

  onTransferDone(effect: Extract<Effect, { readonly type: "transfer-done" }>): void {
    const request = this.#requests.get(effect.id);
    if (effect.success) this.#succeed(effect.id);
    else if (request?.to !== undefined)
      this.#fail(effect.id, new RaftTransferFailedError(request.to, "it did not catch up or campaign in time"));
  }

  onRejected(effect: Extract<Effect, { readonly type: "reject" }>): void {
    const request = this.#requests.get(effect.id);
    if (request === undefined) return;
    this.#fail(effect.id, this.#errorOf(request, effect.reason));
  }

  #errorOf(request: Request, reason: Extract<Effect, { readonly type: "reject" }>["reason"]): Error {
    if (reason === "not-leader") return this.#dependencies.notLeader();
    if (reason === "lost-leadership") return new RaftOutcomeUnknownError("leadership was lost during the change");
    if (request.to !== undefined) {
      return new RaftTransferFailedError(
        request.to,
        reason === "not-a-voter" ? "it does not vote" : "another transfer is under way",
      );
    }
    return new RaftChangeInProgressError();
  }

  /** The leader changed: a transfer has succeeded where its target leads now. */
  onRoleChanged(leads: boolean, leader: NodeId | undefined): void {
    if (leads || leader === undefined) return;
    for (const [id, request] of this.#requests) {
      if (request.to === undefined) continue;
      if (request.to === leader) this.#succeed(id);
      else this.#fail(id, new RaftTransferFailedError(request.to, "another voter was elected"));
    }
  }

  /** Rejects pending requests, because their core was replaced. */
  abandon(cause: unknown): void {
    for (const [id, { to }] of this.#requests) {
      const why = "the log failed";
      this.#fail(id, to === undefined ? new RaftOutcomeUnknownError(why, cause) : new RaftTransferFailedError(to, why));
    }
  }

  stop(error: RaftStoppedError): void {
    this.#stopped = error;
    for (const [id, request] of this.#requests) {
      this.#fail(id, request.to === undefined ? new RaftOutcomeUnknownError("the replica stopped", error) : error);
    }
  }

  #succeed(id: number): void {
    this.#requests.get(id)?.caller.resolve();
  }

  #fail(id: number, error: unknown): void {
    this.#requests.get(id)?.caller.reject(error);
  }
}
