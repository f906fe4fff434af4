import { execFileSync } from "node:child_process";
import { existsSync, globSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { attempt, noteEnding } from "../leftovers.ts";

/** Timeout for host commands. */
const commandTimeoutMs = 10_000;

/** Runs a host program to completion. Throws with its output on failure. */
export function command(program: string, args: readonly string[], input = ""): string {
  try {
    return execFileSync(program, args, { input, timeout: commandTimeoutMs, encoding: "utf8", stdio: "pipe" });
  } catch (error) {
    const said = (error as { readonly stderr?: string }).stderr?.trim();
    throw new Error(`${program} ${args.join(" ")} failed: ${said ?? (error as Error).message}`, { cause: error });
  }
}

function works(program: string, ...args: readonly string[]): boolean {
  try {
    command(program, args);
    return true;
  } catch {
    return false;
  }
}

/** A host capability that a scenario requires. */
export type Need = "namespaces" | "clock" | "mounts" | "images" | "postgres";

const isRoot = process.platform === "linux" && process.getuid?.() === 0;

/** The path of Debian's thread-safe libfaketime. */
const clockLibrary = ["x86_64-linux-gnu", "aarch64-linux-gnu"]
  .map((triplet) => `/usr/lib/${triplet}/faketime/libfaketimeMT.so.1`)
  .find((path) => existsSync(path));

/** The directory of PostgreSQL's server and client. Debian keeps it off the PATH. */
export const postgresDirectory: string | undefined = [
  ...globSync("/usr/lib/postgresql/*/bin"),
  ...(process.env["PATH"] ?? "").split(delimiter),
].find((directory) => ["initdb", "postgres", "psql"].every((program) => existsSync(join(directory, program))));

/** The reason that this host lacks a capability, or undefined if it has it. */
export function missing(need: Need): string | undefined {
  switch (need) {
    case "namespaces":
      if (!isRoot) return "network namespaces take root on Linux";
      return works("ip", "-V") && works("nft", "-v") ? undefined : "there is no ip or no nft on the PATH";
    case "mounts":
      return isRoot ? undefined : "a file system in memory takes root on Linux";
    case "images":
      if (!isRoot) return "a file system in an image takes root on Linux";
      return works("losetup", "--find") && works("mkfs.ext4", "-V") && works("fsfreeze", "-V")
        ? undefined
        : "there are no loop devices, or no mkfs.ext4 and fsfreeze on the PATH";
    case "postgres":
      return postgresDirectory === undefined ? "there is no PostgreSQL (Debian: apt install postgresql)" : undefined;
    case "clock":
      return clockLibrary === undefined ? "there is no libfaketime (Debian: apt install libfaketime)" : undefined;
  }
}

/** A fake wall clock for one process. Its monotonic clock is unaffected. */
export class ToldClock {
  readonly environment: Readonly<Record<string, string>>;
  readonly #file: string;

  constructor(file: string) {
    this.#file = file;
    this.jump(0);
    this.environment = {
      LD_PRELOAD: clockLibrary ?? "",
      FAKETIME_TIMESTAMP_FILE: file,
      FAKETIME_NO_CACHE: "1",
      FAKETIME_DONT_FAKE_MONOTONIC: "1",
    };
  }

  /** Sets the clock's offset from the host clock. */
  jump(offsetSeconds: number): void {
    writeFileSync(this.#file, `${offsetSeconds < 0 ? "" : "+"}${offsetSeconds}\n`);
  }
}

const unified = "/sys/fs/cgroup/cgroup.controllers";
const legacy = "/sys/fs/cgroup/cpu/cpu.cfs_quota_us";
const periodMicroseconds = 100_000;

/** Limits a process to a share of one core, with a cgroup if permitted and otherwise by repeatedly pausing it. */
export class Starved implements Disposable {
  readonly how: string;
  /** How often the process has been held back so far. */
  readonly throttlings: () => number;
  readonly #release: () => void;

  constructor(pid: number, share: number) {
    const { how, release, throttlings } = (isRoot ? controlGroup(pid, share) : undefined) ?? dutyCycle(pid, share);
    this.how = how;
    this.throttlings = throttlings;
    const forget = noteEnding(release);
    this.#release = () => {
      forget();
      release();
    };
  }

  [Symbol.dispose](): void {
    this.#release();
  }
}

interface Hold {
  readonly how: string;
  readonly release: () => void;
  readonly throttlings: () => number;
}

/** Moves a process to a new control group, if the host has them. Releasing it removes the group. */
function controlGroup(pid: number, share: number): Hold | undefined {
  const isUnified = existsSync(unified) && readFileSync(unified, "utf8").split(/\s+/).includes("cpu");
  if (!isUnified && !existsSync(legacy)) return undefined;
  const root = isUnified ? "/sys/fs/cgroup" : "/sys/fs/cgroup/cpu";
  const path = join(root, `revoada-chaos-${process.pid}`);
  const quota = Math.round(share * periodMicroseconds);
  mkdirSync(path, { recursive: true });
  if (isUnified) {
    attempt(() => writeFileSync(join(root, "cgroup.subtree_control"), "+cpu"));
    writeFileSync(join(path, "cpu.max"), `${quota} ${periodMicroseconds}`);
  } else {
    writeFileSync(join(path, "cpu.cfs_period_us"), String(periodMicroseconds));
    writeFileSync(join(path, "cpu.cfs_quota_us"), String(quota));
  }
  writeFileSync(join(path, "cgroup.procs"), String(pid));
  const read = (file: string): string => readFileSync(join(path, file), "utf8");
  const moveOut = (): void => {
    // The process may have started others meanwhile.
    for (const member of read("cgroup.procs").match(/\d+/g) ?? [])
      attempt(() => writeFileSync(join(root, "cgroup.procs"), member));
  };
  return {
    how: isUnified ? "cpu.max of a control group (version 2)" : "cpu.cfs_quota_us of a control group (version 1)",
    release: () => attempt(moveOut, () => rmdirSync(path)),
    throttlings: () => Number(/^nr_throttled (\d+)/m.exec(read("cpu.stat"))?.[1]),
  };
}

function dutyCycle(pid: number, share: number): Hold {
  const periodMs = periodMicroseconds / 1000;
  const send = (signal: NodeJS.Signals): void => attempt(() => process.kill(pid, signal));
  let rest: NodeJS.Timeout | undefined;
  let turns = 0;
  const turn = setInterval(() => {
    turns += 1;
    send("SIGCONT");
    rest = setTimeout(() => send("SIGSTOP"), periodMs * share);
  }, periodMs);
  const release = (): void => {
    clearInterval(turn);
    clearTimeout(rest);
    send("SIGCONT");
  };
  return { how: `stopped and continued every ${periodMs} ms`, release, throttlings: () => turns };
}
