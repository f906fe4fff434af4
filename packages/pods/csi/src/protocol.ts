import { type GrpcCall, GrpcChannel } from "@revoada/utils/grpc";
import protobuf from "protobufjs";
import { CsiError } from "./core/errors.ts";
import type { Strings } from "./core/objects.ts";

/** The fields in use of CSI's Node service and of kubelet's plugin registration. Enums are plain integers. */
const schema = `
// As proto3, but a text that is not UTF-8 does not fail its message: Go programs can send one.
edition = "2023"; option features.field_presence = IMPLICIT; option features.utf8_validation = NONE;
message Empty {}
message PluginInfo { string type = 1; string name = 2; string endpoint = 3; repeated string supportedVersions = 4; }
message RegistrationStatus { bool pluginRegistered = 1; string error = 2; }
message NodeInfo {
  message Topology { map<string, string> segments = 1; }
  string nodeId = 1; int64 maxVolumesPerNode = 2; Topology accessibleTopology = 3;
}
message Abilities {
  message Rpc { int32 type = 1; }
  message Item { Rpc rpc = 1; }
  repeated Item capabilities = 1;
}
message Capability {
  message Mount { string fsType = 1; repeated string mountFlags = 2; string volumeMountGroup = 3; }
  message AccessMode { int32 mode = 1; }
  Empty block = 1; Mount mount = 2; AccessMode accessMode = 3;
}
message Stage {
  string volumeId = 1; map<string, string> publishContext = 2; string stagingPath = 3; Capability capability = 4;
  map<string, string> secrets = 5; map<string, string> volumeContext = 6;
}
message Publish {
  string volumeId = 1; map<string, string> publishContext = 2; string stagingPath = 3; string path = 4; Capability capability = 5;
  bool readonly = 6; map<string, string> secrets = 7; map<string, string> volumeContext = 8;
}
message Undo { string volumeId = 1; string path = 2; }
message Expand {
  message Range { int64 requiredBytes = 1; }
  string volumeId = 1; string path = 2; Range capacityRange = 3; string stagingPath = 4; Capability capability = 5;
  map<string, string> secrets = 6;
}`;

export interface Responses {
  readonly GetInfo: {
    readonly type: string;
    readonly name: string;
    readonly endpoint: string;
    readonly supportedVersions: readonly string[];
  };
  readonly NotifyRegistrationStatus: object;
  readonly NodeGetInfo: {
    readonly nodeId: string;
    readonly maxVolumesPerNode: number;
    readonly accessibleTopology: { readonly segments: Strings } | null;
  };
  readonly NodeGetCapabilities: {
    readonly capabilities: readonly { readonly rpc: { readonly type: number } | null }[];
  };
  readonly NodeStageVolume: object;
  readonly NodeUnstageVolume: object;
  readonly NodePublishVolume: object;
  readonly NodeUnpublishVolume: object;
  readonly NodeExpandVolume: object;
}

const messageTypes: Readonly<Record<keyof Responses, readonly [request: string, response: string]>> = {
  GetInfo: ["Empty", "PluginInfo"],
  NotifyRegistrationStatus: ["RegistrationStatus", "Empty"],
  NodeGetInfo: ["Empty", "NodeInfo"],
  NodeGetCapabilities: ["Empty", "Abilities"],
  NodeStageVolume: ["Stage", "Empty"],
  NodeUnstageVolume: ["Undo", "Empty"],
  NodePublishVolume: ["Publish", "Empty"],
  NodeUnpublishVolume: ["Undo", "Empty"],
  NodeExpandVolume: ["Expand", "Empty"],
};

const types = protobuf.parse(schema).root;
const timeoutMs = 120_000;
const notFound = 5;
/** After CANCELLED, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, ABORTED and UNAVAILABLE, the driver may still be at work. */
const openStatuses = new Set([1, 4, 8, 10, 14]);

export function methodOf(method: keyof Responses): GrpcCall {
  const [request, response] = messageTypes[method];
  const service = method.startsWith("Node") ? "csi.v1.Node" : "pluginregistration.Registration";
  return { service, method, request: types.lookupType(request), response: types.lookupType(response) };
}

/** Connects for each call, because drivers restart. Rejects with `CSI_UNAVAILABLE` if the outcome is unknown. */
export async function call<Method extends keyof Responses>(
  socket: string,
  method: Method,
  request: object,
  signal: AbortSignal,
): Promise<Responses[Method]> {
  using channel = new GrpcChannel(socket);
  const bounds = { signal, timeoutMs, metadata: { "grpc-timeout": `${timeoutMs}m` } };
  const { status, message, value } = await channel
    .call({ ...methodOf(method), ...bounds }, request)
    .catch((error: Error) => {
      throw new CsiError("CSI_UNAVAILABLE", `the driver did not answer ${method}: ${error.message}`);
    });
  if (value !== undefined) return value as Responses[Method];
  const code = status === notFound ? "CSI_NOT_FOUND" : "CSI_FAILED";
  throw new CsiError(openStatuses.has(status) ? "CSI_UNAVAILABLE" : code, `${method} failed: ${message}`);
}
