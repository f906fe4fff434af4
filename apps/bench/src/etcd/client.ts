import { readFileSync } from "node:fs";
import { connect, constants, type ClientHttp2Session } from "node:http2";
import { bytesOf, decodeMessage, encodeMessage, integerOf, type Field, type Fields } from "./protobuf.ts";

/** The status that a member reports. */
export interface EtcdStatus {
  readonly memberId: bigint;
  readonly leaderId: bigint;
  readonly version: string;
  readonly term: number;
}

/** The paths of a client's PEM files. */
export interface ClientFiles {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** How a client connects. */
export interface ClientOptions {
  /** Several connections keep one window or lock from blocking all callers. Default: 1. */
  readonly connections?: number;
  /** Of each call. Default: 30 s. */
  readonly timeoutMs?: number;
  /** Default: plain HTTP. */
  readonly tls?: ClientFiles | undefined;
}

/** Flow-control window, large enough never to delay a response. */
const windowBytes = 4 * 2 ** 20;
/** gRPC message prefix: a compression flag byte and the length. */
const prefixBytes = 5;

/** Wraps bytes in a gRPC frame: <https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md>. */
function frameOf(message: Uint8Array): Buffer {
  const frame = Buffer.alloc(prefixBytes + message.length);
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, prefixBytes);
  return frame;
}

/** A message of the fields 1 and 2. */
function pairOf(first: Field[1], second: Field[1]): Buffer {
  return encodeMessage([
    [1, first],
    [2, second],
  ]);
}

function messageIn(frame: Buffer): Fields {
  if (frame.length < prefixBytes || frame[0] !== 0 || frame.readUInt32BE(1) !== frame.length - prefixBytes)
    throw new Error(`an answer of ${frame.length} bytes is not one message`);
  return decodeMessage(frame.subarray(prefixBytes));
}

/**
 * The measured subset of etcd's v3 API, with the field numbers of `rpc.proto`. Uses HTTP/2
 * directly, because the common gRPC client needs more than twice the CPU time per call and competes with the members on
 * the same host.
 */
export class EtcdClient implements Disposable {
  readonly #address: string;
  readonly #timeoutMs: number;
  readonly #tls: Readonly<Record<keyof ClientFiles, Buffer>> | undefined;
  /** Each caller always uses the same connection. */
  readonly #sessions: (ClientHttp2Session | undefined)[];

  /** `address` is a host and port. */
  constructor(address: string, { connections = 1, timeoutMs = 30_000, tls }: ClientOptions = {}) {
    this.#tls = tls && { ca: readFileSync(tls.ca), cert: readFileSync(tls.cert), key: readFileSync(tls.key) };
    this.#address = address;
    this.#timeoutMs = timeoutMs;
    this.#sessions = Array.from({ length: connections }, () => undefined);
  }

  /** Resolves once the write is committed. */
  async put(key: Uint8Array, value: Uint8Array, caller = 0): Promise<void> {
    await this.#call("/etcdserverpb.KV/Put", pairOf(key, value), caller);
  }

  /** Puts the keys in one transaction. */
  async putAll(keys: readonly Uint8Array[], value: Uint8Array): Promise<void> {
    const operations = keys.map((key) => encodeMessage([[2, pairOf(key, value)]]));
    await this.#call("/etcdserverpb.KV/Txn", encodeMessage(operations.map((operation) => [2, operation])), 0);
  }

  async deleteRange(
    key: Uint8Array,
    end: Uint8Array,
  ): Promise<{ readonly deleted: number; readonly revision: bigint }> {
    const answer = await this.#call("/etcdserverpb.KV/DeleteRange", pairOf(key, end), 0);
    return { deleted: Number(integerOf(answer, 2)), revision: integerOf(decodeMessage(bytesOf(answer, 1)), 3) };
  }

  /** Resolves once the history is physically removed. */
  async compact(revision: bigint): Promise<void> {
    await this.#call("/etcdserverpb.KV/Compact", pairOf(revision, true), 0);
  }

  /** Reads one key, linearizably, as is etcd's default. */
  async get(key: Uint8Array, caller = 0): Promise<Uint8Array | undefined> {
    const answer = await this.#call("/etcdserverpb.KV/Range", encodeMessage([[1, key]]), caller);
    const pair = bytesOf(answer, 2);
    return pair.length === 0 ? undefined : bytesOf(decodeMessage(pair), 5);
  }

  async status(): Promise<EtcdStatus> {
    const answer = await this.#call("/etcdserverpb.Maintenance/Status", encodeMessage([]), 0);
    return {
      memberId: integerOf(decodeMessage(bytesOf(answer, 1)), 2),
      leaderId: integerOf(answer, 4),
      term: Number(integerOf(answer, 6)),
      version: new TextDecoder().decode(bytesOf(answer, 2)),
    };
  }

  /** Returns a caller's connection, reconnecting if it has closed. */
  #session(caller: number): ClientHttp2Session {
    const at = caller % this.#sessions.length;
    const standing = this.#sessions[at];
    if (standing !== undefined && !standing.closed && !standing.destroyed) return standing;
    const session = connect(`${this.#tls === undefined ? "http" : "https"}://${this.#address}`, {
      ...this.#tls,
      settings: { enablePush: false, initialWindowSize: windowBytes },
    });
    session.once("connect", () => session.setLocalWindowSize(windowBytes));
    // Each call reports the error itself.
    session.on("error", () => {});
    this.#sessions[at] = session;
    return session;
  }

  async #call(path: string, request: Uint8Array, caller: number): Promise<Fields> {
    return messageIn(await this.#exchange(path, frameOf(request), caller));
  }

  #exchange(path: string, frame: Uint8Array, caller: number): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const stream = this.#session(caller).request({
        ":method": "POST",
        ":path": path,
        te: "trailers",
        "content-type": "application/grpc",
      });
      const parts: Buffer[] = [];
      let status: unknown;
      let said: unknown;
      const note = (headers: Readonly<Record<string, unknown>>): void => {
        status ??= headers["grpc-status"];
        said ??= headers["grpc-message"];
      };
      stream.setTimeout(this.#timeoutMs, () => stream.close(constants.NGHTTP2_CANCEL));
      stream.on("response", note);
      stream.on("trailers", note);
      stream.on("data", (part: Buffer) => parts.push(part));
      stream.on("error", reject);
      stream.on("close", () => {
        if (status === "0") resolve(Buffer.concat(parts));
        else reject(new Error(`etcd answered ${String(status)} to ${path}: ${String(said)}`));
      });
      stream.end(frame);
    });
  }

  [Symbol.dispose](): void {
    for (const session of this.#sessions) session?.destroy();
  }
}
