import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { socketWire } from "../../src/stream/wire.ts";

const chunk = new Uint8Array(100);

test("writes that wait for a slow client leave no listeners behind", async () => {
  const socket = new PassThrough({ highWaterMark: 1 }).resume();
  const wire = socketWire(socket, new Uint8Array(0));
  const listeners = () => ["drain", "close", "error"].map((event) => socket.listenerCount(event));
  const before = listeners();
  for (let count = 0; count < 5; count++) {
    socket.cork();
    const written = wire.write(chunk);
    socket.uncork();
    await written;
  }
  expect(listeners()).toEqual(before);
});

test("a write that waits rejects when the client disconnects", async () => {
  const socket = new PassThrough({ highWaterMark: 1 });
  const written = socketWire(socket, new Uint8Array(0)).write(chunk);
  socket.destroy();
  await expect(written).rejects.toThrow("the connection is closed");
});
