/** Calls between nodes: a request, items in both directions, and a result or an error. Each message begins with its kind. */
import { once } from "node:events";
import { PassThrough } from "node:stream";
import { type Duplex, FabricError, isFabricError } from "@revoada/fabric";
import { ignore, messageOf, whenAborted } from "@revoada/utils";
import { BackupError } from "./errors.ts";

const kinds = { bytes: 0, json: 1, end: 2, error: 3 } as const;

export interface Request {
  readonly verb: string;
  readonly order: unknown;
}

export interface Call {
  readonly signal: AbortSignal;
  /** Bytes for the callee. */
  readonly input?: AsyncIterable<Uint8Array>;
  /** Takes bytes or events from the callee. Bytes are valid until it resolves. */
  readonly emit?: (item: Uint8Array | object) => Promise<void>;
}

function encode(kind: number, value: unknown): Uint8Array {
  const payload = value instanceof Uint8Array ? value : Buffer.from(JSON.stringify(value ?? null));
  return Buffer.concat([Uint8Array.of(kind), payload]);
}

const decode = (message: Uint8Array): unknown => JSON.parse(new TextDecoder().decode(message.subarray(1)));

export async function callOver(stream: Duplex, request: Request, { signal, input, emit }: Call): Promise<unknown> {
  const stopListening = whenAborted(signal, () => stream.abort());
  let inputError: unknown;
  const send = async (): Promise<void> => {
    await stream.send(encode(kinds.json, request));
    for await (const chunk of input ?? []) await stream.send(encode(kinds.bytes, chunk));
    await stream.send(encode(kinds.end, null));
  };
  send().catch((error: unknown) => {
    inputError = error;
    stream.abort();
  });
  try {
    for await (const message of stream.receive({ reuse: true })) {
      if (message[0] === kinds.end) return decode(message) ?? undefined;
      if (message[0] === kinds.error) {
        const { code, text, retryable } = decode(message) as { code: string; text: string; retryable: boolean };
        throw new FabricError(code, text, { retryable });
      }
      await emit?.(message[0] === kinds.bytes ? message.subarray(1) : (decode(message) as object));
    }
    throw new BackupError("BACKUP_FAILED", "the node ended the call without an answer");
  } catch (error) {
    throw signal.reason ?? inputError ?? error;
  } finally {
    stopListening();
    stream.abort();
  }
}

/** Answers one call. Its signal aborts when the caller goes away. */
export async function answerOver(
  stream: Duplex,
  handle: (request: Request, call: Call) => Promise<unknown>,
): Promise<void> {
  const over = new AbortController();
  const { signal } = over;
  const input = new PassThrough({ signal }).on("error", () => undefined);
  const emit: Call["emit"] = (item) => stream.send(encode(item instanceof Uint8Array ? kinds.bytes : kinds.json, item));
  const answer = async (request: Request): Promise<Uint8Array> => {
    try {
      return encode(kinds.end, await handle(request, { signal, input, emit }));
    } catch (error) {
      const { code = "BACKUP_FAILED", retryable = false } = isFabricError(error) ? error : {};
      return encode(kinds.error, { code, retryable, text: messageOf(error) });
    } finally {
      over.abort();
    }
  };
  let answered: Promise<void> | undefined;
  try {
    for await (const message of stream.receive()) {
      if (answered === undefined)
        answered = answer(decode(message) as Request).then((last) =>
          stream.send(last).catch(ignore("the client has gone")),
        );
      else if (message[0] === kinds.end) input.end();
      else if (!signal.aborted && !input.write(message.subarray(1)))
        await once(input, "drain", { signal }).catch(ignore("the call was aborted"));
    }
  } catch {
    // The caller breaks the stream off, also once it has its answer.
  } finally {
    over.abort();
    await answered;
  }
}
