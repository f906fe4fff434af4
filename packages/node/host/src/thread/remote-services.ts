import type { AgentAccess, ClusterAccess, LogFields, Logger } from "@revoada/fabric";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { ClusterClock, ignore, onAbort } from "@revoada/utils";
import { forwardedOverview } from "./forwarded-overview.ts";
import { Channel } from "./channel.ts";
import { toPortableFields } from "./portable.ts";
import type { NodeApi, NodeState, PluginSource, TaskApi, TaskPort } from "./protocol.ts";
import { RemoteAudit } from "./remote-audit.ts";
import { type NodeChannel, RemoteCatalog } from "./remote-catalog.ts";
import { remoteMetrics } from "./remote-metrics.ts";
import type { Task, TaskServices } from "./task.ts";

/** Connects to the node, and calls `run` with the task that the node sends. */
export function acceptTask(
  { port, revision, clockAnchor }: TaskPort,
  run: (task: Task<PluginSource>, services: TaskServices) => Promise<void>,
): void {
  const nodeListeners = new Set<() => void>();
  const accessListeners = new Set<() => void>();
  let state: NodeState;
  const channel: NodeChannel = new Channel<NodeApi, TaskApi>(port, {
    run: ([task], signal) =>
      run(task, { ...services, signal }).finally(() => {
        auditLog.flush();
        metrics.flush();
      }),
    deliver: (input) => catalog.deliver(...input),
    accessChanged: () => accessListeners.forEach((listener) => listener()),
    stateChanged([next]) {
      state = next;
      for (const listener of nodeListeners) listener();
    },
  });
  const catalog = new RemoteCatalog(channel, revision);
  const auditLog = new RemoteAudit((lines) => channel.notify("audit", [lines]));
  const metrics = remoteMetrics(channel);
  const services: Omit<TaskServices, "signal"> = {
    catalog,
    askSpace: (owner, request, options) =>
      channel.call("askSpace", [owner, request, options?.timeoutMs], options?.signal),
    leases: { list: ({ signal, ...options } = {}) => channel.call("listLeases", [options], signal) },
    strategy: () => state.strategy,
    nodes: {
      formation: () => state.formation,
      membership: () => state.membership,
      leader: () => state.leader,
      list: () => state.nodes,
      onChange: subscribeTo(nodeListeners),
      order: (verb, node, options) => channel.call("order", [verb, node], options?.signal),
      checkOrder: (verb, node, options) => channel.call("checkOrder", [verb, node], options?.signal),
    },
    access: { ...remoteAccess(channel), onChange: subscribeTo(accessListeners) },
    agents: remoteAgents(channel),
    overview: forwardedOverview((...input) => channel.call("overview", input)),
    // All threads of a process count `performance.now()` from the same origin.
    clock: new ClusterClock(systemClock(), clockAnchor),
    random: systemRandom(),
    logger: remoteLogger(channel, {}),
    metrics,
    auditLog,
    onFace(...input) {
      channel.notify("onFace", input);
      channel.flush();
    },
  };
}

function subscribeTo(listeners: Set<() => void>): (listener: () => void) => () => void {
  return (listener) => {
    listeners.add(listener);
    return () => listeners.delete(listener);
  };
}

function remoteAccess(channel: NodeChannel): ClusterAccess {
  const servers = new WeakMap<AbortSignal, number>();
  let lastServer = 0;
  return {
    certificateAuthority: () => channel.call("certificateAuthority", []),
    signClient: (...input) => channel.call("signClient", input),
    verifyClient: (...input) => channel.call("verifyClient", input),
    issueToken: (...input) => channel.call("issueToken", input),
    verifyToken: (...input) => channel.call("verifyToken", input),
    tokenKeys: () => channel.call("tokenKeys", []),
    sharedNames: () => channel.call("sharedNames", []),
    lastRevocation: (...input) => channel.call("lastRevocation", input),
    removalWarning: (...input) => channel.call("removalWarning", input),
    serverCertificate(names, { signal } = {}) {
      if (signal?.aborted !== false) return channel.call("serverCertificate", [names, undefined]);
      if (!servers.has(signal)) {
        const id = ++lastServer;
        servers.set(signal, id);
        onAbort(signal, () => channel.notify("serverStopped", [id]));
      }
      return channel.call("serverCertificate", [names, servers.get(signal)]);
    },
  };
}

/** Each frame is asked for, so the back-pressure of a stream reaches its agent. */
function remoteAgents(channel: NodeChannel): AgentAccess {
  let lastStream = 0;
  return {
    async open(node, call, { user, signal }) {
      const id = ++lastStream;
      await channel.call("openStream", [id, node, call, user], signal);
      const close = (): Promise<void> => {
        unsubscribe?.();
        return channel.call("closeStream", [id]);
      };
      const abandon = (): void => void close().catch(ignore("the stream is abandoned"));
      const unsubscribe = signal && onAbort(signal, abandon);
      if (signal?.aborted === true) abandon();
      return {
        send: (frame) => channel.call("sendFrame", [id, frame]),
        async *receive() {
          for (let frame; (frame = await channel.call("receiveFrame", [id]));) yield frame;
        },
        [Symbol.asyncDispose]: close,
      };
    },
  };
}

function remoteLogger(channel: NodeChannel, shared: LogFields): Logger {
  const at =
    (level: Parameters<NodeApi["log"]>[0]): Logger["info"] =>
    (message, fields) => {
      channel.notify("log", [level, message, toPortableFields({ ...shared, ...fields })]);
      // The last lines before a loop or a crash matter most.
      if (level !== "debug") channel.flush();
    };
  return {
    ...{ debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") },
    child: (fields) => remoteLogger(channel, { ...shared, ...fields }),
  };
}
