import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { forwardTo } from "../src/runtime/port-forward.ts";

test("a server that has ended its answer still gets the client's data", async () => {
  const server = createServer({ allowHalfOpen: true }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const accepted = once(server, "connection") as Promise<[Socket]>;
  await using stream = await forwardTo(["127.0.0.1"], (server.address() as AddressInfo).port);
  const [socket] = await accepted;
  const upload = text(socket.end("hi"));
  expect(await Array.fromAsync(stream.receive(), ({ bytes }) => String(bytes))).toEqual(["hi"]);
  for (const part of ["upload", ""]) await stream.send({ channel: "stdin", bytes: Buffer.from(part) });
  expect(await upload).toBe("upload");
});
