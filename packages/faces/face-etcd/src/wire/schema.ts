import protobuf from "protobufjs";

/** The messages in use of etcd 3.5's KV, Watch, Lease, Cluster, Maintenance, Auth, Lock and Election services, and of gRPC's health check. */
const schema = `
// As proto3, but a text that is not UTF-8 does not fail its message: Go programs can send one.
edition = "2023"; option features.field_presence = IMPLICIT; option features.utf8_validation = NONE;
message Empty {}
message Header { uint64 clusterId = 1; uint64 memberId = 2; int64 revision = 3; uint64 raftTerm = 4; }
message Done { Header header = 1; }
message KeyValue { bytes key = 1; int64 createRevision = 2; int64 modRevision = 3; int64 version = 4; bytes value = 5; int64 lease = 6; }

message Range {
  enum Order { NONE = 0; ASCEND = 1; DESCEND = 2; }
  enum Target { KEY = 0; VERSION = 1; CREATE = 2; MOD = 3; VALUE = 4; }
  bytes key = 1; bytes rangeEnd = 2; int64 limit = 3; int64 revision = 4; Order sortOrder = 5; Target sortTarget = 6;
  bool serializable = 7; bool keysOnly = 8; bool countOnly = 9;
  int64 minModRevision = 10; int64 maxModRevision = 11; int64 minCreateRevision = 12; int64 maxCreateRevision = 13;
}
message RangeReply { Header header = 1; repeated KeyValue kvs = 2; bool more = 3; int64 count = 4; }
message Put { bytes key = 1; bytes value = 2; int64 lease = 3; bool prevKv = 4; bool ignoreValue = 5; bool ignoreLease = 6; }
message PutReply { Header header = 1; KeyValue prevKv = 2; }
message DeleteRange { bytes key = 1; bytes rangeEnd = 2; bool prevKv = 3; }
message DeleteRangeReply { Header header = 1; int64 deleted = 2; repeated KeyValue prevKvs = 3; }
message Comparison {
  enum Result { EQUAL = 0; GREATER = 1; LESS = 2; NOT_EQUAL = 3; }
  enum Target { VERSION = 0; CREATE = 1; MOD = 2; VALUE = 3; LEASE = 4; }
  Result result = 1; Target target = 2; bytes key = 3;
  int64 version = 4; int64 createRevision = 5; int64 modRevision = 6; bytes value = 7; int64 lease = 8; bytes rangeEnd = 64;
}
message RequestOp { Range requestRange = 1; Put requestPut = 2; DeleteRange requestDeleteRange = 3; Txn requestTxn = 4; }
message ResponseOp { RangeReply responseRange = 1; PutReply responsePut = 2; DeleteRangeReply responseDeleteRange = 3; TxnReply responseTxn = 4; }
message Txn { repeated Comparison compare = 1; repeated RequestOp success = 2; repeated RequestOp failure = 3; }
message TxnReply { Header header = 1; bool succeeded = 2; repeated ResponseOp responses = 3; }
message Compact { int64 revision = 1; bool physical = 2; }

message Watch {
  enum Filter { NOPUT = 0; NODELETE = 1; }
  message Create {
    bytes key = 1; bytes rangeEnd = 2; int64 startRevision = 3; bool progressNotify = 4; repeated Filter filters = 5;
    bool prevKv = 6; int64 watchId = 7; bool fragment = 8;
  }
  message Cancel { int64 watchId = 1; }
  Create createRequest = 1; Cancel cancelRequest = 2; Empty progressRequest = 3;
}
message WatchReply {
  enum Type { PUT = 0; DELETE = 1; }
  message Event { Type type = 1; KeyValue kv = 2; KeyValue prevKv = 3; }
  Header header = 1; int64 watchId = 2; bool created = 3; bool canceled = 4; int64 compactRevision = 5; string cancelReason = 6;
  bool fragment = 7; repeated Event events = 11;
}

message Grant { int64 TTL = 1; int64 ID = 2; }
message Lease { int64 ID = 1; bool keys = 2; }
message LeaseReply {
  Header header = 1; int64 ID = 2; int64 TTL = 3; int64 grantedTTL = 4; repeated bytes keys = 5;
  option (camelCase) = true;
}
message LeasesReply { Header header = 1; repeated Lease leases = 2; }

message MemberList { bool linearizable = 1; }
message Member {
  uint64 ID = 1; string name = 2; repeated string peerURLs = 3; repeated string clientURLs = 4;
  option (camelCase) = true;
}
message MemberListReply { Header header = 1; repeated Member members = 2; }
enum AlarmType { NONE = 0; NOSPACE = 1; CORRUPT = 2; }
message Alarm {
  enum Action { GET = 0; ACTIVATE = 1; DEACTIVATE = 2; }
  Action action = 1; uint64 memberID = 2; AlarmType alarm = 3;
  option (camelCase) = true;
}
message Raised { uint64 memberID = 1; AlarmType alarm = 2; option (camelCase) = true; }
message AlarmReply { Header header = 1; repeated Raised alarms = 2; }
message StatusReply {
  Header header = 1; string version = 2; int64 dbSize = 3; uint64 leader = 4; uint64 raftIndex = 5; uint64 raftTerm = 6;
  uint64 raftAppliedIndex = 7; repeated string errors = 8; int64 dbSizeInUse = 9;
  option (camelCase) = true;
}
message HashKV { int64 revision = 1; }
message HashReply { Header header = 1; uint32 hash = 2; int64 compactRevision = 3; }

message Authenticate { string name = 1; string password = 2; }
message AuthenticateReply { Header header = 1; string token = 2; }
message AuthStatusReply { Header header = 1; bool enabled = 2; }

message Candidate { bytes name = 1; int64 lease = 2; bytes value = 3; }
message LockReply { Header header = 1; bytes key = 2; }
message Unlock { bytes key = 1; }
message LeaderKey { bytes name = 1; bytes key = 2; int64 rev = 3; int64 lease = 4; }
message CampaignReply { Header header = 1; LeaderKey leader = 2; }
message Proclaim { LeaderKey leader = 1; bytes value = 2; }
message LeaderReply { Header header = 1; KeyValue kv = 2; }

message Health { string service = 1; }
message HealthReply { int32 status = 1; }`;

const { root } = protobuf.parse(schema, { keepCase: true });
root.resolveAll();

export type MessageType = protobuf.Type;

export function messageType(name: string): MessageType {
  return root.lookupType(name);
}

// protobufjs would give an absent `bytes` field a plain array.
for (const type of [...root.nestedArray, messageType("Watch.Create")]) {
  if (!(type instanceof protobuf.Type)) continue;
  for (const field of type.fieldsArray)
    if (field.bytes && !field.repeated) Object.assign(type.ctor.prototype, { [field.name]: Buffer.alloc(0) });
}
