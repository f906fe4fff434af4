import type { ControlHandler, Face, Logger, PlainValue } from "@revoada/fabric";
import type { ResourceWatchEvent } from "@revoada/fabric/internal";
import { reusableAbortController, SerialMap } from "@revoada/utils";
import { writeVerbs } from "../wire/answer.ts";
import { failureOf } from "../wire/failure.ts";
import { inPieces, runUnary, runWatch, type UnaryVerb, unaryVerbNames } from "../wire/verbs.ts";
import { isGrant, streamWindow } from "./credit.ts";
import {
  ControlBusyError,
  ControlClosedError,
  ControlInternalError,
  ControlProtocolError,
  ControlStreamingMethodError,
  ControlUnknownMethodError,
} from "./errors.ts";
import type { Frame, FramedSocket } from "./framed-socket.ts";
import { Inbox } from "./inbox.ts";
import { type ControlRegistry, verbPrefix } from "./registry.ts";
import { SendWindow } from "./send-window.ts";
import type { WorkSlices } from "./work-slices.ts";
import type { WriteGate, Writer } from "./write-gate.ts";

/** Concurrent calls and streams per connection. */
const maxCalls = 256;
const maxMethodLength = 64;

/** Follows one call to its outcome. Its methods must not throw. */
export interface CallObserver {
  /** An item of a stream, or a chunk of an upload. */
  item(value: unknown): void;
  succeed(answer: unknown): void;
  fail(error: unknown): void;
}

/** Dependencies of a session. */
export interface SessionHost {
  readonly face: () => Face;
  readonly control: ControlRegistry;
  readonly logger: Logger;
  readonly onCall?: ((method: string, parameters: unknown) => CallObserver | undefined) | undefined;
}

/** A call in progress. */
export interface Call {
  readonly id: number;
  readonly method: string;
  readonly verb: UnaryVerb | (typeof streamVerbs)[number] | undefined;
  readonly streams: boolean;
  readonly controller: AbortController;
  readonly observer: CallObserver | undefined;
  /** True if a later call may reuse the controller. */
  readonly isPooled: boolean;
  /** Set for streams. */
  readonly window: SendWindow | undefined;
  /** The chunks of a restore. */
  readonly upload: Inbox<Uint8Array> | undefined;
  /** The size of the request. */
  readonly bytes: number;
  /** Dropped when the call starts, because they keep the whole buffer alive that the socket read. */
  parameters: PlainValue;
  /** True while it counts as a running write. */
  isAdmitted: boolean;
}

const streamVerbs = ["watch", "snapshot", "restore"] as const;
/** By method name. */
const verbs = new Map([...unaryVerbNames, ...streamVerbs].map((verb) => [`${verbPrefix}${verb}`, verb]));

