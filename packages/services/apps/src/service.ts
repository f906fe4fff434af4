/** The service. Every node sends requests for the leader and answers questions; only the leader loads the checks. */
import { appsKey, type NodeService, type ServiceHost } from "@revoada/fabric";
import { defineService } from "@revoada/service-kit";
import { Sender } from "./ask/sender.ts";
import { errandCall, reportCall } from "./calls.ts";
import { serviceName } from "./host.ts";
import { muteApp, reportApps, unmuteApp } from "./methods.ts";
import { reportMetrics } from "./metrics.ts";
import { MonitoringGaps } from "./monitoring-gaps.ts";
import { NodeApps } from "./node-apps.ts";
import { withWait } from "./question.ts";

type Gaps = Pick<MonitoringGaps, "beganMs" | "mark">;

/** What reaches the network and the disk. Tests replace it. */
export interface Effects {
  createSender(): Pick<Sender, "send">;
  watchGaps(host: ServiceHost): Gaps;
}

export function appsService(effects: Effects): NodeService {
  return defineService(serviceName, (started) => {
    const sender = effects.createSender();
    let gaps: Gaps | undefined;
    let apps: NodeApps;
    return {
      start(host) {
        gaps = effects.watchGaps(host);
        apps = new NodeApps(host, gaps);
        // The leader sends its requests only through nodes with this key.
        host.cluster.gossip().set(serviceName, "1");
        reportMetrics(host, () => apps.checked);
      },
      beforeStop: async (reason) => (reason === "stopped" ? gaps?.mark() : undefined),
      runsOn: "leader",
      run: ({ signal }) => apps.check(signal),
      failureMessage: "cannot check the apps",
      calls: [
        errandCall.handle((errand, { host }) => sender.send(errand, host.signal)),
        reportCall.handle(async (question) => ({ apps: await apps.answer(withWait(question)) })),
      ],
      offers: [appsKey.offer({ report: (question = {}) => started.then(() => apps.report(withWait(question))) })],
      methods: [
        reportApps.handle((question) => apps.report(withWait(question))),
        muteApp.handle(({ name, forMs }, { host, signal }) =>
          apps.setMute(name, { untilMs: forMs && Math.round(host.clock.wallMs() + forMs) }, signal),
        ),
        unmuteApp.handle(({ name }, { signal }) => apps.setMute(name, undefined, signal)),
      ],
    };
  });
}

/** Asks each app as a visitor would, and offers the results under `appsKey` of `@revoada/fabric`. Give it to every node. */
export function appChecks(): NodeService {
  return appsService({ createSender: () => new Sender(), watchGaps: (host) => new MonitoringGaps(host) });
}
