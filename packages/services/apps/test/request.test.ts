import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { validate } from "@revoada/service-kit";
import { expect, onTestFinished, test } from "vitest";
import { Sender } from "../src/ask/sender.ts";
import { errandSchema } from "../src/calls.ts";
import { send } from "../src/visit/request.ts";

const { signal } = new AbortController();

async function serve(listener: RequestListener) {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return {
    server,
    request: { address: "127.0.0.1", port, isTls: false, host: "shop.invalid", path: "/a?b", timeoutMs: 60_000 },
  };
}

test("a request names the host without resolving it, has no credential, and follows no redirect", async () => {
  const seen: unknown[] = [];
  const { request } = await serve(({ url, headers }, response) => {
    seen.push([url, headers]);
    response.writeHead(302, { location: "/login" }).end();
  });
  expect(await send(request, { signal })).toEqual({ status: 302, redirectsToTls: false });
  expect(seen).toEqual([
    ["/a?b", { host: "shop.invalid", "user-agent": "revoada-check", accept: "*/*", connection: "close" }],
  ]);
});

test("a redirect to the same URL over HTTPS is recognized", async () => {
  const { request } = await serve((_, response) =>
    response.writeHead(308, { location: "https://shop.invalid:443/a?b" }).end(),
  );
  expect(await send(request, { signal })).toMatchObject({ redirectsToTls: true });
});

test("of a 404, only a digest is kept", async () => {
  const { request } = await serve(({ headers }, response) => response.writeHead(404).end(`no ${headers.host}`));
  const replies = await Promise.all(
    [undefined, undefined, "other.invalid"].map((hostHeader) => send({ ...request, hostHeader }, { signal })),
  );
  expect(replies[0]).toEqual({ status: 404, digest: expect.stringMatching(/^[\da-f]{64}$/), redirectsToTls: false });
  expect(new Set(replies.map((reply) => JSON.stringify(reply))).size).toBe(2);
});

test("a page that never ends is an answer", async () => {
  const { request } = await serve((_, response) => void response.write(Buffer.alloc(2 << 20)));
  expect(await send(request, { signal })).toMatchObject({ status: 200 });
});

test("a closed connection, a failed handshake and a refusal are told apart", async () => {
  const { server, request } = await serve(({ socket }) => socket.destroy());
  expect(await send(request, { signal })).toEqual({ failure: "closed" });
  expect(await send({ ...request, isTls: true }, { signal })).toEqual({ failure: "handshake" });
  await once(server.close(), "close");
  expect(await send(request, { signal })).toEqual({ failure: "refused" });
});

test("a node asks only pods of its own, and refuses a request that would carry a header", async () => {
  const { request } = await serve((_, response) => response.end());
  const errand = { ...request, to: "pod" } as const;
  expect(await new Sender().send(errand, signal)).toMatchObject({ reply: { status: 200 } });
  expect(await new Sender().send({ ...errand, address: "127.0.0.2" }, signal)).toEqual({});
  await expect(validate(errandSchema, { ...errand, host: "a\r\nb: c" }, "errand")).rejects.toThrow("a host name");
});

test("a host that is an address gets a TLS handshake", async () => {
  const { server, request } = await serve(() => undefined);
  const firstBytes: unknown[] = [];
  server.on("clientError", (error: Error & { rawPacket?: Buffer }, socket) => {
    firstBytes.push(error.rawPacket?.[0]);
    socket.destroy();
  });
  await send({ ...request, isTls: true, host: "127.0.0.1" }, { signal });
  const handshakeRecord = 0x16;
  expect(firstBytes).toEqual([handshakeRecord]);
});
