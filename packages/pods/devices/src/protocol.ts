import type { GrpcCall } from "@revoada/utils/grpc";
import protobuf from "protobufjs";

/** The fields in use of `deviceplugin/v1beta1` and `podresources/v1` in kubernetes/kubelet. Messages with the same wire format share one definition. */
const schema = `
// As proto3, but a text that is not UTF-8 does not fail its message: Go programs can send one.
edition = "2023"; option features.field_presence = IMPLICIT; option features.utf8_validation = NONE;
message Empty {}
message Registration { string version = 1; string endpoint = 2; string resourceName = 3; }
message Options { bool preStartRequired = 1; bool hasPreferredAllocation = 2; }
message Topology {
  message Node { int64 id = 1; }
  repeated Node nodes = 1;
}
message Devices {
  message Device { string id = 1; string health = 2; Topology topology = 3; }
  repeated Device devices = 1;
}
message Ids { repeated string ids = 1; }
message ContainerIds { repeated Ids containers = 1; }
message Candidates {
  message Container { repeated string free = 1; repeated string required = 2; int32 count = 3; }
  repeated Container containers = 1;
}
message Setups {
  message Mount { string containerPath = 1; string hostPath = 2; bool readOnly = 3; }
  message Node { string containerPath = 1; string hostPath = 2; string permissions = 3; }
  message CdiDevice { string name = 1; }
  message Container {
    map<string, string> envs = 1; repeated Mount mounts = 2; repeated Node devices = 3; map<string, string> annotations = 4;
    repeated CdiDevice cdiDevices = 5;
  }
  repeated Container containers = 1;
}

message HeldDevices { string resourceName = 1; repeated string ids = 2; Topology topology = 3; }
message Pod {
  message Container { string name = 1; repeated HeldDevices devices = 2; }
  string name = 1; string namespace = 2; repeated Container containers = 3;
}
message Pods { repeated Pod pods = 1; }
message PodName { string name = 1; string namespace = 2; }
message OnePod { Pod pod = 1; }
message Allocatable { repeated HeldDevices devices = 1; }`;

const methods = {
  Register: ["v1beta1.Registration", "Registration", "Empty"],
  GetDevicePluginOptions: ["v1beta1.DevicePlugin", "Empty", "Options"],
  ListAndWatch: ["v1beta1.DevicePlugin", "Empty", "Devices"],
  GetPreferredAllocation: ["v1beta1.DevicePlugin", "Candidates", "ContainerIds"],
  Allocate: ["v1beta1.DevicePlugin", "ContainerIds", "Setups"],
  PreStartContainer: ["v1beta1.DevicePlugin", "Ids", "Empty"],
  List: ["v1.PodResourcesLister", "Empty", "Pods"],
  Get: ["v1.PodResourcesLister", "PodName", "OnePod"],
  GetAllocatableResources: ["v1.PodResourcesLister", "Empty", "Allocatable"],
} as const;

export type Method = keyof typeof methods;

const types = protobuf.parse(schema).root;

export function methodOf(method: Method): GrpcCall {
  const [service, request, response] = methods[method];
  return { service, method, request: types.lookupType(request), response: types.lookupType(response) };
}

export function pathOf(method: Method): string {
  return `/${methods[method][0]}/${method}`;
}
