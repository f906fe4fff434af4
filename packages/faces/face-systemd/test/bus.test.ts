import { mkdirSync, statSync } from "node:fs";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { realTime, servedFaceContract } from "@revoada/fabric/contract/served-face";
import { systemClock } from "@revoada/fabric/node";
import { servedFace } from "@revoada/face-systemd";
import { expect, test } from "vitest";
import { decodeMessage, encodeMessage, messageLength } from "../src/bus/wire.ts";
import { start } from "../src/controller.ts";
import { newContext } from "./face-context.ts";

const exchange = (path: string, input: string) => text(connect(path).end(input));

for (const { name, run } of servedFaceContract(async () => ({
  time: realTime(systemClock()),
  context: newContext(),
  create: (endpoint) => servedFace(endpoint?.type === "unix" ? { directory: dirname(endpoint.path) } : {}),
  askAnonymously: (endpoint) =>
    exchange(endpoint.type === "unix" ? endpoint.path : "", "\0AUTH ANONYMOUS\r\n").then(
      (answer) => (answer.startsWith("REJECTED") ? "refused" : "answered"),
      () => "silent",
    ),
  [Symbol.asyncDispose]: async () => undefined,
})))
  test(name, run);

test("only the daemon's user may open the socket", async () => {
  const context = newContext();
  await using _face = await servedFace({}).start(context);
  expect(statSync(join(context.node.directory, "bus")).mode & 0o777).toBe(0o600);
});

test("each call is audited with its unit, and without an environment", async () => {
  const context = newContext();
  const audited = [] as object[];
  await using _face = await servedFace({}).start({ ...context, audit: { record: (event) => audited.push(event) } });
  await start(context);
  const bus = join(context.node.directory, "bus");
  await exchange(bus, "\0AUTH ANONYMOUS\r\n");
  const socket = connect(bus).on("error", () => undefined);
  const call = { type: 1, serial: 1, path: "/org/freedesktop/systemd1" };
  socket.resume().write("\0AUTH EXTERNAL 30\r\nBEGIN\r\n");
  socket.write(encodeMessage({ ...call, member: "SetEnvironment", signature: "as", body: [["A=hidden"]] }));
  socket.write(encodeMessage({ ...call, member: "StartUnit", signature: "ss", body: ["a.service", "replace"] }));
  await expect
    .poll(() => audited, { timeout: 10_000 })
    .toMatchObject([
      { outcome: "unauthenticated" },
      {
        caller: "local",
        verb: "SetEnvironment",
        resource: undefined,
        outcome: "ok",
        revision: expect.toSatisfy((at) => at > 0),
      },
      { verb: "StartUnit", resource: "a.service", outcome: "failed", code: "NoSuchUnit" },
    ]);
});

test("a directory that a real user manager uses is refused", async () => {
  const context = newContext();
  mkdirSync(join(context.node.directory, "systemd"));
  await expect(servedFace({}).start(context)).rejects.toMatchObject({ code: "SYSTEMD_DIRECTORY_UNUSABLE" });
});

test.for([{ directory: "relative" }, { listen: "127.0.0.1:1" }])("the settings %j are refused", (settings) => {
  expect(() => servedFace(settings)).toThrow(/systemd\.(directory|listen)/);
});

test("a message survives encoding, and every truncation of it is refused", () => {
  const body = [7, [["é", ["a(tb)", [[Infinity, true]]]]], [], -3, "x".repeat(600)];
  const message = { type: 1, serial: 2, flags: 0, path: "/a", member: "M", signature: "ya{sv}atxs", body };
  const bytes = encodeMessage(message);
  expect([decodeMessage(bytes), messageLength(bytes)]).toEqual([message, bytes.length]);
  for (let length = 0; length < bytes.length; length += 1)
    expect(() => decodeMessage(bytes.subarray(0, length))).toThrow(/truncated/);
});
