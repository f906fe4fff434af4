import { once } from "node:events";
import { mkdir, rm } from "node:fs/promises";
import { createServer, type ServerHttp2Session, type ServerHttp2Stream } from "node:http2";
import { basename, join } from "node:path";
import { type Capability, methodOf, registryOf, type Responses, type Strings } from "@revoada/csi/internal/testing";
import { ignore, messageOf } from "@revoada/utils";
import { decodeGrpcFrame, encodeGrpcFrame } from "@revoada/utils/grpc";

/** A call about a volume, or the outcome of the registration. Each method has only some of the fields. */
export interface DriverCall {
  readonly method: string;
  readonly volumeId: string;
  readonly path: string;
  readonly stagingPath: string;
  readonly readonly: boolean;
  readonly capability: Capability;
  readonly publishContext: Strings;
  readonly volumeContext: Strings;
  readonly secrets: Strings;
}

/** Answers a call with a gRPC status. Other errors become INTERNAL. */
export class DriverRefusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** Options of {@link serveDriver}. */
export interface DriverOptions {
  readonly name: string;
  /** The node's kubelet directory. */
  readonly root: string;
  readonly nodeId: string;
  /** Values of `NodeServiceCapability.RPC.Type`. */
  readonly abilities: readonly number[];
  readonly topology?: Strings;
  readonly maxVolumes?: number;
  readonly handle: (call: DriverCall) => Promise<void>;
}

async function answer(options: DriverOptions, method: keyof Responses, frame: Buffer): Promise<object> {
  const { name, nodeId, maxVolumes, topology, abilities } = options;
  if (method === "GetInfo") return { type: "CSIPlugin", name, supportedVersions: ["1.0.0"] };
  if (method === "NodeGetInfo")
    return { nodeId, maxVolumesPerNode: maxVolumes, accessibleTopology: { segments: topology } };
  if (method === "NodeGetCapabilities") return { capabilities: abilities.map((type) => ({ rpc: { type } })) };
  await options.handle({ ...(decodeGrpcFrame(methodOf(method).request, frame) as DriverCall), method });
  return {};
}

async function respond(options: DriverOptions, stream: ServerHttp2Stream, method: keyof Responses): Promise<void> {
  const chunks: Buffer[] = [];
  stream.on("data", (chunk: Buffer) => chunks.push(chunk));
  await once(stream, "end");
  const headers = { "content-type": "application/grpc" };
  try {
    const value = await answer(options, method, Buffer.concat(chunks));
    stream.respond(headers, { waitForTrailers: true });
    stream.once("wantTrailers", () => stream.sendTrailers({ "grpc-status": 0 }));
    stream.end(encodeGrpcFrame(methodOf(method).response, value));
  } catch (error) {
    const status = error instanceof DriverRefusal ? error.status : 13;
    stream.respond(
      { ...headers, "grpc-status": status, "grpc-message": encodeURIComponent(messageOf(error)) },
      { endStream: true },
    );
  }
}

/** Serves a driver's Node service and its registration on one socket in `plugins_registry`. */
export async function serveDriver(options: DriverOptions): Promise<AsyncDisposable> {
  const socket = join(registryOf(options.root), `${options.name}.sock`);
  await mkdir(registryOf(options.root), { recursive: true });
  await rm(socket, { force: true });
  const sessions = new Set<ServerHttp2Session>();
  const server = createServer();
  server.on("session", (session) => sessions.add(session.once("close", () => sessions.delete(session))));
  server.on("stream", (stream: ServerHttp2Stream, headers) => {
    // The node may die during a call.
    stream.on("error", () => undefined);
    respond(options, stream, basename(headers[":path"] ?? "") as keyof Responses).catch(ignore("the client has gone"));
  });
  await once(server.listen(socket), "listening");
  return {
    async [Symbol.asyncDispose]() {
      for (const session of sessions) session.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
