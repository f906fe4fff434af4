import { Readable } from "node:stream";
import {
  controlFrame,
  dataFrames,
  finFrame,
  frameTypes,
  readFrames,
  SpdyHeaderCodec,
  storedHeaders,
} from "@revoada/utils/spdy";
import { expect, test } from "vitest";

test("frames are read whole, however the connection cuts them", async () => {
  const frames = [controlFrame(frameTypes.ping, Buffer.alloc(4)), ...dataFrames(3, Buffer.alloc(40_000)), finFrame(3)];
  const bytes = Buffer.concat(frames);
  const chunks = [bytes.subarray(0, 5), bytes.subarray(5, 30), bytes.subarray(30)];
  const read = await Array.fromAsync(readFrames(Readable.from(chunks)));
  expect(read.map(({ type, streamId, flags, payload }) => [type, streamId, flags, payload.length])).toEqual([
    [6, 0, 0, 4],
    [0, 3, 0, 32_768],
    [0, 3, 0, 7232],
    [0, 3, 1, 0],
  ]);
  await expect(Array.fromAsync(readFrames(Readable.from(chunks), 1000))).rejects.toThrow("too long");
});

test("stored headers form one zlib stream, which a server can read", async () => {
  using codec = new SpdyHeaderCodec();
  for (const type of ["error", "stdin"]) {
    const headers = new Map([["streamtype", type]]);
    expect(await codec.decode(storedHeaders(headers, type === "error"))).toEqual(headers);
  }
});
