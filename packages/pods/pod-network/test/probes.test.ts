import { createSocket } from "node:dgram";
import { EventEmitter, once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, onTestFinished, test } from "vitest";
import { avoidingPodsOf } from "../src/core/cut-off.ts";
import { parseCidr } from "../src/core/ipv4.ts";
import { answerQuestions, ask, sampleLoss } from "../src/probes/echo.ts";
import { leaseProbeAddress } from "../src/probes/probe-lease.ts";
import { readDirectRoutes, writeDirectRoutes } from "../src/route-trial.ts";

const pods = parseCidr("10.244.1.0/24") as never;

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "revoada-probes-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Asks over loopback. Time passes only once the packets that were sent are answered. */
async function probe(responder: string, maxBytes: number) {
  await using server = createSocket("udp4").bind(0, "127.0.0.1");
  await using client = createSocket("udp4");
  await once(server, "listening");
  answerQuestions(server, "10.244.1.254");
  let answered: Promise<unknown> = Promise.resolve();
  const send = (packet: Buffer) => {
    if (packet.length > maxBytes) return;
    answered = once(client, "message");
    client.send(packet, server.address().port, "127.0.0.1");
  };
  const schedule = (_: number, wake: () => void) => {
    void answered.then(wake);
    return () => undefined;
  };
  return (await ask(client, send, { responder, mtu: 1450 }, { clock: { schedule } as never })).result;
}

const question = { responder: "10.244.1.254", mtu: 1450, extraPackets: 2 };

/** Runs a probe over a path on which `delayOf` says how long the nth packet takes. Undefined loses it. */
async function overPath<Result>(
  run: (...call: Parameters<typeof ask>) => Promise<Result>,
  delayOf: (nth: number, nowMs: number) => number | undefined,
) {
  const clock = virtualClock();
  const client = new EventEmitter();
  const server = Object.assign(new EventEmitter(), { send: (packet: Buffer) => client.emit("message", packet) });
  answerQuestions(server as never, question.responder);
  let packets = 0;
  const send = (packet: Buffer) => {
    const delayMs = delayOf((packets += 1), clock.monotonicMs());
    if (delayMs !== undefined) clock.schedule(delayMs, () => server.emit("message", Buffer.from(packet), { port: 1 }));
  };
  const found = await clock.run(run(client as never, send, question, { clock }));
  return { ...found, packets };
}

test("a probe costs three packets, and notices the loss of any of them", async () => {
  expect(await overPath(ask, () => 1)).toEqual({ result: "works", hasGaps: false, packets: 3 });
  for (const lost of [1, 2, 3])
    expect(await overPath(ask, (nth) => (nth === lost ? undefined : 1))).toMatchObject({
      result: "works",
      hasGaps: true,
    });
});

test("a sample counts the packets that were lost", async () => {
  expect(await overPath(sampleLoss, (nth) => (nth % 5 === 1 ? undefined : 1))).toMatchObject({ sent: 50, lost: 10 });
});

test.for<[string, (nowMs: number) => number | undefined]>([
  ["is far away", () => 300],
  ["is paused for a while", (nowMs) => (nowMs < 200 ? 1 : Math.max(1, 800 - nowMs))],
  ["is paused beyond the sample's end", (nowMs) => (nowMs < 200 ? 1 : 5_000)],
  ["stops", (nowMs) => (nowMs < 200 ? 1 : undefined)],
])("a responder that %s loses no packet", async ([, delayAt]) => {
  expect(await overPath(sampleLoss, (_, nowMs) => delayAt(nowMs))).toMatchObject({ lost: 0 });
});

test("a responder that does not read is sent few packets", async () => {
  expect(await overPath(sampleLoss, () => undefined)).toEqual({ sent: 0, lost: 0, packets: 14 });
});

test("a probe works only if a packet of the full MTU comes back from the right responder", async () => {
  expect(await probe("10.244.1.254", 1422)).toBe("works");
  expect(await probe("10.244.1.254", 1421)).toBe("small-only");
  expect(await probe("10.244.1.254", 0)).toBe("silent");
  expect(await probe("10.244.2.254", 1422)).toBe("silent");
});

test("the probe takes the highest address that no pod has, and the same one after a crash", async () => {
  const directory = temporaryDirectory();
  writeFileSync(join(directory, "10.244.1.254"), "sandbox\r\neth0");
  expect(await leaseProbeAddress(directory, pods)).toBe("10.244.1.253");
  rmSync(join(directory, "10.244.1.254"));
  expect(await leaseProbeAddress(directory, pods)).toBe("10.244.1.253");
  expect(readdirSync(directory)).toEqual(["10.244.1.253"]);
});

test("only a new node has direct routes on trial, and it remembers their failure", async () => {
  const directory = temporaryDirectory();
  expect(await readDirectRoutes(directory, false)).toBe("settled");
  expect(await readDirectRoutes(directory, true)).toBe("untried");
  for (const state of ["untried", "failed", "settled"] as const) {
    await writeDirectRoutes(directory, state);
    expect(await readDirectRoutes(directory, false)).toBe(state);
  }
});

test("a Service avoids the pods of a node that does not answer probes, unless it has no others", () => {
  const onB = { node: "b", address: "10.244.1.5", state: "ready" };
  const onC = { node: "c", address: "10.244.2.5", state: "ready" };
  const nodesOf = (endpoints: readonly object[], dead: readonly string[] = []) =>
    avoidingPodsOf([{ name: "b", pods }] as never, [{ endpoints }] as never, new Set(dead))[0]?.endpoints.map(
      ({ node }) => node,
    );
  expect(nodesOf([onB, onC])).toEqual(["c"]);
  expect(nodesOf([onB])).toEqual(["b"]);
  expect(nodesOf([onB, onC], ["c"])).toEqual(["b", "c"]);
});
