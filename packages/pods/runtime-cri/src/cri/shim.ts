/** Asks the shim of a container, a process of its own that answers while containerd does not. The wire format is that of ttrpc's PROTOCOL.md. */
import { addAbortSignal } from "node:stream";
import { connect } from "node:net";
import { join } from "node:path";
import { FabricError } from "@revoada/fabric";
import protobuf from "protobufjs";
import { readIfPresent } from "../watchdog/cgroup.ts";

/** The fields of ttrpc's `request.proto` and containerd's `shim.proto` that are used. */
const schema = `
syntax = "proto3";
message Request {
  message Payload { string id = 1; }
  string service = 1; string method = 2; Payload payload = 3;
}
message Response {
  message Time { int64 seconds = 1; int32 nanos = 2; }
  message Payload { int32 status = 4; uint32 exitStatus = 9; Time exitedAt = 10; }
  Payload payload = 2;
}`;

const headerBytes = 10;
const requestType = 1;
const stoppedStatus = 3;
const maxResponseBytes = 65_536;
const timeoutMs = 2_000;

/** How a container's main process has ended. */
export interface Exit {
  readonly exitCode: number;
  readonly finishedMs: number;
}

interface State {
  readonly status: number;
  readonly exitStatus: number;
  readonly exitedAt: { readonly seconds: number; readonly nanos: number };
}

/** containerd 2 records a shim in `bootstrap.json`, and earlier releases in `address`. */
function findShim(stateDirectory: string, id: string): { readonly address: string; readonly version: number } {
  const bundle = join(stateDirectory, "io.containerd.runtime.v2.task", "k8s.io", id);
  const recorded = JSON.parse(readIfPresent(join(bundle, "bootstrap.json")) || "{}") as Record<string, unknown>;
  const { address = readIfPresent(join(bundle, "address")), version } = recorded;
  return { address: String(address).trim(), version: version === 3 ? 3 : 2 };
}

/** Sends one frame on the stream 1, and resolves with the body of the answer. */
async function exchange(path: string, body: Uint8Array): Promise<Uint8Array> {
  const header = Buffer.alloc(headerBytes);
  header.writeUInt32BE(body.length, 0);
  header.writeUInt32BE(1, 4);
  header.writeUInt8(requestType, 8);
  const socket = addAbortSignal(AbortSignal.timeout(timeoutMs), connect(path));
  socket.write(Buffer.concat([header, body]));
  let received = Buffer.alloc(0);
  for await (const chunk of socket) {
    received = Buffer.concat([received, chunk as Buffer]);
    const end = received.length < headerBytes ? Infinity : headerBytes + received.readUInt32BE(0);
    if (received.length >= end) return received.subarray(headerBytes, end);
    if (received.length > maxResponseBytes) break;
  }
  throw new FabricError("CRI_FAILED", `the shim at ${path} sent no valid answer`);
}

/** Undefined if the container runs, or has no shim under one of containerd's directories. Rejects if the shim does not answer. */
export async function exitFromShim(stateDirectories: readonly string[], id: string): Promise<Exit | undefined> {
  const shim = stateDirectories.map((one) => findShim(one, id)).find(({ address }) => address.startsWith("unix://"));
  if (shim === undefined) return undefined;
  const { root } = protobuf.parse(schema);
  const request = { service: `containerd.task.v${shim.version}.Task`, method: "State", payload: { id } };
  const body = await exchange(
    shim.address.slice("unix://".length),
    root.lookupType("Request").encode(request).finish(),
  );
  const type = root.lookupType("Response");
  const state = type.toObject(type.decode(body), { longs: Number, defaults: true })["payload"] as State | null;
  if (state?.status !== stoppedStatus) return undefined;
  const { seconds, nanos } = state.exitedAt;
  return { exitCode: state.exitStatus, finishedMs: seconds * 1_000 + Math.floor(nanos / 1e6) };
}
