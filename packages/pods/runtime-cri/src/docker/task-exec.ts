/** Runs a command as `docker exec` does. CRI has no user, directory or variables for one, but containerd's task API has. */
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import {
  type AgentFrame,
  type AgentStream,
  isFabricError,
  PodRuntimeError,
  type RunDockerExec,
  type RunExecOptions,
} from "@revoada/fabric";
import { ignore, messageOf, stringifyJson } from "@revoada/utils";
import { exitFrame, FrameQueue, queuedStream } from "@revoada/utils/runtime";
import type { CriClient } from "../cri/client.ts";
import { resolveAccount } from "./image-user.ts";
import { readStoredSpec } from "./stored-spec.ts";
import { awaitExit, type PipePaths, pipePaths, type Task, TaskPipes } from "./task-pipes.ts";

const processType = "types.containerd.io/opencontainers/runtime-spec/1/Process";
const killSignal = 9;

/** A container that runs. */
export interface ExecTarget {
  readonly client: CriClient;
  readonly stateDirectories: readonly string[];
  readonly id: string;
  /** For the pipes. */
  readonly directory: string;
  /** Called once, when the command has ended or its caller has gone. */
  readonly onEnd: (isAbandoned: boolean) => void;
}

type Command = RunExecOptions & { readonly docker: RunDockerExec };

/** Names are looked up in the container's own files, which its entrypoint may have changed. */
async function userOf({ stateDirectories, id }: ExecTarget, user: string, docker: RunDockerExec): Promise<object> {
  const roots = stateDirectories.map((state) => join(state, "io.containerd.runtime.v2.task", "k8s.io", id, "rootfs"));
  const root = roots.find((path) => existsSync(path));
  if (root === undefined) throw new PodRuntimeError("RUNTIME_NOT_RUNNING", "the container has no root directory");
  const { uid, gid, groups } = await resolveAccount(root, user);
  if (uid === 0 && docker.runAsNonRoot)
    throw new PodRuntimeError("RUNTIME_FORBIDDEN_USER", `the container has runAsNonRoot, and "${user}" is root`);
  return { uid, gid, additionalGids: [...new Set([gid, ...groups, ...docker.groups])] };
}

/** runc sets `HOME` for the user, unless the container has that variable. */
async function processOf(target: ExecTarget, { command, tty, docker }: Command): Promise<object> {
  const { process: first } = (await readStoredSpec(target.client, target.id)).stored;
  const variables = [...(tty ? ["TERM=xterm"] : []), ...(first.env ?? []), ...(docker.environment ?? [])];
  return {
    ...first,
    args: command,
    terminal: tty,
    env: [...new Map(variables.map((text) => [text.split("=", 1)[0], text])).values()],
    ...(docker.workingDirectory !== undefined && { cwd: docker.workingDirectory }),
    ...(docker.user !== undefined && { user: { ...first.user, ...(await userOf(target, docker.user, docker)) } }),
  };
}

async function start(target: ExecTarget, task: Task, command: Command, paths: PipePaths): Promise<void> {
  const spec = { typeUrl: processType, value: stringifyJson(await processOf(target, command)) };
  await target.client.call("ExecProcess", { ...task, ...paths, terminal: command.tty, spec });
  await target.client.call("Start", { ...task });
}

async function remove({ client }: ExecTarget, task: Task): Promise<void> {
  await client.call("DeleteProcess", { ...task }).catch(ignore("it goes with its container"));
}

async function lastFrame({ client }: ExecTarget, task: Task): Promise<AgentFrame> {
  try {
    return exitFrame({ code: await awaitExit(client, task) });
  } catch (error) {
    return exitFrame({ error: messageOf(error) });
  }
}

function endedStream(frame: AgentFrame): AgentStream {
  const queue = new FrameQueue();
  void queue.push(frame);
  queue.end();
  return queuedStream({ queue, send: async () => undefined, close: async () => undefined });
}

function connect(target: ExecTarget, task: Task, pipes: TaskPipes): AgentStream {
  const queue = new FrameQueue();
  let isFinished = false;
  const finish = (isAbandoned: boolean): void => {
    if (!isFinished) target.onEnd(isAbandoned);
    isFinished = true;
    pipes[Symbol.dispose]();
  };
  const output = pipes.read((channel, bytes) => queue.push({ channel, bytes }));
  void Promise.all([lastFrame(target, task), output]).then(async ([exit]) => {
    finish(false);
    void queue.push(exit);
    queue.end();
    await remove(target, task);
  });
  const close = async (): Promise<void> => {
    if (isFinished) return;
    finish(true);
    await target.client.call("Kill", { ...task, signal: killSignal }).catch(ignore("it has ended"));
  };
  return queuedStream({ queue, send: (frame) => pipes.send(frame), close });
}

async function startAttached(target: ExecTarget, task: Required<Task>, command: Command): Promise<AgentStream> {
  const paths = pipePaths(command, (channel) => join(target.directory, `${task.execId}-${channel}`));
  await mkdir(target.directory, { recursive: true, mode: 0o700 });
  const pipes = await TaskPipes.create(target.client, task, paths);
  try {
    await start(target, task, command, paths);
  } catch (error) {
    pipes[Symbol.dispose]();
    throw error;
  } finally {
    // The shim holds them by now.
    for (const path of Object.values(paths)) await rm(path, { force: true });
  }
  return connect(target, task, pipes);
}

async function startDetached(target: ExecTarget, task: Task, command: Command): Promise<AgentStream> {
  await start(target, task, { ...command, tty: false }, {});
  void lastFrame(target, task).then(() => {
    target.onEnd(false);
    return remove(target, task);
  });
  return endedStream(exitFrame({ code: 0 }));
}

/** A command that cannot start is reported in the exit frame, as by CRI. */
export async function execAsDocker(target: ExecTarget, command: Command): Promise<AgentStream> {
  const task = { containerId: target.id, execId: randomBytes(32).toString("hex") };
  try {
    return await (command.docker.detach === true ? startDetached : startAttached)(target, task, command);
  } catch (error) {
    target.onEnd(false);
    await remove(target, task);
    if (!isFabricError(error, "CRI_FAILED", "CRI_NOT_FOUND", "RUNTIME_FORBIDDEN_USER")) throw error;
    return endedStream(exitFrame({ error: error.message }));
  }
}
