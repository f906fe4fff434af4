import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { avoidingPodsOf } from "../src/core/cut-off.ts";
import { parseCidr } from "../src/core/ipv4.ts";
import { answerQuestions, ask } from "../src/probes/echo.ts";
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
  return await ask(client, send, { responder, mtu: 1450 }, { clock: { schedule } as never });
}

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
