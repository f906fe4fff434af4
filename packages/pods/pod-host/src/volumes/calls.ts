/** The protocol between nodes: one request in JSON, then answers until the stream ends. The first byte of an answer is its type. */
import { type ClusterNode, type Duplex, FabricError, InvalidValueError, isFabricError } from "@revoada/fabric";
import { FieldReader, messageOf, waitAtMost, whenAborted } from "@revoada/utils";
import type { FileOrder } from "./backup-access.ts";
import { type ClaimName, type VolumeNode, volumeProtocol } from "./context.ts";
import { VolumeError } from "./errors.ts";
import { readFileOrder } from "./files/order.ts";

const types = { heartbeat: 0, data: 1, error: 2 } as const;
const heartbeatMs = 2_000;
const silenceMs = 20_000;
const limits = { maxLength: 4_096 };

export interface HeldClaim {
  readonly claim: ClaimName;
  readonly hold: string;
}

export type VolumeCall =
  | { readonly verb: "inspect"; readonly paths: readonly string[]; readonly withinMs: number }
  | ({ readonly verb: "files"; readonly claim: ClaimName; readonly point: number } & FileOrder)
  | ({ readonly verb: "release" | "send" | "fetch" } & HeldClaim);

export function toMessage(value: object): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

export function fieldsOf(message: Uint8Array): FieldReader {
  return new FieldReader(JSON.parse(Buffer.from(message).toString()), "message");
}

/** Throws `FABRIC_INVALID_VALUE`. */
export function parseClaimName(value: unknown, path: string): ClaimName {
  const fields = new FieldReader(value, path);
  return { namespace: fields.string("namespace", limits), name: fields.string("name", limits) };
}

function parseCall(message: Uint8Array): VolumeCall {
  const fields = fieldsOf(message);
  const verb = fields.oneOf("verb", ["inspect", "release", "send", "fetch", "files"]);
  if (verb === "files")
    return {
      verb,
      claim: fields.read("claim", parseClaimName),
      point: fields.number("point"),
      ...readFileOrder(fields),
    };
  if (verb === "inspect") {
    const paths = fields.take("paths");
    if (!Array.isArray(paths) || !paths.every((one) => typeof one === "string"))
      throw new InvalidValueError(fields.at("paths"), paths, "a list of strings");
    return { verb, paths, withinMs: fields.number("withinMs") };
  }
  return { verb, claim: fields.read("claim", parseClaimName), hold: fields.string("hold", limits) };
}

function parseError(message: Uint8Array): FabricError {
  const fields = fieldsOf(message);
  return new FabricError(fields.string("code", limits), fields.string("message", limits), {
    retryable: fields.boolean("retryable"),
  });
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
      if (type === types.error) throw parseError(body);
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
  const ended = new AbortController();
  const end = (): void => ended.abort(new VolumeError("VOLUME_INTERRUPTED", `node ${context.node.name} has stopped`));
  const answers = answer(parseCall(first.value), ended.signal);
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
