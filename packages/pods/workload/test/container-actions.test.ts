import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { virtualClock } from "@revoada/fabric/memory";
import { exitFrame, FrameQueue, queuedStream } from "@revoada/utils/runtime";
import { expect, test } from "vitest";
import { runAction } from "../src/agent/probes/container-actions.ts";

test.each([
  [900, { isSuccess: true, message: "" }],
  [1_100, { isSuccess: false, message: "timed out after 1s" }],
])("a probe whose command starts late and runs for %i ms is timed from its start", async (runMs, expected) => {
  const clock = virtualClock();
  const queue = new FrameQueue();
  const stream = queuedStream({ queue, send: async () => undefined, close: async () => undefined });
  const runtime = { exec: () => new Promise((resolve) => clock.schedule(2_000, () => resolve(stream))) };
  clock.schedule(2_000 + runMs, () => void queue.push(exitFrame({ code: 0 })));
  const result = runAction("probe", { exec: { command: ["check"] } }, { runtime, clock, container: {} } as any, 1_000);
  await clock.advanceAsync(4_000);
  expect(await result).toEqual(expected);
});

test("a probe's output is intact if frames end within characters", async () => {
  const queue = new FrameQueue();
  const stream = queuedStream({ queue, send: async () => undefined, close: async () => undefined });
  const target = { runtime: { exec: async () => stream }, clock: virtualClock(), container: {} } as any;
  const result = runAction("probe", { exec: { command: ["check"] } }, target, 1_000);
  for (const byte of Buffer.from("São João")) await queue.push({ channel: "stdout", bytes: Uint8Array.of(byte) });
  await queue.push(exitFrame({ code: 1 }));
  expect(await result).toEqual({ isSuccess: false, message: "São João" });
});

async function get(use: "probe" | "hook", httpGet: object, listener: RequestListener) {
  await using server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const target = { clock: virtualClock(), container: {}, network: { address: "127.0.0.1", ports: [] } } as any;
  return await runAction(use, { httpGet: { port, ...httpGet } }, target, 1_000);
}

test.each([
  ["healthz", "/healthz"],
  ["", "/"],
  ["/a b?full=1", "/a%20b?full=1"],
  ["/a%2Fb", "/a%2Fb"],
])("an HTTP probe of the path %j requests %s", async (path, url) => {
  const result = await get("probe", { path }, (request, response) =>
    response.writeHead(request.url === url ? 200 : 404).end(),
  );
  expect(result).toEqual({ isSuccess: true, message: "" });
});

test.each([
  ["/broken", "HTTP probe failed with statuscode: 503"],
  ["/", "stopped after 10 redirects"],
  ["app://login", ""],
])("an HTTP probe that is redirected to %s reports %j", async (location, message) => {
  const result = await get("probe", {}, ({ url }, response) =>
    response.writeHead(url === "/" ? 302 : 503, { location }).end(),
  );
  expect(result).toMatchObject({ isSuccess: message === "", message });
});

test("an HTTP probe repeats headers, sets the host and drops an emptied default", async () => {
  const httpHeaders = [
    ["X-A", "1"],
    ["x-a", "2"],
    ["Host", "app.test"],
    ["Accept", ""],
  ].map(([name, value]) => ({ name, value }));
  let seen;
  await get("probe", { httpHeaders }, ({ headers }, response) => {
    seen = [headers["x-a"], headers.host, headers.accept];
    response.end();
  });
  expect(seen).toEqual(["1, 2", "app.test", undefined]);
});

test.each<[string, RequestListener]>([
  ["ends its lines with LF", ({ socket }) => socket.end("HTTP/1.1 200 OK\nServer: sh\n\nok\n")],
  ["never ends a long body", (_, response) => response.write("x".repeat(20_000))],
])("an HTTP probe accepts a server that %s", async (_, listener) => {
  expect(await get("probe", {}, listener)).toEqual({ isSuccess: true, message: "" });
});

test("an HTTP hook succeeds with any status", async () => {
  expect(await get("hook", {}, (_, response) => response.writeHead(500).end())).toMatchObject({ isSuccess: true });
});