/** The serving side of one connection. */
export class Session {
  readonly #host: SessionHost;
  readonly #socket: FramedSocket;
  readonly #writes: WriteGate<Call>;
  readonly #streamSlices: WorkSlices;
  readonly #writer: Writer<Call> = {
    start: (call) => {
      call.isAdmitted = true;
      this.#run(call);
    },
    refuse: (call, error) => this.#refuse(call, error),
  };
  readonly #calls = new SerialMap<Call>();
  /** The controllers of applies and gets that have ended without being cancelled. */
  readonly #spareControllers: AbortController[] = [];
  #idle: (() => void) | undefined;
  #closing = false;

  constructor(host: SessionHost, socket: FramedSocket, writes: WriteGate<Call>, streamSlices: WorkSlices) {
    this.#host = host;
    this.#socket = socket;
    this.#writes = writes;
    this.#streamSlices = streamSlices;
  }

  /** Takes a frame. Throws `CONTROL_PROTOCOL`. */
  take({ type, id, rest, bytes }: Frame): void {
    switch (type) {
      case "call":
      case "open":
        return this.#begin(id, type === "open", rest, bytes);
      case "credit": {
        const [count] = rest;
        if (!isGrant(count)) throw new ControlProtocolError("invalid credit count");
        this.#calls.get(id)?.window?.acknowledge(count);
        return;
      }
      case "chunk": {
        const [chunk] = rest;
        if (!(chunk instanceof Uint8Array)) throw new ControlProtocolError("a chunk that is not bytes");
        const call = this.#calls.get(id);
        if (call?.upload === undefined) return;
        call.observer?.item(chunk);
        if (!call.upload.push(chunk)) throw new ControlProtocolError("more chunks than it had credit for");
        return;
      }
      case "end":
        this.#calls.get(id)?.upload?.end();
        return;
      case "cancel":
        this.#cancel(id, new ControlClosedError("the caller has cancelled"));
        return;
      default:
        throw new ControlProtocolError("a frame of an unknown type");
    }
  }

  /** The connection ended: cancels all calls. */
  abandon(): void {
    this.#calls.forEach(({ id }) => this.#cancel(id, new ControlClosedError("the connection ended")));
  }

  /** Ends streams at once, and resolves when the calls in progress have been answered. */
  async finish(): Promise<void> {
    this.#closing = true;
    this.#calls.forEach((call) => {
      if (call.streams) this.#cancel(call.id, new ControlClosedError("the node is shutting down", { retryable: true }));
    });
    if (this.#calls.size > 0) {
      await new Promise<void>((resolve) => {
        this.#idle = resolve;
      });
    }
  }

  #begin(id: number, streams: boolean, rest: readonly unknown[], bytes: number): void {
    const [method, parameters] = rest;
    if (typeof method !== "string" || method.length > maxMethodLength)
      throw new ControlProtocolError("a call without method");
    if (this.#calls.get(id) !== undefined) throw new ControlProtocolError("duplicate call id");
    const observer = this.#host.onCall?.(method, parameters);
    if (this.#calls.size >= maxCalls || this.#closing) {
      const error = this.#closing
        ? new ControlClosedError("the node is shutting down", { retryable: true })
        : new ControlBusyError("calls", maxCalls);
      observer?.fail(error);
      this.#socket.send(["error", id, ...(failureOf(error) ?? [])]);
      return;
    }
    const verb = verbs.get(method);
    const isPooled = !streams && (verb === "apply" || verb === "get");
    const call: Call = {
      id,
      method,
      verb,
      isPooled,
      observer,
      streams,
      controller: isPooled ? (this.#spareControllers.pop() ?? reusableAbortController()) : new AbortController(),
      window: streams ? new SendWindow(rest[2]) : undefined,
      upload: verb === "restore" ? new Inbox(streamWindow) : undefined,
      bytes,
      parameters: (parameters ?? null) as PlainValue,
      isAdmitted: false,
    };
    this.#calls.set(id, call);
    // Only unary writes pass the gate. Other methods are never queued behind them.
    if (verb === undefined || verb === "restore" || !writeVerbs.has(verb)) this.#run(call);
    else this.#writes.enter(this.#writer, call);
  }

  #refuse(call: Call, error: ControlBusyError): void {
    call.observer?.fail(error);
    this.#end(call);
    this.#socket.send(["error", call.id, ...(failureOf(error) ?? [])]);
  }

  #end(call: Call): void {
    this.#calls.delete(call.id);
    if (call.isAdmitted) this.#writes.leave(call);
    if (call.isPooled && !call.controller.signal.aborted) this.#spareControllers.push(call.controller);
    if (this.#calls.size === 0) this.#idle?.();
  }

  #cancel(id: number, reason: ControlClosedError): void {
    const call = this.#calls.get(id);
    if (call === undefined) return;
    call.controller.abort(reason);
    call.window?.end(reason);
    call.upload?.fail(reason, { drop: true });
  }

  #run(call: Call): void {
    const { parameters } = call;
    call.parameters = null;
    try {
      this.#respondTo(
        call,
        call.streams ? this.#stream(call, this.#open(call, parameters)) : this.#answer(call, parameters),
      );
    } catch (error) {
      this.#respondTo(call, Promise.reject(error));
    }
  }

  #respondTo(call: Call, work: Promise<unknown>): void {
    work.then(
      (answer) => this.#succeed(call, answer),
      (error: unknown) => this.#fail(call, error),
    );
  }

  #succeed(call: Call, answer: unknown): void {
    try {
      this.#socket.send(call.streams ? ["end", call.id] : ["answer", call.id, answer ?? null]);
    } catch (error) {
      return this.#fail(call, error);
    }
    call.observer?.succeed(answer);
    this.#end(call);
  }

  #fail(call: Call, error: unknown): void {
    call.observer?.fail(error);
    this.#socket.send(["error", call.id, ...this.#failure(call, error)]);
    this.#end(call);
  }

  #failure(call: Call, error: unknown): readonly unknown[] {
    const own = failureOf(error);
    if (own !== undefined) return own;
    const { signal } = call.controller;
    if (signal.aborted) return failureOf(signal.reason) ?? [];
    this.#host.logger.error("a control method failed", { method: call.method, error });
    return failureOf(new ControlInternalError(call.method)) ?? [];
  }

  #answer(call: Call, parameters: PlainValue): Promise<unknown> {
    const { method, verb } = call;
    const { signal } = call.controller;
    // It may have been cancelled while queued.
    signal.throwIfAborted();
    if (verb === undefined) {
      const answered = this.#handler(method)(parameters, { signal });
      if (!isStream(answered)) return answered;
      return rejectStream(method, answered);
    }
    if (verb === "watch" || verb === "snapshot") throw new ControlStreamingMethodError(method);
    const face = this.#host.face();
    if (verb !== "restore") return runUnary(face, verb, parameters, signal);
    this.#socket.send(["credit", call.id, streamWindow]);
    return face.restore(
      (call.upload as Inbox<Uint8Array>).take(() => this.#socket.send(["credit", call.id, 1])),
      { signal },
    );
  }

  #open(call: Call, parameters: PlainValue): AsyncIterable<PlainValue | ResourceWatchEvent> {
    const { method, verb } = call;
    const { signal } = call.controller;
    if (verb === "watch") return runWatch(this.#host.face(), parameters, signal);
    if (verb === "snapshot") return inPieces(this.#host.face().snapshot({ signal }));
    if (verb !== undefined) {
      const face = this.#host.face();
      if (verb === "restore") throw new ControlProtocolError("restore is not a streaming method");
      return once(runUnary(face, verb, parameters, signal));
    }
    const answered = this.#handler(method)(parameters, { signal });
    return isStream(answered) ? answered : once(answered);
  }

  #handler(method: string): ControlHandler {
    const { control } = this.#host;
    const handler = control.find(method);
    if (handler === undefined) throw new ControlUnknownMethodError(method, [...control.methods(), ...verbs.keys()]);
    return handler;
  }

  /** Pulls an item only once the caller has room for it. */
  async #stream(call: Call, items: AsyncIterable<unknown>): Promise<void> {
    const { signal } = call.controller;
    const window = call.window as SendWindow;
    const iterator = items[Symbol.asyncIterator]();
    // A race against one long-lived promise would keep every item until the stream ends.
    let interrupt: ((reason: unknown) => void) | undefined;
    signal.addEventListener("abort", () => interrupt?.(signal.reason), { once: true });
    try {
      for (let count = 1; ; count++) {
        if (window.isFull) await window.room();
        if (count % streamWindow === 0) await this.#streamSlices.admit();
        signal.throwIfAborted();
        const step = await new Promise<IteratorResult<unknown>>((resolve, reject) => {
          interrupt = reject;
          iterator.next().then(resolve, reject);
        });
        if (step.done === true) return;
        call.observer?.item(step.value);
        window.sent(this.#socket.send(["item", call.id, step.value]));
        if (this.#socket.isBlocked) await this.#socket.drained();
      }
    } finally {
      // Not awaited: an iterator that ignores the signal must not block the call.
      iterator.return?.().catch((error: unknown) => {
        this.#host.logger.debug("failed to close a control stream", { method: call.method, error });
      });
    }
  }
}

async function rejectStream(method: string, stream: AsyncIterable<unknown>): Promise<never> {
  await stream[Symbol.asyncIterator]().return?.();
  throw new ControlStreamingMethodError(method);
}

function isStream(answered: ReturnType<ControlHandler>): answered is AsyncIterable<PlainValue> {
  return Symbol.asyncIterator in answered;
}

async function* once(answer: Promise<unknown>): AsyncGenerator<PlainValue, void, undefined> {
  yield (await answer) as PlainValue;
}
