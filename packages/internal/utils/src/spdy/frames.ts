/** The types of control frames (draft 3, §2.6), and 0 for a data frame. */
export const frameTypes = { data: 0, synStream: 1, synReply: 2, reset: 3, ping: 6, goAway: 7 } as const;

/** Marks the sender's last frame on a stream. */
export const finFlag = 1;

const headBytes = 8;
/** The control bit and protocol version 3. */
const controlPrefix = 0x8003_0000;
const maxDataBytes = 32 * 1024;

/** A control frame or a data frame. */
export interface SpdyFrame {
  /** One of {@link frameTypes}, or a type that Kubernetes does not need. */
  readonly type: number;
  /** 0 for a control frame, whose payload names its stream. */
  readonly streamId: number;
  readonly flags: number;
  readonly payload: Buffer;
}

/** Splits the bytes of a connection into frames. Throws for a payload of more than `maxBytes`. */
export async function* readFrames(
  chunks: AsyncIterable<Uint8Array>,
  maxBytes: number = Infinity,
): AsyncGenerator<SpdyFrame, void, undefined> {
  let rest = Buffer.alloc(0);
  for await (const chunk of chunks) {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= headBytes) {
      const length = rest.readUIntBE(5, 3);
      if (length > maxBytes) throw new Error(`a frame of ${length} bytes is too long`);
      if (rest.length < headBytes + length) break;
      const isControl = (rest[0] as number) >= 0x80;
      yield {
        type: isControl ? rest.readUInt16BE(2) : frameTypes.data,
        streamId: isControl ? 0 : rest.readUInt32BE(0),
        flags: rest[4] as number,
        payload: rest.subarray(headBytes, headBytes + length),
      };
      rest = rest.subarray(headBytes + length);
    }
  }
}

function frame(firstWord: number, flags: number, payload: Uint8Array): Buffer {
  const head = Buffer.alloc(headBytes);
  head.writeUInt32BE(firstWord, 0);
  head.writeUInt32BE(payload.length, 4);
  head[4] = flags;
  return Buffer.concat([head, payload]);
}

/** Encodes a control frame without flags. */
export function controlFrame(type: number, payload: Uint8Array): Buffer {
  return frame(controlPrefix + type, 0, payload);
}

/** Encodes bytes of a stream, in as many frames as they need. */
export function* dataFrames(streamId: number, bytes: Uint8Array): Generator<Buffer, void, undefined> {
  for (let at = 0; at < bytes.length; at += maxDataBytes)
    yield frame(streamId, 0, bytes.subarray(at, at + maxDataBytes));
}

/** Encodes the empty frame that closes the sender's half of a stream. */
export function finFrame(streamId: number): Buffer {
  return frame(streamId, finFlag, new Uint8Array(0));
}
