/**
 * The fields of CRI v1 (`runtime.v1` of kubernetes/cri-api) that this package uses. Messages with the same wire format share one definition, and enums are
 * plain integers.
 */
export const schema: string = `
// As proto3, but a text that is not UTF-8 does not fail its message: Go programs can send one.
edition = "2023"; option features.field_presence = IMPLICIT; option features.utf8_validation = NONE;
message Empty {}
message Id { string id = 1; bool verbose = 2; }
message Url { string url = 1; }
message Integer { int64 value = 1; }
message Version { string runtimeName = 2; string runtimeVersion = 3; }
message StatusRequest { bool verbose = 1; }
message Status { map<string, string> info = 2; }

message Namespaces { int32 network = 1; int32 pid = 2; int32 ipc = 3; string targetId = 4; }
message Profile { int32 profileType = 1; string localhostRef = 2; }
message SandboxConfig {
  message Metadata { string name = 1; string uid = 2; string namespace = 3; uint32 attempt = 4; }
  message Dns { repeated string servers = 1; repeated string searches = 2; repeated string options = 3; }
  message Port { int32 protocol = 1; int32 containerPort = 2; int32 hostPort = 3; string hostIp = 4; }
  message Security { Namespaces namespaceOptions = 1; bool privileged = 6; }
  message Linux { string cgroupParent = 1; Security securityContext = 2; map<string, string> sysctls = 3; }
  Metadata metadata = 1; string hostname = 2; string logDirectory = 3; Dns dnsConfig = 4; repeated Port portMappings = 5;
  map<string, string> labels = 6; map<string, string> annotations = 7; Linux linux = 8;
}
message RunSandbox { SandboxConfig config = 1; string handler = 2; }
message SandboxStatus {
  message Network { string ip = 1; }
  message Body { int32 state = 3; Network network = 5; }
  Body status = 1; map<string, string> info = 2;
}
message ListSandboxes {
  message Filter { map<string, string> labelSelector = 3; }
  Filter filter = 1;
}
message Sandboxes {
  message Item {
    string id = 1; SandboxConfig.Metadata metadata = 2; int32 state = 3;
    map<string, string> labels = 5; map<string, string> annotations = 6;
  }
  repeated Item items = 1;
}

message ImageSpec { string image = 1; string userSpecifiedImage = 18; }
message ContainerConfig {
  message Metadata { string name = 1; uint32 attempt = 2; }
  message Variable { string key = 1; string value = 2; }
  message Mount {
    string containerPath = 1; string hostPath = 2; bool readonly = 3; bool selinuxRelabel = 4; int32 propagation = 5;
    ImageSpec image = 9; string imageSubPath = 10;
  }
  message Device { string containerPath = 1; string hostPath = 2; string permissions = 3; }
  message Resources {
    int64 cpuPeriod = 1; int64 cpuQuota = 2; int64 cpuShares = 3; int64 memoryLimitInBytes = 4; int64 oomScoreAdj = 5;
    map<string, string> unified = 9;
  }
  message Capabilities { repeated string add = 1; repeated string drop = 2; }
  message SeLinux { string user = 1; string role = 2; string type = 3; string level = 4; }
  message Security {
    Capabilities capabilities = 1; bool privileged = 2; Namespaces namespaceOptions = 3; SeLinux selinuxOptions = 4;
    Integer runAsUser = 5; string runAsUsername = 6; bool readonlyRootfs = 7; repeated int64 supplementalGroups = 8;
    bool noNewPrivs = 11; Integer runAsGroup = 12; repeated string maskedPaths = 13; repeated string readonlyPaths = 14;
    Profile seccomp = 15; Profile apparmor = 16;
  }
  message CdiDevice { string name = 1; }
  message Linux { Resources resources = 1; Security securityContext = 2; }
  Metadata metadata = 1; ImageSpec image = 2; repeated string command = 3; repeated string args = 4; string workingDir = 5;
  repeated Variable envs = 6; repeated Mount mounts = 7; repeated Device devices = 8; map<string, string> labels = 9;
  map<string, string> annotations = 10; string logPath = 11; bool stdin = 12; bool stdinOnce = 13; bool tty = 14; Linux linux = 15;
  repeated CdiDevice cdiDevices = 17;
}
message CreateContainer { string sandboxId = 1; ContainerConfig config = 2; SandboxConfig sandboxConfig = 3; }
message UpdateContainer { string id = 1; ContainerConfig.Resources linux = 2; }
message StopContainer { string id = 1; int64 timeout = 2; }
message Containers {
  message Item { string id = 1; string sandboxId = 2; ContainerConfig.Metadata metadata = 3; ImageSpec image = 4; string imageRef = 5; int32 state = 6; int64 createdAt = 7; }
  repeated Item items = 1;
}
message ContainerStatus {
  message Body {
    string id = 1; ContainerConfig.Metadata metadata = 2; int32 state = 3; int64 startedAt = 5; int64 finishedAt = 6;
    int32 exitCode = 7; string imageRef = 9; string reason = 10; map<string, string> labels = 12;
    map<string, string> annotations = 13;
  }
  Body status = 1; map<string, string> info = 2;
}
message Statistics {
  message Attributes { string id = 1; }
  message Cpu { Integer usageCoreNanoSeconds = 2; }
  message Memory { Integer workingSetBytes = 2; }
  message Layer { Integer usedBytes = 3; Integer inodesUsed = 4; }
  message Item { Attributes attributes = 1; Cpu cpu = 2; Memory memory = 3; Layer writableLayer = 4; }
  repeated Item items = 1;
}
message Exec { string id = 1; repeated string cmd = 2; bool tty = 3; bool stdin = 4; bool stdout = 5; bool stderr = 6; }
message Attach { string id = 1; bool stdin = 2; bool tty = 3; bool stdout = 4; bool stderr = 5; }

message Image { string id = 1; repeated string repoTags = 2; repeated string repoDigests = 3; uint64 size = 4; Integer uid = 5; string username = 6; bool pinned = 8; }
message Images { repeated Image items = 1; }
message ImageRequest { ImageSpec image = 1; bool verbose = 2; }
message ImageStatus { Image image = 1; map<string, string> info = 2; }
message PullImage {
  message Auth { string username = 1; string password = 2; }
  ImageSpec image = 1; Auth auth = 2;
}
message Filesystems {
  message Identifier { string mountpoint = 1; }
  message Item { Identifier fsId = 2; }
  repeated Item items = 1;
}

// From containerd.services.snapshots.v1.
message Snapshot { string snapshotter = 1; string key = 2; string parent = 3; map<string, string> labels = 4; }
message SnapshotMounts {
  message Item { string type = 1; string source = 2; repeated string options = 4; }
  repeated Item items = 1;
}

// From containerd.services.containers.v1. The spec is JSON.
message StoredContainer {
  message Spec { string typeUrl = 1; string value = 2; }
  message Body { string id = 1; Spec spec = 5; }
  message Mask { repeated string paths = 1; }
  Body container = 1; Mask updateMask = 2;
}

// From containerd.services.tasks.v1.
message Task { string containerId = 1; string execId = 2; }
message TaskExec {
  string containerId = 1; string stdin = 2; string stdout = 3; string stderr = 4; bool terminal = 5; StoredContainer.Spec spec = 6; string execId = 7;
}
message TaskKill { string containerId = 1; string execId = 2; uint32 signal = 3; }
message TaskResize { string containerId = 1; string execId = 2; uint32 width = 3; uint32 height = 4; }
message TaskClose { string containerId = 1; string execId = 2; bool stdin = 3; }
message TaskExit { uint32 exitStatus = 1; }

// From containerd.services.content.v1.
message Chunk { bytes data = 2; }
`;
