import { connect, type Socket } from "node:net";
import { type Clock, InvalidValueError } from "@revoada/fabric";
import { onAbort, SerialMap, Settlement } from "@revoada/utils";
import { OutcomeUnknownError } from "../face-errors.ts";
import { carriedError } from "../wire/failure.ts";
import { writeVerbs } from "../wire/answer.ts";
import { Credit, isGrant, streamWindow } from "./credit.ts";
import { ControlClosedError, ControlProtocolError, ControlTimeoutError, ControlUnreachableError } from "./errors.ts";
import { closedError, type Frame, FramedSocket } from "./framed-socket.ts";
import { Inbox } from "./inbox.ts";
import { verbPrefix } from "./registry.ts";
import { checkSocketPath, systemCode } from "./socket-path.ts";

/** The handlers of one call. */
interface Handlers {
  /** Called once if the call fails, times out or is aborted. */
  readonly onError: (error: unknown) => void;
  readonly onAnswer?: (value: unknown) => void;
  /** Set for a stream: the number of items that `onItem` can queue. */
  readonly window?: number;
  readonly onItem?: (value: unknown) => boolean;
  readonly onEnd?: () => void;
  readonly onCredit?: (count: number) => void;
}

/** A call that has been sent. */
interface Call {
  readonly id: number;
  readonly method: string;
  readonly handlers: Handlers;
  readonly timeoutMs: number;
  readonly deadlineMs: number;
  /** Removes the abort listener. */
  release: (() => void) | undefined;
}

export interface CallOptions {
  readonly signal?: AbortSignal;
  /** `Infinity` waits until the connection closes. */
  readonly timeoutMs?: number;
}

const greetingTimeoutMs = 5_000;

/** The client side of a control connection. */
export class ControlConnection {
  readonly #clock: Clock;
  readonly #socket: FramedSocket;
  readonly #calls = new SerialMap<Call>();
  /** One timer, set to the earliest deadline, serves all calls. */
  #timer: { readonly dueMs: number; readonly cancel: () => void } | undefined;
  #nextId = 1;
  #ended: Error | undefined;
  #isOver = false;
  readonly #closed = Promise.withResolvers<void>();

