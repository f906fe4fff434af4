import type { ServiceProblem } from "@revoada/fabric";
import type { ClusterMember } from "@revoada/formation";
import { describeHealth } from "../control/control.ts";
import { type HealthFacts, startAdminServer } from "./admin-server.ts";
import type { MetricsRegistry } from "./metrics.ts";
import { problemFields } from "./problems.ts";

/** The admin server. It starts before the cluster and reports that state. */
export class AdminEndpoint {
  /** Answers `/healthz` once the cluster has started. */
  health: () => HealthFacts = () => ({ ok: false, facts: { condition: "starting" } });
  address = "";
  readonly #metrics: MetricsRegistry;

  constructor(metrics: MetricsRegistry) {
    this.#metrics = metrics;
  }

  async open(address: string): Promise<AsyncDisposable> {
    const server = await startAdminServer({
      address,
      renderMetrics: () => this.#metrics.render(),
      health: () => this.health(),
    });
    this.address = server.address;
    return server;
  }
}

/** The answer of `/healthz`. A problem of a service is named and fails nothing, or load balancers would drop all nodes at once. */
export function healthFacts(
  cluster: ClusterMember,
  certificates: readonly string[],
  reported: readonly ServiceProblem[],
): HealthFacts {
  if (!cluster.isRunning()) return { ok: false, facts: { condition: "stopping" } };
  const { ok, condition, mode, broken } = describeHealth(cluster, certificates);
  const problems = {
    ...problemFields(reported),
    ...(broken === undefined ? {} : { broken }),
    ...(certificates.length === 0 ? {} : { certificates }),
  };
  return { ok, facts: { condition, mode, ...problems } };
}

/** Adds the state of the cluster to a page of `/metrics`. */
export function collectGauges(cluster: ClusterMember, page: Pick<MetricsRegistry, "gauge">): void {
  if (!cluster.isRunning()) return;
  const { consensus, chain, resources, subscribers, condition, disk } = cluster.health();
  page.gauge("revoada_node_leads", consensus.role === "leader" ? 1 : 0);
  page.gauge("revoada_node_quorum", consensus.quorum ? 1 : 0);
  page.gauge("revoada_node_term", consensus.term);
  page.gauge("revoada_node_commit_index", consensus.commitIndex);
  page.gauge("revoada_node_applied_index", consensus.appliedIndex);
  if (disk !== undefined) {
    page.gauge("revoada_node_disk_free_bytes", disk.freeBytes);
    page.gauge("revoada_node_disk_full", disk.isFull ? 1 : 0);
  }
  page.gauge("revoada_chain_height", chain.height);
  page.gauge("revoada_chain_sealed_height", chain.sealedHeight);
  page.gauge("revoada_chain_first_kept_height", chain.firstKeptHeight);
  if (chain.operatorSignedHeight !== undefined)
    page.gauge("revoada_chain_operator_signed_height", chain.operatorSignedHeight);
  page.gauge("revoada_catalog_resources", resources);
  page.gauge("revoada_catalog_subscribers", subscribers);
  for (const name of ["forming", "healthy", "degraded", "no-quorum"])
    page.gauge("revoada_cluster_condition", condition === name ? 1 : 0, { condition: name });
}
