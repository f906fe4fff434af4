import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { silentLogger } from "@revoada/fabric";
import { serveHttp, systemClock } from "@revoada/fabric/node";
import { expect, test } from "vitest";

const options = { host: "127.0.0.1", port: 0, maxConnections: 8, clock: systemClock(), logger: silentLogger };

test.each([
  ["no body", true, "Content-Length: 0\r\n\r\n", "upgrade"],
  ["no body and no listener", false, "Content-Length: 0\r\n\r\n", "request []"],
  ["a body", true, "Content-Length: 2\r\n\r\nab", "request [ab]"],
  ["a chunked body", true, "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n", "request [ab]"],
])("an offer to upgrade with %s reaches its handler", async (_, hasListener, rest, expected) => {
  await using listener = await serveHttp(options, (server) => {
    server.on("request", (request) => void text(request).then((body) => request.socket.end(`request [${body}]`)));
    if (hasListener) server.on("upgrade", (_request, socket) => socket.end("upgrade"));
  });
  const client = connect(listener.port, options.host);
  client.write(`POST / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n${rest}`);
  expect(await text(client)).toBe(expected);
});
