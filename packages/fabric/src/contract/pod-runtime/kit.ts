import type { AgentFrame } from "../../seams/agent.ts";
import type { PodRuntime, RunPod, RunSpec, RunStatus } from "../../seams/pod-runtime.ts";
import { concatBytes } from "../../util/bytes.ts";
import { check, collect, type ContractTime, textOf } from "../case.ts";

/** A runtime that holds no pods, on a machine with a POSIX shell. */
export interface PodRuntimeFixture extends AsyncDisposable {
  readonly time: ContractTime;
  readonly runtime: PodRuntime;
  /** A program that runs `script` with `sh -c`, as the runtime's default user. */
  shell(name: string, script: string): RunSpec;
  /** An echo server that listens on the port in `PORT`. */
  echo(name: string): RunSpec;
  /** Disposes of `runtime` and opens another one over the same programs, as a restart of the node does. */
  reopen(): Promise<PodRuntime>;
  /** How many processes of the machine have `text` in their command line, those in containers included. */
  processes(text: string): number;
}

export type Body = (fixture: PodRuntimeFixture) => Promise<void>;

/** The pod of a case. */
export const pod: RunPod = {
  id: "0d0c7f6e-contract",
  namespace: "default",
  name: "contract",
  ports: [],
  hostNetwork: false,
};

/** Starts a program and resolves when it exits. */
export async function runToEnd(fixture: PodRuntimeFixture, spec: RunSpec): Promise<RunStatus> {
  const { runtime, time } = fixture;
  await runtime.prepare(pod);
  const end = endOf(runtime, spec);
  await time.run(runtime.start(pod.id, spec));
  return time.run(end);
}

/** Resolves when the run has ended. Call it before the start. */
export function endOf(runtime: PodRuntime, { name, run }: RunSpec): Promise<RunStatus> {
  return new Promise((resolve) => {
    const stop = runtime.onExit((status) => {
      if (status?.program !== name || status.run !== run) return;
      stop();
      resolve(status);
    });
  });
}

/** The concatenated text of one channel's frames. */
export function textOn(channel: AgentFrame["channel"], frames: readonly AgentFrame[]): string {
  return textOf(concatBytes(frames.filter((frame) => frame.channel === channel).map(({ bytes }) => bytes)));
}

/** All frames, each within bounded time. */
export function allFrames(
  fixture: PodRuntimeFixture,
  source: AsyncIterable<AgentFrame>,
): Promise<readonly AgentFrame[]> {
  return fixture.time.run(collect(source));
}

/** Reads frames until their output contains `text`. */
export async function untilText(
  fixture: PodRuntimeFixture,
  source: AsyncIterable<AgentFrame>,
  text: string,
): Promise<void> {
  let seen = "";
  const read = async (): Promise<void> => {
    for await (const { bytes } of source) {
      seen += textOf(bytes);
      if (seen.includes(text)) return;
    }
  };
  await fixture.time.run(read());
  check(seen.includes(text), `the stream ended without ${JSON.stringify(text)}, after ${JSON.stringify(seen)}`);
}

/** The logs of a program up to now, as text of one stream. */
export async function logOf(
  fixture: PodRuntimeFixture,
  program: string,
  channel: "stdout" | "stderr" = "stdout",
  options: { readonly previous?: boolean } = {},
): Promise<string> {
  const source = fixture.runtime.logs(pod.id, program, options, new AbortController().signal);
  return textOn(channel, await allFrames(fixture, source));
}

/** Waits until a program has written `text` to its standard output. */
export async function untilLogged(fixture: PodRuntimeFixture, program: string, text: string): Promise<void> {
  const stop = new AbortController();
  try {
    await untilText(fixture, fixture.runtime.logs(pod.id, program, { follow: true }, stop.signal), text);
  } finally {
    stop.abort();
  }
}
