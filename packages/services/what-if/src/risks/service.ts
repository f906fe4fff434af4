import { type ClusterRisks, type NodeService, risksKey } from "@revoada/fabric";
import { defineService } from "@revoada/service-kit";
import { acceptRisk, listRisks, reportRisks, unacceptRisk } from "../methods.ts";
import { risksCall } from "./calls.ts";
import { warnWhenOutgrown } from "./growth.ts";
import { reportMetrics } from "./metrics.ts";
import { NodeRisks } from "./node-risks.ts";
import { maxWaitMs } from "./request.ts";

const defaultWaitMs = 10_000;

/** Keeps the answer to whether the cluster would survive the loss of any one machine, and offers it under `risksKey` of `@revoada/fabric`. */
export function risks(): NodeService {
  return defineService("risks", (started) => {
    let node: NodeRisks;
    const api: ClusterRisks = {
      async report({ waitMs = defaultWaitMs } = {}) {
        await started;
        return node.report({ waitMs: Math.min(waitMs, maxWaitMs), afterLeave: false });
      },
    };
    return {
      start(host) {
        node = new NodeRisks(host);
        reportMetrics(host, api);
        warnWhenOutgrown(host, api);
      },
      calls: [risksCall.handle((request, { peer }) => node.answer(request, peer))],
      offers: [risksKey.offer(api)],
      methods: [
        reportRisks.handle((request) => node.report(request)),
        listRisks.handle((_input, { signal }) => node.list(signal)),
        acceptRisk.handle(({ id }, { signal }) => node.accept(id, signal)),
        unacceptRisk.handle(({ id }, { signal }) => node.unaccept(id, signal)),
      ],
    };
  });
}
