/**
 * Restarts a daemon without costing its cluster the quorum.
 *
 * Machines that are upgraded at the same moment would each find the others alive. So they take turns, under a lease that the daemons of all releases
 * grant.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { isFabricError, type Lease } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { messageOf } from "@revoada/utils";
import { connectNode, type NodeClient } from "../client.ts";
import { ServiceError, UpgradeDeferredError } from "../errors.ts";
import { restartKindOf, restartRisk } from "./restart-risk.ts";

const turnName = "upgrade";
/** Outlasts a stop and a start. If a machine does not come back, it keeps the others from following at once. */
const turnMs = 300_000;
/** How long to queue behind other machines. */
const queueMs = 900_000;
const returnMs = 200_000;
/** A restarted voter does not vote for one election timeout, and the others have to hear that it is back. */
const steadyMs = 2000;
const pollMs = 250;

export interface RestartOptions {
  readonly dataDirectory: string;
  /** How long to wait for an obstacle to pass. Waiting for other machines to finish does not count. */
  readonly patienceMs: number;
  /** Restart whatever becomes of the quorum. */
  readonly force: boolean;
  /** Stops the daemon and starts another. */
  readonly restart: () => void;
  /** False once the new daemon has exited. */
  readonly isRunning: () => boolean;
  readonly say: (line: string) => void;
  readonly signal: AbortSignal;
}

/** Another machine is restarting, or is about to. */
class TurnTaken extends Error {}

type Waiting = Pick<RestartOptions, "dataDirectory" | "patienceMs" | "say" | "signal">;

/** Each call has its own connection, because the daemon comes and goes. */
async function ask<T>({ dataDirectory, signal }: Waiting, call: (node: NodeClient) => Promise<T>): Promise<T> {
  await using node = await connectNode(dataDirectory, { signal });
  return await call(node);
}

/** Repeats an attempt until it succeeds, and says why it waits. Rejects with `NODE_UPGRADE_DEFERRED`. */
async function persist<T>(options: Waiting, attempt: () => Promise<T>): Promise<T> {
  const { patienceMs, say, signal } = options;
  const queueEndsMs = performance.now() + queueMs;
  let patienceEndsMs = performance.now() + patienceMs;
  for (let said = ""; ; await sleep(pollMs, undefined, { signal })) {
    try {
      return await attempt();
    } catch (error) {
      signal.throwIfAborted();
      const nowMs = performance.now();
      const reason = messageOf(error);
      if (error instanceof TurnTaken && nowMs < queueEndsMs) patienceEndsMs = nowMs + Math.max(patienceMs, pollMs);
      if (nowMs >= patienceEndsMs) throw new UpgradeDeferredError(reason);
      if (reason !== said) say(`waiting: ${reason}`);
      said = reason;
    }
  }
}

/** The status of a daemon that may still be starting. Rejects with `NODE_UPGRADE_DEFERRED`. */
export function awaitStatus(options: Waiting): Promise<NodeStatus> {
  return persist(options, () => ask(options, (node) => node.status()));
}

async function findTurn({ face }: NodeClient): Promise<Lease | undefined> {
  let page = await face.leases.list();
  for (;;) {
    const turn = page.leases.find(({ duty }) => duty === turnName);
    if (turn !== undefined || page.next === undefined) return turn;
    page = await face.leases.list({ after: page.next });
  }
}

async function takeTurn(node: NodeClient): Promise<Lease> {
  const status = await node.status();
  // Names the missing voters, which the refusal of a lease would not.
  if (!status.consensus.quorum) throw new Error(restartRisk(status));
  try {
    return await node.face.leases.grant({ ttlMs: turnMs, duty: turnName, holder: status.id });
  } catch (error) {
    if (!isFabricError(error, "CATALOG_DUTY_HELD")) throw error;
    const turn = await findTurn(node);
    if (turn === undefined) throw new TurnTaken("another machine has just finished");
    if (turn.holder !== status.id) {
      const holder = status.members.find(({ id }) => id === turn.holder);
      throw new TurnTaken(
        `it is the turn of ${holder === undefined ? turn.holder : (holder.name ?? shortId(holder.id))}`,
      );
    }
    // An earlier attempt was interrupted, or got no answer.
    await node.face.leases.keepAlive(turn.id);
    return turn;
  }
}

