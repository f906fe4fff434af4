/**
 * Plugins built with older versions of gRPC for Go send the path of the socket as `:authority`. Kubelet accepts that, but Node's HTTP/2 server
 * resets the stream, and has no option against it. The registration socket has a single method, so its headers can be replaced unread.
 */
import type { Socket } from "node:net";
import { Duplex, Readable } from "node:stream";

/** Of RFC 9113: the client's preface (3.4), the frame header (4.1), and the default limit of a payload (4.2). */
const prefaceBytes = 24;
const frameHeaderBytes = 9;
const maxPayloadBytes = 16_384;
const frameType = { headers: 1, continuation: 9 } as const;
const flag = { endStream: 1, endHeaders: 4 } as const;

/** Literals without indexing (RFC 7541, 6.2.2), which leave the server's table of headers empty. Each text must be under 127 bytes. */
function headerBlock(path: string): Buffer {
  const headers = { ":method": "POST", ":scheme": "http", ":authority": "localhost", ":path": path };
  const literal = (text: string): readonly number[] => [text.length, ...Buffer.from(text)];
  return Buffer.from(Object.entries(headers).flatMap(([name, value]) => [0, ...literal(name), ...literal(value)]));
}

function withBlock(frame: Buffer, block: Buffer): Buffer {
  const replaced = Buffer.concat([frame.subarray(0, frameHeaderBytes), block]);
  replaced.writeUIntBE(block.length, 0, 3);
  replaced.writeUInt8((frame.readUInt8(4) & flag.endStream) | flag.endHeaders, 4);
  return replaced;
}

async function* replaceHeaders(socket: Socket, block: Buffer): AsyncGenerator<Buffer> {
  let pending = Buffer.alloc(0);
  let hasPreface = false;
  for await (const chunk of socket) {
    pending = Buffer.concat([pending, chunk as Buffer]);
    if (!hasPreface && pending.length >= prefaceBytes) {
      hasPreface = true;
      yield pending.subarray(0, prefaceBytes);
      pending = pending.subarray(prefaceBytes);
    }
    if (!hasPreface) continue;
    while (pending.length >= frameHeaderBytes) {
      const payloadBytes = pending.readUIntBE(0, 3);
      if (payloadBytes > maxPayloadBytes) throw new Error(`a frame has ${payloadBytes} bytes`);
      if (pending.length < frameHeaderBytes + payloadBytes) break;
      const frame = pending.subarray(0, frameHeaderBytes + payloadBytes);
      pending = pending.subarray(frame.length);
      const type = frame.readUInt8(3);
      if (type !== frameType.continuation) yield type === frameType.headers ? withBlock(frame, block) : frame;
    }
  }
}

/** The connection as a server should see it: every request is one for `path`. */
export function withFixedHeaders(socket: Socket, path: string): Duplex {
  const readable = Readable.from(replaceHeaders(socket, headerBlock(path)), { objectMode: false });
  // @ts-expect-error Node takes a pair of its own streams too, but its types name only those of the web.
  return Duplex.from({ readable, writable: socket });
}
