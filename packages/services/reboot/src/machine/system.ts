/** What the service reads of its machine, and the one thing that it does to it. */
import { readFileSync, statSync, watch } from "node:fs";
import { access, constants, mkdir } from "node:fs/promises";
import { isAbsolute, join } from "node:path";
import { readJsonFile } from "@revoada/fabric/node";
import { fieldOf, messageOf, whenAborted } from "@revoada/utils";
import { runProgram, writeDurably } from "@revoada/utils/node";

const requiredDirectory = "/run";
const requiredName = "reboot-required";
const listTimeoutMs = 5_000;
const listInhibitors = [
  ...["busctl", "--system", "--json=short", "call"],
  ...["org.freedesktop.login1", "/org/freedesktop/login1", "org.freedesktop.login1.Manager", "ListInhibitors"],
];

/** The last order that this machine has followed. It is on the disk before the command runs. */
export interface Followed {
  readonly run: string;
  readonly bootId: string;
  /** Noted in the next boot: the time of a `/run/reboot-required` that the reboot has not removed, or 0. */
  readonly leftoverMs?: number;
}

export interface System {
  readFollowed(): Followed | undefined;
  writeFollowed(followed: Followed): Promise<void>;
  /** Random for each boot. */
  bootId(): string;
  /** When `/run/reboot-required` was last written, if it exists. */
  requiredMs(): number | undefined;
  /** Calls `listener` when that may have changed, until the signal aborts. */
  watchRequired(listener: () => void, signal: AbortSignal): void;
  /** Why the machine cannot be rebooted now, as the rest of a sentence that begins with its name. */
  obstacle(): Promise<string | undefined>;
  /** Resolves with the reason if the command fails. */
  reboot(timeoutMs: number): Promise<string | undefined>;
}

/** The end of the daemon, which a reboot brings about, must not end the program. */
function run(command: readonly string[], timeoutMs: number, signal = new AbortController().signal) {
  return runProgram(command, { environment: process.env, workingDirectory: "/", signal }, { timeoutMs });
}

/** Reads logind's list, whose rows are what, who, why, mode, uid and pid. Package managers take such a lock while they install. The mode `block-weak` does not bind root. */
function blockerAmong(listing: string): string | undefined {
  const rows = fieldOf(fieldOf(JSON.parse(listing), "data"), 0) as readonly (readonly string[])[];
  const row = rows.find(([what = "", , , mode]) => what.split(":").includes("shutdown") && mode === "block");
  return row && `has a shutdown inhibitor of ${row[1]} (${row[2]})`;
}

/** `systemctl reboot` ignores inhibitors without a terminal, and `--check-inhibitors=yes` also refuses while anyone is logged in. */
async function inhibitor(): Promise<string | undefined> {
  try {
    // The signal makes a late answer an error: a machine that installs packages may be slow.
    const result = await run(listInhibitors, 2 * listTimeoutMs, AbortSignal.timeout(listTimeoutMs));
    // Without logind there are none.
    return result?.isSuccess === true ? blockerAmong(result.stdout) : undefined;
  } catch (error) {
    return `cannot list its shutdown inhibitors: ${messageOf(error)}`;
  }
}

async function obstacleOf([program]: readonly string[], heedsInhibitors: boolean): Promise<string | undefined> {
  if (program === undefined)
    return "does not run as root under systemd, and has no rebootCommand: add that setting, or reboot it by hand";
  try {
    if (isAbsolute(program)) await access(program, constants.X_OK);
  } catch (error) {
    return `cannot run its rebootCommand: ${messageOf(error)}`;
  }
  return heedsInhibitors ? inhibitor() : undefined;
}

/** `directory` is the service's own. */
export function linuxSystem(directory: string, command: readonly string[], heedsInhibitors: boolean): System {
  const file = join(directory, "followed.json");
  return {
    readFollowed: () => readJsonFile<Followed>(file),
    async writeFollowed(followed) {
      await mkdir(directory, { recursive: true, mode: 0o700 });
      await writeDurably(file, [Buffer.from(JSON.stringify({ version: 1, ...followed }))], { mode: 0o600 });
    },
    bootId: () => readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim(),
    requiredMs: () => statSync(`${requiredDirectory}/${requiredName}`, { throwIfNoEntry: false })?.mtimeMs,
    watchRequired(listener, signal) {
      const watcher = watch(requiredDirectory, { persistent: false }, (_event, name) => {
        if (name === requiredName) listener();
      });
      watcher.on("error", listener);
      whenAborted(signal, () => watcher.close());
    },
    obstacle: () => obstacleOf(command, heedsInhibitors),
    async reboot(timeoutMs) {
      const result = await run(command, timeoutMs);
      if (result === undefined) return `there is no ${command[0]}`;
      return result.isSuccess ? undefined : result.stderr.trim();
    },
  };
}
