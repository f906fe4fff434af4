import { createSocket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { text } from "node:stream/consumers";
import { NodePortProxy, readServices } from "@revoada/pod-network";
import { expect, onTestFinished, test } from "vitest";
import { service, slice } from "./objects.ts";

const host = "127.0.0.1";

/** Answers with its name once the client has half-closed. */
async function backend(name: string) {
  const server = createServer({ allowHalfOpen: true }, (socket) => socket.resume().on("end", () => socket.end(name)));
  await once(server.listen(0, host), "listening");
  onTestFinished(() => void server.close());
  return { server, port: (server.address() as AddressInfo).port };
}

function stateOf(
  nodePort: number,
  backends: readonly { port: number }[],
  { protocol = "TCP", sessionAffinity = "None" } = {},
) {
  const spec = { type: "NodePort", sessionAffinity, ports: [{ name: "http", port: 80, nodePort, protocol }] };
  const services = readServices([...service("web", spec), ...backends.map(({ port }) => slice("web", [host], port))]);
  return { services, nodes: [], deadNodes: new Set<string>() };
}

async function proxyTo(backends: readonly { port: number }[], options = {}) {
  const { server, port } = await backend("");
  const proxy = new NodePortProxy({ name: "a", address: host });
  onTestFinished(() => proxy[Symbol.dispose]());
  server.close();
  await proxy.sync(stateOf(port, backends, options));
  return { proxy, port, ask: () => text(connect(port, host).end()) };
}

test("connections alternate between backends and skip one that refuses", async () => {
  const backends = [await backend("one"), await backend("two")];
  const { ask } = await proxyTo(backends);
  expect([await ask(), await ask()]).toEqual(["one", "two"]);
  backends[0]?.server.close();
  expect([await ask(), await ask()]).toEqual(["two", "two"]);
});

test("session affinity keeps a client on one backend", async () => {
  const { ask } = await proxyTo([await backend("one"), await backend("two")], { sessionAffinity: "ClientIP" });
  expect([await ask(), await ask()]).toEqual(["one", "one"]);
});

test("a port in use is reported and opened later, and the previous port closes", async () => {
  const one = await backend("one");
  const squatter = await backend("squatter");
  const { proxy, ask } = await proxyTo([one]);
  await expect(proxy.sync(stateOf(squatter.port, [one]))).rejects.toThrow(/shop\/web.*EADDRINUSE/);
  await expect(ask()).rejects.toThrow("ECONNREFUSED");
  squatter.server.close();
  await proxy.sync(stateOf(squatter.port, [one]));
  expect(await text(connect(squatter.port, host).end())).toBe("one");
});

test("datagrams are relayed in both directions", async () => {
  await using echo = createSocket("udp4", (message, from) => echo.send(message, from.port, host));
  await once(echo.bind(0, host), "listening");
  const { port } = await proxyTo([echo.address()], { protocol: "UDP" });
  await using client = createSocket("udp4");
  client.send("ping", port, host);
  expect(String((await once(client, "message"))[0])).toBe("ping");
});

test("a UDP client moves to another backend if the port of its own is closed", async () => {
  const sockets = [createSocket("udp4"), createSocket("udp4")];
  for (const socket of sockets) {
    socket.on("message", (_message, from) => socket.send(String(sockets.indexOf(socket)), from.port, host));
    await once(socket.bind(0, host), "listening");
    onTestFinished(() => socket[Symbol.asyncDispose]());
  }
  const { port } = await proxyTo(
    sockets.map((one) => one.address()),
    { protocol: "UDP", sessionAffinity: "ClientIP" },
  );
  let answered = -1;
  await using client = createSocket("udp4", (message) => (answered = Number(String(message))));
  const ask = (): number => {
    client.send("ping", port, host);
    return answered;
  };
  await expect.poll(ask).not.toBe(-1);
  const other = 1 - answered;
  sockets[answered]?.close();
  await expect.poll(ask).toBe(other);
});
