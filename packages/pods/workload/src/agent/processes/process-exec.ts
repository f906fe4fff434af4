import { type ChildProcess, execFile } from "node:child_process";
import { statSync } from "node:fs";
import type { Readable } from "node:stream";
import type { AgentFrame, AgentStream, RunExecOptions } from "@revoada/fabric";
import { exitFrame, FrameQueue, queuedStream } from "@revoada/utils/runtime";
import { ControlGroup } from "../../supervisor/control-groups.ts";
import { launch, type LaunchCommand } from "../../supervisor/launch.ts";
import { quote } from "../../supervisor/setup-tools.ts";
import { ProcessFamily, runMark } from "../../supervisor/process-table.ts";
import type { RunRecord } from "../../supervisor/protocol.ts";

/** Wraps a command in util-linux's `script`, which allocates a pseudoterminal. */
function withTerminal(command: LaunchCommand): LaunchCommand {
  const { file, args, environment } = command;
  return {
    ...command,
    file: "/usr/bin/script",
    args: ["--quiet", "--return", "--command", `exec ${[file, ...args].map(quote).join(" ")}`, "/dev/null"],
    environment: { TERM: "xterm", ...environment, SHELL: "/bin/sh" },
  };
}

/** Major numbers of pseudoterminals (Linux, admin-guide/devices). */
const isTerminal = (device: number): boolean => device >> 8 >= 136 && device >> 8 <= 143;

/** Finds the terminal through `/proc`, because `/dev/pts` may differ between mount namespaces. */
function terminalOf(pids: readonly number[]): string | undefined {
  return pids
    .map((pid) => `/proc/${pid}/fd/0`)
    .find((input) => isTerminal(statSync(input, { throwIfNoEntry: false })?.rdev ?? 0));
}

/** The first resize can arrive before the terminal exists. */
const resizeTries = 50;
const resizeRetryMs = 10;

/** Sets the terminal size, which sends SIGWINCH to its programs. */
function resize(family: ProcessFamily, bytes: Uint8Array, tries: number = resizeTries): void {
  const { width, height } = JSON.parse(new TextDecoder().decode(bytes)) as Readonly<Record<string, unknown>>;
  if (!Number.isInteger(width) || !Number.isInteger(height)) return;
  const terminal = terminalOf(family.list());
  if (terminal !== undefined)
    execFile("stty", ["-F", terminal, "rows", String(height), "cols", String(width)], () => undefined);
  else if (tries > 0) setTimeout(() => resize(family, bytes, tries - 1), resizeRetryMs).unref();
}

/** Runs a command in a child cgroup of a running program. */
export function execBeside(
  command: LaunchCommand,
  options: RunExecOptions & { readonly record: RunRecord; readonly mark: string },
): AgentStream {
  const { record, mark, tty, stdin } = options;
  const group = record.groups.length === 0 ? undefined : new ControlGroup(record.groups).below(`exec-${mark}`);
  const environment = group === undefined ? { ...command.environment, [runMark]: mark } : command.environment;
  const run = tty ? withTerminal({ ...command, environment }) : { ...command, environment };
  const { child } = launch(run, { group, stdin, besidePid: record.pid });
  const family = new ProcessFamily(group, mark, child.pid);
  const queue = new FrameQueue();
  void copyOutput(child, queue, () => {
    void family.kill();
    group?.remove();
  });
  return queuedStream({
    queue,
    send: (frame) => sendTo(child, family, frame),
    async close() {
      if (child.exitCode === null && child.signalCode === null) await family.kill();
    },
  });
}

async function copyOutput(child: ChildProcess, queue: FrameQueue, onEnd: () => void): Promise<void> {
  const ended = new Promise<AgentFrame>((resolve) => {
    child.once("error", (error) => resolve(exitFrame({ error: error.message })));
    child.once("exit", (code, signal) => {
      onEnd();
      resolve(exitFrame(code === null ? { signal: signal ?? "SIGKILL" } : { code }));
    });
  });
  child.stdin?.on("error", () => undefined);
  await Promise.all([copy(child.stdout, "stdout", queue), copy(child.stderr, "stderr", queue)]);
  void queue.push(await ended);
  queue.end();
  onEnd();
}

async function copy(source: Readable | null, channel: "stdout" | "stderr", queue: FrameQueue): Promise<void> {
  try {
    for await (const bytes of source ?? []) await queue.push({ channel, bytes: bytes as Buffer });
  } catch {
    // The pipe broke because the process was killed. The exit frame reports that.
  }
}

function sendTo(child: ChildProcess, family: ProcessFamily, { channel, bytes }: AgentFrame): Promise<void> {
  if (channel === "resize") resize(family, bytes);
  const { stdin } = child;
  if (channel !== "stdin" || stdin === null || !stdin.writable) return Promise.resolve();
  return new Promise((resolve) => {
    if (bytes.length === 0) stdin.end(resolve);
    else stdin.write(bytes, () => resolve());
  });
}
