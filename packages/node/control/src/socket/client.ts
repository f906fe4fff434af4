import { type Clock, parseRevision, type PlainValue } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { parseAnswer } from "../wire/answer.ts";
import {
  type FaceVerbs,
  inPieces,
  parseChunk,
  parseWatchEvent,
  unaryVerbNames,
  unaryVerbs,
  watchParameters,
} from "../wire/verbs.ts";
import { type CallOptions, connectControl, type ControlConnection } from "./connection.ts";
import { verbPrefix } from "./registry.ts";
import { watchWindow } from "./send-window.ts";

export interface ControlClientOptions {
  /** Aborts the connection attempt. */
  readonly signal?: AbortSignal;
  /** Default timeout of a call: 60,000 ms. Streams and restores have none. */
  readonly timeoutMs?: number;
  /** Default: the system clock. */
  readonly clock?: Clock;
}

/**
 * A client of a node's control socket. Calls and streams are multiplexed on one connection.
 *
 * Errors keep the node's code. If the connection ends or times out, reads and methods reject with `CONTROL_CLOSED` or
 * `CONTROL_TIMEOUT`, and writes with `RAFT_OUTCOME_UNKNOWN`.
 */
export interface ControlClient extends FaceVerbs, AsyncDisposable {
  call(method: string, parameters?: PlainValue, options?: CallOptions): Promise<PlainValue>;
  /** Sends the request at the first iteration. Leaving the loop or aborting the signal cancels it. */
  stream(
    method: string,
    parameters?: PlainValue,
    options?: { readonly signal?: AbortSignal },
  ): AsyncIterable<PlainValue>;
  close(): Promise<void>;
}

const defaultTimeoutMs = 60_000;
const methods = new Map(unaryVerbNames.map((verb) => [verb, `${verbPrefix}${verb}`]));

/**
 * Connects to the node that serves a control socket. Rejects with `CONTROL_UNREACHABLE` where none does.
 *
 * @example
 * ```ts
 * await using node = await controlClient("/var/lib/revoada/control.sock");
 * const { items } = await node.list({ kind: "Machine" });
 * ```
 */
export async function controlClient(path: string, options: ControlClientOptions = {}): Promise<ControlClient> {
  const { timeoutMs = defaultTimeoutMs, clock = systemClock() } = options;
  const connection = await connectControl(path, clock, options.signal);
  const close = (): Promise<void> => connection.close();
  return {
    ...verbsOver(connection, timeoutMs),
    async call(method, parameters = null, callOptions = {}) {
      return (await connection.call(method, parameters, { timeoutMs, ...callOptions })) as PlainValue;
    },
    stream: (method, parameters = null, { signal } = {}) =>
      connection.stream(method, parameters, signal) as AsyncIterable<PlainValue>,
    close,
    [Symbol.asyncDispose]: close,
  };
}

function verbsOver(connection: ControlConnection, timeoutMs: number): FaceVerbs {
  return {
    ...unaryVerbs((verb, parameters, signal) =>
      connection.call(
        methods.get(verb) as string,
        parameters,
        signal === undefined ? { timeoutMs } : { timeoutMs, signal },
      ),
    ),
    async *watch(selector, { signal, ...options }) {
      try {
        const items = connection.stream(`${verbPrefix}watch`, watchParameters(selector, options), signal, watchWindow);
        for await (const item of items) {
          yield parseAnswer("watch", () => parseWatchEvent(item));
        }
      } catch (error) {
        // An abort by the consumer ends the watch without an error.
        if (!signal.aborted) throw error;
      }
    },
    async *snapshot({ signal } = {}) {
      for await (const item of connection.stream(`${verbPrefix}snapshot`, {}, signal))
        yield parseAnswer("snapshot", () => parseChunk(item));
    },
    async restore(chunks, { signal } = {}) {
      const answer = await connection.upload(`${verbPrefix}restore`, inPieces(chunks), signal);
      return parseAnswer("restore", () => parseRevision(answer));
    },
  };
}
