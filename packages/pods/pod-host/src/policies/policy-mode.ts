import { FabricError } from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import { keyAfter, quietLogger } from "@revoada/utils";
import { WorkQueue } from "@revoada/workload/controller";
import { copyPolicyName, policyModeKey, workloadKeys } from "@revoada/workload/internal/objects";
import { writeMissingPolicyMode } from "../migrations/policy-mode.ts";
import type { PodHostNeeds } from "../needs.ts";
import type { NetworkPolicyReport } from "../programs.ts";
import type { PolicyOrder, PolicyOutcome } from "./methods.ts";
import { Mirror } from "./mirror.ts";

type Mode = NetworkPolicyReport["mode"];

const key = privateKey(workloadKeys, policyModeKey);
const policies = { group: "networking.k8s.io", kind: "NetworkPolicy" };

/** Whether the cluster enforces its NetworkPolicies. */
export class PolicyMode {
  onChange: (() => void) | undefined;
  readonly #context: PodHostNeeds;
  readonly #mirror: Mirror<Mode>;

  /** `founded` resolves once a founder has written the mode of its new cluster. */
  constructor(context: PodHostNeeds, founded: Promise<void> | undefined) {
    this.#context = context;
    const decisions = new WorkQueue({ ...context, logger: quietLogger(context.logger) }, async () => {
      await founded;
      await writeMissingPolicyMode(context, key);
    });
    this.#mirror = new Mirror({
      ...context,
      range: { start: key, end: keyAfter(key) },
      parse: (text): Mode => (text === "paused" ? text : "enforced"),
      onChange: () => {
        if (this.#mirror.items()?.length === 0 && !this.#isLimited()) decisions.add("mode");
        context.metrics.gauge("revoada_network_policies_enforced", this.current === "enforced" ? 1 : 0);
        this.onChange?.();
      },
    });
  }

  get current(): Mode {
    const items = this.#mirror.items();
    return items === undefined ? "unknown" : (items[0] ?? "paused");
  }

  catchUp(signal: AbortSignal): Promise<void> {
    return this.#mirror.catchUp(signal);
  }

  #isLimited(): boolean {
    const { nodes, node } = this.#context;
    return nodes.formation().nodes.get(node.id)?.limitedTo !== undefined;
  }

  /** Stores the mode, and waits until this node follows it. */
  async set({ mode, dryRun = false }: PolicyOrder, signal: AbortSignal): Promise<PolicyOutcome> {
    const { catalog, objects } = this.#context;
    const { items } = await objects.list(policies, { signal });
    const copy = items.find(({ ref }) => ref.name === copyPolicyName)?.ref.namespace;
    if (mode === "paused" && copy !== undefined)
      throw new FabricError(
        "BACKUP_REFUSED",
        `a pause would let the copy ${copy} reach the live app and the world. First run: kubectl delete namespace ${copy}`,
      );
    if (!dryRun) {
      await catalog.txn({ compare: [], then: [{ type: "put", key, value: Buffer.from(mode) }], else: [] }, { signal });
      await this.catchUp(signal);
    }
    return {
      mode,
      dryRun,
      policies: items.flatMap(({ ref }) => (ref.namespace ? `${ref.namespace}/${ref.name}` : [])),
    };
  }
}
