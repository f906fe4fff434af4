import { connect } from "node:net";
import type { AgentStream, Clock, PodNetwork, PodRuntime } from "@revoada/fabric";
import type { Container, HttpGetAction, LifecycleHandler, Probe } from "../types/container.ts";
import type { IntOrString } from "../types/meta.ts";

/** A probe or a lifecycle hook. */
export type Action = LifecycleHandler & Pick<Probe, "grpc">;

export interface ActionResult {
  readonly isSuccess: boolean;
  /** The cause of the failure, or the command's output. */
  readonly message: string;
}

/** The container that an action applies to. */
export interface ActionTarget {
  readonly runtime: PodRuntime;
  readonly pod: string;
  readonly container: Container;
  readonly network: PodNetwork;
  readonly clock: Clock;
}

/** How much of a command's output is kept for its message. */
const maxOutputBytes = 1024;

function portOf(port: IntOrString, { container, network }: ActionTarget): number | undefined {
  const named = container.ports?.find(({ name }) => name === port)?.containerPort;
  const number = named ?? Number(port);
  if (!Number.isInteger(number)) return undefined;
  return network.ports.find((one) => one.containerPort === number && one.protocol === "TCP")?.port ?? number;
}

async function commandResult(stream: AgentStream, signal: AbortSignal): Promise<ActionResult> {
  const stop = (): void => void stream[Symbol.asyncDispose]();
  signal.addEventListener("abort", stop);
  let output = "";
  try {
    for await (const { channel, bytes } of stream.receive()) {
      const text = new TextDecoder().decode(bytes);
      if (channel !== "exit") output = (output + text).slice(0, maxOutputBytes);
      else return { isSuccess: (JSON.parse(text) as { readonly code?: number }).code === 0, message: output.trim() };
    }
    signal.throwIfAborted();
    return { isSuccess: false, message: output.trim() };
  } finally {
    signal.removeEventListener("abort", stop);
    await stream[Symbol.asyncDispose]();
  }
}

function getHttp(action: HttpGetAction, target: ActionTarget, signal: AbortSignal): Promise<ActionResult> {
  const port = portOf(action.port, target);
  if (port === undefined) return Promise.resolve({ isSuccess: false, message: `unknown port ${String(action.port)}` });
  const { host = target.network.address, path = "/", scheme = "HTTP", httpHeaders = [] } = action;
  const headers: Record<string, string> = { "user-agent": "kube-probe/1.32", accept: "*/*" };
  for (const { name, value } of httpHeaders) headers[name.toLowerCase()] = value;
  // An `import` of these modules would also load undici, which costs several megabytes.
  const { request } = process.getBuiltinModule(scheme === "HTTPS" ? "node:https" : "node:http");
  // Like kubelet, probes do not verify certificates.
  const options = { host, port, path, headers, signal, agent: false, rejectUnauthorized: false };
  return new Promise((resolve, reject) => {
    const call = request(options, (response) => {
      response.destroy();
      const status = response.statusCode ?? 0;
      const isSuccess = status >= 200 && status < 400;
      resolve({ isSuccess, message: isSuccess ? "" : `HTTP probe failed with statuscode: ${status}` });
    });
    call.once("error", reject);
    call.end();
  });
}

function openTcp(port: number | undefined, host: string, signal: AbortSignal): Promise<ActionResult> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port: port ?? 0, signal });
    socket.once("error", reject);
    socket.once("connect", () => {
      socket.destroy();
      resolve({ isSuccess: true, message: "" });
    });
  });
}

/** Runs a probe or a hook within `timeoutMs`. Never rejects. */
export async function runAction(action: Action, target: ActionTarget, timeoutMs: number): Promise<ActionResult> {
  const stop = new AbortController();
  let cancel: (() => void) | undefined;
  try {
    const { exec, httpGet, tcpSocket, grpc, sleep } = action;
    // The time that the runtime needs to start a command does not count against the container.
    const stream =
      exec &&
      (await target.runtime.exec(target.pod, target.container.name, {
        command: exec.command ?? [],
        stdin: false,
        tty: false,
      }));
    cancel = target.clock.schedule(timeoutMs, () => stop.abort());
    if (stream !== undefined) return await commandResult(stream, stop.signal);
    if (httpGet !== undefined) return await getHttp(httpGet, target, stop.signal);
    if (tcpSocket !== undefined)
      return await openTcp(portOf(tcpSocket.port, target), tcpSocket.host ?? target.network.address, stop.signal);
    if (grpc !== undefined) {
      const { checkGrpcHealth } = await import("./grpc-probe.ts");
      await checkGrpcHealth(target.network.address, portOf(grpc.port, target) ?? 0, grpc.service ?? "", stop.signal);
      return { isSuccess: true, message: "" };
    }
    if (sleep === undefined) return { isSuccess: false, message: "the handler names no action" };
    await new Promise<void>((resolve) => target.clock.schedule(Math.min(sleep.seconds * 1000, timeoutMs), resolve));
    return { isSuccess: true, message: "" };
  } catch (error) {
    if (stop.signal.aborted) return { isSuccess: false, message: `timed out after ${timeoutMs / 1000}s` };
    return { isSuccess: false, message: error instanceof Error ? error.message : String(error) };
  } finally {
    cancel?.();
  }
}
