import { execFile, spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { Fleet, until } from "@revoada/node/unstable/fleet";
import { TemporaryDirectory } from "./leftovers.ts";
import type { Scope } from "./scope.ts";
import { median } from "./statistics.ts";
import { figure, markdownTable, milliseconds, ratio, words } from "./table.ts";

/** The private memory of the processes whose command line matches. */
function privateKiB(pattern: RegExp): number {
  const sizes = readdirSync("/proc").map((pid) => {
    try {
      if (!pattern.test(readFileSync(`/proc/${pid}/cmdline`, "utf8"))) return 0;
      return Number(/^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);
    } catch {
      return 0;
    }
  });
  return sizes.reduce((sum, size) => sum + size, 0);
}

/** Times systemctl against one node, relative to a call that asks no server. */
export async function measure({ quick }: Scope): Promise<string> {
  if (spawnSync("systemd-run", ["--version"]).status !== 0)
    return "Not measured: systemctl and systemd-run are not installed.";
  await using stack = new AsyncDisposableStack();
  const directory = stack.use(new TemporaryDirectory("units")).path;
  const env = { PATH: process.env["PATH"], XDG_RUNTIME_DIR: join(directory, "run") };
  const extraArguments = ["--processes", "own-user", "--face", `systemd?directory=${env.XDG_RUNTIME_DIR}`];
  await stack.use(new Fleet({ directory, size: 1, topology: "solo", strategy: "solo", extraArguments })).form();
  const run = async (line: string): Promise<number> => {
    const [program = "", ...args] = line.split(" ");
    const startedMs = performance.now();
    await promisify(execFile)(program, ["--user", ...args], { env });
    return performance.now() - startedMs;
  };
  await until("a first unit", 60_000, () => run("systemd-run --wait true"));
  const units = Array.from({ length: quick ? 5 : 50 }, (_, index) => `bench${process.pid}-${index}`);
  const medians = new Map<string, number>();
  const time = async (line: string): Promise<void> => {
    const samples = [];
    for (const unit of units) samples.push(await run(line.replace("UNIT", unit)));
    medians.set(line, median(samples));
  };
  for (const line of [
    "systemctl --version",
    "systemd-run --unit UNIT sleep 600",
    "systemctl is-active UNIT",
    "systemctl restart UNIT",
  ])
    await time(line);
  const shimKiB = privateKiB(new RegExp(`^revoada-(shim|relay) bench${process.pid}-`)) / units.length;
  await time("systemctl stop UNIT");
  const [baseMs = Number.NaN] = medians.values();
  const rows = [...medians].map(([line, tookMs]) => [`\`${line}\``, milliseconds(tookMs), ratio(tookMs / baseMs)]);
  const table = markdownTable([words(`${units.length} units`), "median", "relative"], rows);
  return `${table}\n\nThe shim and the relay of a unit hold ${figure(shimKiB / 1024, 1)} MiB of private memory.`;
}
