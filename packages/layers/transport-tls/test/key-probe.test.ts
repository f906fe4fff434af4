import { createServer } from "node:net";
import { keyProbe } from "@revoada/transport-tls";
import { describe, expect, test } from "vitest";
import { Events, ManualClock, Nodes, random, realClock, seed } from "./harness.ts";

const probe = keyProbe({ privateKey: seed(9), clock: realClock, random });

describe("a key probe", () => {
  test("learns the key at an address without creating a peer connection", async () => {
    await using nodes = new Nodes();
    const node = await nodes.start(1);
    const events = new Events(node);
    const [address = ""] = node.listening();
    expect(await probe(address, { timeoutMs: 5_000 })).toEqual({ peer: node.localId });
    expect([events.seen, node.statistics()]).toEqual([[], []]);
  });

  test("reports a closed port, a server without TLS and an invalid address", async () => {
    const server = createServer((socket) => socket.end("hello\n", () => socket.destroy()));
    await new Promise<void>((resolve) => {
      server.listen(0, "127.0.0.1", resolve);
    });
    const address = server.address();
    const port = typeof address === "object" && address !== null ? address.port : 0;
    const foreign = await probe(`127.0.0.1:${port}`, { timeoutMs: 5_000 });
    expect("why" in foreign).toBe(true);
    await new Promise<void>((resolve) => {
      server.close(() => resolve());
    });
    expect(await probe(`127.0.0.1:${port}`, { timeoutMs: 5_000 })).toEqual({ why: "ECONNREFUSED" });
    expect(await probe("nowhere", { timeoutMs: 5_000 })).toEqual({ why: "not an address" });
  });

  test("times out on a silent server, and stops at once when aborted", async () => {
    const server = createServer();
    await new Promise<void>((resolve) => {
      server.listen(0, "127.0.0.1", resolve);
    });
    const address = server.address();
    const port = typeof address === "object" && address !== null ? address.port : 0;
    const clock = new ManualClock();
    const patient = keyProbe({ privateKey: seed(9), clock, random });
    const silent = patient(`127.0.0.1:${port}`, { timeoutMs: 3_000 });
    clock.advance(3_000);
    expect(await silent).toEqual({ why: "no answer within 3000 ms" });
    const stalled = patient(`127.0.0.1:${port}`, { timeoutMs: 3_000 });
    await new Promise((resolve) => {
      server.on("connection", (socket) => socket.once("data", resolve));
    });
    clock.advance(3_000);
    expect(await stalled).toEqual({ why: expect.stringMatching(/^the port is open, .* check the MTU$/) });
    const controller = new AbortController();
    const given = patient(`127.0.0.1:${port}`, { timeoutMs: 3_000, signal: controller.signal });
    controller.abort(new Error("enough"));
    await expect(given).rejects.toThrow("enough");
    await expect(patient("127.0.0.1:1", { timeoutMs: 1, signal: controller.signal })).rejects.toThrow("enough");
    expect(clock.pending).toBe(0);
    server.close();
  });
});
