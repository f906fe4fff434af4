import { type AgentCall, type AgentFrame, type AgentStream, isFabricError, type PodRuntime } from "@revoada/fabric";
import { exitFrame } from "@revoada/utils/runtime";
import { dockerExecCommand } from "../../contract/docker-options.ts";
import type { PodUsage } from "../../contract/pod-usage.ts";
import { dockerExecOf } from "../../core/agent/docker-exec.ts";
import { isUnresolved } from "../../core/agent/fields.ts";
import { containersOf } from "../../helpers/pods.ts";
import { AgentError } from "./call-errors.ts";
import { FacePod } from "../pods/face-pod.ts";
import type { PodWorker } from "../pods/pod-worker.ts";

type PodCall = Exclude<AgentCall, { readonly verb: "statistics" | "machine" | "metrics" }>;

function readOnlyStream(frames: AsyncGenerator<AgentFrame>, stop: () => void): AgentStream {
  return {
    receive: () => frames,
    send: async () => undefined,
    async [Symbol.asyncDispose]() {
      stop();
      await frames.return(undefined);
    },
  };
}

async function* framesOf(frames: AsyncIterable<AgentFrame>): AsyncGenerator<AgentFrame> {
  try {
    yield* frames;
  } catch (error) {
    throw callError(error);
  }
}

function oneFrame(frame: AgentFrame): AgentStream {
  const frames = async function* (): AsyncGenerator<AgentFrame> {
    yield frame;
  };
  return readOnlyStream(frames(), () => undefined);
}

/** The answer to a call that has one frame. */
export function textStream(text: string): AgentStream {
  return oneFrame({ channel: "stdout", bytes: new TextEncoder().encode(text) });
}

function notStarted({ pod }: PodWorker, container: string): AgentError {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const status = [...initContainerStatuses, ...containerStatuses].find(({ name }) => name === container);
  const cause = status?.state?.waiting?.message;
  const message = `container "${container}" in pod "${pod.metadata.name}" is waiting to start`;
  return new AgentError("AGENT_NOT_RUNNING", cause ? `${message}: ${cause}` : message);
}

function logsOf(call: PodCall & { readonly verb: "logs" }, worker: PodWorker, runtime: PodRuntime): AgentStream {
  const { verb: _verb, pod, container, ...options } = call;
  const run = worker.latestRun(container);
  if (run === undefined) throw notStarted(worker, container);
  if (options.previous === true && run === 0)
    throw new AgentError(
      "AGENT_NOT_RUNNING",
      `previous terminated container "${container}" in pod "${pod.name}" not found`,
    );
  const stop = new AbortController();
  return readOnlyStream(framesOf(runtime.logs(worker.uid, container, options, stop.signal)), () => stop.abort());
}

async function exec(
  { container, command, stdin, tty }: PodCall & { readonly verb: "exec" },
  { pod, uid }: PodWorker,
  runtime: PodRuntime,
): Promise<AgentStream> {
  const [first, json = "", ...rest] = command;
  if (first !== dockerExecCommand || runtime.manifest.dockerOptions !== true)
    return runtime.exec(uid, container, { command, stdin, tty });
  const docker = dockerExecOf(pod, container, json);
  if (isUnresolved(docker)) return oneFrame(exitFrame({ error: docker.problem }));
  if (rest.length === 0) return oneFrame(exitFrame({ code: 0 }));
  return runtime.exec(uid, container, { command: rest, stdin, tty, docker });
}

function callWorker(request: string, worker: PodWorker): AgentStream {
  if (!(worker instanceof FacePod))
    throw new AgentError("AGENT_NOT_RUNNING", `pod ${worker.pod.metadata.name} has no face worker`);
  const stop = new AbortController();
  return readOnlyStream(framesOf(worker.call(request, stop.signal)), () => stop.abort());
}

/** A face worker may run programs that the pod's spec does not list, and on other runtimes. */
function runtimeOf(container: string, { pod, runs, runtime }: PodWorker): PodRuntime | undefined {
  if (runs.latest.has(container)) return runs.runtimeOf(container);
  if (containersOf(pod).some(({ name }) => name === container)) return runtime;
  throw new AgentError("AGENT_CONTAINER_NOT_FOUND", `pod ${pod.metadata.name} has no container "${container}"`);
}

/** Maps runtime errors to agent errors. */
function callError(error: unknown): Error {
  if (!isFabricError(error, "RUNTIME_NOT_RUNNING", "RUNTIME_POD_NOT_FOUND")) return error as Error;
  return new AgentError("AGENT_NOT_RUNNING", error.message, { cause: error });
}

/** Opens a call about a pod that this node runs. */
export async function callPod(call: PodCall, worker: PodWorker): Promise<AgentStream> {
  if (call.verb === "worker") return callWorker(call.request, worker);
  const { uid } = worker;
  const runtime = call.verb === "port-forward" ? worker.runtime : runtimeOf(call.container, worker);
  if (runtime === undefined)
    throw new AgentError("AGENT_NOT_RUNNING", `this node has no runtime for pod ${call.pod.name}`);
  if (call.verb !== "logs" && worker.pause.isPaused)
    throw new AgentError("AGENT_PAUSED", `pod ${call.pod.name} is paused until its node has a session`);
  try {
    switch (call.verb) {
      case "logs":
        return logsOf(call, worker, runtime);
      case "exec":
        return await exec(call, worker, runtime);
      case "attach":
        return await runtime.attach(uid, call.container, call);
      case "port-forward":
        return await runtime.forward(uid, call.port);
    }
  } catch (error) {
    // A missing command is reported in the exit frame, as by container runtimes.
    if (isFabricError(error, "RUNTIME_COMMAND_NOT_FOUND")) return oneFrame(exitFrame({ error: error.message }));
    throw callError(error);
  }
}

/** The resource usage of these pods, as one JSON frame. */
export async function podStatistics(
  workers: readonly PodWorker[],
  runtimes: readonly PodRuntime[],
): Promise<AgentStream> {
  const usages = (await Promise.all(runtimes.map((runtime) => runtime.statistics()))).flat();
  const pods = workers.map(({ uid, pod }): PodUsage => {
    const { namespace = "default", name } = pod.metadata;
    const containers = usages
      .filter((usage) => usage.pod === uid)
      .map(({ pod: _pod, program, ...usage }) => ({ name: program, ...usage }));
    return { namespace, name, uid, containers };
  });
  return textStream(JSON.stringify(pods));
}
