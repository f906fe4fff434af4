/** Runs shell scripts in a container, with streams of any size in and out. */
import { text } from "node:stream/consumers";
import { ignore } from "@revoada/utils";
import { dockerExecCommand, type DockerExecOptions } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { type CommandStream, exitCodeOf } from "../api/client.ts";
import type { Failure } from "../api/errors.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { containerOf } from "./workloads.ts";

const maxComplaintLength = 2000;
const maxFrameBytes = 65_536;

/** A script for `sh -e`, in the first container of a pod. */
export interface PodScript {
  readonly pod: Pod;
  readonly script: string;
  /** Stands before `sh`. */
  readonly prefix?: readonly string[];
  /** `$1` and so on. */
  readonly words?: readonly string[];
  /** If it throws, the script's input never ends, and the connection is closed. */
  readonly input?: AsyncIterable<Uint8Array> | Iterable<Uint8Array> | undefined;
  readonly failure: Failure;
}

async function* outputOf(stream: CommandStream, failure: Failure): AsyncGenerator<Uint8Array> {
  let complaint = "";
  for await (const { channel, bytes } of stream.receive()) {
    if (channel === "stdout") yield bytes;
    else if (channel !== "exit") complaint = (complaint + Buffer.from(bytes).toString()).slice(-maxComplaintLength);
    else if (exitCodeOf(bytes) === 0) return;
    else throw failure(complaint.trim() || `the pod's command ended with code ${exitCodeOf(bytes)}`);
  }
  throw failure("the connection to its pod was lost");
}

/** Rejects only if `input` does. If the connection has ended, its reader learns why. */
async function feed(stream: CommandStream, input: NonNullable<PodScript["input"]>): Promise<void> {
  const isSent = (bytes: Uint8Array): Promise<boolean> =>
    stream
      .send({ channel: "stdin", bytes })
      .then(() => true)
      .catch(ignore("the reader learns why", false));
  for await (const bytes of input)
    for (let offset = 0; offset < bytes.length; offset += maxFrameBytes)
      if (!(await isSent(bytes.subarray(offset, offset + maxFrameBytes)))) return;
  // An empty frame closes the input.
  await isSent(new Uint8Array());
}

function start(api: ProjectApi, { pod, prefix = [], script, words = [], input }: PodScript): Promise<CommandStream> {
  const command = [...prefix, "sh", "-ec", script, "sh", ...words];
  const call = { container: containerOf(pod), command, stdin: input !== undefined, tty: false };
  return api.client.exec(api.pathOf("Pod", pod.metadata.name), call, api.caller.signal);
}

/** Yields the script's standard output. Throws its `failure` at the end, unless it has exited with 0. */
export async function* streamScript(api: ProjectApi, call: Omit<PodScript, "input">): AsyncGenerator<Uint8Array> {
  using stream = await start(api, call);
  yield* outputOf(stream, call.failure);
}

/** Resolves with the script's standard output. Rejects with its `failure`, or with the error of its input. */
export async function runScript(api: ProjectApi, call: PodScript): Promise<string> {
  using stream = await start(api, call);
  const [output] = await Promise.all([text(outputOf(stream, call.failure)), call.input && feed(stream, call.input)]);
  return output;
}

/** The words before a command that make its node apply these options. */
export function dockerExecWords(options: DockerExecOptions): readonly string[] {
  return [dockerExecCommand, JSON.stringify(options)];
}
