import { hash } from "node:crypto";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { FabricError } from "@revoada/fabric";
import { resultDirectory } from "../cni-config.ts";
import { isWithin, parseCidr } from "../core/ipv4.ts";
import { readNodes } from "../core/nodes.ts";
import { bridgeTable } from "../core/policies/bridge-table.ts";
import { type FilterInput, FilterTable } from "../core/policies/filter-table.ts";
import type { PolicyPod } from "../core/policies/pod-index.ts";
import { matches, type Policy, policyOf, type StoredPolicy } from "../core/policies/policy.ts";
import type { NetworkObject } from "../core/services.ts";
import { Attachments } from "./attachments.ts";
import { SavedTables } from "./saved-tables.ts";

const sliceMs = 10;
/** How long the runtime may take from leasing an address to recording the result. */
const attachMs = 10_000;

/** The input of {@link PolicyFirewall.sync}. */
export interface PolicyState {
  readonly policies: readonly StoredPolicy[];
  /** Of all nodes. Of two with one address, the later one counts. Pass a new object for a pod that has changed. */
  readonly pods: readonly PolicyPod[];
  readonly namespaces: readonly { readonly name: string; readonly labels: PolicyPod["labels"] }[];
  readonly nodes: readonly NetworkObject[];
}

/** What is in force after {@link PolicyFirewall.sync}. */
export interface PolicyCoverage {
  /** The uids of this node's pods that may start. */
  readonly covered: ReadonlySet<string>;
  /** How many pods of this node are isolated in at least one direction. */
  readonly isolatedPods: number;
  readonly problems: readonly string[];
}

/** True if the policy applies to the pod. */
export function selectsPod(policy: StoredPolicy, pod: Pick<PolicyPod, "namespace" | "labels">): boolean {
  return policy.namespace === pod.namespace && matches(policyOf(policy).pods, pod.labels);
}

async function inSlices<Result>(steps: Iterator<unknown, Result>): Promise<Result> {
  for (let endMs = 0; ;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    if (performance.now() < endMs) continue;
    await setImmediate();
    endMs = performance.now() + sliceMs;
  }
}

/** Options of {@link PolicyFirewall}: those of the node's `KernelNetwork`. */
export interface PolicyFirewallOptions {
  readonly node: { readonly name: string };
  readonly directory: string;
  readonly range: string;
}

/** Enforces NetworkPolicies on a node with a `KernelNetwork`. Its rules outlive the process. Calls must not overlap. */
export class PolicyFirewall {
  readonly #options: PolicyFirewallOptions;
  readonly #tables: SavedTables;
  readonly #attachments: Attachments;
  #filter: FilterTable | undefined;
  #unknownSinceMs = new Map<string, number>();

  constructor(options: PolicyFirewallOptions) {
    this.#options = options;
    this.#tables = new SavedTables(options.directory);
    this.#attachments = new Attachments(join(options.directory, "leases"));
  }

  /** Applies what has changed, in one transaction. Call it between the creation of a sandbox and the start of its first container. */
  async sync(state: PolicyState): Promise<PolicyCoverage> {
    const range = parseCidr(this.#options.range);
    const nodes = readNodes(state.nodes).filter(({ pods }) => range !== undefined && isWithin(pods, range));
    const self = nodes.find(({ name }) => name === this.#options.node.name);
    if (range === undefined || self === undefined)
      throw new FabricError("NETWORK_UNUSABLE", `this node has no part of the pod range ${this.#options.range}`);
    const { attachments, unknown } = await this.#attachments.read();
    const policies: Policy[] = [];
    await inSlices(state.policies.values().map((stored) => policies.push(policyOf(stored))));
    const digest = (definition: string): string => hash("sha256", definition).slice(0, 24);
    const filter = await this.#derive({ ...state, self, nodes, range, attachments, policies, digest });
    await this.#tables.apply({ ip: filter.table, bridge: bridgeTable(attachments, filter.verdicts) });

    const covered = attachments.filter(({ address }) => filter.pods.byAddress.has(address));
    const verdicts = Object.values(filter.verdicts);
    return {
      covered: new Set(covered.map(({ uid }) => uid)),
      isolatedPods: covered.filter(({ address }) => verdicts.some((one) => one.get(address) !== "accept")).length,
      problems: [
        ...policies.flatMap(({ namespace, name, isValid }) =>
          isValid ? [] : `the invalid parts of ${namespace}/${name} allow nothing`,
        ),
        ...this.#overdue(unknown).map((address) => `${address} is cut off: its pod is not in ${resultDirectory}`),
      ],
    };
  }

  /** Restores the last rules, also those of an earlier process, and bridge netfilter. Resolves with true if rules were missing. */
  repair(): Promise<boolean> {
    return this.#tables.repair();
  }

  /** Removes the rules, so that all traffic passes. */
  remove(): Promise<void> {
    this.#filter = undefined;
    return this.#tables.remove();
  }

  async #derive(input: FilterInput): Promise<FilterTable> {
    let filter = this.#filter;
    // An update that throws is left half done.
    this.#filter = undefined;
    if (filter === undefined || !(await inSlices(filter.update(input)))) {
      filter = new FilterTable(input);
      await inSlices(filter.build());
    }
    this.#filter = filter;
    return filter;
  }

  #overdue(addresses: readonly string[]): readonly string[] {
    const nowMs = performance.now();
    this.#unknownSinceMs = new Map(addresses.map((address) => [address, this.#unknownSinceMs.get(address) ?? nowMs]));
    return [...this.#unknownSinceMs].flatMap(([address, sinceMs]) => (nowMs - sinceMs > attachMs ? address : []));
  }
}
