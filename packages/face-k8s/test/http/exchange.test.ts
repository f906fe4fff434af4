import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { Exchange } from "../../src/http/exchange.ts";

test.each(["GET", "HEAD"])("a large response to %s ends only after its socket has drained", async (method) => {
  const text = "é".repeat(500_000);
  let neededDrain: boolean | undefined;
  const server = createServer((request, response) => {
    const end = response.end.bind(response);
    vi.spyOn(response, "end").mockImplementation((chunk) => {
      end(chunk);
      neededDrain = request.socket.writableNeedDrain;
      return response;
    });
    const { signal } = new AbortController();
    new Exchange(request, response, { signal, encodeProtobuf: () => undefined }).sendText(200, text);
  }).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, { method });
  expect(await response.text()).toBe(method === "GET" ? text : "");
  expect(neededDrain).toBe(false);
});
