/** Freezes programs with the freezer of cgroup v2. Unlike that of v1 it lets SIGKILL through, so a frozen singleton still ends with its session. */
import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { access, constants, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Clock, PodRuntimeError, type RunStatus } from "@revoada/fabric";
import { sleepOrThrow, unlessCode } from "@revoada/utils";
import { isGroupPaused, pauseMarker } from "@revoada/utils/runtime";
import { groupsOfRun, parseHierarchies } from "../../core/agent/control-group-files.ts";

const heartbeatMs = 2_000;
const settleMs = 30_000;

/** Freezes its arguments, and thaws them when its input ends or stays silent: when the daemon is done, dead or hung. Paused ones stay frozen. */
const guardScript = `trap '' TERM HUP INT PIPE
for group; do echo 1 >"$group/cgroup.freeze"; done
while [ -n "$(timeout -s KILL 20 head -c 1)" ]; do :; done
for group; do [ -d "$group/${pauseMarker}" ] || echo 0 >"$group/cgroup.freeze"; done`;

const unlessGone = unlessCode("ENOENT", "ESRCH", "ENODEV");

/** Undefined if the process or group is gone. */
const read = (path: string): Promise<string | undefined> => readFile(path, "utf8").catch(unlessGone);

/** Only a group that is named after the run will do: any other may hold the daemon. */
async function groupsOf(run: RunStatus): Promise<readonly string[]> {
  const { pid, program } = run;
  const membership = pid === undefined ? "" : await read(`/proc/${pid}/cgroup`);
  if (membership === undefined) return [];
  const hierarchies = parseHierarchies((await read("/proc/self/mountinfo")) ?? "");
  const unified = groupsOfRun(run, membership, hierarchies).find(({ version }) => version === 2);
  if (unified !== undefined) return [join(unified.mountPoint, unified.path)];
  throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `cannot freeze ${program}: it has no cgroup v2 of its own`);
}

/** Rejects with `RUNTIME_UNSUPPORTED` unless this process can freeze all of the runs. */
export async function freezableGroups(runs: readonly RunStatus[]): Promise<readonly string[]> {
  const groups = (await Promise.all(runs.map(groupsOf))).flat();
  for (const group of groups) {
    const file = join(group, "cgroup.freeze");
    await access(file, constants.W_OK).catch(async () => {
      const isGone = (await read(join(group, "cgroup.events"))) === undefined;
      if (!isGone) throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `cannot freeze a pod: ${file} cannot be written`);
    });
  }
  return groups;
}

async function areFrozen(groups: readonly string[]): Promise<boolean> {
  const events = await Promise.all(groups.map((group) => read(join(group, "cgroup.events"))));
  return events.every((text) => text === undefined || /^(frozen 1|populated 0)$/m.test(text));
}

/** Synchronous, so that a pause hardly begins between the check and the write. Runtimes freeze once more for that case. */
async function thawUnlessPaused(group: string): Promise<void> {
  if (!isGroupPaused(group)) writeFileSync(join(group, "cgroup.freeze"), "0", { flag: "r+" });
}

/** Thaws the groups that `record` lists, and deletes it. If one fails, the others are thawed and the record is kept. */
export async function thawRecorded(record: string): Promise<void> {
  const groups = (await read(record))?.split("\n").filter(Boolean) ?? [];
  const results = await Promise.allSettled(groups.map(thawUnlessPaused));
  for (const result of results) if (result.status === "rejected") unlessGone(result.reason);
  await rm(record, { force: true });
}

interface FreezeContext {
  /** A file for the next start, in case the guard is killed together with the daemon. */
  readonly record: string;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Runs `work` while the runs are frozen. Rejects if they were thawed before its end, which the signal does at once. */
export async function whileGroupsFrozen(
  runs: readonly RunStatus[],
  { record, clock, signal }: FreezeContext,
  work: () => Promise<void>,
): Promise<void> {
  const groups = await freezableGroups(runs);
  if (groups.length === 0) return work();
  await thawRecorded(record);
  await writeFile(record, groups.join("\n"));
  const guard = spawn("/bin/sh", ["-c", guardScript, "revoada-freezer", ...groups], {
    env: { PATH: process.env["PATH"] ?? "/usr/bin:/bin" },
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  const ended = new Promise((resolve) => guard.on("error", resolve).once("exit", resolve));
  guard.stdin.on("error", () => undefined);
  let cancelBeat = clock.schedule(heartbeatMs, function beat() {
    guard.stdin.write(".");
    cancelBeat = clock.schedule(heartbeatMs, beat);
  });
  const thaw = (): void => {
    cancelBeat();
    guard.stdin.destroy();
  };
  signal.addEventListener("abort", thaw);
  try {
    for (const untilMs = clock.monotonicMs() + settleMs; !(await areFrozen(groups));) {
      if (clock.monotonicMs() > untilMs)
        throw new PodRuntimeError("RUNTIME_UNAVAILABLE", `the pods did not freeze within ${settleMs / 1000} s`);
      await sleepOrThrow(10, { clock, signal });
    }
    signal.throwIfAborted();
    await work();
    signal.throwIfAborted();
    const states = await Promise.all(groups.map((group) => read(join(group, "cgroup.freeze"))));
    if (states.includes("0\n")) throw new PodRuntimeError("RUNTIME_UNAVAILABLE", "the pods were thawed too early");
  } finally {
    signal.removeEventListener("abort", thaw);
    thaw();
    await ended;
    await thawRecorded(record);
  }
}
