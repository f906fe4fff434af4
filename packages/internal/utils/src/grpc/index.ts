/** gRPC calls over a Unix socket. The caller brings the protobuf library. */
export { decodeGrpcFrame, encodeGrpcFrame, type GrpcCall, GrpcChannel } from "./channel.ts";
