import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { connect } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { acceptRequestBeforeDrain } from "../src/node/https-keep-alive.ts";

const get = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
/** Its body spans several TLS records. */
const post = `POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 40000\r\n\r\n${"x".repeat(40_000)}`;

/** Answers a GET with more than the socket's buffer, and a POST with the length of its body. */
async function start() {
  const psk = Buffer.alloc(32, 1);
  const ciphers = "PSK+HIGH";
  const paused: boolean[] = [];
  const server = createServer({ ciphers, pskCallback: () => psk }, (request, response) => {
    paused.push(request.socket.isPaused());
    let length = 0;
    if (request.method === "GET") response.end("x".repeat(200_000));
    else request.on("data", (chunk: Buffer) => (length += chunk.length)).on("end", () => response.end(`<${length}>`));
  });
  acceptRequestBeforeDrain(server);
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const client = connect({
    host: "127.0.0.1",
    port: (server.address() as AddressInfo).port,
    ciphers,
    pskCallback: () => ({ psk, identity: "test" }),
    checkServerIdentity: () => undefined,
  });
  onTestFinished(() => void client.destroy());
  await once(client, "secureConnect");
  const send = async (requests: string): Promise<string> => {
    client.write(requests);
    let text = "";
    for await (const chunk of client.iterator({ destroyOnReturn: false }))
      if ((text += String(chunk)).endsWith(">")) break;
    return text.slice(-7);
  };
  return { send, paused };
}

test("a request that arrives before a large response has drained is answered, each time", async () => {
  const { send } = await start();
  expect(await send(get + post)).toBe("<40000>");
  expect(await send(get + post)).toBe("<40000>");
});

test("a second request before the drain pauses the connection", async () => {
  const { send, paused } = await start();
  const empty = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n";
  await send(get + empty + empty);
  expect(paused).toEqual([false, false, true]);
});
