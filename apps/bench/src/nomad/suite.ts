import { fork } from "node:child_process";
import { once } from "node:events";
import { readFile, rm } from "node:fs/promises";
import { get } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Fleet, until } from "@revoada/node/unstable/fleet";
import { TemporaryDirectory } from "../leftovers.ts";
import type { Scope } from "../scope.ts";
import { figure, markdownTable, ratio, words } from "../table.ts";

const jobs = 20;
/** Time for a spurious wake-up to show, and for the server to become idle. */
const quietMs = 2000;

/** Blocking queries on their own connections, spread evenly over the jobs. */
class Waiters implements Disposable {
  /** The job of each query that has been answered or has failed. */
  readonly woken: number[] = [];
  readonly #requests: ReturnType<typeof get>[] = [];

  async open(url: string, count: number, index: string): Promise<void> {
    for (let client = 0; client < count; client += 1) {
      const job = client % jobs;
      const wake = (): void => void this.woken.push(job);
      const request = get(`${url}/v1/job/job-${job}?index=${index}`, { agent: false }, wake).on("error", wake);
      this.#requests.push(request);
      await once(request, "finish");
      if (job === jobs - 1) await (await fetch(`${url}/v1/nodes`)).text();
    }
  }

  [Symbol.dispose](): void {
    for (const request of this.#requests) request.destroy();
  }
}

/** The growth of a server's heap and resident memory while `act` runs, in bytes. */
async function growth(file: string, signal: () => unknown, act: () => Promise<void>): Promise<readonly number[]> {
  const sample = async (): Promise<NodeJS.MemoryUsage> => {
    await sleep(quietMs);
    await rm(file, { force: true });
    signal();
    return until("a memory sample", 60_000, async () => JSON.parse(await readFile(file, "utf8")) as NodeJS.MemoryUsage);
  };
  // Freed pages go back to the system in the background, so the first sample is too high.
  const before = await sample().then(sample);
  await act();
  const after = await sample().then(sample);
  return [after.heapUsed + after.external - before.heapUsed - before.external, after.rss - before.rss];
}

async function register(url: string, job: number, Priority: number): Promise<void> {
  const Job = {
    ID: `job-${job}`,
    Priority,
    TaskGroups: [{ Name: "g", Count: 0, Tasks: [{ Name: "t", Driver: "exec" }] }],
  };
  const response = await fetch(`${url}/v1/jobs`, { method: "PUT", body: JSON.stringify({ Job }) });
  const text = await response.text();
  if (!response.ok) throw new Error(`failed to register a job: ${text}`);
}

/** The memory of a waiting blocking query on a daemon, and which queries one change wakes. */
export async function measure({ quick }: Scope): Promise<string> {
  const clients = quick ? 200 : 1000;
  await using directory = new TemporaryDirectory("nomad");
  const file = join(directory.path, "memory.json");
  const environment = {
    MEMORY_PROBE_FILE: file,
    NODE_OPTIONS: `--expose-gc --import ${import.meta.resolve("./memory-probe.ts")}`,
  };
  await using fleet = new Fleet({
    directory: directory.path,
    size: 1,
    topology: "solo",
    strategy: "solo",
    extraArguments: ["--face", "nomad?listen=127.0.0.1:0&acl=off"],
    hostOf: () => ({ environment }),
  });
  await fleet.form();
  const url = await until("the Nomad API", 60_000, async () => (await fleet.founder.status()).faces?.[0]?.endpoints[0]);
  for (let job = 0; job < jobs; job += 1) await register(url, job, 50);
  const index = await until("the evaluations", 60_000, async () => {
    const response = await fetch(`${url}/v1/evaluations?status=pending`);
    return (await response.text()) === "[]" ? (response.headers.get("x-nomad-index") ?? undefined) : undefined;
  });
  using waiters = new Waiters();
  const ours = await growth(
    file,
    () => fleet.founder.signal("SIGUSR2"),
    () => waiters.open(url, clients, index),
  );
  await register(url, 0, 60);
  await sleep(quietMs);
  const rightly = waiters.woken.filter((job) => job === 0).length;

  using server = fork(join(import.meta.dirname, "bare-server.ts"), {
    env: { ...process.env, ...environment },
    execArgv: [],
  });
  const [{ port }] = (await once(server, "message")) as [AddressInfo];
  using bareWaiters = new Waiters();
  const bare = await growth(
    file,
    // After `server.kill`, disposing of the server would no longer end it.
    () => process.kill(server.pid as number, "SIGUSR2"),
    () => bareWaiters.open(`http://127.0.0.1:${port}`, clients, index),
  );
  const memory = ["heap", "resident memory"].map((name, kind) => {
    const [bytes = 0, bareBytes = 0] = [ours[kind], bare[kind]];
    return [`${name} per waiting client`, `${figure(bytes / clients / 1000, 1)} kB`, ratio(bytes / bareBytes)];
  });
  return markdownTable(
    [words(`${figure(clients)} blocking queries on ${jobs} jobs`), "result", "to a bare HTTP server"],
    [
      ["woken by a change of their job", `${rightly} of ${clients / jobs}`, ""],
      ["woken by a change of another job", `${waiters.woken.length - rightly} of ${clients - clients / jobs}`, ""],
      ...memory,
    ],
  );
}
