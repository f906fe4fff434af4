import { connect } from "node:http2";
import { formatAddress } from "@revoada/utils";

/** `HealthCheckResponse.ServingStatus` of `grpc.health.v1`. */
const servingStatuses = ["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"];
/** A gRPC message starts with a compression flag and a 32-bit length. */
const headerBytes = 5;

function varint(value: number): readonly number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(value >>> 7)];
}

/** A framed `HealthCheckRequest`, whose field 1 is the service name. */
function encodeRequest(service: string): Buffer {
  const name = Buffer.from(service);
  const frame = Buffer.concat([Buffer.alloc(headerBytes), Buffer.of(0x0a, ...varint(name.length)), name]);
  frame.writeUInt32BE(frame.length - headerBytes, 1);
  return frame;
}

/** Calls the standard gRPC health service without TLS. Rejects unless it answers `SERVING`. */
export async function checkGrpcHealth(host: string, port: number, service: string, signal: AbortSignal): Promise<void> {
  const session = connect(`http://${formatAddress(host, port)}`);
  // A session error also fails the request.
  session.on("error", () => undefined);
  try {
    const headers = { ":method": "POST", ":path": "/grpc.health.v1.Health/Check", te: "trailers" };
    const request = session.request({ ...headers, "content-type": "application/grpc" }, { signal });
    let body = Buffer.alloc(0);
    for await (const chunk of request.end(encodeRequest(service)))
      body = Buffer.concat([body, chunk as Buffer]).subarray(0, headerBytes + 2);
    if (body.length < headerBytes) throw new Error(`the server has no gRPC health status for service "${service}"`);
    const status = servingStatuses[body[headerBytes + 1] ?? 0];
    if (status !== "SERVING") throw new Error(`service unhealthy (responded with "${status}")`);
  } finally {
    session.destroy();
  }
}