  constructor(socket: Socket, clock: Clock, onGreeting: () => void, onEarlyEnd: (error: Error | undefined) => void) {
    this.#clock = clock;
    this.#socket = new FramedSocket(socket, {
      onGreeting,
      onFrame: (frame) => this.#take(frame),
      onClosed: (error) => {
        this.#isOver = true;
        this.#ended = error;
        onEarlyEnd(error);
        this.#timer?.cancel();
        this.#calls.forEach((call) =>
          this.#fail(call, lostAnswer(call.method, closedError("the connection to the node ended", error, false))),
        );
        this.#closed.resolve();
      },
    });
  }

  /** A unary call. */
  call(method: string, parameters: unknown, options: CallOptions): Promise<unknown> {
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    this.#begin(method, parameters, options, { onAnswer: resolve, onError: reject });
    return promise;
  }

  /** A streaming call. It is sent at the first iteration; leaving the loop cancels it. */
  async *stream(
    method: string,
    parameters: unknown,
    signal: AbortSignal | undefined,
    window: number = streamWindow,
  ): AsyncGenerator<unknown, void, undefined> {
    const inbox = new Inbox<unknown>(window);
    // For large items the server narrows the window, so credit must return before `streamWindow` items are taken.
    const creditBatch = window === streamWindow ? 1 : streamWindow / 2;
    let taken = 0;
    const call = this.#begin(method, parameters, signal === undefined ? {} : { signal }, {
      window,
      onError: (error) => inbox.fail(error, { drop: signal?.aborted === true }),
      onItem: (value) => inbox.push(value),
      onEnd: () => inbox.end(),
    });
    try {
      yield* inbox.take(() => {
        if (++taken % creditBatch === 0 && this.#isPending(call)) this.#socket.send(["credit", call.id, creditBatch]);
      });
    } finally {
      this.#cancel(call);
    }
  }

  /** A call that uploads chunks, with flow control. */
  upload(method: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal | undefined): Promise<unknown> {
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const credit = new Credit(0);
    let sentAll = false;
    const handlers: Handlers = {
      onError: (error) => {
        credit.end(error);
        // The server does not act before it has received the end of the upload.
        reject(
          error instanceof OutcomeUnknownError && !sentAll
            ? closedError("the connection to the node ended before all was sent", this.#ended, true)
            : error,
        );
      },
      onAnswer: (value) => {
        credit.end(new ControlClosedError("answered before all was sent"));
        resolve(value);
      },
      onCredit: (count) => credit.grant(count, streamWindow),
    };
    const call = this.#begin(method, {}, signal === undefined ? {} : { signal }, handlers);
    const sending = async (): Promise<void> => {
      for await (const chunk of chunks) {
        await credit.take();
        this.#socket.send(["chunk", call.id, chunk]);
        await this.#socket.drained();
      }
      sentAll = true;
      this.#socket.send(["end", call.id]);
    };
    sending().catch((error: unknown) => {
      this.#cancel(call);
      reject(error);
    });
    return promise;
  }

  async close(): Promise<void> {
    this.#socket.end();
    // Further answers are not needed.
    this.#socket.destroy();
    await this.#closed.promise;
  }

  /** Sends a request. If that is not possible, the call fails at once. */
  #begin(method: string, parameters: unknown, options: CallOptions, handlers: Handlers): Call {
    const { signal, timeoutMs = Number.POSITIVE_INFINITY } = options;
    const deadlineMs = this.#clock.monotonicMs() + timeoutMs;
    const call: Call = { id: this.#nextId++, method, handlers, timeoutMs, deadlineMs, release: undefined };
    try {
      signal?.throwIfAborted();
      if (Number.isNaN(timeoutMs)) throw new InvalidValueError("timeoutMs", timeoutMs, "a number");
      if (this.#isOver) throw closedError("the connection to the node is closed", this.#ended, true);
      const { window } = handlers;
      this.#socket.send(
        window === undefined ? ["call", call.id, method, parameters] : ["open", call.id, method, parameters, window],
      );
    } catch (error) {
      handlers.onError(error);
      return call;
    }
    this.#calls.set(call.id, call);
    if (signal !== undefined) this.#listen(call, signal);
    this.#wakeAt(deadlineMs);
    return call;
  }

  #listen(call: Call, signal: AbortSignal): void {
    call.release = onAbort(signal, () => this.#giveUp(call, signal.reason));
  }

  #wakeAt(dueMs: number): void {
    if (dueMs >= (this.#timer?.dueMs ?? Number.POSITIVE_INFINITY)) return;
    this.#timer?.cancel();
    this.#timer = { dueMs, cancel: this.#clock.schedule(dueMs - this.#clock.monotonicMs(), this.#expire) };
  }

  readonly #expire = (): void => {
    const nowMs = Math.max(this.#clock.monotonicMs(), this.#timer?.dueMs ?? 0);
    this.#timer = undefined;
    let nextMs = Number.POSITIVE_INFINITY;
    this.#calls.forEach((call) => {
      if (call.deadlineMs > nowMs) nextMs = Math.min(nextMs, call.deadlineMs);
      else this.#giveUp(call, lostAnswer(call.method, new ControlTimeoutError(call.method, call.timeoutMs)));
    });
    this.#wakeAt(nextMs);
  };

  #isPending(call: Call): boolean {
    return this.#calls.get(call.id) !== undefined;
  }

  #finish(call: Call): void {
    this.#calls.delete(call.id);
    call.release?.();
  }

  #fail(call: Call, error: unknown): void {
    this.#finish(call);
    call.handlers.onError(error);
  }

  /** Tells the server to stop a call, unless it has ended. */
  #cancel(call: Call): void {
    if (!this.#isPending(call)) return;
    this.#finish(call);
    this.#socket.send(["cancel", call.id]);
  }

  #giveUp(call: Call, error: unknown): void {
    this.#cancel(call);
    call.handlers.onError(error);
  }

  #take({ type, id, rest }: Frame): void {
    const call = this.#calls.get(id);
    // Frames of a cancelled call may still arrive.
    if (call === undefined) return;
    const { handlers } = call;
    switch (type) {
      case "answer":
        if (handlers.onAnswer !== undefined) this.#finish(call);
        return handlers.onAnswer?.(rest[0]);
      case "item":
        if (handlers.onItem?.(rest[0]) === false) throw new ControlProtocolError("more items than were asked for");
        return;
      case "end":
        if (handlers.onEnd !== undefined) this.#finish(call);
        return handlers.onEnd?.();
      case "credit":
        if (!isGrant(rest[0])) throw new ControlProtocolError("invalid credit count");
        return handlers.onCredit?.(rest[0]);
      case "error": {
        const error = carriedError(rest);
        if (error === undefined) throw new ControlProtocolError("an error without code");
        return this.#fail(call, error);
      }
      default:
        throw new ControlProtocolError("a frame of an unknown type");
    }
  }
}

/** Maps a lost response to `RAFT_OUTCOME_UNKNOWN` for writes, and to a retryable error for reads. */
function lostAnswer(method: string, error: Error): Error {
  if (!method.startsWith(verbPrefix)) return error;
  const verb = method.slice(verbPrefix.length);
  if (writeVerbs.has(verb)) return new OutcomeUnknownError(verb, { cause: error });
  return error instanceof ControlClosedError ? closedError(error.message, error, true) : error;
}

/** Connects and waits for the greeting. Rejects with `CONTROL_UNREACHABLE`, `CONTROL_PATH_TOO_LONG` or `CONTROL_PROTOCOL`. */
export function connectControl(
  path: string,
  clock: Clock,
  signal: AbortSignal | undefined,
): Promise<ControlConnection> {
  checkSocketPath(path);
  return Settlement.run(signal, (wait) => {
    const socket = connect(path);
    wait.promise.catch(() => socket.destroy());
    const late = (): void =>
      wait.reject(new ControlUnreachableError(path, `no greeting within ${greetingTimeoutMs} ms`));
    wait.onSettled(clock.schedule(greetingTimeoutMs, late));
    const ended = (cause: Error | undefined): void => {
      if (cause instanceof ControlProtocolError) wait.reject(cause);
      else wait.reject(new ControlUnreachableError(path, reasonOf(cause), { cause }));
    };
    const connection: ControlConnection = new ControlConnection(socket, clock, () => wait.resolve(connection), ended);
  });
}

function reasonOf(error: Error | undefined): string {
  switch (systemCode(error)) {
    case "ENOENT":
      return "there is no socket";
    case "ECONNREFUSED":
      return "no process listens on the socket";
    case "EACCES":
    case "EPERM":
      return "it belongs to another user";
    default:
      return error === undefined ? "it closed the connection, too many may be open" : error.message;
  }
}
