import { request } from "node:http";
import type { Socket } from "node:net";
import { uint32Bytes } from "@revoada/utils";
import {
  controlFrame,
  dataFrames,
  finFlag,
  finFrame,
  frameTypes,
  readFrames,
  type SpdyFrame,
  storedHeaders,
} from "@revoada/utils/spdy";

const handshakeTimeoutMs = 30_000;

/** Receives the data of one stream. The connection reads on once the promise resolves. */
type Receiver = (bytes: Buffer) => Promise<void> | void;

export interface SpdyStream {
  /** An empty buffer closes the sending half. */
  write(bytes: Uint8Array): Promise<void>;
  /** Resolves when the server has closed its half, or the connection is gone. */
  readonly ended: Promise<void>;
}

/**
 * The part of a SPDY/3.1 client that a runtime's streaming server needs. Its WebSocket protocol is no alternative: up to v4 it cannot signal the end of
 * standard input.
 *
 * Headers are sent uncompressed and those of replies are skipped, so no zlib dictionary is needed. The server has no flow control but that of TCP.
 */
export class SpdyClient {
  readonly #socket: Socket;
  readonly #streams = new Map<number, { receive: Receiver; accept: () => void; end: () => void }>();

  private constructor(socket: Socket, head: Buffer) {
    this.#socket = socket.setNoDelay();
    if (head.length > 0) socket.unshift(head);
    void this.#read();
  }

  static connect(url: string, protocol: string): Promise<SpdyClient> {
    return new Promise((resolve, reject) => {
      const headers = { connection: "Upgrade", upgrade: "SPDY/3.1", "x-stream-protocol-version": protocol };
      const upgrade = request(url, { method: "POST", headers, agent: false, timeout: handshakeTimeoutMs });
      upgrade.on("upgrade", (_response, socket, head) => resolve(new SpdyClient(socket.setTimeout(0), head)));
      upgrade.on("response", ({ statusCode }) => upgrade.destroy(new Error(`streaming server answered ${statusCode}`)));
      upgrade.on("timeout", () => upgrade.destroy(new Error("streaming server timed out")));
      upgrade.on("error", reject).end();
    });
  }

  open(headers: Readonly<Record<string, string>>, receive: Receiver = () => undefined): SpdyStream {
    const id = 2 * this.#streams.size + 1;
    const accepted = Promise.withResolvers<void>();
    const ended = Promise.withResolvers<void>();
    this.#streams.set(id, { receive, accept: accepted.resolve, end: ended.resolve });
    const block = storedHeaders(new Map(Object.entries(headers)), id === 1);
    // After the id: no associated stream, priority or slot.
    void this.#send(controlFrame(frameTypes.synStream, Buffer.concat([uint32Bytes(id), Buffer.alloc(6), block])));
    // The server drops data that arrives before its reply.
    const writable = Promise.race([accepted.promise, ended.promise]);
    return {
      ended: ended.promise,
      write: async (bytes) => {
        await writable;
        if (bytes.length === 0) await this.#send(finFrame(id));
        for (const frame of dataFrames(id, bytes)) await this.#send(frame);
      },
    };
  }

  close(): void {
    this.#socket.destroy();
  }

  #send(frame: Buffer): Promise<void> {
    return new Promise((resolve) => void this.#socket.write(frame, () => resolve()));
  }

  async #read(): Promise<void> {
    try {
      for await (const frame of readFrames(this.#socket)) await this.#dispatch(frame);
    } catch {
      // A broken connection ends its streams like a closed one; callers notice the missing status.
    }
    for (const stream of this.#streams.values()) stream.end();
  }

  async #dispatch({ type, streamId, flags, payload }: SpdyFrame): Promise<void> {
    if (type === frameTypes.synReply) this.#streams.get(payload.readUInt32BE(0))?.accept();
    if (type === frameTypes.reset) this.#streams.get(payload.readUInt32BE(0))?.end();
    if (type !== frameTypes.data) return;
    const stream = this.#streams.get(streamId);
    if (payload.length > 0) await stream?.receive(payload);
    if ((flags & finFlag) !== 0) stream?.end();
  }
}
