import { PodRuntimeError, type RunPod } from "@revoada/fabric";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import { hasPolicyRules, type StoredPolicy } from "@revoada/pod-network/internal";
import { Notifier, sleep, TaskFailures } from "@revoada/utils";
import { WorkQueue } from "@revoada/workload/controller";
import { isStaticUid, policyView, policyViewRanges, servedPolicyView } from "@revoada/workload/internal/objects";
import type { NetworkPolicyReport } from "../programs.ts";
import type { Enforcer, EnforcerOptions } from "./enforcer.ts";
import { Mirror } from "./mirror.ts";
import type { PolicyMode } from "./policy-mode.ts";

const recheckMs = 5_000;
const retryMs = 1_000;
/** After a pass, the next one waits as long as this one took, within these bounds, so that a burst of changes shares passes. */
const pauseMs = { min: 20, max: 500 };
const admissionMs = 15_000;

export interface NodePoliciesOptions extends Omit<EnforcerOptions, "onChange"> {
  readonly mode: PolicyMode;
  /** A worker cannot read the pods of others, so its replica derives the view for it. */
  readonly isWorker: () => boolean;
  /** Called when {@link NodePolicies.inForce} may have changed. */
  readonly onPoliciesChange?: () => void;
}

/** The policies, namespaces and identities of pods, as this node may read them. */
export function viewOfNode({
  catalog,
  isWorker,
}: Pick<NodePoliciesOptions, "catalog" | "isWorker">): NodePoliciesOptions["catalog"] {
  const ownView = policyView(catalog, storedObjectCodec(defaultFormats()));
  return servedPolicyView(() => (isWorker() ? catalog : ownView));
}

/** Runs an {@link Enforcer} while the cluster has policies to enforce, and holds pods back until it covers them. Abort the signal before disposing of it. */
export class NodePolicies implements AsyncDisposable {
  readonly #options: NodePoliciesOptions & EnforcerOptions;
  readonly #policies: Mirror<StoredPolicy>;
  readonly #queue: WorkQueue;
  readonly #passed = new Notifier();
  #enforcer: Enforcer | undefined;
  #running: Promise<number | void> | undefined;
  /** Counts the reasons for a pass. `#applied` is its value at the start of the last complete one. */
  #requested = 0;
  #applied = 0;
  #repairedMs = -Infinity;
  #error: string | undefined;
  readonly #failures: TaskFailures;

  constructor(options: NodePoliciesOptions) {
    this.#failures = new TaskFailures("failed to enforce NetworkPolicies", { ...options, expectedLevel: "warn" });
    const { clock, mode } = options;
    this.#options = {
      ...options,
      catalog: viewOfNode(options),
      onChange: () => void this.#request(),
    };
    this.#queue = new WorkQueue(options, async () => {
      const startedMs = clock.monotonicMs();
      const delayMs = await (this.#running = this.#tryPass());
      if (delayMs !== undefined)
        await sleep(Math.min(Math.max(clock.monotonicMs() - startedMs, pauseMs.min), pauseMs.max), options);
      return delayMs;
    });
    const onChange = (): void => {
      options.onPoliciesChange?.();
      this.#request();
    };
    this.#policies = new Mirror({ ...this.#options, range: policyViewRanges.policies, parse: JSON.parse, onChange });
    mode.onChange = onChange;
    this.#request();
  }

  /** Reads the Nodes again. */
  refresh(): void {
    if (this.#enforcer !== undefined) this.#request();
  }

  /** Undefined while they are not known. */
  inForce(): readonly StoredPolicy[] | undefined {
    return this.#wanted();
  }

  report(): Omit<NetworkPolicyReport, "mode"> {
    const policies = this.#policies.items()?.length;
    const { isolatedPods = 0, problems = [] } = this.#enforcer?.coverage ?? {};
    const error = this.#error;
    return {
      ...(policies === undefined ? {} : { policies, isolatedPods }),
      problems: error === undefined ? problems : [error, ...problems],
    };
  }

  /** Resolves once the rules of a sandbox are in force. Those of a new pod include every policy that was created before it. */
  async admit(pod: RunPod, isNew: boolean): Promise<void> {
    const { mode, clock, whyNoRules } = this.#options;
    if (pod.hostNetwork || whyNoRules() !== undefined) return;
    const late = new AbortController();
    const cancel = clock.schedule(admissionMs, () => late.abort(new Error("the node has not learnt them in time")));
    const signal = AbortSignal.any([late.signal, this.#options.signal]);
    try {
      // Static pods start, and containers restart, without a quorum.
      if (isNew && !isStaticUid(pod.id)) await Promise.all([mode.catchUp(signal), this.#policies.catchUp(signal)]);
      const request = this.#request();
      const isCovered = (): boolean => this.#enforcer === undefined || this.#enforcer.coverage.covered.has(pod.id);
      await this.#passed.until(() => this.#applied >= request && isCovered(), signal);
    } catch (error) {
      const reason = this.#error ?? (error as Error).message;
      throw new PodRuntimeError("RUNTIME_UNAVAILABLE", `the pod's NetworkPolicies are not in force: ${reason}`);
    } finally {
      cancel();
    }
  }

  /** Resolves once the rules know all that is on the bridge now. Rejects when the signal aborts. */
  async catchUp(): Promise<void> {
    const { directory, signal } = this.#options;
    if (this.#enforcer === undefined && !hasPolicyRules(directory)) return;
    const request = this.#request();
    await this.#passed.until(() => this.#applied >= request, signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#running;
  }

  #wanted(): readonly StoredPolicy[] | undefined {
    return { enforced: this.#policies.items(), paused: [], unknown: undefined }[this.#options.mode.current];
  }

  #request(): number {
    this.#queue.add("policies");
    return (this.#requested += 1);
  }

  /** Resolves with the delay until the next pass, if one is needed. Logs a lasting failure once. */
  async #tryPass(): Promise<number | void> {
    const { metrics } = this.#options;
    const request = this.#requested;
    try {
      if (await this.#pass()) this.#applied = request;
      this.#error = undefined;
      this.#failures.clear();
      this.#passed.notify();
      metrics.gauge("revoada_network_policy_isolated_pods", this.#enforcer?.coverage.isolatedPods ?? 0);
      return this.#enforcer && this.#repairedMs + recheckMs - this.#options.clock.monotonicMs();
    } catch (error) {
      const { message } = error as Error;
      this.#failures.record(error);
      metrics.count("revoada_network_policy_failures_total");
      this.#error = message;
      return retryMs;
    }
  }

  /** False while something is not known yet. The rules of the previous process stay until then. */
  async #pass(): Promise<boolean> {
    const { directory, clock } = this.#options;
    const wanted = this.#wanted();
    if ((wanted?.length ?? 0) > 0 || hasPolicyRules(directory))
      this.#enforcer ??= new (await import("./enforcer.ts")).Enforcer(this.#options);
    if (wanted?.length === 0) {
      await this.#enforcer?.remove();
      this.#enforcer = undefined;
      return true;
    }
    if (this.#enforcer === undefined) return false;
    if (clock.monotonicMs() - this.#repairedMs >= recheckMs) {
      this.#repairedMs = clock.monotonicMs();
      await this.#enforcer.repair();
    }
    return wanted !== undefined && this.#enforcer.sync(wanted);
  }
}
