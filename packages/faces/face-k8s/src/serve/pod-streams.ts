import { type AgentAccess, type AgentCall, type AgentStream, type ClusterNodes, isFabricError } from "@revoada/fabric";
import { ignore, messageOf } from "@revoada/utils";
import type { User } from "@revoada/workload/internal/controller";
import { listAt, type KubeObject, textAt } from "../api/object.ts";
import { flag } from "../api/request-info.ts";
import { badRequest, forbiddenStatus, internalError, notFound, StatusError } from "../api/status.ts";
import type { Store } from "../store/store.ts";
import { channelsOf } from "../stream/channels.ts";
import { logOutput } from "../stream/output.ts";
import { forwardPorts, portChannelProtocols, portsOf } from "../stream/port-channels.ts";
import { type ExitStatus, openTerminal, type RemoteTerminal } from "../stream/remote-command.ts";
import { SpdyConnection, type SpdyStream } from "../stream/spdy-connection.ts";
import { isWebSocket, upgrade, upgradeToWebSocket, webSocketProtocol } from "../stream/upgrade.ts";
import { webSocketWire } from "../stream/wire.ts";
import type { ResourceCall } from "./resources.ts";

const containerLists = ["containers", "initContainers", "ephemeralContainers"];

const pods = { group: "", resource: "pods" };

/** The user and lifetime of a connection. */
export interface Caller {
  readonly user: User;
  readonly signal: AbortSignal;
}

const success = { metadata: {}, status: "Success" };

/** Converts an exit frame to a Status. */
function exitStatus(frame: Uint8Array): ExitStatus {
  const exit = JSON.parse(Buffer.from(frame).toString()) as { code?: number; signal?: string; error?: string };
  if (exit.code === 0) return success;
  if (exit.error !== undefined)
    return { metadata: {}, status: "Failure", reason: "InternalError", message: exit.error, code: 500 };
  const code = exit.code ?? 137;
  return {
    metadata: {},
    status: "Failure",
    reason: "NonZeroExitCode",
    message: `command terminated with non-zero exit code: exit status ${code}`,
    details: { causes: [{ reason: "ExitCode", message: String(code) }] },
  };
}

/** Serves log, exec, attach and port-forward through the agent on the pod's node. */
export class PodStreams {
  readonly #store: Store;
  readonly #agents: AgentAccess;
  readonly #nodes: Pick<ClusterNodes, "list">;

  constructor(store: Store, agents: AgentAccess, nodes: Pick<ClusterNodes, "list">) {
    this.#store = store;
    this.#agents = agents;
    this.#nodes = nodes;
  }

