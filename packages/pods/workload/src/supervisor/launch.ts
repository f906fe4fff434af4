import type { ChildProcess } from "node:child_process";
import type { Duplex } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import type { RunUser } from "@revoada/fabric";
import type { ControlGroup } from "./control-groups.ts";
import { NewMountNamespace } from "./mount-namespace.ts";
import { altersHostDirectories, type LaunchMount, planMounts } from "./mount-plan.ts";
import { outputPipe } from "./output-pipe.ts";
import { type LaunchPathRule, replacesHostFiles } from "./path-rules.ts";
import { joinWithPrivileges, type Privileges, withPrivileges } from "./privileges.ts";
import { buildRoot } from "./program-root.ts";
import { buildRootApart } from "./root-builder.ts";
import { findTool, quote, requireTools, spawnDetached } from "./setup-tools.ts";

/** A fully resolved command. */
export interface LaunchCommand {
  /** An absolute path, as the program itself sees it. */
  readonly file: string;
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly workingDirectory: string;
  /** Absent: the user of this process. */
  readonly user?: RunUser;
  readonly mounts: readonly LaunchMount[];
  /** An empty directory that the mounts may need. */
  readonly scratch: string;
  /** Makes the kernel kill the program if the supervisor dies, since nothing would enforce its session deadline. */
  readonly endsWithParent?: boolean;
  /** Default: 500, which makes the OOM killer prefer the program to the supervisor and to system services. */
  readonly oomScoreAdjust?: number | undefined;
  readonly umask?: number | undefined;
  readonly mergeStderr?: boolean | undefined;
  /** Since version 4, like `paths`. */
  readonly privileges?: Privileges;
  readonly paths?: readonly LaunchPathRule[];
}

/** Blocks until a line arrives on descriptor 3, so that the process is in its cgroup before it can fork. */
function gate({ oomScoreAdjust = 500 }: LaunchCommand): string {
  return `read -r _ <&3 || exit 125; echo ${Math.trunc(oomScoreAdjust)} 2>/dev/null >/proc/$$/oom_score_adj`;
}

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

const shell = (script: string): readonly string[] => ["/bin/sh", "-c", script, "sh"];

/** The command prefix that joins the mount namespace of `pid`. `isTrusted`: the pod controls no file there that privileged programs use. */
function joinNamespace(
  pid: number,
  root: "root" | "cwd",
  { user, privileges = {} }: LaunchCommand,
  isTrusted: boolean,
): readonly string[] {
  const nsenter = ["nsenter", `--target=${pid}`, "--mount", `--root=/proc/${pid}/${root}`, `--wd=/proc/${pid}/${root}`];
  return joinWithPrivileges(nsenter, user, privileges, isTrusted);
}

export interface Launched {
  readonly child: ChildProcess;
  /** Resolves with true once setup has succeeded, and with false if the process exited during setup. Rejects if a mount failed. */
  readonly entered: Promise<boolean>;
}

interface LaunchOptions {
  readonly group: ControlGroup | undefined;
  readonly stdin: boolean;
  /** A process whose mount namespace to join. */
  readonly besidePid?: number;
}

/** Starts a process that waits in its cgroup for `prepare`, and then execs `prefix` and the program. */
function startProcess(
  command: LaunchCommand,
  prefix: readonly string[],
  options: LaunchOptions,
  prepare?: () => Promise<void>,
): Launched {
  const { environment, workingDirectory, user } = command;
  const isDirect = prefix.length === 0;
  using stdout = outputPipe(user);
  using stderr = outputPipe(user);
  const child = spawnDetached(
    isDirect
      ? lastShell(gate(command), command)
      : [...shell(`${gate(command)}; exec "$@"`), ...prefix, ...lastShell(takeEnvironment, command)],
    {
      ...(isDirect ? { env: environment, cwd: workingDirectory, uid: user?.uid, gid: user?.gid } : {}),
      stdio: [options.stdin ? "pipe" : "ignore", stdout?.writer ?? "pipe", stderr?.writer ?? "pipe", "pipe"],
    },
  );
  child.stdout ??= stdout?.reader ?? null;
  child.stderr ??= stderr?.reader ?? null;
  const gateway = child.stdio[3] as Duplex;
  // The shell may exit before the write; `entered` reports that.
  gateway.on("error", () => undefined);
  const { promise: entered, resolve, reject } = Promise.withResolvers<boolean>();
  gateway.once("data", () => resolve(true));
  gateway.once("close", () => resolve(false));
  if (child.pid !== undefined && options.group?.add(child.pid) === false) {
    child.kill("SIGKILL");
    throw new Error(`process ${child.pid} cannot be moved into ${options.group.directories.join(", ")}`);
  }
  const proceed = (): void => void gateway.end(isDirect ? "\n" : `\n${environmentScript(command)}\n`);
  if (prepare === undefined) proceed();
  else
    prepare().then(proceed, (error: unknown) => {
      reject(error);
      gateway.end();
    });
  return { child, entered };
}

/** Four roots are built at a time, because each can take over a hundred descriptors. */
const buildSlots: Promise<unknown>[] = Array.from({ length: 4 }, () => Promise.resolve());
/** A build that hangs, as on a dead NFS server, gives up its slot after this long. */
const maxSlotMs = 2_000;

function inBuildSlot(build: () => Promise<void>): Promise<void> {
  const free = buildSlots.shift() as Promise<unknown>;
  const built = free.then(build);
  buildSlots.push(free.then(() => Promise.race([Promise.allSettled([built]), sleep(maxSlotMs, 0, { ref: false })])));
  return built;
}

function startInNewNamespace(command: LaunchCommand, options: LaunchOptions): Launched {
  const mayHang = command.mounts.some(({ isExternal }) => isExternal);
  const mounts = planMounts(command.mounts, mayHang);
  const namespace = new NewMountNamespace();
  const released = new AbortController();
  const release = (): void => {
    released.abort();
    namespace[Symbol.dispose]();
  };
  try {
    const isTrusted = !altersHostDirectories(mounts) && !replacesHostFiles(command.paths ?? []);
    const prefix = joinNamespace(namespace.pid, "cwd", command, isTrusted);
    const launched = startProcess(command, prefix, options, () =>
      inBuildSlot(() =>
        mayHang ? buildRootApart(namespace, command, released.signal) : buildRoot(namespace, mounts, command),
      ),
    );
    launched.entered.then(release, release);
    return launched;
  } catch (error) {
    release();
    throw error;
  }
}

/**
 * Starts a program in a cgroup and in a new session, or throws without leaving a process. Privileges are dropped before
 * the program's environment and volumes take effect.
 */
export function launch(command: LaunchCommand, options: LaunchOptions): Launched {
  const { user, mounts, paths = [], privileges = {} } = command;
  if (mounts.length + paths.length > 0) {
    requireTools(["mount", "unshare", "nsenter", "setpriv"], "volumes");
    if (options.besidePid === undefined) return startInNewNamespace(command, options);
    // The program may have moved to a namespace with mounts of its own choice.
    return startProcess(command, joinNamespace(options.besidePid, "root", command, false), options);
  }
  if ((user?.groups.length ?? 0) > 0) requireTools(["setpriv"], "supplementary groups");
  else if (withPrivileges(undefined, privileges).length === 0) return startProcess(command, [], options);
  return startProcess(command, withPrivileges(user, privileges), options);
}
