import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FramedSocket } from "@revoada/control/internal";
import { silentLogger } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { controlClient, controlRegistry, controlServer } from "@revoada/face-pure-raft";
import { expect, onTestFinished, test, vi } from "vitest";
import { startedFace } from "./support/fixtures.ts";

const mebibyte = 1_048_576;

/** A server whose timeouts never fire. Its method `bytes` answers with the given number of bytes. */
async function startServer() {
  const directory = await mkdtemp(join(tmpdir(), "rvd-"));
  const path = join(directory, "control.sock");
  const { face } = await startedFace();
  const control = controlRegistry();
  const bytes = vi.fn(async (length: unknown) => new Uint8Array(length as number));
  control.register("bytes", bytes);
  const clock = { ...systemClock(), schedule: () => () => {} };
  const server = await controlServer({ path, face: () => face, control, clock, logger: silentLogger });
  const client = await controlClient(path);
  onTestFinished(async () => {
    await client.close();
    await server.shutdown();
    await rm(directory, { recursive: true });
  });
  /** Lets the server serve all other connections that are ready. */
  const roundTrips = async (): Promise<void> => {
    for (let count = 0; count < 20; count++) await client.list({});
  };
  return { path, face, server, client, bytes, roundTrips };
}

/** A client that does not read until its socket is resumed. */
function suspendedClient(path: string): { socket: Socket; framed: FramedSocket; received: string[] } {
  const socket = connect(path).pause();
  const received: string[] = [];
  const framed = new FramedSocket(socket, { onFrame: ({ type }) => received.push(type), onClosed: () => {} });
  onTestFinished(() => void socket.destroy());
  return { socket, framed, received };
}

test("256 callers with large responses are never refused", async () => {
  const { client, bytes } = await startServer();
  const caller = async (): Promise<void> => {
    for (let count = 0; count < 3; count++) await client.call("bytes", 50_000);
  };
  await Promise.all(Array.from({ length: 256 }, caller));
  expect(bytes).toHaveBeenCalledTimes(768);
});

test("a large write whose client stops reading does not block the writes of others", async () => {
  const { path, face, client, bytes } = await startServer();
  const committed = Promise.withResolvers<[]>();
  vi.spyOn(face, "apply").mockReturnValueOnce(committed.promise);
  const { framed } = suspendedClient(path);
  framed.send(["call", 1, "face.apply", { format: "json", body: new Uint8Array(4 * mebibyte) }]);
  framed.send(["call", 2, "bytes", 4 * mebibyte]);
  await vi.waitUntil(() => bytes.mock.calls.length === 1, 5_000);
  committed.resolve([]);
  const body = Buffer.from(JSON.stringify({ kind: "Machine", name: "a" }));
  expect(await client.apply({ format: "json", body })).toMatchObject([{ outcome: "created" }]);
});

/** A client that has left a large response unread, and then sent 1,000 more calls. */
async function backlog() {
  const setup = await startServer();
  const suspended = suspendedClient(setup.path);
  suspended.framed.send(["call", 0, "bytes", 4 * mebibyte]);
  await setup.roundTrips();
  for (let id = 1; id <= 1_000; id++) suspended.framed.send(["call", id, "bytes", 1]);
  await setup.roundTrips();
  return { ...setup, ...suspended };
}

test("the calls of a client that does not read wait, and are all answered once it does", async () => {
  const { socket, received, bytes } = await backlog();
  expect(bytes.mock.calls.length).toBeLessThanOrEqual(33);
  socket.resume();
  while (received.length < 1_001) await once(socket, "data");
  expect(new Set(received)).toEqual(new Set(["answer"]));
});

test("a client that disconnects with waiting calls is released without running them", async () => {
  const { socket, server, bytes, roundTrips } = await backlog();
  socket.destroy();
  await roundTrips();
  expect(server.connections()).toBe(1);
  expect(bytes.mock.calls.length).toBeLessThanOrEqual(33);
});

test("a shutdown delivers unread responses and ends without its timeout", async () => {
  const { socket, server, received, bytes } = await backlog();
  const stopped = server.shutdown();
  socket.resume();
  await Promise.all([stopped, once(socket, "close")]);
  expect(received.filter((type) => type === "answer")).toHaveLength(bytes.mock.calls.length);
});