  async log(call: ResourceCall): Promise<void> {
    const { exchange } = call;
    const { query } = exchange;
    const pod = await this.#pod(call);
    const container = containerOf(pod, query.get("container") ?? "", "log");
    if (textAt(pod, "spec", "nodeName") === "") return exchange.sendText(200, "");
    const numbers = { tailLines: "tailLines", limitBytes: "limitBytes" } as const;
    const options = Object.entries(numbers).flatMap(([name, parameter]) => {
      const value = query.get(parameter);
      if (value === null) return [];
      if (!/^\d{1,19}$/.test(value)) throw badRequest(`${parameter}: Invalid value: ${JSON.stringify(value)}`);
      return [[name, Math.min(Number(value), Number.MAX_SAFE_INTEGER)]];
    });
    const stream = (query.get("stream") ?? "All").toLowerCase();
    await using logs = await this.#open(call.exchange, pod, {
      verb: "logs",
      container,
      follow: flag(query, "follow"),
      previous: flag(query, "previous"),
      timestamps: flag(query, "timestamps"),
      ...(Object.fromEntries(options) as { tailLines?: number; limitBytes?: number }),
      ...sinceOf(query),
      ...(stream === "stdout" || stream === "stderr" ? { stream } : {}),
    });
    const output = await logOutput(exchange);
    for await (const { channel, bytes } of logs.receive()) if (channel !== "exit") await output.write(bytes);
    output.end();
  }

  async exec(call: ResourceCall): Promise<void> {
    const { query } = call.exchange;
    const pod = await this.#pod(call);
    const container = containerOf(pod, query.get("container") ?? "", "exec");
    const command = query.getAll("command");
    if (command.length === 0) throw badRequest("you must specify at least 1 command for the container");
    const io = { stdin: flag(query, "stdin"), tty: flag(query, "tty") };
    await this.#terminal(call, pod, { verb: "exec", container, command, ...io });
  }

  async attach(call: ResourceCall): Promise<void> {
    const { query } = call.exchange;
    const pod = await this.#pod(call);
    const container = containerOf(pod, query.get("container") ?? "", "attach");
    await this.#terminal(call, pod, {
      verb: "attach",
      container,
      stdin: flag(query, "stdin"),
      tty: flag(query, "tty"),
    });
  }

  /** Clients open a data stream and an error stream for each forwarded connection. */
  async portForward(call: ResourceCall): Promise<void> {
    const pod = await this.#pod(call);
    const { exchange } = call;
    const tunnel = "SPDY/3.1+portforward.k8s.io";
    if (isWebSocket(exchange) && webSocketProtocol(exchange, [tunnel, ...portChannelProtocols]) !== tunnel) {
      const ports = portsOf(exchange.query);
      const { socket, protocol } = await upgradeToWebSocket(exchange, portChannelProtocols);
      return forwardPorts(channelsOf(socket, protocol), ports, (port) => this.connect(exchange, pod, port));
    }
    const upgraded = await upgrade(exchange, { webSocket: [tunnel], spdy: ["portforward.k8s.io"] });
    const wire = upgraded.type === "websocket" ? webSocketWire(upgraded.socket) : upgraded.wire;
    const errors = new Map<string, SpdyStream>();
    const connection = new SpdyConnection(wire, (stream) => {
      const id = stream.headers.get("requestid") ?? "";
      if (stream.headers.get("streamtype") === "error") errors.set(id, stream);
      else void this.#connectPort(call, pod, stream, errors.get(id)).finally(() => errors.delete(id));
    });
    await connection.run().catch(ignore("the client has gone"));
    wire.close();
  }

  /** Opens a connection to a port of a pod. */
  connect(caller: Caller, pod: KubeObject, port: number): Promise<AgentStream> {
    return this.#open(caller, pod, { verb: "port-forward", port });
  }

  async #connectPort(
    call: ResourceCall,
    pod: KubeObject,
    data: SpdyStream,
    errors: SpdyStream | undefined,
  ): Promise<void> {
    try {
      const port = Number(data.headers.get("port"));
      await using remote = await this.connect(call.exchange, pod, port);
      const sending = (async () => {
        for await (const bytes of data.read()) await remote.send({ channel: "stdin", bytes });
        await remote.send({ channel: "stdin", bytes: new Uint8Array() });
      })().catch(ignore("the receiving side reports a broken stream"));
      for await (const { channel, bytes } of remote.receive()) if (channel === "stdout") await data.write(bytes);
      await data.end();
      await errors?.end();
      await sending;
    } catch (error) {
      const text = messageOf(error);
      await errors?.write(Buffer.from(text)).catch(ignore("the client has gone"));
      await errors?.end().catch(ignore("the client has gone"));
      await data.end().catch(ignore("the client has gone"));
    }
  }

  async #terminal(call: ResourceCall, pod: KubeObject, order: PodCall): Promise<void> {
    const { query, isUpgrade } = call.exchange;
    if (!isUpgrade) throw badRequest("Upgrade request required");
    await using program = await this.#open(call.exchange, pod, order);
    const wanted = ["stdin", "stdout", "stderr"].filter((stream) => flag(query, stream));
    const terminal = await openTerminal(
      call.exchange,
      flag(query, "tty") ? [...wanted.filter((one) => one !== "stderr"), "resize"] : wanted,
    );
    void forwardInput(terminal, program);
    let status: ExitStatus = success;
    for await (const { channel, bytes } of program.receive()) {
      if (channel === "exit") status = exitStatus(bytes);
      else if (channel === "stdout" || channel === "stderr") await terminal.output(channel, bytes);
    }
    await terminal.end(status);
  }

  #pod({ exchange, info, kind }: ResourceCall): Promise<KubeObject> {
    return this.#store.require(kind, info, exchange.signal);
  }

  async #open({ user, signal }: Caller, pod: KubeObject, order: PodCall): Promise<AgentStream> {
    const { name = "", namespace = "", uid } = pod.metadata;
    const nodeName = textAt(pod, "spec", "nodeName");
    if (nodeName === "") throw badRequest(`pod ${name} does not have a host assigned`);
    const node = this.#nodes.list().find((one) => one.name === nodeName);
    if (node === undefined) throw internalError(`the node ${nodeName} of pod ${name} is not in the cluster`);
    const podName = { namespace, name, ...(uid === undefined ? {} : { uid }) };
    try {
      const options = { user: { name: user.name, groups: user.groups }, signal };
      return await this.#agents.open(node.id, { ...order, pod: podName }, options);
    } catch (error) {
      if (isFabricError(error, "AGENT_POD_NOT_FOUND")) throw notFound(pods, name);
      if (isFabricError(error, "AGENT_FORBIDDEN")) throw forbiddenStatus(pods, name, error.message);
      if (isFabricError(error, "AGENT_CONTAINER_NOT_FOUND", "AGENT_NOT_RUNNING", "AGENT_PAUSED"))
        throw badRequest(error.message, error);
      throw error;
    }
  }
}

