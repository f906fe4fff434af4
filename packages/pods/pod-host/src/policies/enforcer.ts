import type { Catalog, Metrics, ObjectCatalog } from "@revoada/fabric";
import { selectsPod, type StoredPolicy } from "@revoada/pod-network/internal";
import {
  type PolicyCoverage,
  PolicyFirewall,
  type PolicyFirewallOptions,
  type PolicyState,
} from "@revoada/pod-network/policies";
import type { TaskContext } from "@revoada/utils";
import { EventWriter } from "@revoada/workload/internal/controller";
import { identityOfPod, type PodIdentity, policyViewRanges } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { Mirror } from "./mirror.ts";

/** Events expire after an hour. */
const remindMs = 30 * 60_000;

export interface EnforcerOptions extends TaskContext, PolicyFirewallOptions {
  readonly catalog: Pick<Catalog, "range" | "watch">;
  readonly objects: ObjectCatalog;
  readonly metrics: Metrics;
  /** Undefined while the node uses the built-in pod network. */
  readonly whyNoRules: () => string | undefined;
  /** The Nodes; undefined until the pod network is ready. */
  readonly networkNodes: () => PolicyState["nodes"] | undefined;
  /** The agent also knows static pods without a mirror, and deleted pods that still run. */
  readonly localPods: () => readonly Pod[];
  readonly onChange: () => void;
}

/** Follows the pods and namespaces of the cluster, feeds them into the firewall, and tells the pods that it cannot cover. */
export class Enforcer {
  coverage: PolicyCoverage = { covered: new Set(), isolatedPods: 0, problems: [] };
  readonly #options: EnforcerOptions;
  readonly #removed = new AbortController();
  readonly #firewall: PolicyFirewall;
  readonly #pods: Mirror<PodIdentity>;
  readonly #namespaces: Mirror<PolicyState["namespaces"][number]>;
  readonly #events: EventWriter;
  /** By uid. */
  #toldMs = new Map<string, number>();

  constructor(options: EnforcerOptions) {
    const signal = AbortSignal.any([options.signal, this.#removed.signal]);
    this.#options = options;
    this.#firewall = new PolicyFirewall(options);
    this.#pods = new Mirror({ ...options, signal, range: policyViewRanges.pods, parse: JSON.parse });
    this.#namespaces = new Mirror({ ...options, signal, range: policyViewRanges.namespaces, parse: JSON.parse });
    this.#events = new EventWriter(options.objects, options.clock, options.logger);
    signal.addEventListener("abort", () => this.#events.close(), { once: true });
  }

  /** False, without a change, while pods, namespaces or nodes are not known. */
  async sync(policies: readonly StoredPolicy[]): Promise<boolean> {
    const { whyNoRules, networkNodes, localPods } = this.#options;
    const stored = this.#pods.items();
    const namespaces = this.#namespaces.items();
    const nodes = networkNodes();
    if (stored === undefined || namespaces === undefined || nodes === undefined) return false;
    const pods = [...localPods().map(identityOfPod), ...stored].filter(({ usesNodeAddress }) => !usesNodeAddress);
    const coverage =
      whyNoRules() === undefined
        ? await this.#firewall.sync({ policies, pods, namespaces, nodes })
        : { ...this.coverage, problems: [] };
    this.coverage = { ...coverage, problems: [...coverage.problems, ...this.#tellUncovered(policies, stored)] };
    return true;
  }

  async repair(): Promise<void> {
    const { whyNoRules, logger, metrics } = this.#options;
    if (whyNoRules() !== undefined || !(await this.#firewall.repair())) return;
    logger.warn("restored the rules of NetworkPolicies, which were missing");
    metrics.count("revoada_network_policy_repairs_total");
  }

  async remove(): Promise<void> {
    await this.#firewall.remove();
    this.#removed.abort();
  }

  /** Returns the problems for the status. */
  #tellUncovered(policies: readonly StoredPolicy[], pods: readonly PodIdentity[]): readonly string[] {
    const { node, whyNoRules, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const toldMs = new Map<string, number>();
    const problems = [] as string[];
    for (const pod of pods) {
      const why = pod.usesNodeAddress ? "it uses the address of its node" : whyNoRules();
      if (pod.node !== node.name || why === undefined) continue;
      const policy = policies.find((one) => selectsPod(one, pod));
      if (policy === undefined) continue;
      const { namespace, name, uid } = pod;
      problems.push(`pod ${namespace}/${name} is not covered: ${why}`);
      const lastMs = this.#toldMs.get(uid) ?? -Infinity;
      const isDue = nowMs - lastMs >= remindMs;
      toldMs.set(uid, isDue ? nowMs : lastMs);
      if (!isDue) continue;
      this.#events.record({
        about: { apiVersion: "v1", kind: "Pod", metadata: { namespace, name, uid } },
        type: "Warning",
        reason: "NetworkPolicyNotEnforced",
        component: "kubelet",
        host: node.name,
        message: `The node does not enforce the NetworkPolicy ${policy.name} for this pod: ${why}`,
      });
    }
    this.#toldMs = toldMs;
    return problems;
  }
}
