/** The service. It works on the leader, which needs no lease, and loads the rest of the package once there is a project. */
import { appPointKey } from "@revoada/backup/internal/service";
import type { NodeService } from "@revoada/fabric";
import { defineService } from "@revoada/service-kit";
import { sleepOrThrow } from "@revoada/utils";
import { untilFirstUse } from "./first-use.ts";
import { serviceName } from "./host.ts";

/** A new leader has the repair of the cluster to do first. */
const startDelayMs = 1_000;

/** Serves the kinds `AppHistory` and `HistoryRequest`, for `revoada compose history` and `rollback`. Give it to every node. */
export function appHistories(): NodeService {
  return defineService(serviceName, (started) => ({
    // A leader of 0.6.0 refuses rollbacks while a master lacks this key. Delete it once `oldestPeerVersion` is 7.
    start: ({ cluster }) => cluster.gossip().set(serviceName, "1"),
    runsOn: "leader",
    async untilUsed(host) {
      await sleepOrThrow(startDelayMs, host);
      await untilFirstUse(host);
    },
    run: async (host) => (await import("./controller.ts")).runController(host),
    failureMessage: "cannot keep the history of apps",
    offers: [
      appPointKey.offer(async (claim, point, signal) =>
        (await import("./app-point.ts")).readAppPoint({ ...(await started), signal }, claim, point),
      ),
    ],
  }));
}
