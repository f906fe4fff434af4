/** Sends a message from this node or, if that fails, through another. Only one node tries at a time, so the target gets it once. */
import { type ClusterNode, InvalidValueError, isFabricError, type NodeId } from "@revoada/fabric";
import { FieldReader, ignore, isDefect, messageOf, setBounded } from "@revoada/utils";
import { maxLineLength, type Message } from "./core/message.ts";
import { oneLine } from "./core/text.ts";
import { NotifyError, retryAfterOf } from "./errors.ts";
import { hasReplica, type NotifyHost, outdatedReplicas, relayProtocol, serviceName } from "./host.ts";
import { listOf, parseId } from "./peers.ts";
import { maxRetryAfterMs } from "./send/replies.ts";
import { type Send, sendTimeoutMs } from "./send/send.ts";
import type { Store, TargetEntry } from "./store.ts";

const maxPeers = 6;
const timeoutMs = sendTimeoutMs + 5_000;
const maxRemembered = 256;

function encode(value: object): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

function fieldsOf(bytes: Uint8Array, path: string): FieldReader {
  return new FieldReader(JSON.parse(Buffer.from(bytes).toString()), path);
}

function parseLine(value: unknown, path: string): string {
  if (typeof value === "string") return oneLine(value, maxLineLength);
  throw new InvalidValueError(path, value, "a string");
}

function parseMessage(value: unknown, path: string): Message {
  const fields = new FieldReader(value, path);
  return {
    id: fields.read("id", parseId),
    cluster: fields.read("cluster", parseLine),
    // A later release may have more events.
    event: fields.read("event", parseLine) as Message["event"],
    severity: fields.oneOf("severity", ["critical", "warning", "ok"]),
    title: fields.read("title", parseLine),
    lines: fields.read("lines", listOf(parseLine)),
    action: fields.read("action", parseLine),
    timeMs: fields.number("timeMs"),
  };
}

function parseFailure(value: unknown, path: string): NotifyError {
  const fields = new FieldReader(value, path);
  const code = fields.boolean("isRejected") ? "NOTIFY_REJECTED" : "NOTIFY_UNDELIVERED";
  const delayMs = fields.take("retryAfterMs");
  const retryAfterMs = typeof delayMs === "number" ? Math.min(delayMs, maxRetryAfterMs) : undefined;
  return new NotifyError(code, fields.read("message", parseLine), retryAfterMs);
}

export class Relay {
  readonly #host: NotifyHost;
  readonly #store: Store;
  readonly #send: Send;
  /** By target, the node that last reached it. It tries first, since a dead uplink may take long to fail. */
  readonly #lastSenders = new Map<string, NodeId>();
  /** What this node sends or has sent. It may be asked again, if its answer was lost or the leader has changed. */
  readonly #deliveries = new Map<string, Promise<void>>();

  constructor(host: NotifyHost, store: Store, send: Send) {
    this.#host = host;
    this.#store = store;
    this.#send = send;
  }

  /** Rejects if no node could deliver, or the target asks for a pause. */
  async deliver(target: TargetEntry, message: Message): Promise<void> {
    const { node, logger, signal } = this.#host;
    const failures: unknown[] = [];
    for (const sender of this.#senders(target)) {
      signal.throwIfAborted();
      try {
        if (sender.id === node.id) await this.#sendHere(target, message);
        else if (!(await this.#sendThrough(sender.id, target, message))) continue;
      } catch (error) {
        if (isDefect(error) || retryAfterOf(error) !== undefined) throw error;
        failures.push(error);
        continue;
      }
      setBounded(this.#lastSenders, target.id, sender.id, maxRemembered);
      if (failures.length > 0)
        logger.warn("another node had to send a notification", {
          target: target.name,
          sender: sender.name,
          error: failures[0],
        });
      return;
    }
    // A node that reached the target knows more than one that did not.
    throw failures.find((error) => isFabricError(error, "NOTIFY_REJECTED")) ?? failures[0];
  }

  /** Serves the request of another node. It needs no quorum. */
  async answer(request: Uint8Array): Promise<Uint8Array> {
    const fields = fieldsOf(request, "relay");
    const id = fields.read("target", parseId);
    const message = fields.read("message", parseMessage);
    const target = (await this.#store.read("stale")).targets.find((one) => one.id === id);
    if (target === undefined) throw new NotifyError("NOTIFY_NOT_FOUND", `there is no target with the id ${id}`);
    try {
      await this.#sendHere(target, message);
      return encode({});
    } catch (error) {
      if (!isFabricError(error)) throw error;
      const isRejected = error.code === "NOTIFY_REJECTED";
      return encode({ failure: { message: messageOf(error), isRejected, retryAfterMs: retryAfterOf(error) } });
    }
  }

  #senders(target: TargetEntry): readonly Pick<ClusterNode, "id" | "name">[] {
    const { node, nodes } = this.#host;
    const outdated = new Set(outdatedReplicas(this.#host).map(({ id }) => id));
    const isVoter = (id: NodeId): number => Number(nodes.formation().nodes.get(id)?.replica === "voter");
    const peers = nodes
      .list()
      .filter(({ id, isAlive, facts }) => isAlive && id !== node.id && facts.has(serviceName))
      .filter(({ id }) => hasReplica(this.#host, id) && !outdated.has(id))
      .toSorted((one, other) => isVoter(other.id) - isVoter(one.id))
      .slice(0, maxPeers);
    const last = this.#lastSenders.get(target.id);
    return [node, ...peers].toSorted((one, other) => Number(other.id === last) - Number(one.id === last));
  }

  #sendHere(target: TargetEntry, message: Message): Promise<void> {
    if (target.kind === "heartbeat") return this.#sendOnce(target, message);
    const key = `${target.id} ${message.id}`;
    const delivery =
      this.#deliveries.get(key) ??
      this.#sendOnce(target, message).catch((error: unknown) => {
        this.#deliveries.delete(key);
        throw error;
      });
    setBounded(this.#deliveries, key, delivery, maxRemembered);
    return delivery;
  }

  async #sendOnce(target: TargetEntry, message: Message): Promise<void> {
    await this.#send(await this.#store.open(target), message, this.#host);
    if (target.kind !== "heartbeat")
      this.#host.logger.info("sent a notification", { target: target.name, title: message.title });
  }

  /** False if the node gave no answer. */
  async #sendThrough(peer: NodeId, target: TargetEntry, message: Message): Promise<boolean> {
    const { transport, signal } = this.#host;
    const answer = await transport
      .request(peer, relayProtocol, encode({ target: target.id, message }), { timeoutMs, signal })
      .catch(ignore("the node is down, or does not know the target yet"));
    if (answer === undefined) return false;
    const failure = fieldsOf(answer, "answer").optional("failure", parseFailure);
    if (failure !== undefined) throw failure;
    return true;
  }
}
