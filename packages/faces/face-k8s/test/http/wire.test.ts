import { Duplex } from "node:stream";
import { expect, test } from "vitest";
import { socketWire } from "../../src/stream/wire.ts";

function client(...chunks: readonly (string | null)[]): Duplex {
  const socket = new Duplex({ read: () => undefined, write: (_chunk, _encoding, done) => done() });
  for (const chunk of chunks) socket.push(chunk);
  return socket;
}

test("a client that has ended its input can still be written to", async () => {
  const wire = socketWire(client("input", null), new Uint8Array());
  expect(await Array.fromAsync(wire.read(), String)).toEqual(["input"]);
  await expect(wire.write(Buffer.from("output"))).resolves.toBeUndefined();
});

test("a reader that gives up closes the connection", async () => {
  const socket = client("input");
  for await (const _chunk of socketWire(socket, new Uint8Array()).read()) break;
  expect(socket.destroyed).toBe(true);
});
