/** The service. Until the cluster has a target, it watches one key and loads nothing more. */
import type { NodeService, ServiceCall } from "@revoada/fabric";
import { defineService } from "@revoada/service-kit";
import { hasReplica, untilRoles } from "@revoada/service-kit/internal";
import { relayCall, reportCall } from "./calls.ts";
import type { Commands } from "./commands.ts";
import { NotifyError } from "./errors.ts";
import { type NotifyHost, serviceName } from "./host.ts";
import { addTarget, listTargets, removeTarget, testTargets } from "./methods.ts";
import { ownReport } from "./peers.ts";
import { targetList } from "./records.ts";
import type { RunningNotifications } from "./running.ts";

async function commandsOf({ host, signal }: ServiceCall): Promise<Commands> {
  return new (await import("./commands.ts")).Commands({ ...host, signal });
}

/** Tests load loops that reach nothing outside of the cluster. */
export function notifyService(load: (host: NotifyHost) => Promise<RunningNotifications>): NodeService {
  return defineService(serviceName, () => {
    let running: RunningNotifications | undefined;
    return {
      // Members of 0.6.0 neither ask nor leave the sending to a node without this key. Delete it once `oldestPeerVersion` is 7.
      start: ({ cluster }) => cluster.gossip().set(serviceName, "2"),
      // Not `runsOn`: a node that loses its replica first reports the end of an outage.
      async untilUsed(host) {
        await untilRoles(host, () => hasReplica(host, host.node.id));
        await targetList.untilStored(host);
      },
      async run(host) {
        running = await load(host);
        await running.run();
        running = undefined;
      },
      failureMessage: "cannot watch the targets of notifications",
      // A survey may be waiting for another service, and must not hold up a restart.
      stopTimeoutMs: 500,
      calls: [
        reportCall.handle((_input, { host }) => ownReport(host, running?.outage)),
        relayCall.handle((request) => {
          if (running === undefined) throw new NotifyError("NOTIFY_NOT_FOUND", "this node knows no target");
          return running.relay.answer(request);
        }),
      ],
      methods: [
        addTarget.handle(async (order, call) => (await commandsOf(call)).add(order)),
        listTargets.handle(async (_input, call) => (await commandsOf(call)).list()),
        removeTarget.handle(async ({ name }, call) => (await commandsOf(call)).remove(name)),
        testTargets.handle(async ({ name }, call) => (await commandsOf(call)).test(name ?? undefined)),
      ],
      problems: () => running?.problems ?? [],
    };
  });
}

/** Sends messages to the targets of `revoada notify add`. Give it to every node. */
export function notifications(): NodeService {
  return notifyService(async (host) => new (await import("./running.ts")).RunningNotifications(host));
}
