/** Sends a message from this node or, if that fails, through another. Only one node tries at a time, so the target gets it once. */
import { type ClusterNode, isFabricError, type NodeId } from "@revoada/fabric";
import { hasReplica } from "@revoada/service-kit/internal";
import { ignore, isDefect, messageOf, setBounded } from "@revoada/utils";
import { type RelayAnswer, relayCall, type RelayRequest } from "./calls.ts";
import type { Message } from "./core/message.ts";
import { NotifyError, retryAfterOf } from "./errors.ts";
import type { NotifyHost } from "./host.ts";
import type { TargetEntry } from "./records.ts";
import { maxRetryAfterMs } from "./send/replies.ts";
import { type Send, sendTimeoutMs } from "./send/send.ts";
import type { Store } from "./store.ts";

const maxPeers = 6;
const timeoutMs = sendTimeoutMs + 5_000;
const maxRemembered = 256;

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
  async answer({ target: id, message }: RelayRequest): Promise<RelayAnswer> {
    const target = (await this.#store.read("stale")).targets.find((one) => one.id === id);
    if (target === undefined) throw new NotifyError("NOTIFY_NOT_FOUND", `there is no target with the id ${id}`);
    try {
      await this.#sendHere(target, message);
      return {};
    } catch (error) {
      if (!isFabricError(error)) throw error;
      const isRejected = error.code === "NOTIFY_REJECTED";
      return { failure: { message: messageOf(error), isRejected, retryAfterMs: retryAfterOf(error) } };
    }
  }

  #senders(target: TargetEntry): readonly Pick<ClusterNode, "id" | "name">[] {
    const { node, nodes } = this.#host;
    const isVoter = (id: NodeId): number => Number(nodes.formation().nodes.get(id)?.replica === "voter");
    const peers = nodes
      .list()
      .filter(({ id, isAlive }) => isAlive && id !== node.id && hasReplica(this.#host, id))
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
    const answer = await relayCall
      .ask(this.#host, peer, { target: target.id, message }, { timeoutMs })
      .catch(ignore("the node is down, or does not know the target yet"));
    if (answer?.failure === undefined) return answer !== undefined;
    const { message: reason, isRejected, retryAfterMs } = answer.failure;
    const delayMs = typeof retryAfterMs === "number" ? Math.min(retryAfterMs, maxRetryAfterMs) : undefined;
    throw new NotifyError(isRejected ? "NOTIFY_REJECTED" : "NOTIFY_UNDELIVERED", reason, delayMs);
  }
}
