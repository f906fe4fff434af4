import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { program, until } from "@revoada/harness";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { formedFleet, workspace } from "./daemons.ts";
import type { Daemon, Fleet } from "./fleet.ts";

/** The faults are repeated for this long; by default, each happens once. */
const faultsMs = 1000 * Number(process.env["FAULT_SECONDS"] ?? 0);
const faultyFace = new URL("../../../../packages/node/host/test/thread/faulty-face.ts", import.meta.url);
/** A fault needs CPU time, of which a busy machine gives little. So its deadline is in CPU time too: six times what a stall may take. */
const faultCpuMs = 60_000;
const testMs = 400_000 + faultsMs;

function startFleet(): Promise<Fleet> {
  const directory = workspace();
  mkdirSync(join(directory, "faulty"));
  writeFileSync(join(directory, "faulty/package.json"), '{ "type": "module" }');
  writeFileSync(join(directory, "faulty/plugin.js"), `export * from "${faultyFace.href}";`);
  return formedFleet({
    directory,
    size: 3,
    extraArguments: "--processes own-user --admin-listen 127.0.0.1:0 --face faulty --face-memory 256Mi".split(" "),
    hostOf: () => ({ program, detached: false, environment: { NODE_PATH: directory } }),
  });
}

/** Scales a Deployment, and waits until its pods run. */
async function scale(daemon: Daemon, replicas: number): Promise<void> {
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "main", command: ["sleep", "900"] }] } };
  const spec = { replicas, selector: { matchLabels: labels }, template };
  const metadata = { name: "web", namespace: "default" };
  const body = Buffer.from(JSON.stringify({ apiVersion: "apps/v1", kind: "Deployment", metadata, spec }));
  await daemon.ask(({ face }) => face.apply({ format: "json", body }));
  const pods = async () => (await revoada("get", "pods", "--data-dir", daemon.directory)).out;
  await expect.poll(pods).toMatch(new RegExp(`^NAME.*\\n(.* 1/1 +Running.*\\n){${replicas}}$`));
}

/** All that an election, a suspicion, a takeover or a moved pod would change. */
async function standing(daemon: Daemon) {
  const { consensus, chain, admin } = await daemon.status();
  const page = await (await fetch(`http://${admin}/metrics`)).text();
  const counters = page.match(/^revoada_(raft_elections|membership_transitions|cluster_duty_starts)_total.*/gm);
  const { items: pods } = await daemon.ask(({ face }) => face.list({ kind: "Pod" }, { format: "json" }));
  return { term: consensus.term, height: chain.height, counters, pods };
}

/** The CPU time that a process has used. Fields 14 and 15 of its `stat` count hundredths of a second. */
function cpuMs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, "latin1").split(") ").at(-1)?.split(" ") ?? [];
  return 10 * (Number(fields[11]) + Number(fields[12]));
}

async function provoke(daemon: Daemon, fault: string, error: string): Promise<void> {
  const face = async () => (await daemon.status()).faces[0];
  const restarts = async () => (await daemon.status()).restarts?.find(({ task }) => task === "face/faulty");
  await expect.poll(face).toMatchObject({ state: "serving" });
  const count = ((await restarts())?.count ?? 0) + 1;
  const { pid } = await daemon.status();
  const limitMs = cpuMs(pid) + faultCpuMs;
  await fetch(`${(await face())?.endpoints[0]}/${fault}`);
  const isDecided = async () => (await restarts())?.count === count || cpuMs(pid) > limitMs;
  await until(`the fault ${fault} to end the thread`, isDecided, { withinMs: testMs });
  expect(await restarts()).toMatchObject({ count, error: expect.stringContaining(error) });
}

test(
  "a face that spins or allocates without end causes no election or suspicion, and moves no pod",
  { timeout: testMs },
  async () => {
    const fleet = await startFleet();
    await scale(fleet.founder, 3);
    const { daemon: leader } = await fleet.leader();
    const before = await Promise.all(fleet.daemons.map(standing));
    expect(before[0]?.counters).toContainEqual(expect.stringContaining("membership_transitions"));
    const endMs = performance.now() + faultsMs;
    do {
      await provoke(leader, "spin", "held its event loop");
      // One of them also runs the scheduler in that thread.
      for (const daemon of fleet.daemons) await provoke(daemon, "objects", "its limit is 256 MiB");
    } while (performance.now() < endMs);
    expect(await Promise.all(fleet.daemons.map(standing))).toEqual(before);
    expect((await revoada("status", "--data-dir", leader.directory)).out).toMatch(/restarted +face\/faulty \d+ times/);
    await scale(leader, 4);
  },
);
