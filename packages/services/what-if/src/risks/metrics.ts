import type { ClusterRisks, RiskReport, ServiceHost } from "@revoada/fabric";
import { onAbort } from "@revoada/utils";
import { nodesVersion } from "./nodes-version.ts";

const states: readonly RiskReport["state"][] = ["survives", "at-risk", "unknown"];
/** More than the longest interval of scrapes that Prometheus recommends. */
const maxAgeMs = 150_000;

/** A scrape cannot wait. It gets the report that the one before has asked for, unless that is old or the nodes have changed. */
export function reportMetrics(
  { metrics, nodes, clock, signal }: Pick<ServiceHost, "metrics" | "nodes" | "clock" | "signal">,
  risks: ClusterRisks,
): void {
  let last: { readonly report: RiskReport; readonly version: string; readonly askedMs: number } | undefined;
  let isAsking = false;
  const ask = async (): Promise<void> => {
    isAsking = true;
    const asked = { version: nodesVersion(nodes), askedMs: clock.monotonicMs() };
    last = { ...asked, report: await risks.report() };
    isAsking = false;
  };
  const stop = metrics.beforeRead?.(() => {
    const isValid = last?.version === nodesVersion(nodes) && clock.monotonicMs() - last.askedMs < maxAgeMs;
    const current = (isValid && last?.report.state) || "unknown";
    for (const state of states) metrics.gauge("revoada_next_loss", Number(state === current), { state });
    // A restricted node learns only the state.
    if (last !== undefined && last.report.nodes.length > 0) {
      const accepted = last.report.risks.filter(({ isAccepted }) => isAccepted).length;
      metrics.gauge("revoada_risks", accepted, { accepted: "true" });
      metrics.gauge("revoada_risks", last.report.risks.length - accepted, { accepted: "false" });
      metrics.gauge("revoada_risk_doubts", last.report.doubts?.length ?? 0);
      metrics.gauge("revoada_risk_warnings", last.report.warnings?.filter(({ isAccepted }) => !isAccepted).length ?? 0);
    }
    if (!isAsking) void ask();
  });
  onAbort(signal, () => stop?.());
}
