import { request } from "node:http";
import type { Socket } from "node:net";
import { uint32Bytes } from "@revoada/utils";

const headerBytes = 8;
/** The control bit and protocol version 3. */
const controlPrefix = 0x8003;
const frameType = { synStream: 1, synReply: 2, reset: 3 } as const;
const finFlag = 1;
const maxDataBytes = 64 * 1024;
const handshakeTimeoutMs = 30_000;
const zlibHeader = Buffer.from([0x78, 0x01]);

/** Receives the data of one stream. The connection reads on once the promise resolves. */
type Receiver = (bytes: Buffer) => Promise<void> | void;

export interface SpdyStream {
  /** An empty buffer closes the sending half. */
  write(bytes: Uint8Array): Promise<void>;
  /** Resolves when the server has closed its half, or the connection is gone. */
  readonly ended: Promise<void>;
}

/** A stored deflate block (RFC 1951, 3.2.4). */
function storedBlock(bytes: Buffer): Buffer {
  const head = Buffer.alloc(5);
  head.writeUInt16LE(bytes.length, 1);
  head.writeUInt16LE(~bytes.length & 0xffff, 3);
  return Buffer.concat([head, bytes]);
}

function headerBlock(headers: Readonly<Record<string, string>>): Buffer {
  const entries = Object.entries(headers);
  const texts = entries.flat().flatMap((text) => [uint32Bytes(text.length), Buffer.from(text, "latin1")]);
  // The empty block is a sync flush, without which the server waits for more.
  return Buffer.concat([Buffer.concat([uint32Bytes(entries.length), ...texts]), Buffer.alloc(0)].map(storedBlock));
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
    void this.#read(head);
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
    // After the id: no associated stream, priority or slot. All header blocks form one zlib stream.
    const body = Buffer.concat([
      uint32Bytes(id),
      Buffer.alloc(6),
      ...(id === 1 ? [zlibHeader] : []),
      headerBlock(headers),
    ]);
    void this.#send(controlPrefix * 2 ** 16 + frameType.synStream, 0, body);
    // The server drops data that arrives before its reply.
    const writable = Promise.race([accepted.promise, ended.promise]);
    return {
      ended: ended.promise,
      write: async (bytes) => {
        await writable;
        if (bytes.length === 0) await this.#send(id, finFlag, bytes);
        for (let at = 0; at < bytes.length; at += maxDataBytes)
          await this.#send(id, 0, bytes.subarray(at, at + maxDataBytes));
      },
    };
  }

  close(): void {
    this.#socket.destroy();
  }

  #send(firstWord: number, flags: number, body: Uint8Array): Promise<void> {
    const frame = Buffer.concat([uint32Bytes(firstWord), uint32Bytes(flags * 2 ** 24 + body.length), body]);
    return new Promise((resolve) => void this.#socket.write(frame, () => resolve()));
  }

  async #read(head: Buffer): Promise<void> {
    let pending = head;
    try {
      for await (const chunk of this.#socket) {
        pending = Buffer.concat([pending, chunk as Buffer]);
        while (pending.length >= headerBytes) {
          const length = headerBytes + pending.readUIntBE(5, 3);
          if (pending.length < length) break;
          await this.#dispatch(pending.subarray(0, length));
          pending = pending.subarray(length);
        }
      }
    } catch {
      // A broken connection ends its streams like a closed one; callers notice the missing status.
    }
    for (const stream of this.#streams.values()) stream.end();
  }

  async #dispatch(frame: Buffer): Promise<void> {
    if (frame.readUInt16BE(0) === controlPrefix) {
      const type = frame.readUInt16BE(2);
      const stream = this.#streams.get(frame.readUInt32BE(headerBytes));
      if (type === frameType.synReply) stream?.accept();
      if (type === frameType.reset) stream?.end();
      return;
    }
    const stream = this.#streams.get(frame.readUInt32BE(0));
    if (frame.length > headerBytes) await stream?.receive(frame.subarray(headerBytes));
    if ((frame.readUInt8(4) & finFlag) !== 0) stream?.end();
  }
}