/** Also after an interruption. A turn that cannot be given back expires. */
async function endTurn(options: Waiting, { id }: Lease): Promise<void> {
  const uninterrupted = { ...options, signal: AbortSignal.timeout(10_000) };
  const revoke = (node: NodeClient): Promise<unknown> =>
    node.face.leases.revoke(id).catch((error: unknown) => {
      if (!isFabricError(error, "CATALOG_LEASE_NOT_FOUND")) throw error;
    });
  await persist(uninterrupted, () => ask(uninterrupted, revoke)).catch(() =>
    options.say(`other machines wait up to ${turnMs / 60_000} minutes, unless you run revoada lease revoke ${id}`),
  );
}

async function requireSafety(node: NodeClient, turn: Lease): Promise<NodeStatus> {
  if ((await node.status()).consensus.quorum) await node.face.leases.keepAlive(turn.id);
  const { fullDisks } = await node.health();
  const status = await node.status();
  const risk = restartRisk(status, fullDisks?.nodes);
  if (risk !== undefined) throw new Error(risk);
  return status;
}

/** Undefined once the new daemon does all that the former one did. */
function whyNotBack(now: NodeStatus, before: NodeStatus | undefined): string | undefined {
  if (now.pid === before?.pid) return "the former daemon still answers";
  if (before === undefined || before.condition === "forming" || before.condition === "no-quorum") return undefined;
  const { quorum, withheld, appliedIndex } = now.consensus;
  if (now.replica !== "none") {
    if (withheld !== undefined) return withheld;
    if (!quorum) return "it has no quorum";
    if (appliedIndex < before.consensus.commitIndex) return "it is catching up with the log";
  }
  const face = now.faces.find(({ state }) => state === "starting");
  return face && `${face.name} is starting`;
}

async function restartDaemon(options: RestartOptions, before: NodeStatus | undefined): Promise<NodeStatus> {
  const { say, signal } = options;
  say("restarting the daemon; its programs keep running");
  options.restart();
  for (const untilMs = performance.now() + returnMs; ; await sleep(pollMs, undefined, { signal })) {
    const now = await ask(options, (node) => node.status()).catch(messageOf);
    const reason = typeof now === "string" ? now : whyNotBack(now, before);
    if (typeof now !== "string" && reason === undefined) return now;
    if (!options.isRunning()) throw new ServiceError("the new daemon has exited: see journalctl -u revoada");
    if (performance.now() > untilMs)
      throw new ServiceError(`the new daemon is not ready after ${returnMs / 1000} s: ${reason}`);
  }
}

async function restartInTurn(options: RestartOptions): Promise<NodeStatus> {
  const turn = await persist(options, () => ask(options, takeTurn));
  const before = await persist(options, () => ask(options, (node) => requireSafety(node, turn))).catch(
    async (error: unknown) => {
      await endTurn(options, turn);
      throw error;
    },
  );
  const after = await restartDaemon(options, before);
  await sleep(steadyMs);
  await endTurn(options, turn);
  return after;
}

/**
 * Restarts the daemon once that is safe, and resolves with the status of the new one. `status` is undefined for a daemon that does not answer, which
 * takes `force`. Rejects with `NODE_UPGRADE_DEFERRED` if the daemon was left alone.
 */
export async function restartSafely(options: RestartOptions, status: NodeStatus | undefined): Promise<NodeStatus> {
  if (options.force || status === undefined) return restartDaemon(options, status);
  const { nodes } = await ask(options, (node) => node.formation());
  const isLimited = nodes.some(({ id, limitedTo }) => id === status.id && limitedTo !== undefined);
  switch (restartKindOf(status, isLimited)) {
    case "at-once":
      return restartDaemon(options, status);
    case "in-turn":
      return restartInTurn(options);
    case "only-voter":
      throw new UpgradeDeferredError(
        "a restart of the only voter costs the quorum for some seconds, which can stop singletons on other nodes",
        "At a good moment, run: revoada service upgrade --force",
      );
  }
}
