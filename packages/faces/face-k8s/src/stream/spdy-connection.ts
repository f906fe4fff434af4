import { uint32Bytes } from "@revoada/utils";
import {
  controlFrame,
  dataFrames,
  finFlag,
  finFrame,
  frameTypes,
  readFrames,
  type SpdyFrame,
  SpdyHeaderCodec,
  type SpdyHeaders,
} from "@revoada/utils/spdy";
import { ByteQueue } from "./byte-queue.ts";
import type { Wire } from "./wire.ts";

/** One stream of a connection, opened by the client. */
export interface SpdyStream {
  readonly headers: SpdyHeaders;
  read(): AsyncIterable<Uint8Array>;
  write(bytes: Uint8Array): Promise<void>;
  /** Half-closes the stream. */
  end(): Promise<void>;
}

const maxFrameBytes = 1024 * 1024;
const maxStreams = 1000;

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
      for await (const frame of readFrames(this.#wire.read(), maxFrameBytes))
        if (!(await this.#take(frame, headers))) break;
    } finally {
      for (const queue of this.#incoming.values()) queue.end();
    }
  }

  /** Resolves with false at the end of the connection. */
  async #take({ type, streamId, flags, payload }: SpdyFrame, headers: SpdyHeaderCodec): Promise<boolean> {
    switch (type) {
      case frameTypes.data: {
        const queue = this.#incoming.get(streamId);
        await queue?.push(payload);
        if ((flags & finFlag) !== 0) queue?.end();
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
    if ((flags & finFlag) !== 0) queue.end();
    this.#incoming.set(id, queue);
    const reply = Buffer.concat([uint32Bytes(id), await codec.encode(new Map())]);
    await this.#wire.write(controlFrame(frameTypes.synReply, reply));
    this.#onStream({
      headers,
      read: () => queue.read(),
      write: async (bytes) => {
        for (const frame of dataFrames(id, bytes)) await this.#wire.write(frame);
      },
      end: async () => {
        this.#incoming.delete(id);
        await this.#wire.write(finFrame(id));
      },
    });
  }
}
