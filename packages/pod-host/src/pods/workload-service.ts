import type { AgentAccess } from "@revoada/fabric";
import { registerPodControl } from "./pod-control.ts";
import { PolicyMode } from "../policies/policy-mode.ts";
import type { ServiceContext, ServiceInstance } from "../../../host/src/service.ts";
import { serveVolumes } from "../volumes/serve.ts";
import { controllersOf, markFounded, standBy } from "../../../host/src/services/controllers.ts";
import { PodRunner, type WorkloadOptions } from "./pod-runner.ts";

/** Runs the node's agent, and the scheduler and controllers while this node holds their duty. */
export function workloadService(options: WorkloadOptions): ServiceInstance {
  const node = Promise.withResolvers<ServiceContext>();
  let pods: PodRunner | undefined;
  const agents: AgentAccess = { open: (...call) => node.promise.then(() => (pods as PodRunner).agents.open(...call)) };
  return {
    duties: [controllersOf(node.promise, agents)],
    provides: {
      programs: {
        agents,
        podRange: options.network?.range,
        addressInterface: options.addresses?.interface,
        diskReserveBytes: options.diskReserveBytes,
        reports: () => pods?.reports() ?? [],
        usesClaim: async (claim) => pods?.usesClaim(claim) ?? true,
        whileFrozen: (...call) => node.promise.then(() => (pods as PodRunner).whileFrozen(...call)),
        checkFreezer: async (selects) => pods?.checkFreezer(selects),
        networkPolicies: () => pods?.networkPolicies(),
        prepareStop: async () => pods?.prepareStop(),
        prepareLeave: async () => pods?.prepareLeave() ?? (() => undefined),
        end: async () => pods?.endPrograms(),
      },
    },
    problems: () => pods?.problems() ?? [],
    start(context) {
      const { control, nodes } = context;
      const founded = markFounded(context);
      void standBy(context);
      serveVolumes(context, control);
      registerPodControl(control, { nodes, agents });
      pods = new PodRunner({ ...context, ...options, policyMode: new PolicyMode(context, founded) });
      node.resolve(context);
      return pods;
    },
  };
}
