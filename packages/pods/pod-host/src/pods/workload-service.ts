import type { AgentAccess, ServiceInstance } from "@revoada/fabric";
import { foundedKey } from "../keys.ts";
import type { PodHostNeeds } from "../needs.ts";
import { networkCheck } from "../paths/methods.ts";
import { networkPolicySet } from "../policies/methods.ts";
import { PolicyMode } from "../policies/policy-mode.ts";
import { programMembers } from "../program-members.ts";
import { serveVolumes, volumeMethods } from "../volumes/serve.ts";
import { podMethods } from "./pod-control.ts";
import { PodRunner } from "./pod-runner.ts";
import type { WorkloadOptions } from "./workload-options.ts";

/** Runs the node's agent with its runtimes, network and volumes. */
export function workloadService(options: WorkloadOptions): ServiceInstance<PodHostNeeds> {
  const started = Promise.withResolvers<{ readonly pods: PodRunner; readonly policyMode: PolicyMode }>();
  let pods: PodRunner | undefined;
  const agents: AgentAccess = { open: async (...call) => (await started.promise).pods.agents.open(...call) };
  return {
    ...programMembers({
      agents,
      podRange: options.network?.range,
      addressInterface: options.addresses?.interface,
      addressFit: async () => (await started.promise).pods.addressFit(),
      diskReserveBytes: options.diskReserveBytes,
      reports: () => pods?.reports() ?? [],
      usesClaim: async (claim) => pods?.usesClaim(claim) ?? true,
      whileFrozen: async (...call) => (await started.promise).pods.whileFrozen(...call),
      checkFreezer: async (selects) => pods?.checkFreezer(selects),
      diskPlaces: async () => (await started.promise).pods.diskPlaces(),
      networkPolicies: () => pods?.networkPolicies(),
      prepareStop: async () => pods?.prepareStop(),
      prepareLeave: async () => pods?.prepareLeave() ?? (() => undefined),
      end: async () => pods?.endPrograms(),
    }),
    methods: [
      ...podMethods(agents),
      ...volumeMethods,
      networkCheck.handle(async (_input, { signal }) => (await started.promise).pods.checkNetwork(signal)),
      networkPolicySet.handle(async (order, { signal }) => (await started.promise).policyMode.set(order, signal)),
    ],
    problems: () => pods?.problems() ?? [],
    start(host) {
      serveVolumes(host);
      const policyMode = new PolicyMode(host, host.service(foundedKey));
      pods = new PodRunner({ ...host, ...options, policyMode });
      started.resolve({ pods, policyMode });
      return pods;
    },
  };
}
