/** The service. Until the cluster has a target, it watches one key and loads nothing more. */
import type { NodeService, Revision, ServiceInstance, ServiceMethod } from "@revoada/fabric";
import { NodeRestrictedError } from "@revoada/fabric/internal";
import { privateKey } from "@revoada/fabric/objects";
import { fieldOf, joinWords, keepWatching, Notifier, waitAtMost, whenAborted } from "@revoada/utils";
import { NotifyError } from "./errors.ts";
import {
  hasReplica,
  isLimited,
  type NotifyHost,
  peerProtocol,
  relayProtocol,
  serviceName,
  serviceVersion,
  targetsKey,
} from "./host.ts";
import type { RunningNotifications } from "./running.ts";

const progressMs = 3_600_000;
/** A survey may be waiting for another service, and must not hold up a restart. */
const stopMs = 500;

/** False if the watch ended first. */
async function awaitTargets({ cluster, signal }: NotifyHost): Promise<boolean> {
  const catalog = cluster.catalog();
  const start = privateKey(serviceName, targetsKey);
  const { entries, revision } = await catalog.range({ start }, { consistency: "stale", signal });
  if (entries.length > 0) return true;
  for await (const batch of catalog.watch({ start, fromRevision: (revision + 1) as Revision, progressMs, signal }))
    if (batch.type !== "progress") return batch.type === "events";
  return false;
}

function methodOf(verb: "add" | "list" | "remove" | "test"): ServiceMethod<NotifyHost> {
  return {
    name: `notify.${verb}`,
    // From the result, because a mistyped name may be a URL.
    audit: { result: (result) => ({ resource: joinWords([result].flat().map((one) => fieldOf(one, "name"))) }) },
    async answer(parameters, { host, signal }) {
      const { Commands } = await import("./commands.ts");
      return new Commands({ ...host, signal })[verb](parameters);
    },
  };
}

function create(): ServiceInstance<NotifyHost> {
  let running: RunningNotifications | undefined;
  const run = (host: NotifyHost): Promise<void> => {
    const { node, nodes, cluster, transport, signal } = host;
    const withdraw = transport.handle(peerProtocol, {
      async onRequest(_payload, { peer }) {
        if (isLimited(host, peer)) throw new NodeRestrictedError("read the problems of other nodes");
        return Buffer.from(JSON.stringify((await import("./peers.ts")).ownReport(host, running?.outage)));
      },
    });
    const withdrawRelay = transport.handle(relayProtocol, {
      async onRequest(payload, { peer }) {
        if (isLimited(host, peer)) throw new NodeRestrictedError("send notifications");
        if (running === undefined) throw new NotifyError("NOTIFY_NOT_FOUND", "this node knows no target");
        return running.relay.answer(payload);
      },
    });
    const changed = new Notifier();
    for (const stop of [withdraw, withdrawRelay, nodes.onChange(() => changed.notify())]) whenAborted(signal, stop);
    cluster.gossip().set(serviceName, serviceVersion);
    return keepWatching("cannot watch the targets of notifications", host, async () => {
      await changed.until(() => hasReplica(host, node.id), signal);
      if (!(await awaitTargets(host))) return;
      running = new (await import("./running.ts")).RunningNotifications(host);
      await running.run();
      running = undefined;
    });
  };
  return {
    start(host) {
      const end = new AbortController();
      const ended = run({ ...host, logger: host.logger.child({ layer: serviceName }), signal: end.signal });
      return {
        async [Symbol.asyncDispose]() {
          end.abort();
          await waitAtMost(stopMs, ended, host);
        },
      };
    },
    methods: (["add", "list", "remove", "test"] as const).map(methodOf),
    problems: () => running?.problems ?? [],
  };
}

/** Sends messages to the targets of `revoada notify add`. Give it to every node. */
export function notifications(): NodeService {
  return { name: serviceName, create };
}
