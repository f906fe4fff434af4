import { type ChildProcess, spawn, type SpawnOptions } from "node:child_process";
import { accessSync, constants } from "node:fs";
import { join } from "node:path";
import type { RunUser } from "@revoada/fabric";

/** The `PATH` of setup tools. The program's own `PATH` must not affect anything that runs before privileges are dropped. */
export const toolPath: string = "/usr/sbin:/usr/bin:/sbin:/bin";

export const isRoot: boolean = process.getuid?.() === 0;

/** Quotes one shell argument. */
export function quote(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

export function findTool(name: string): string | undefined {
  return toolPath
    .split(":")
    .map((directory) => join(directory, name))
    .find(isExecutable);
}

export function requireTools(names: readonly string[], why: string): void {
  if (process.platform !== "linux") throw new Error(`${why} need Linux, and this node runs on ${process.platform}`);
  const missing = names.filter((name) => findTool(name) === undefined);
  if (missing.length > 0) throw new Error(`${why} need the programs ${missing.join(", ")} (package util-linux)`);
}

/** The command prefix that switches to a user's groups. */
export function withGroupsOf({ gid, groups }: RunUser): readonly string[] {
  const supplementary = groups.length === 0 ? "--clear-groups" : `--groups=${groups.join(",")}`;
  return ["setpriv", `--regid=${gid}`, supplementary, "--inh-caps=-all"];
}

/** The command prefix that switches to a user. Empty for undefined, the user of this process. */
export function asUser(user: RunUser | undefined): readonly string[] {
  return user === undefined ? [] : [...withGroupsOf(user), `--reuid=${user.uid}`];
}

/** Spawns a command in a new session. */
export function spawnDetached([file = "", ...args]: readonly string[], options: SpawnOptions): ChildProcess {
  const child = spawn(file, args, { env: { PATH: toolPath }, cwd: "/", detached: true, ...options });
  if (Array.isArray(child.stdio)) return child;
  // After EMFILE or ENFILE, Node sets up no streams and emits an error that would end this process.
  child.on("error", () => undefined);
  throw new Error("failed to start a process: too many open files");
}
