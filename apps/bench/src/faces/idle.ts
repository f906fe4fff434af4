/** What three packaged daemons with the Kubernetes API cost while nothing happens, and how long a command and a daemon take to start. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { closely, stablePort, until } from "@revoada/harness";
import { EtcdCluster } from "../etcd/cluster.ts";
import type { Daemon, Fleet } from "../fleet.ts";
import { cpuSecondsOf, elapsedMs, pause, residentBytesOf, writtenBytesOf } from "../host.ts";
import { ApiClient } from "../k8s/api-client.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import { installPackage, type Installation } from "../packaged.ts";
import type { Scope } from "../scope.ts";
import { median } from "../statistics.ts";
import { figure, markdownTable, mebibytes, milliseconds, ratio, words } from "../table.ts";
import { Daemons } from "./daemons.ts";
import { followerOf } from "./recovery.ts";

type Rows = readonly (readonly string[])[];

/**
 * A minute after its first start, a node writes its ballast file and its first snapshot. Neither is repeated. V8 frees about 25 MiB of the
 * start's garbage after 100 to 150 s, so memory is read later than that.
 */
const settleMs = 140_000;

/** What one of the processes uses on average: its share of a core, and what it writes to disk. */
async function usage(
  pids: readonly number[],
  forMs: number,
): Promise<{ cpuPercent: number; kilobytesPerSecond: number }> {
  const mean = (read: (pid: number) => number): number => pids.reduce((sum, pid) => sum + read(pid), 0) / pids.length;
  const beforeSeconds = mean(cpuSecondsOf);
  const beforeBytes = mean(writtenBytesOf);
  await pause(forMs);
  return {
    cpuPercent: (100 * (mean(cpuSecondsOf) - beforeSeconds)) / (forMs / 1_000),
    kilobytesPerSecond: (mean(writtenBytesOf) - beforeBytes) / forMs,
  };
}

async function idleRows(daemons: Daemons, { quick, etcd }: Scope): Promise<Rows> {
  await using peers = etcd === undefined ? undefined : await EtcdCluster.open();
  const pids = daemons.fleet.daemons.map(({ pid = 0 }) => pid);
  const peerPids = peers?.members.map(({ pid }) => pid) ?? [];
  await pause(quick ? 15_000 : settleMs);
  const forMs = quick ? 5_000 : 60_000;
  const [ours, theirs] = await Promise.all([usage(pids, forMs), usage(peerPids, forMs)]);
  const largestBytes = Math.max(...pids.map(residentBytesOf));
  return [
    [
      "CPU of an idle node, beside an etcd member",
      `${figure(ours.cpuPercent, 1)} %`,
      `${figure(theirs.cpuPercent, 1)} %`,
      ratio(ours.cpuPercent / theirs.cpuPercent),
      "2.5×",
    ],
    [
      "written by an idle node, beside an etcd member",
      `${figure(ours.kilobytesPerSecond, 2)} kB/s`,
      `${figure(theirs.kilobytesPerSecond, 2)} kB/s`,
      "",
      "0.5 kB/s",
    ],
    ["memory of the largest idle node", mebibytes(largestBytes), "", "", "150 MiB"],
  ];
}

function runMs(program: string, ...args: readonly string[]): Promise<number> {
  return elapsedMs(() => promisify(execFile)(program, args, { timeout: 30_000 }));
}

/** Kills a daemon, and measures from the start of its next process until its own API answers a read. */
async function readyMs(fleet: Fleet, daemon: Daemon, port: number): Promise<number> {
  const kubeconfig = await daemon.ask((node) => node.kubeconfig());
  using api = new ApiClient(kubeconfig.replace(/server: \S+/, `server: https://127.0.0.1:${port}`));
  await daemon.kill();
  const startMs = performance.now();
  await fleet.restart(daemon);
  await until("the API", () => api.call("GET", "/api/v1/namespaces/default").then(() => true), closely(60_000));
  return performance.now() - startMs;
}

async function startRows(
  daemons: Daemons,
  { command, node }: Installation,
  ports: readonly number[],
  { quick }: Scope,
): Promise<Rows> {
  const { fleet } = daemons;
  const times: Record<"bare" | "status" | "ready", number[]> = { bare: [], status: [], ready: [] };
  for (let round = 0; round < (quick ? 1 : 5); round++) {
    const follower = await followerOf(fleet);
    for (let turn = 0; turn < 3; turn++) {
      times.bare.push(await runMs(node, "-e", "0"));
      times.status.push(await runMs(command, "status", "--data-dir", follower.directory));
    }
    times.ready.push(await readyMs(fleet, follower, ports[fleet.daemons.indexOf(follower)] as number));
    await fleet.whole({ alive: ports.length });
    await daemons.untilIdle(500);
  }
  const bareMs = median(times.bare);
  const cells = (tookMs: number): string[] => [milliseconds(tookMs), milliseconds(bareMs), ratio(tookMs / bareMs)];
  return [
    ["`revoada status`, beside `node -e 0`", ...cells(median(times.status)), "2.5×"],
    ["killed follower → its API answers, beside `node -e 0`", ...cells(median(times.ready)), "15×"],
  ];
}

export async function measure(scope: Scope): Promise<string> {
  await using directory = new TemporaryDirectory("idle");
  const ports = await Promise.all(Array.from({ length: 3 }, stablePort));
  await using release = new TemporaryDirectory("package");
  const installation = await installPackage(release.path);
  const flagsOf = (at: number): string[] => ["--face", `kubernetes?listen=127.0.0.1:${ports[at]}`];
  await using daemons = new Daemons(directory.path, flagsOf, "homelab", installation.command);
  await daemons.form();
  const rows = [...(await idleRows(daemons, scope)), ...(await startRows(daemons, installation, ports, scope))];
  return markdownTable([words(""), "measured", "baseline", "ratio", "aim"], rows);
}
