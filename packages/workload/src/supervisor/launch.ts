import { type ChildProcess, spawn } from "node:child_process";
import { accessSync, constants, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import type { ControlGroup } from "./control-groups.ts";
import { type HostEntry, type LaunchMount, mountScript, quote } from "./mounts.ts";

export interface LaunchUser {
  readonly uid: number;
  readonly gid: number;
  readonly groups: readonly number[];
}

/** A fully resolved command. */
export interface LaunchCommand {
  /** An absolute path, as the program itself sees it. */
  readonly file: string;
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly workingDirectory: string;
  /** Absent: the user of this process. */
  readonly user?: LaunchUser;
  readonly mounts: readonly LaunchMount[];
  /** An empty directory that the mounts may need. */
  readonly scratch: string;
  /** Makes the kernel kill the program if the supervisor dies, since nothing would enforce its session deadline. */
  readonly endsWithParent?: boolean;
  readonly umask?: number | undefined;
  readonly mergeStderr?: boolean | undefined;
}

/**
 * The `PATH` of setup tools. The program's own `PATH` must not affect anything that runs before privileges are dropped.
 */
const toolPath = "/usr/sbin:/usr/bin:/sbin:/bin";

/** Makes the OOM killer prefer pods to the supervisor and to system services. */
const endFirst = "echo 500 2>/dev/null >/proc/$$/oom_score_adj";

/** Blocks until a line arrives on descriptor 3, so that the process is in its cgroup before it can fork. */
const gate = `read -r _ <&3 || exit 125; ${endFirst}`;

/** Reports success on descriptor 3, then execs the program. */
function enter({ umask, mergeStderr }: LaunchCommand): string {
  const setUmask = umask === undefined ? "" : `umask ${(umask & 0o777).toString(8)}; `;
  return `${setUmask}echo >&3; exec 3<&-; exec "$@"${mergeStderr === true ? " 2>&1" : ""}`;
}

/** Runs as the program's user: takes the environment from descriptor 3, where no other user can read it. */
const takeEnvironment = 'eval "$(cat <&3)" || exit 125';

const identifier = /^[A-Za-z_][A-Za-z0-9_]*$/;

/** The environment and the working directory as shell commands. */
function environmentScript({ environment, workingDirectory }: LaunchCommand): string {
  const exported = Object.entries(environment).filter(([name]) => identifier.test(name));
  return [
    `cd ${quote(workingDirectory)} || exit 125`,
    "unset PATH PWD OLDPWD",
    ...exported.map(([name, value]) => `export ${name}=${quote(value)}`),
  ].join("\n");
}

/** The final command line. Variables that shells drop, such as `my.name`, are set through `env`. */
function programArguments({ file, args, environment }: LaunchCommand): readonly string[] {
  const dropped = Object.entries(environment).filter(([name]) => !identifier.test(name));
  const withEnvironment =
    dropped.length === 0 ? [] : ["/usr/bin/env", ...dropped.map(([name, value]) => `${name}=${value}`)];
  return [...withEnvironment, file, ...args];
}

/**
 * The shell that runs `setup`, reports success and execs the program. The parent-death signal is set before the report:
 * if the supervisor died earlier, the report ends the shell with SIGPIPE.
 */
function lastShell(setup: string, command: LaunchCommand): readonly string[] {
  const setpriv = command.endsWithParent === true ? findTool("setpriv") : undefined;
  const withParent = setpriv === undefined ? [] : [setpriv, "--pdeathsig", "KILL"];
  return [...withParent, ...shell(`${setup}; ${enter(command)}`), ...programArguments(command)];
}

function findTool(name: string): string | undefined {
  return toolPath
    .split(":")
    .map((directory) => join(directory, name))
    .find(isExecutable);
}

function requireTools(names: readonly string[], why: string): void {
  const missing = names.filter((name) => findTool(name) === undefined);
  if (missing.length > 0) throw new Error(`${why} need the programs ${missing.join(", ")} (package util-linux)`);
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

function lookAt(path: string): HostEntry | undefined {
  try {
    return { real: realpathSync(path), isDirectory: statSync(path).isDirectory() };
  } catch {
    return undefined;
  }
}

/** The command that switches to `user` and drops capabilities. */
function becomeUser(user: LaunchUser | undefined): readonly string[] {
  if (user === undefined) return process.getuid?.() === 0 ? [] : ["setpriv", "--inh-caps=-all", "--ambient-caps=-all"];
  const groups = user.groups.length === 0 ? "--clear-groups" : `--groups=${user.groups.join(",")}`;
  return ["setpriv", `--reuid=${user.uid}`, `--regid=${user.gid}`, groups, "--inh-caps=-all"];
}

const shell = (script: string): readonly string[] => ["/bin/sh", "-c", script, "sh"];

/** The chain of setup commands, each of which execs the next and finally the program. */
function preparedChain(command: LaunchCommand, besidePid: number | undefined): readonly string[] {
  const isRoot = process.getuid?.() === 0;
  const last = [...becomeUser(command.user), ...lastShell(takeEnvironment, command)];
  if (command.mounts.length === 0) {
    requireTools(["setpriv"], "supplementary groups");
    return last;
  }
  requireTools(["mount", "unshare", "nsenter", "setpriv"], "volumes");
  if (besidePid !== undefined) {
    const user = isRoot ? [] : ["--user", "--preserve-credentials"];
    return [
      "nsenter",
      `--target=${besidePid}`,
      ...user,
      "--mount",
      ...["root", "wd"].map((one) => `--${one}=/proc/${besidePid}/root`),
      ...last,
    ];
  }
  const user = isRoot ? [] : ["--user", "--map-current-user", "--keep-caps"];
  const script = `set -e\nscratch=${quote(command.scratch)}\n${mountScript(command.mounts, lookAt)}
[ -z "$root" ] || set -- chroot "$root" "$@"\nexec "$@"`;
  return ["unshare", ...user, "--mount", "--propagation=slave", ...shell(script), ...last];
}

export interface Launched {
  readonly child: ChildProcess;
  /** Resolves with true once setup has succeeded, and with false if the process exited during setup. */
  readonly entered: Promise<boolean>;
}

/**
 * Starts a program in a cgroup and in a new session, or throws without leaving a process. Privileges are dropped before
 * the program's environment takes effect.
 *
 * `besidePid`: a process whose mount namespace to join.
 */
export function launch(
  command: LaunchCommand,
  options: {
    readonly group: ControlGroup | undefined;
    readonly stdin: boolean;
    readonly besidePid?: number;
  },
): Launched {
  const { environment, workingDirectory, user, mounts } = command;
  const isPrepared = mounts.length > 0 || (user?.groups.length ?? 0) > 0;
  const [file = "", ...args] = isPrepared
    ? [...shell(`${gate}; exec "$@"`), ...preparedChain(command, options.besidePid)]
    : lastShell(gate, command);
  const child = spawn(file, args, {
    ...(isPrepared
      ? { env: { PATH: toolPath }, cwd: "/" }
      : { env: environment, cwd: workingDirectory, uid: user?.uid, gid: user?.gid }),
    detached: true,
    stdio: [options.stdin ? "pipe" : "ignore", "pipe", "pipe", "pipe"],
  });
  // After EMFILE or ENFILE, Node sets up no streams and emits an error that would end this process.
  if (!Array.isArray(child.stdio)) {
    child.on("error", () => undefined);
    throw new Error(`failed to start ${command.file}: too many open files`);
  }
  const gateway = child.stdio[3] as Duplex;
  // The shell may exit before the write; `entered` reports that.
  gateway.on("error", () => undefined);
  const entered = new Promise<boolean>((resolve) => {
    gateway.once("data", () => resolve(true));
    gateway.once("close", () => resolve(false));
  });
  if (child.pid !== undefined && options.group?.add(child.pid) === false) {
    child.kill("SIGKILL");
    throw new Error(`process ${child.pid} cannot be moved into ${options.group.directories.join(", ")}`);
  }
  gateway.end(isPrepared ? `\n${environmentScript(command)}\n` : "\n");
  return { child, entered };
}