/** An agent call without its pod. */
type PodCall = AgentCall extends infer Call
  ? Call extends { readonly pod: unknown }
    ? Omit<Call, "pod">
    : never
  : never;

async function forwardInput(terminal: RemoteTerminal, program: AgentStream): Promise<void> {
  try {
    await Promise.all(
      terminal.receive().map(async (frames) => {
        for await (const frame of frames) await program.send(frame);
      }),
    );
    // The client disconnected.
    await program[Symbol.asyncDispose]();
  } catch {
    // The program has ended.
  }
}

function sinceOf(query: URLSearchParams): { readonly sinceMs?: number } {
  const seconds = query.get("sinceSeconds");
  const time = query.get("sinceTime");
  if (seconds !== null && /^\d{1,10}$/.test(seconds)) return { sinceMs: Date.now() - Number(seconds) * 1000 };
  if (time === null) return {};
  const sinceMs = Date.parse(time);
  if (Number.isNaN(sinceMs))
    throw new StatusError(400, "BadRequest", `sinceTime: Invalid value: ${JSON.stringify(time)}`);
  return { sinceMs };
}

/** Picks the requested container, the annotated default, or the first one. */
function containerOf(pod: KubeObject, wanted: string, verb: string): string {
  const names = containerLists.flatMap((list) => listAt(pod, "spec", list).map((one) => textAt(one, "name")));
  const name = pod.metadata.name ?? "";
  if (wanted !== "") {
    if (names.includes(wanted)) return wanted;
    throw badRequest(`container ${wanted} is not valid for pod ${name}`);
  }
  const main = listAt(pod, "spec", "containers").map((one) => textAt(one, "name"));
  const preferred = pod.metadata.annotations?.["kubectl.kubernetes.io/default-container"];
  if (preferred !== undefined && names.includes(preferred)) return preferred;
  const [first = ""] = main;
  if (main.length === 1 || verb !== "log") return first;
  throw badRequest(`a container name must be specified for pod ${name}, choose one of: [${main.join(" ")}]`);
}
