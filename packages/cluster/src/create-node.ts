import { setTimeout as sleep } from "node:timers/promises";
import type { HostedNode, NodeOptions } from "@revoada/builtin-services";
import { FabricError } from "@revoada/fabric";
import type { NodeEnd } from "@revoada/host";
import type { NodeLayers } from "@revoada/host/internal";
import { areVotersChanging } from "@revoada/host/internal/client";
import { ignore, refuseUnknown, requireBooleans } from "@revoada/utils";
import { declaredFace } from "./builtin-faces.ts";

/** Options of {@link createNode}. */
export interface CreateNodeOptions extends NodeOptions {
  /** Replaces layers. A function gets the defaults, to wrap them. */
  readonly layers?:
    | Partial<NodeLayers>
    | ((defaults: NodeLayers) => Partial<NodeLayers> | Promise<Partial<NodeLayers>>)
    | undefined;
  /** Whether the node starts itself again after a key rotation, or to repair a damaged store or a forked log. Default: true. */
  readonly restarts?: boolean | undefined;
}

/** A member of a cluster. Disposing of it is `stop()`. Read `cluster` and `overview` when you use them: a restart replaces them. */
export interface Node extends HostedNode, AsyncDisposable {
  /**
   * Waits until the cluster has its first shape and a quorum, and this node serves its faces. Rejects with `NODE_NOT_READY` and the reason after
   * `timeoutMs`, by default ten minutes, when a face keeps failing, or when the node has stopped.
   */
  ready(options?: { readonly timeoutMs?: number }): Promise<void>;
}

/** Long enough for machines that boot late, and for a busy one. */
export const defaultReadyMs = 600_000;
const readyPollMs = 25;
/** Lets a face that failed for lack of a leader try again. */
const faceFailureMs = 5_000;

/**
 * Starts one durable member: resumes from its directory, joins a cluster, or founds one if `bootstrap` or `expect` says so. Does not wait for other nodes; see {@link Node.ready}.
 *
 * @example
 * ```ts
 * await using node = await createNode({ directory, listen, join, faces: [kubernetes()], services: [workloads({ runtimes: [processes()] })] });
 * ```
 */
export async function createNode({ layers: own = {}, restarts = true, ...given }: CreateNodeOptions): Promise<Node> {
  requireBooleans("node", { restarts }, ["restarts"]);
  const [{ hostWholeNode }, { runAgain }, { defaultLayers, peerFace }] = await Promise.all([
    import("@revoada/builtin-services"),
    import("@revoada/host/node"),
    import("./default-layers.ts"),
  ]);
  const defaults = defaultLayers();
  const replaced = typeof own === "function" ? await own(defaults) : own;
  refuseUnknown("layers", replaced, Object.keys(defaults) as (keyof NodeLayers)[]);
  const parts = { layers: { ...defaults, ...replaced }, peerFace, declaredFace };
  // The default `identify` speaks only to the default transport.
  const cannotBeDialled = replaced.transport !== undefined && replaced.identify === undefined;
  const options = cannotBeDialled ? { ...given, dialBack: given.dialBack ?? false } : given;
  let current = await hostWholeNode(options, parts);
  let restarting: Promise<unknown> | undefined;
  let runs = 0;
  const run = async (): Promise<NodeEnd> => {
    // The cluster may have switched its declaration since the options were compared with it.
    // A directory that has vanished meanwhile is no reason to found another one.
    const again = { ...options, bootstrap: false, signal: undefined, accept: async () => undefined };
    if (runs++ > 0) await (restarting = hostWholeNode(again, parts).then((next) => (current = next)));
    return current.ended;
  };
  const stopped = new AbortController();
  const stop = async (how: "stop" | "discard"): Promise<void> => {
    stopped.abort();
    await restarting?.catch(ignore("its caller gets the error"));
    await current[how]();
  };
  const ended = (restarts ? runAgain(run, stopped.signal) : run()).catch((error: unknown): NodeEnd => ({
    reason: "failed",
    error,
  }));
  return {
    name: current.name,
    get cluster() {
      return current.cluster;
    },
    get overview() {
      return current.overview;
    },
    ended,
    status: () => current.status(),
    service: (key) => current.service(key),
    ready: ({ timeoutMs = defaultReadyMs } = {}) => awaitReady(() => current, ended, timeoutMs),
    kubeconfig: (order) => current.kubeconfig(order),
    addresses: () => current.addresses(),
    setAddresses: (order) => current.setAddresses(order),
    backups: () => current.backups(),
    searchAudit: (search) => current.searchAudit(search),
    joinToken: (order) => current.joinToken(order),
    rediscover: (sources) => current.rediscover(sources).then(() => void (options.discovery = sources)),
    rotateKey: (order) => current.rotateKey(order),
    leave: (order) => current.leave(order),
    stop: () => stop("stop"),
    discard: () => stop("discard"),
    [Symbol.asyncDispose]: () => stop("stop"),
  };
}

async function awaitReady(node: () => HostedNode, ended: Promise<NodeEnd>, timeoutMs: number): Promise<void> {
  let end: NodeEnd | undefined;
  void ended.then((reason) => (end = reason));
  const untilMs = performance.now() + timeoutMs;
  for (let soundMs = performance.now(); ; await sleep(readyPollMs)) {
    if (end !== undefined) {
      const cause = end.reason === "failed" ? end.error : undefined;
      throw new FabricError("NODE_NOT_READY", `the node is not ready: it has ended as ${end.reason}`, { cause });
    }
    // It is stopping, or starting itself again.
    if (!node().cluster.isRunning()) {
      if (performance.now() < untilMs) continue;
      throw new FabricError("NODE_NOT_READY", "the node is not ready: it is not running", { retryable: true });
    }
    const status = node().status();
    const { condition, awaits, faces } = status;
    const isFormed = condition !== "forming" && condition !== "no-quorum" && !areVotersChanging(status);
    const face = faces.find(({ state }) => state === "failed") ?? faces.find(({ state }) => state === "starting");
    if (isFormed && face === undefined) return;
    const nowMs = performance.now();
    if (!isFormed || face?.state !== "failed") soundMs = nowMs;
    if (nowMs < Math.min(untilMs, soundMs + faceFailureMs)) continue;
    const why = isFormed ? `face ${face?.name}: ${face?.error ?? "still starting"}` : (awaits ?? condition);
    throw new FabricError("NODE_NOT_READY", `the node is not ready: ${why}`, { retryable: true });
  }
}
