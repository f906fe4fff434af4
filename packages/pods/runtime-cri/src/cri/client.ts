import { availableParallelism } from "node:os";
import { FabricError, isFabricError, PodRuntimeError } from "@revoada/fabric";
import { type GrpcCall, GrpcChannel } from "@revoada/utils/grpc";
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
  ListImages: ["Empty", "Images"],
  ImageStatus: ["ImageRequest", "ImageStatus"],
  PullImage: ["PullImage", "Id"],
  RemoveImage: ["ImageRequest", "Empty"],
  ImageFsInfo: ["Empty", "Filesystems"],
  Mounts: ["Snapshot", "SnapshotMounts"],
  View: ["Snapshot", "SnapshotMounts"],
  Remove: ["Snapshot", "Empty"],
  Get: ["Id", "StoredContainer"],
  Update: ["StoredContainer", "Empty"],
  ExecProcess: ["TaskExec", "Empty"],
  Start: ["Task", "Empty"],
  Wait: ["Task", "TaskExit"],
  Kill: ["TaskKill", "Empty"],
  ResizePty: ["TaskResize", "Empty"],
  CloseIO: ["TaskClose", "Empty"],
  DeleteProcess: ["Task", "Empty"],
};

const metadata = { "containerd-namespace": "k8s.io" };
const maxBlobBytes = 16 * 2 ** 20;
const blobTimeoutMs = 120_000;

/** Snapshots, stored containers and tasks belong to containerd's own API, which is served on the same socket. */
function routeOf(method: Method): Pick<GrpcCall, "service" | "method" | "metadata"> {
  if (messageTypes[method][0] === "Snapshot")
    return { service: "containerd.services.snapshots.v1.Snapshots", method, metadata };
  if (messageTypes[method].includes("StoredContainer"))
    return { service: "containerd.services.containers.v1.Containers", method, metadata };
  if (messageTypes[method][0].startsWith("Task"))
    return { service: "containerd.services.tasks.v1.Tasks", method: method.replace("ExecProcess", "Exec"), metadata };
  return { service: `runtime.v1.${method.includes("Image") ? "ImageService" : "RuntimeService"}`, method };
}

/** Each of these runs several programs, such as the CNI plugins. Dozens at once starve the daemon of CPU, which causes elections. */
const expensiveMethods: readonly Method[] = ["RunPodSandbox", "StopPodSandbox"];

/** A runtime answers these from memory. Every start and removal of a pod begins with one, so none waits long for a runtime that hangs. */
const quickMethods: readonly Method[] = ["ListPodSandbox", "ListContainers"];
const quickTimeoutMs = 5_000;

const grpcStatus = { ok: 0, notFound: 5, unimplemented: 12 } as const;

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
  readonly #channel: GrpcChannel;

  constructor(socket: string) {
    this.#socket = socket;
    this.#channel = new GrpcChannel(socket);
  }

  /** Rejects with `RUNTIME_UNAVAILABLE` if there is no answer, and with `CRI_NOT_FOUND` or `CRI_FAILED` if the runtime refuses. */
  async call<Name extends keyof Responses>(
    method: Name,
    request: Message = {},
    options: CallOptions = {},
  ): Promise<Responses[Name]> {
    using _slot = expensiveMethods.includes(method) ? await this.#slots.take() : undefined;
    const [requestType, responseType] = messageTypes[method];
    const call = {
      ...(quickMethods.includes(method) ? { timeoutMs: quickTimeoutMs } : {}),
      ...options,
      ...routeOf(method),
      request: this.#types.lookupType(requestType),
      response: this.#types.lookupType(responseType),
    };
    const { status, message, value } = await this.#channel.call(call, request).catch((error: Error) => {
      throw this.#unavailable(error.message);
    });
    if (status === grpcStatus.unimplemented)
      throw this.#unavailable('it does not serve CRI v1; for containerd, remove "cri" from disabled_plugins');
    if (status !== grpcStatus.ok)
      throw new FabricError(status === grpcStatus.notFound ? "CRI_NOT_FOUND" : "CRI_FAILED", message);
    return value as Responses[Name];
  }

  /** Streams a blob from containerd's content store. */
  async *streamBlob(digest: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const call = {
      service: "containerd.services.content.v1.Content",
      method: "Read",
      metadata,
      request: this.#types.lookupType("Id"),
      response: this.#types.lookupType("Chunk"),
      signal,
    };
    for await (const chunk of this.#channel.stream(call, { id: digest }))
      yield (chunk as { readonly data: Uint8Array }).data;
  }

  /** Reads a text from containerd's content store. The id of an image is the digest of its configuration. */
  async readBlob(digest: string): Promise<string> {
    let blob = Buffer.alloc(0);
    try {
      for await (const chunk of this.streamBlob(digest, AbortSignal.timeout(blobTimeoutMs))) {
        blob = Buffer.concat([blob, chunk]);
        if (blob.length > maxBlobBytes) throw new Error(`it has over ${maxBlobBytes} bytes`);
      }
    } catch (cause) {
      throw new FabricError("CRI_FAILED", `failed to read ${digest}: ${(cause as Error).message}`, { cause });
    }
    return blob.toString();
  }

  [Symbol.dispose](): void {
    this.#channel[Symbol.dispose]();
  }

  #unavailable(reason: string): PodRuntimeError {
    return new PodRuntimeError("RUNTIME_UNAVAILABLE", `container runtime at ${this.#socket} is unavailable: ${reason}`);
  }
}
