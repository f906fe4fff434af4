/** An unfinished upgrade, for people and for Prometheus. */
import type { NodeId } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { ClusterOperations } from "@revoada/formation";
import { type PendingUpgrade, pendingUpgrade, releaseOf } from "@revoada/formation/internal";
import { nameKey } from "../faces/cluster-nodes.ts";
import type { MetricsRegistry } from "./metrics.ts";

const maxNamed = 5;

/** The upgrade that some members still lack. */
export interface UpgradeReport extends PendingUpgrade {
  /** The same as a line of text, with the members' names. */
  readonly summary: string;
}

function nameOf(cluster: ClusterOperations, id: NodeId): string {
  return cluster.names().of(id) ?? cluster.gossip().view().members.get(id)?.keys.get(nameKey) ?? shortId(id);
}

/** Undefined if all members run one release. */
export function describeUpgrade(cluster: ClusterOperations): UpgradeReport | undefined {
  const upgrade = pendingUpgrade(cluster.formation(), cluster.gossip().view());
  if (upgrade === undefined) return undefined;
  const { version, behind, waiting } = upgrade;
  const all = behind.map((member) => `${nameOf(cluster, member.id)} (${member.version ?? "down"})`).toSorted();
  const names = all.slice(0, maxNamed).join(", ") + (all.length > maxNamed ? ` and ${all.length - maxNamed} more` : "");
  const held = waiting.length === 0 ? "" : `; not in use until then: ${waiting.join(", ")}`;
  return { ...upgrade, summary: `the upgrade to ${version} waits for ${names}${held}` };
}

/** Only voters report each member, or the series would grow with the square of the cluster's size. */
export function collectReleases(cluster: ClusterOperations, page: Pick<MetricsRegistry, "gauge" | "forget">): void {
  if (!cluster.isRunning()) return;
  const formation = cluster.formation();
  const view = cluster.gossip().view();
  const upgrade = pendingUpgrade(formation, view);
  page.gauge("revoada_upgrade_pending_members", upgrade?.behind.length ?? 0);
  page.forget("revoada_upgrade_waiting_feature");
  for (const feature of upgrade?.waiting ?? []) page.gauge("revoada_upgrade_waiting_feature", 1, { feature });
  page.forget("revoada_member_info");
  if (formation.nodes.get(view.self)?.replica !== "voter") return;
  for (const id of formation.nodes.keys()) {
    const version = releaseOf(view.members.get(id)) ?? "unknown";
    page.gauge("revoada_member_info", 1, { member: nameOf(cluster, id), version });
  }
}
