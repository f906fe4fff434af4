/** The protocol between nodes: one request in JSON, then answers until the stream ends. The first byte of an answer is its type. */
import { type ClusterNode, type Duplex, FabricError, isFabricError } from "@revoada/fabric";
import { type Schema, validate } from "@revoada/service-kit";
import { jsonCodec, textField } from "@revoada/service-kit/internal";
import { messageOf, waitAtMost, whenAborted } from "@revoada/utils";
import type { FileOrder } from "./backup-access.ts";
import { type ClaimName, type VolumeNode, volumeProtocol } from "./context.ts";
import { VolumeError } from "./errors.ts";
import { claimField, fileActions, maxPathLength, maxTextLength } from "./fields.ts";
import { namesIn } from "./files/order.ts";

const types = { heartbeat: 0, data: 1, error: 2 } as const;
const heartbeatMs = 2_000;
const silenceMs = 20_000;

export interface HeldClaim {
  readonly claim: ClaimName;
  readonly hold: string;
}

export type VolumeCall =
  | { readonly verb: "inspect"; readonly paths: readonly string[]; readonly withinMs: number }
  | ({ readonly verb: "files"; readonly claim: ClaimName; readonly point: number } & FileOrder)
  | ({ readonly verb: "release" | "send" | "fetch" } & HeldClaim);

const callSchema: Schema<unknown, VolumeCall> = (v) =>
  v.variant("verb", [
    v.object({ verb: v.literal("inspect"), paths: v.array(v.string()), withinMs: v.number() }),
    v.object({
      verb: v.literal("files"),
      claim: claimField(v),
      point: v.number(),
      path: textField(v, maxPathLength),
      action: v.picklist(fileActions),
    }),
    v.object({
      verb: v.picklist(["release", "send", "fetch"]),
      claim: claimField(v),
      hold: textField(v, maxTextLength),
    }),
  ]);

const errorSchema: Schema<unknown, Pick<FabricError, "code" | "message" | "retryable">> = (v) =>
  v.object({ code: textField(v, maxTextLength), message: textField(v, maxTextLength), retryable: v.boolean() });

export function toMessage(value: object): Uint8Array {
  return jsonCodec.encode(value);
}

/** Parses a message in JSON. Rejects with `FABRIC_INVALID_VALUE`. */
export async function fromMessage<Value>(schema: Schema<unknown, Value>, message: Uint8Array): Promise<Value> {
  return validate(schema, jsonCodec.decode(message), "message");
}

async function parseCall(message: Uint8Array): Promise<VolumeCall> {
  const call = await fromMessage(callSchema, message);
  // Refuses a path that leaves the volume.
  if (call.verb === "files") namesIn(call.path);
  return call;
}

async function parseError(body: Uint8Array): Promise<FabricError> {
  const { code, message, retryable } = await fromMessage(errorSchema, body);
  return new FabricError(code, message, { retryable });
}

/** The live member of this name. */
export function liveNode({ nodes }: VolumeNode, name: string): ClusterNode | undefined {
  return nodes.list().find((one) => one.name === name && one.isAlive);
}

/** Calls another node. */
export async function* callRemote(
  context: VolumeNode,
  name: string,
  call: VolumeCall,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  const silent = new VolumeError("VOLUME_INTERRUPTED", `node ${name} does not answer`);
  const node = liveNode(context, name);
  if (node === undefined) throw silent;
  let stream: Duplex | undefined;
  const unsubscribe = whenAborted(signal, () => stream?.abort());
  try {
    stream = await context.transport.open(node.id, volumeProtocol, { signal });
    await stream.send(toMessage(call));
    const messages = stream.receive()[Symbol.asyncIterator]();
    for (;;) {
      const next = await waitAtMost(silenceMs, messages.next(), { clock: context.clock, signal });
      if (next === undefined) throw silent;
      if (next.done === true) return;
      const type = next.value[0];
      const body = next.value.subarray(1);
      if (type === types.error) throw await parseError(body);
      if (type === types.data) yield body;
    }
  } catch (error) {
    signal.throwIfAborted();
    throw explained(error, name);
  } finally {
    unsubscribe();
    stream?.abort();
  }
}

function explained(error: unknown, node: string): unknown {
  if (!isFabricError(error) || !error.code.startsWith("TRANSPORT_")) return error;
  return new VolumeError("VOLUME_INTERRUPTED", `lost the connection to node ${node}: ${error.message}`);
}

/** Answers the call on a stream. The work is aborted when the caller goes away. */
export async function serveStream(
  context: VolumeNode,
  stream: Duplex,
  answer: (call: VolumeCall, signal: AbortSignal) => AsyncGenerator<Uint8Array, void>,
): Promise<void> {
  const messages = stream.receive()[Symbol.asyncIterator]();
  const first = await waitAtMost(silenceMs, messages.next(), context);
  if (first === undefined || first.done === true) return stream.abort();
  const call = await parseCall(first.value);
  const ended = new AbortController();
  const end = (): void => ended.abort(new VolumeError("VOLUME_INTERRUPTED", `node ${context.node.name} has stopped`));
  const answers = answer(call, ended.signal);
  const unsubscribe = whenAborted(context.signal, end);
  messages.next().then(end, end);
  const send = (type: number, ...body: readonly Uint8Array[]): Promise<void> =>
    stream.send(Buffer.concat([Uint8Array.of(type), ...body]));
  try {
    for (let pending = answers.next(); ;) {
      const next = await waitAtMost(heartbeatMs, pending, { clock: context.clock });
      if (next?.done === true) return;
      await (next === undefined ? send(types.heartbeat) : send(types.data, next.value));
      if (next !== undefined) pending = answers.next();
    }
  } catch (error) {
    const { code, message, retryable } = isFabricError(error)
      ? error
      : new VolumeError("VOLUME_COPY_FAILED", messageOf(error));
    await send(types.error, toMessage({ code, message, retryable }));
  } finally {
    unsubscribe();
    end();
    await answers.return();
  }
}
