import { uint32Bytes } from "@revoada/utils";
import { ByteQueue } from "./byte-queue.ts";
import { SpdyHeaderCodec, type SpdyHeaders } from "./spdy-headers.ts";
import type { Wire } from "./wire.ts";

/** One stream of a connection, opened by the client. */
export interface SpdyStream {
  readonly headers: SpdyHeaders;
  read(): AsyncIterable<Uint8Array>;
  write(bytes: Uint8Array): Promise<void>;
  /** Half-closes the stream. */
  end(): Promise<void>;
}

const frameTypes = { synStream: 1, synReply: 2, reset: 3, ping: 6, goAway: 7 } as const;
const finished = 1;
const maxFrameBytes = 1024 * 1024;
const maxStreams = 1000;
const maxDataBytes = 32 * 1024;

interface Frame {
  /** 0 for data. */
  readonly type: number;
  readonly streamId: number;
  readonly flags: number;
  readonly payload: Buffer;
}

async function* framesOf(wire: Wire): AsyncGenerator<Frame, void, undefined> {
  let rest = Buffer.alloc(0);
  for await (const chunk of wire.read()) {
    rest = rest.length === 0 ? Buffer.from(chunk) : Buffer.concat([rest, chunk]);
    while (rest.length >= 8) {
      const length = rest.readUIntBE(5, 3);
      if (length > maxFrameBytes) throw new Error(`a frame of ${length} bytes is too long`);
      if (rest.length < 8 + length) break;
      const isControl = (rest[0] as number) >= 0x80;
      yield {
        type: isControl ? rest.readUInt16BE(2) : 0,
        streamId: isControl ? 0 : rest.readUInt32BE(0),
        flags: rest[4] as number,
        payload: rest.subarray(8, 8 + length),
      };
      rest = rest.subarray(8 + length);
    }
  }
}

function frameHead(first: number, flags: number, length: number): Buffer {
  const head = Buffer.alloc(8);
  head.writeUInt32BE(first >>> 0, 0);
  head.writeUInt32BE(length, 4);
  head[4] = flags;
  return head;
}

function controlFrame(type: number, payload: Buffer): Buffer {
  return Buffer.concat([frameHead(0x80030000 + type, 0, payload.length), payload]);
}

/** The subset of a SPDY/3.1 server that Kubernetes clients use: client-initiated streams, no flow control. */
export class SpdyConnection {
  readonly #wire: Wire;
  readonly #onStream: (stream: SpdyStream) => void;
  readonly #incoming = new Map<number, ByteQueue>();

  constructor(wire: Wire, onStream: (stream: SpdyStream) => void) {
    this.#wire = wire;
    this.#onStream = onStream;
  }

  /** Resolves when the client has closed the connection. */
  async run(): Promise<void> {
    using headers = new SpdyHeaderCodec();
    try {
      for await (const frame of framesOf(this.#wire)) if (!(await this.#take(frame, headers))) break;
    } finally {
      for (const queue of this.#incoming.values()) queue.end();
    }
  }

  /** Resolves with false at the end of the connection. */
  async #take({ type, streamId, flags, payload }: Frame, headers: SpdyHeaderCodec): Promise<boolean> {
    switch (type) {
      case 0: {
        const queue = this.#incoming.get(streamId);
        await queue?.push(payload);
        if ((flags & finished) !== 0) queue?.end();
        return true;
      }
      case frameTypes.synStream:
        await this.#open(payload, flags, headers);
        return true;
      case frameTypes.reset:
        this.#incoming.get(payload.readUInt32BE(0))?.end();
        this.#incoming.delete(payload.readUInt32BE(0));
        return true;
      case frameTypes.ping:
        await this.#wire.write(controlFrame(frameTypes.ping, payload));
        return true;
      default:
        return type !== frameTypes.goAway;
    }
  }

  async #open(payload: Buffer, flags: number, codec: SpdyHeaderCodec): Promise<void> {
    const id = payload.readUInt32BE(0) & 0x7fffffff;
    const headers = await codec.decode(payload.subarray(10));
    if (this.#incoming.size >= maxStreams) throw new Error(`more than ${maxStreams} streams are open`);
    const queue = new ByteQueue();
    if ((flags & finished) !== 0) queue.end();
    this.#incoming.set(id, queue);
    const reply = Buffer.concat([uint32Bytes(id), await codec.encode(new Map())]);
    await this.#wire.write(controlFrame(frameTypes.synReply, reply));
    this.#onStream({
      headers,
      read: () => queue.read(),
      write: async (bytes) => {
        for (let offset = 0; offset < bytes.length; offset += maxDataBytes) {
          const part = bytes.subarray(offset, offset + maxDataBytes);
          await this.#wire.write(Buffer.concat([frameHead(id, 0, part.length), part]));
        }
      },
      end: async () => {
        this.#incoming.delete(id);
        await this.#wire.write(frameHead(id, finished, 0));
      },
    });
  }
}
