import { setMaxListeners } from "node:events";
import type { MessagePort } from "node:worker_threads";
import { onAbort, reusableAbortController } from "@revoada/utils";
import { pack } from "./pack.ts";
import { fromPortable, type Portable, toPortable } from "./portable.ts";

type Methods<Api> = { readonly [Name in keyof Api]: (...input: never[]) => unknown };

/** The implementation of an API. `signal` aborts when the caller's signal does, or the channel closes. */
export type Handlers<Api extends Methods<Api>> = {
  readonly [Name in keyof Api]: (input: Parameters<Api[Name]>, signal: AbortSignal) => ReturnType<Api[Name]>;
};

type Message =
  | readonly ["call", id: number, method: PropertyKey, input: unknown, isAbortable: boolean]
  | readonly ["notify", id: 0, method: PropertyKey, input: unknown]
  | readonly ["resolve", id: number, value: unknown]
  /** Without an error, the call ended with the reason of its signal. */
  | readonly ["reject", id: number, error: Portable | undefined]
  | readonly ["abort", id: number];

interface ChannelHooks<Remote extends Methods<Remote>> {
  /** Called before messages leave. The notification that it returns arrives ahead of them. */
  readonly beforeFlush?: () => { [Name in keyof Remote]: [Name, Parameters<Remote[Name]>] }[keyof Remote] | undefined;
  /** Gets the errors that have no caller. Without it, they are uncaught. */
  readonly onError?: (error: unknown) => void;
  /** The served methods that are done with their signal when they return. Later calls reuse it, since a new one costs more than a read. */
  readonly briefMethods?: ReadonlySet<PropertyKey>;
}

interface PendingCall {
  readonly resolve: (value: never) => void;
  readonly reject: (error: unknown) => void;
  readonly signal: AbortSignal | undefined;
  readonly unsubscribe: (() => void) | undefined;
}

/** The most messages under way. Node empties a port before it runs timers, so without a limit one thread could hold the other's event loop. */
const windowSize = 512;
const laterMs = 20;

/** Calls in both directions between two threads. The messages of one turn travel together, and in order. */
export class Channel<Remote extends Methods<Remote>, Local extends Methods<Local>> {
  readonly #port: MessagePort;
  readonly #handlers: Handlers<Local>;
  readonly #hooks: ChannelHooks<Remote>;
  readonly #life = reusableAbortController();
  readonly #pending = new Map<number, PendingCall>();
  readonly #serving = new Map<number, AbortController>();
  readonly #spareControllers: AbortController[] = [];
  readonly #queue: Message[] = [];
  #lastId = 0;
  #credit = windowSize;
  #received = 0;
  #isFlushDue = false;
  #laterFlush: NodeJS.Timeout | undefined;

  constructor(port: MessagePort, handlers: Handlers<Local>, hooks: ChannelHooks<Remote> = {}) {
    this.#hooks = hooks;
    this.#port = port;
    this.#handlers = handlers;
    setMaxListeners(0, this.#life.signal);
    port.on("message", (batch: readonly Message[] | number) => this.#guard(() => this.#receive(batch)));
    port.on("close", () => this.close());
  }

  /** Aborts when either side closes the channel. */
  get closed(): AbortSignal {
    return this.#life.signal;
  }

  /** After an abort, the other side still decides the outcome: only it knows whether a write took place. */
  call<Name extends keyof Remote>(
    method: Name,
    input: Parameters<Remote[Name]>,
    signal?: AbortSignal,
  ): Promise<Awaited<ReturnType<Remote[Name]>>> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      if (this.closed.aborted) return;
      const id = ++this.#lastId;
      const unsubscribe = signal && onAbort(signal, () => this.#send(["abort", id]));
      this.#pending.set(id, { resolve, reject, signal, unsubscribe });
      this.#send(["call", id, method, input, signal !== undefined]);
    });
  }

  /** A call without an answer. */
  notify<Name extends keyof Remote>(method: Name, input: Parameters<Remote[Name]>): void {
    this.#send(["notify", 0, method, input]);
  }

  /** Like `notify`, but waits a little for other messages, to save waking the other thread. */
  notifyLater<Name extends keyof Remote>(method: Name, input: Parameters<Remote[Name]>): void {
    if (this.closed.aborted) return;
    this.#queue.push(["notify", 0, method, input]);
    if (this.#laterFlush !== undefined) return;
    this.#laterFlush = setTimeout(() => {
      this.#laterFlush = undefined;
      this.flushSoon();
    }, laterMs);
  }

  /** Sends what the window allows, without waiting for the end of the turn. */
  flush(): void {
    if (this.#credit === 0 || this.closed.aborted) return;
    const first = this.#hooks.beforeFlush?.();
    if (first !== undefined) this.#queue.unshift(["notify", 0, ...first]);
    const batch = this.#queue.splice(0, this.#credit);
    this.#credit -= batch.length;
    if (batch.length > 0) this.#port.postMessage(...pack(batch));
  }

  flushSoon(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    setImmediate(() => {
      this.#isFlushDue = false;
      this.#guard(() => this.flush());
    });
  }

  /** Aborts the calls that are being served. Those of this side never settle, which halts whatever a stopped task left running. */
  close(): void {
    this.#life.abort();
    this.#port.close();
    for (const controller of this.#serving.values()) controller.abort();
    for (const { unsubscribe } of this.#pending.values()) unsubscribe?.();
    this.#pending.clear();
  }

  #guard(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (this.#hooks.onError === undefined) throw error;
      this.#hooks.onError(error);
    }
  }

  #send(message: Message): void {
    if (this.closed.aborted) return;
    this.#queue.push(message);
    this.flushSoon();
  }

  #receive(batch: readonly Message[] | number): void {
    if (this.closed.aborted) return;
    if (typeof batch === "number") {
      this.#credit += batch;
      return this.flushSoon();
    }
    for (const message of batch) this.#dispatch(message);
    this.#received += batch.length;
    if (this.#received < windowSize / 2) return;
    setImmediate((credit) => this.#port.postMessage(credit, []), this.#received);
    this.#received = 0;
  }

  #dispatch(message: Message): void {
    const [, id] = message;
    if (message[0] === "abort") return this.#serving.get(id)?.abort();
    if (message[0] === "notify") return void this.#handle(message[2], message[3], this.closed);
    if (message[0] === "call") return void this.#answer(id, message[2], message[3], message[4]);
    const call = this.#pending.get(id);
    this.#pending.delete(id);
    call?.unsubscribe?.();
    if (message[0] === "resolve") call?.resolve(message[2] as never);
    else call?.reject(message[2] === undefined ? call.signal?.reason : fromPortable(message[2]));
  }

  #handle(method: PropertyKey, input: unknown, signal: AbortSignal): unknown {
    return this.#handlers[method as keyof Local](input as never, signal);
  }

  async #answer(id: number, method: PropertyKey, input: unknown, isAbortable: boolean): Promise<void> {
    const isReused = isAbortable && this.#hooks.briefMethods?.has(method) === true;
    let controller = this.#life;
    if (isReused) controller = this.#spareControllers.pop() ?? reusableAbortController();
    else if (isAbortable) controller = new AbortController();
    const { signal } = controller;
    if (isAbortable) this.#serving.set(id, controller);
    try {
      this.#send(["resolve", id, await this.#handle(method, input, signal)]);
    } catch (error) {
      this.#send(["reject", id, signal.aborted && error === signal.reason ? undefined : toPortable(error)]);
    } finally {
      this.#serving.delete(id);
      if (isReused && !signal.aborted && this.#spareControllers.length < windowSize)
        this.#spareControllers.push(controller);
    }
  }
}
