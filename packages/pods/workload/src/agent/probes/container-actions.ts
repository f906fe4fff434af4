import { connect } from "node:net";
import type { AgentStream, Clock, PodNetwork, RuntimeStreams } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { arrivalAddressOf } from "@revoada/utils/node";
import { expander } from "../../core/agent/expand.ts";
import { durationMs } from "../../helpers/int64.ts";
import type { Container, LifecycleHandler, Probe } from "../../types/container.ts";
import type { IntOrString } from "../../types/meta.ts";
import { httpStatus } from "./http-probe.ts";

/** A probe or a lifecycle hook. */
export type Action = LifecycleHandler & Pick<Probe, "grpc">;

export interface ActionResult {
  readonly isSuccess: boolean;
  /** The cause of the failure, or the command's output. */
  readonly message: string;
  /** True if the node could not run the action, which says nothing about the container. */
  readonly isError?: boolean;
}

/** The container that an action applies to. */
export interface ActionTarget {
  readonly runtime: RuntimeStreams;
  readonly pod: string;
  readonly container: Container;
  readonly network: PodNetwork;
  readonly clock: Clock;
}

/** How much of a command's output is kept for its message. */
const maxOutputBytes = 1024;

/** Errors of the node's own resources. */
const exhaustionCodes: ReadonlySet<unknown> = new Set(["EMFILE", "ENFILE", "ENOBUFS", "ENOMEM"]);

const success: ActionResult = { isSuccess: true, message: "" };

function portOf(port: IntOrString, { container, network }: ActionTarget): number | undefined {
  const named = container.ports?.find(({ name }) => name === port)?.containerPort;
  const number = named ?? Number(port);
  if (!Number.isInteger(number)) return undefined;
  return network.ports.find((one) => one.containerPort === number && one.protocol === "TCP")?.port ?? number;
}

async function commandResult(stream: AgentStream, signal: AbortSignal): Promise<ActionResult> {
  const stop = (): void => void stream[Symbol.asyncDispose]();
  signal.addEventListener("abort", stop);
  const stdout = new TextDecoder();
  const stderr = new TextDecoder();
  let output = "";
  try {
    for await (const { channel, bytes } of stream.receive()) {
      if (channel === "exit") {
        const text = new TextDecoder().decode(bytes);
        const { code, error } = JSON.parse(text) as { readonly code?: number; readonly error?: string };
        if (error !== undefined) throw new Error(error);
        return { isSuccess: code === 0, message: output.trim() };
      }
      const decoder = channel === "stderr" ? stderr : stdout;
      output = (output + decoder.decode(bytes, { stream: true })).slice(0, maxOutputBytes);
    }
    throw new Error("the runtime reported no exit status");
  } finally {
    signal.removeEventListener("abort", stop);
    await stream[Symbol.asyncDispose]();
  }
}

function openTcp(host: string, port: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, signal });
    socket.once("error", reject);
    socket.once("connect", () => {
      socket.destroy();
      resolve();
    });
  });
}

/** A program on a machine behind NAT has an address that the provider may not lead back to it. */
async function hostOf({ address, hostAddress = address }: PodNetwork): Promise<string> {
  return address === hostAddress ? arrivalAddressOf(address) : address;
}

async function networkResult(
  action: Action,
  target: ActionTarget,
  isProbe: boolean,
  signal: AbortSignal,
): Promise<ActionResult> {
  const { httpGet, tcpSocket, grpc } = action;
  const named = (httpGet ?? tcpSocket ?? grpc)?.port;
  if (named === undefined) return { isSuccess: false, message: "the handler names no action" };
  const port = portOf(named, target);
  if (port === undefined) return { isSuccess: false, isError: true, message: `unknown port ${named}` };
  const host = (httpGet ?? tcpSocket)?.host || (await hostOf(target.network));
  if (httpGet !== undefined) {
    const status = await httpStatus(httpGet, host, port, signal);
    if (isProbe && (status < 200 || status >= 400))
      return { isSuccess: false, message: `HTTP probe failed with statuscode: ${status}` };
  } else if (tcpSocket !== undefined) await openTcp(host, port, signal);
  else await (await import("./grpc-probe.ts")).checkGrpcHealth(host, port, grpc?.service ?? "", signal);
  return success;
}

/** Expands `$(NAME)` with the literal values in `env`, as kubelet does. */
function probeCommand(command: readonly string[], { env = [] }: Container): readonly string[] {
  const values = Object.fromEntries(env.map(({ name, value = "" }) => [name, value]));
  return command.map(expander(values));
}

/** Runs a probe or a hook within `timeoutMs`. A hook's command is not expanded, and it accepts any HTTP status. Never rejects. */
export async function runAction(
  use: "probe" | "hook",
  action: Action,
  target: ActionTarget,
  timeoutMs: number,
): Promise<ActionResult> {
  const { runtime, pod, container, clock } = target;
  const { exec, sleep } = action;
  const stop = new AbortController();
  let cancel: (() => void) | undefined;
  try {
    const command = use === "probe" ? probeCommand(exec?.command ?? [], container) : (exec?.command ?? []);
    // The time that the runtime needs to start a command does not count against the container.
    const stream = exec && (await runtime.exec(pod, container.name, { command, stdin: false, tty: false }));
    cancel = clock.schedule(timeoutMs, () => stop.abort());
    if (stream !== undefined) return await commandResult(stream, stop.signal);
    if (sleep === undefined) return await networkResult(action, target, use === "probe", stop.signal);
    await new Promise<void>((resolve) => clock.schedule(Math.min(durationMs(sleep.seconds), timeoutMs), resolve));
    return success;
  } catch (error) {
    if (stop.signal.aborted) return { isSuccess: false, message: `timed out after ${timeoutMs / 1000}s` };
    const isError = exec !== undefined || exhaustionCodes.has((error as NodeJS.ErrnoException).code);
    return { isSuccess: false, isError, message: messageOf(error) };
  } finally {
    cancel?.();
  }
}
