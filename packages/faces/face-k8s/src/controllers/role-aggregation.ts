import type { TaskContext } from "@revoada/utils";
import { WorkQueue } from "@revoada/workload/controller";
import { type LabelSelector, matchesLabels } from "@revoada/workload/objects";
import { equal, type KubeObject, listAt } from "../api/object.ts";
import type { Informer } from "../store/informer.ts";
import { ignoreGone, type Writer } from "../write/writer.ts";
import { controllerOptions, controllerTarget } from "./system-user.ts";

const name = "clusterrole-aggregation-controller";

function selects(aggregated: KubeObject, { metadata }: KubeObject): boolean {
  const selectors = listAt(aggregated, "aggregationRule", "clusterRoleSelectors") as readonly LabelSelector[];
  try {
    return selectors.some((selector) => matchesLabels(selector, metadata.labels));
  } catch {
    // `revoada apply` can store a malformed selector, which must not stop the aggregation of other roles.
    return false;
  }
}

/** The deduplicated rules of the roles that an aggregated role selects. */
function aggregatedRules(role: KubeObject, all: Iterable<KubeObject>): readonly unknown[] {
  const parts = [...all]
    .filter(({ metadata }) => metadata.name !== role.metadata.name)
    .filter((part) => selects(role, part))
    .toSorted((one, other) => ((one.metadata.name ?? "") < (other.metadata.name ?? "") ? -1 : 1));
  const rules: unknown[] = [];
  for (const rule of parts.flatMap((part) => listAt(part, "rules")))
    if (!rules.some((known) => equal(known, rule))) rules.push(rule);
  return rules;
}

/** Keeps the rules of aggregated ClusterRoles, such as `admin` and `edit`, up to date. */
export function aggregateRoles(roles: Informer, writer: Writer, options: TaskContext): void {
  const reconcile = async (key: string, signal: AbortSignal): Promise<void> => {
    const role = roles.get("", key);
    if (role?.["aggregationRule"] === undefined) return;
    const rules = aggregatedRules(role, roles.all());
    if (equal(rules, listAt(role, "rules"))) return;
    const target = controllerTarget(name, roles.kind, { name: key }, signal);
    await ignoreGone(writer.update(target, (current) => ({ ...current, rules }), controllerOptions(name)));
  };
  const queue = new WorkQueue(options, (key) => reconcile(key, options.signal));
  const byType = roles.groupBy((role) => (role["aggregationRule"] === undefined ? [] : ["aggregated"]));
  roles.onChange(({ object, previous }) => {
    for (const role of byType("aggregated")) {
      const isAffected = [object, previous].some((one) => one === role || (one !== undefined && selects(role, one)));
      if (isAffected) queue.add(role.metadata.name ?? "");
    }
  });
}
