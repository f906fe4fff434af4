import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from "node:http2";
import { createConnection } from "node:net";
import { availableParallelism } from "node:os";
import { FabricError, isFabricError, PodRuntimeError } from "@revoada/fabric";
import protobuf from "protobufjs";
import type { Message, Responses } from "../core/messages.ts";
import { CallSlots } from "./call-slots.ts";
import { schema } from "./schema.ts";

type Method = keyof Responses;

const messageTypes: Readonly<Record<Method, readonly [request: string, response: string]>> = {
  Version: ["Empty", "Version"],
  Status: ["StatusRequest", "Status"],
  RunPodSandbox: ["RunSandbox", "Id"],
  StopPodSandbox: ["Id", "Empty"],
  RemovePodSandbox: ["Id", "Empty"],
  PodSandboxStatus: ["Id", "SandboxStatus"],
  ListPodSandbox: ["ListSandboxes", "Sandboxes"],
  CreateContainer: ["CreateContainer", "Id"],
  StartContainer: ["Id", "Empty"],
  StopContainer: ["StopContainer", "Empty"],
  UpdateContainerResources: ["UpdateContainer", "Empty"],
  RemoveContainer: ["Id", "Empty"],
  ReopenContainerLog: ["Id", "Empty"],
  ListContainers: ["Empty", "Containers"],
  ContainerStatus: ["Id", "ContainerStatus"],
  ListContainerStats: ["Empty", "Statistics"],
  Exec: ["Exec", "Url"],
  Attach: ["Attach", "Url"],
  PortForward: ["Id", "Url"],
  ImageStatus: ["ImageRequest", "ImageStatus"],
  PullImage: ["PullImage", "Id"],
  RemoveImage: ["ImageRequest", "Empty"],
  ImageFsInfo: ["Empty", "Filesystems"],
  Mounts: ["Snapshot", "SnapshotMounts"],
  View: ["Snapshot", "SnapshotMounts"],
  Remove: ["Snapshot", "Empty"],
};

/** Snapshots belong to containerd's own API, which is served on the same socket. */
function routeOf(method: Method): Readonly<Record<string, string>> {
  if (messageTypes[method][0] === "Snapshot")
    return { ":path": `/containerd.services.snapshots.v1.Snapshots/${method}`, "containerd-namespace": "k8s.io" };
  return { ":path": `/runtime.v1.${method.includes("Image") ? "ImageService" : "RuntimeService"}/${method}` };
}

/** Each of these runs several programs, such as the CNI plugins. Dozens at once starve the daemon of CPU, which causes elections. */
const expensiveMethods: readonly Method[] = ["RunPodSandbox", "StopPodSandbox"];

/** Kubelet's limits. */
const defaultTimeoutMs = 120_000;
const maxResponseBytes = 16 * 1024 * 1024;
/** A gRPC message follows a compression flag and its length. */
const prefixBytes = 5;
const grpcStatus = { ok: "0", notFound: "5", unimplemented: "12" } as const;

/** Bounds of one call. */
export interface CallOptions {
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

/** A `catch` handler for calls about something that may already be gone. */
export function ignoreNotFound(error: unknown): undefined {
  if (!isFabricError(error, "CRI_NOT_FOUND")) throw error;
}

/** Unary gRPC calls to a CRI runtime over its Unix socket. Reconnects on the next call after a lost connection. */
export class CriClient implements Disposable {
  readonly #socket: string;
  readonly #types = protobuf.parse(schema).root;
  readonly #slots = new CallSlots(availableParallelism());
  #session: ClientHttp2Session | undefined;
  #isDisposed = false;

  constructor(socket: string) {
    this.#socket = socket;
  }

  /** Rejects with `RUNTIME_UNAVAILABLE` if there is no answer, and with `CRI_NOT_FOUND` or `CRI_FAILED` if the runtime refuses. */
  async call<Name extends keyof Responses>(
    method: Name,
    request: Message = {},
    options: CallOptions = {},
  ): Promise<Responses[Name]> {
    using _slot = expensiveMethods.includes(method) ? await this.#slots.take() : undefined;
    const [requestType, responseType] = messageTypes[method];
    const body = this.#types.lookupType(requestType).encode(request).finish();
    const frame = Buffer.concat([Buffer.alloc(prefixBytes), body]);
    frame.writeUInt32BE(body.length, 1);
    const { headers, bytes } = await this.#exchange(method, frame, options).catch((error: Error) => {
      throw this.#unavailable((error.cause instanceof Error ? error.cause : error).message);
    });
    const status = headers["grpc-status"];
    if (status === undefined) throw this.#unavailable(`the connection closed during ${method}`);
    if (status === grpcStatus.unimplemented)
      throw this.#unavailable('it does not serve CRI v1; for containerd, remove "cri" from disabled_plugins');
    if (status !== grpcStatus.ok) {
      const message = decodeURIComponent(String(headers["grpc-message"]));
      throw new FabricError(status === grpcStatus.notFound ? "CRI_NOT_FOUND" : "CRI_FAILED", message);
    }
    const type = this.#types.lookupType(responseType);
    return type.toObject(type.decode(bytes.subarray(prefixBytes)), {
      longs: Number,
      defaults: true,
    }) as Responses[Name];
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#session?.destroy();
  }

  #exchange(
    method: Method,
    frame: Buffer,
    { timeoutMs = defaultTimeoutMs, signal }: CallOptions,
  ): Promise<{ headers: IncomingHttpHeaders; bytes: Buffer }> {
    return new Promise((resolve, reject) => {
      const stream = this.#connect().request(
        { ":method": "POST", ...routeOf(method), "content-type": "application/grpc", te: "trailers" },
        signal === undefined ? {} : { signal },
      );
      const timer = setTimeout(() => stream.destroy(new Error(`${method} timed out after ${timeoutMs} ms`)), timeoutMs);
      const headers: IncomingHttpHeaders = {};
      const chunks: Buffer[] = [];
      let length = 0;
      // An error without a body has its status in the headers instead of the trailers.
      stream.on("response", (received) => Object.assign(headers, received));
      stream.on("trailers", (received) => Object.assign(headers, received));
      stream.on("data", (chunk: Buffer) => {
        chunks.push(chunk);
        length += chunk.length;
        if (length > maxResponseBytes) stream.destroy(new Error(`${method} returned over ${maxResponseBytes} bytes`));
      });
      stream.on("error", reject);
      stream.on("close", () => {
        clearTimeout(timer);
        resolve({ headers, bytes: Buffer.concat(chunks) });
      });
      stream.end(frame);
    });
  }

  #connect(): ClientHttp2Session {
    if (this.#isDisposed) throw new Error("the client is closed");
    if (this.#session === undefined || this.#session.closed || this.#session.destroyed) {
      this.#session = connect("http://localhost", { createConnection: () => createConnection(this.#socket) });
      // Every open stream receives the same error.
      this.#session.on("error", () => undefined);
    }
    return this.#session;
  }

  #unavailable(reason: string): PodRuntimeError {
    return new PodRuntimeError("RUNTIME_UNAVAILABLE", `container runtime at ${this.#socket} is unavailable: ${reason}`);
  }
}
