import { type ClientHttp2Session, type ClientHttp2Stream, connect, type IncomingHttpHeaders } from "node:http2";
import { createConnection } from "node:net";
import { unescape } from "node:querystring";

/** Kubelet's limits. */
const defaultTimeoutMs = 120_000;
const maxResponseBytes = 16 * 1024 * 1024;
/** A gRPC message follows a compression flag and its length. */
const prefixBytes = 5;

/** A message type, as protobufjs provides it. */
export interface GrpcMessageType {
  encode(message: object): { finish(): Uint8Array };
  decode(bytes: Uint8Array): object;
  toObject(message: object, options: object): object;
}

/** A method, and the bounds of one call. */
export interface GrpcCall {
  readonly service: string;
  readonly method: string;
  readonly request: GrpcMessageType;
  readonly response: GrpcMessageType;
  readonly metadata?: Readonly<Record<string, string>>;
  /** Default: two minutes. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

/** The server's answer: a value with the status 0, and a message with any other. */
export interface GrpcReply {
  readonly status: number;
  readonly message: string;
  readonly value?: object;
}

/** Encodes a message with its prefix. */
export function encodeGrpcFrame(type: GrpcMessageType, message: object): Buffer {
  const body = type.encode(message).finish();
  const frame = Buffer.concat([Buffer.alloc(prefixBytes), body]);
  frame.writeUInt32BE(body.length, 1);
  return frame;
}

/** Decodes a message with its prefix. Absent fields get their defaults, and 64-bit integers become numbers. */
export function decodeGrpcFrame(type: GrpcMessageType, frame: Uint8Array): object {
  return type.toObject(type.decode(frame.subarray(prefixBytes)), { longs: Number, defaults: true });
}

/** A connection to a Unix socket. Reconnects on the next call after it was lost. */
export class GrpcChannel implements Disposable {
  readonly #socket: string;
  #session: ClientHttp2Session | undefined;
  #isDisposed = false;

  constructor(socket: string) {
    this.#socket = socket;
  }

  /** Rejects if there is no answer. The server may have acted all the same. */
  async call(call: GrpcCall, request: object): Promise<GrpcReply> {
    const { headers, bytes } = await this.#exchange(encodeGrpcFrame(call.request, request), call).catch(
      (error: Error) => {
        throw error.cause instanceof Error ? error.cause : error;
      },
    );
    if (headers["grpc-status"] === undefined) throw new Error(`the connection closed during ${call.method}`);
    const status = Number(headers["grpc-status"]);
    const message = unescape(String(headers["grpc-message"] ?? ""));
    return status === 0 ? { status, message, value: decodeGrpcFrame(call.response, bytes) } : { status, message };
  }

  /** Yields the messages of a method that streams its answer, without a time limit. Throws unless the server ends it with the status 0. */
  async *stream(call: Omit<GrpcCall, "timeoutMs">, request: object): AsyncGenerator<object> {
    const headers: IncomingHttpHeaders = {};
    const stream = this.#request(call, headers).end(encodeGrpcFrame(call.request, request));
    let pending = Buffer.alloc(0);
    for await (const chunk of stream) {
      pending = Buffer.concat([pending, chunk as Buffer]);
      while (pending.length >= prefixBytes) {
        const end = prefixBytes + pending.readUInt32BE(1);
        if (end > maxResponseBytes) throw new Error(`${call.method} returned over ${maxResponseBytes} bytes`);
        if (pending.length < end) break;
        yield decodeGrpcFrame(call.response, pending.subarray(0, end));
        pending = pending.subarray(end);
      }
    }
    if (headers["grpc-status"] === undefined) throw new Error(`the connection closed during ${call.method}`);
    if (Number(headers["grpc-status"]) !== 0)
      throw new Error(`${call.method} failed: ${unescape(String(headers["grpc-message"] ?? ""))}`);
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#session?.destroy();
  }

  /** Collects the response's headers and trailers in `received`. */
  #request({ service, method, metadata, signal }: GrpcCall, received: IncomingHttpHeaders): ClientHttp2Stream {
    const stream = this.#connect().request(
      {
        ":method": "POST",
        ":path": `/${service}/${method}`,
        ...metadata,
        "content-type": "application/grpc",
        te: "trailers",
      },
      signal === undefined ? {} : { signal },
    );
    // An error without a body has its status in the headers instead of the trailers.
    stream.on("response", (headers) => Object.assign(received, headers));
    stream.on("trailers", (headers) => Object.assign(received, headers));
    return stream;
  }

  #exchange(frame: Buffer, call: GrpcCall): Promise<{ headers: IncomingHttpHeaders; bytes: Buffer }> {
    const { method, timeoutMs = defaultTimeoutMs } = call;
    return new Promise((resolve, reject) => {
      const headers: IncomingHttpHeaders = {};
      const stream = this.#request(call, headers);
      const timer = setTimeout(() => stream.destroy(new Error(`${method} timed out after ${timeoutMs} ms`)), timeoutMs);
      const chunks: Buffer[] = [];
      let length = 0;
      stream.on("data", (chunk: Buffer) => {
        chunks.push(chunk);
        length += chunk.length;
        if (length > maxResponseBytes) stream.destroy(new Error(`${method} returned over ${maxResponseBytes} bytes`));
      });
      stream.on("error", reject);
      stream.on("close", () => {
        clearTimeout(timer);
        resolve({ headers, bytes: Buffer.concat(chunks) });
      });
      stream.end(frame);
    });
  }

  #connect(): ClientHttp2Session {
    if (this.#isDisposed) throw new Error("the client is closed");
    if (this.#session === undefined || this.#session.closed || this.#session.destroyed) {
      this.#session = connect("http://localhost", { createConnection: () => createConnection(this.#socket) });
      // Every open stream receives the same error.
      this.#session.on("error", () => undefined);
    }
    return this.#session;
  }
}
