import { spawnSync } from "node:child_process";
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";

const root = join(import.meta.dirname, "../../..");
const file = join(root, "apps/node/src/prometheus/alerts.yaml");
const read = (path: string): string => readFileSync(join(root, path), "utf8");
const rules: { alert: string; expr: string }[] = parse(readFileSync(file, "utf8")).groups[0].rules;

/** Samples in promtool's notation, one a minute. */
type Series = Record<string, string>;

const counters = {
  RevoadaStorageFailing: "revoada_raft_storage_failures_total",
  RevoadaDiskFull: "revoada_raft_disk_full_total",
  RevoadaSnapshotFailing: "revoada_local_snapshot_failures_total",
  RevoadaDutyFailing: "revoada_cluster_duty_failures_total",
  RevoadaDutyLost: "revoada_cluster_duty_losses_total",
  RevoadaFaceRestarting: "revoada_face_restarts_total",
  RevoadaNetworkPolicyFailing: "revoada_network_policy_failures_total",
  RevoadaNetworkPolicyDeleted: "revoada_network_policy_repairs_total",
  RevoadaPeersNotAdmitted: "revoada_transport_not_admitted_total",
  RevoadaHandshakesRefused: "revoada_transport_refused_handshakes_total",
};
const healthy: Series = {
  up: "1x1500",
  revoada_node_term: "1x1500",
  revoada_node_leads: "1x1500",
  revoada_chain_height: "9x1500",
  revoada_chain_sealed_height: "9x1500",
  revoada_chain_operator_signed_height: "9x1500",
  revoada_cluster_clock_trusted: "1x1500",
  revoada_face_thread_memory_bytes: "50x1500",
  revoada_face_thread_memory_limit_bytes: "100x1500",
  'revoada_cluster_condition{condition="healthy"}': "1x1500",
};
const faults: Record<string, Series> = {
  RevoadaNoQuorum: { 'revoada_cluster_condition{condition="no-quorum"}': "1x30" },
  RevoadaDegraded: { 'revoada_cluster_condition{condition="degraded"}': "1x30" },
  RevoadaAppDown: { 'revoada_apps{state="down"}': "1x31" },
  RevoadaAtRisk: { 'revoada_next_loss{state="at-risk"}': "1x15 0 1x15" },
  RevoadaNodeDown: { up: "1 0x30", revoada_node_term: "1 stale" },
  RevoadaLogCorrupt: { revoada_raft_log_corrupt: "1x30" },
  RevoadaBackupFailed: { revoada_backup_failed: "1x30" },
  RevoadaBackupBlocked: { revoada_backup_blocked: "1x30" },
  RevoadaBackupUnverified: { revoada_backup_verification_failed: "1x30" },
  RevoadaCannotStartPods: { 'revoada_health_problems{subject="pods"}': "1x30" },
  RevoadaStandbyFailing: { 'revoada_health_problems{subject="standby"}': "1x30" },
  RevoadaFaceFailing: { 'revoada_health_problems{subject="face"}': "1x30" },
  RevoadaTaskFailing: { 'revoada_health_problems{subject="task"}': "1x30" },
  RevoadaBackupStale: { revoada_backup_stale: "1x30" },
  RevoadaAuditFailing: { revoada_audit_sink_failing: "1x30" },
  RevoadaChainUnsealed: { revoada_chain_height: "10x30" },
  RevoadaChainAwaitsOperator: { revoada_chain_operator_signed_height: "8x1500" },
  RevoadaLeaderClockWrong: { revoada_cluster_clock_trusted: "0x30" },
  RevoadaFaceMemoryHigh: { revoada_face_thread_memory_bytes: "90x30" },
  RevoadaAddressUnreachable: { 'revoada_address_unreachable{address="192.0.2.100"}': "1x30" },
  RevoadaPodNetworkUnreachable: { revoada_pod_network_unreachable_nodes: "1x30" },
  ...Object.fromEntries(Object.entries(counters).map(([alert, name]) => [alert, { [name]: "1+5x30" }])),
  RevoadaDiskFull: { revoada_node_disk_full: "1x30" },
};

const allCounters = (values: string): Series =>
  Object.fromEntries(Object.values(counters).map((name) => [name, values]));

/** Promtool's verdict on whether exactly `alerts` fire at a minute. */
function verdict(changed: Series, alerts: readonly string[], minute = 30): string {
  const folder = mkdtempSync(join(tmpdir(), "revoada-alerts-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const query = {
    expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
    eval_time: `${minute}m`,
    exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 })),
  };
  const input = Object.entries({ ...healthy, ...changed }).map(([series, values]) => ({ series, values }));
  const tests = [{ interval: "1m", input_series: input, promql_expr_test: [query] }];
  const suite = { rule_files: [file], evaluation_interval: minute > 60 ? "1h" : "1m", tests };
  writeFileSync(join(folder, "test.json"), JSON.stringify(suite));
  const { stdout, stderr } = spawnSync("promtool", ["test", "rules", join(folder, "test.json")], { encoding: "utf8" });
  return stdout + stderr;
}

test("the manual's table lists exactly the rules", () => {
  expect(read("docs/monitoring.md").match(/(?<=^\| `)Revoada\w+/gm)).toEqual(rules.map(({ alert }) => alert));
});

test("each metric of a rule is one that the source reports", () => {
  const source = globSync("packages/{*,*/*}/src/**/*.ts", { cwd: root }).map(read).join("");
  const metrics = rules.flatMap(({ expr }) => expr.match(/revoada_\w+/g) ?? []);
  expect(metrics.filter((name) => !source.includes(`"${name}"`))).toEqual([]);
});

describe.skipIf(spawnSync("promtool", ["--version"]).status !== 0)("in promtool", () => {
  test.for(rules.map(({ alert }) => alert))("its fault fires only %s", (alert) => {
    expect(verdict(faults[alert] ?? {}, [alert], alert === "RevoadaChainAwaitsOperator" ? 1500 : 30)).toContain(
      "SUCCESS",
    );
  });

  test("a counter that appears fires its rule", () => {
    expect(verdict(allCounters("_x25 21x5"), Object.keys(counters))).toContain("SUCCESS");
  });

  test.for([5, 30])("counts from before the first scrape fire nothing after %i minutes", (minute) => {
    expect(verdict(allCounters("50x30"), [], minute)).toContain("SUCCESS");
  });
});
