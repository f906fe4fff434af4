/** Prometheus on the router scrapes three masters, of which only `a` serves the API, and the worker `w`, which shares the machine of `b`. */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { program } from "@revoada/harness";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import { describe, expect, test } from "vitest";
import { addresses, ContainerCluster } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

const app = join(import.meta.dirname, "../..");
const rules = join(app, "src/prometheus/alerts.yaml");
const api = `${addresses.a}:6443`;
const ofA = ["--face", "kubernetes?listen=0.0.0.0:6443", "--processes", "on"];
const directPaths = ["/metrics", "/metrics/cadvisor", "/metrics/resource", "/metrics/probes", "/metrics/slis"];
const outputOf = (script: string): string => spawnSync("sh", ["-c", script], { encoding: "utf8" }).stdout;
/** Debian 12 builds it without discovery for Kubernetes. */
const prometheus =
  outputOf("which -a prometheus")
    .split("\n")
    .find((path) => path !== "" && !outputOf(`"${path}" --version 2>&1`).includes("2.42.0+ds")) ?? "";
const isMissing =
  whyNoContainers() !== undefined || [prometheus, outputOf("which kubectl"), outputOf("which curl")].includes("");

/** The usual jobs: the API by its Endpoints, and the nodes both directly and through the API. All verify certificates. */
function configuration(ca: string, token: string): object {
  const client = { tls_config: { ca_file: ca }, authorization: { credentials: token } };
  const job = (name: string, role: string, path: string, relabeling: readonly object[]) => ({
    ...{ ...client, job_name: name + path, scheme: "https", metrics_path: path, relabel_configs: relabeling },
    kubernetes_sd_configs: [{ ...client, role, api_server: `https://${api}` }],
  });
  const meta = (...names: readonly string[]) => ({ source_labels: names.map((name) => `__meta_kubernetes_${name}`) });
  const keepApi = {
    ...meta("namespace", "service_name", "endpoint_port_name"),
    action: "keep",
    regex: "default;kubernetes;https",
  };
  const throughApi = (path: string) => [
    { target_label: "__address__", replacement: api },
    { ...meta("node_name"), target_label: "__metrics_path__", replacement: `/api/v1/nodes/$1/proxy${path}` },
  ];
  return {
    global: { scrape_interval: "3s", evaluation_interval: "1s" },
    rule_files: [rules],
    scrape_configs: [
      ...["/metrics", "/metrics/slis"].map((path) => job("api", "endpoints", path, [keepApi])),
      ...directPaths.map((path) => job("direct", "node", path, [])),
      ...["/metrics", "/metrics/cadvisor"].map((path) => job("proxy", "node", path, throughApi(path))),
    ],
  };
}

function busyPod(name: string, image?: string): object {
  const main = {
    ...{ name: "main", image, command: ["sh", "-c", "while :; do :; done"] },
    resources: { limits: { cpu: "100m", memory: "64Mi" } },
    readinessProbe: { exec: { command: ["true"] }, periodSeconds: 60, timeoutSeconds: 30 },
    volumeMounts: [{ name: "data", mountPath: "/mnt" }],
  };
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "default", labels: { app: "busy" } },
    spec: { containers: [main], volumes, terminationGracePeriodSeconds: 0 },
  };
}

function cgroupSeconds(group: string): number {
  const legacy = `/sys/fs/cgroup/cpuacct${group}/cpuacct.usage`;
  if (existsSync(legacy)) return Number(readFileSync(legacy, "utf8")) / 1e9;
  return Number(/usage_usec (\d+)/.exec(readFileSync(`/sys/fs/cgroup${group}/cpu.stat`, "utf8"))?.[1]) / 1e6;
}

describe.skipIf(isMissing)("Prometheus", () => {
  let cluster: ContainerCluster;
  const file = (name: string, content: string): string => (
    writeFileSync(join(cluster.directory, name), content),
    join(cluster.directory, name)
  );
  const kubectl = (line: string) =>
    cluster.router.run("kubectl", "--kubeconfig", join(cluster.directory, "kubeconfig"), ...line.split(" "));
  const ask = async (path: string) =>
    JSON.parse(await cluster.router.run("curl", "-sS", `http://127.0.0.1:9090/api/v1/${path}`)).data;
  const query = async (text: string): Promise<{ metric: Record<string, string>; value: [number, string] }[]> =>
    (await ask(`query?query=${encodeURIComponent(text)}`)).result;
  /** For each target, `up` if it was scraped with success after `sinceMs`. */
  const health = async (pattern: RegExp, sinceMs = 0) => {
    const targets: { labels: Record<string, string>; lastScrape: string; lastError: string }[] = (await ask("targets"))
      .activeTargets;
    return targets
      .map((target) => ({ ...target, name: `${target.labels["job"]} ${target.labels["instance"]}` }))
      .filter(({ name }) => pattern.test(name))
      .map(({ name, lastError, lastScrape }) =>
        lastError === "" && Date.parse(lastScrape) > sinceMs ? "up" : `${name}: ${lastError}`,
      );
  };
  const up = (count: number) => Array.from({ length: count }, () => "up");

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      await cluster.powerOn();
      await cluster.up("a", "--bootstrap", ...ofA);
      await Promise.all(
        (["b", "c"] as const).map((name) =>
          cluster.up(name, "--containers", "off", "--join", join(cluster.a.dataDirectory, "join-token")),
        ),
      );
      await cluster.ready("a", "b", "c");
      const token = (await cluster.revoada("a", "token", "create", "--role", "worker")).trim();
      const worker = `up --name w --listen ${addresses.b}:7401 --containers off --join ${token} --data-dir`;
      await cluster.b.startService("w", [...program, ...worker.split(" "), join(cluster.directory, "w")]);
      file("kubeconfig", await cluster.revoada("a", "kubeconfig"));
      await kubectl("create serviceaccount prometheus");
      await kubectl(
        "create clusterrole scrape --verb get --resource nodes/metrics,nodes/proxy --non-resource-url /metrics,/metrics/slis",
      );
      await kubectl("create clusterrole discover --verb list,watch --resource nodes,services,endpoints,pods");
      for (const role of ["scrape", "discover"])
        await kubectl(`create clusterrolebinding ${role} --clusterrole ${role} --serviceaccount default:prometheus`);
      const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
      await cluster.apply(
        {
          apiVersion: "v1",
          kind: "PersistentVolumeClaim",
          metadata: { name: "data", namespace: "default" },
          spec: claim,
        },
        busyPod("container", testImage),
        busyPod("process"),
      );
      const ca = file("ca.crt", await cluster.revoada("a", "credential", "authority"));
      const config = file(
        "prometheus.yml",
        JSON.stringify(configuration(ca, (await kubectl("create token prometheus")).trim())),
      );
      await cluster.router.startService("prometheus", [
        prometheus,
        `--config.file=${config}`,
        "--storage.tsdb.path=/run/tsdb",
        "--web.listen-address=127.0.0.1:9090",
      ]);
      await cluster.readyPods("busy", 2);
    },
    logs: () => cluster.nodeLogs(),
    stop: async () => {
      await using ending = cluster;
      // The cgroups of processes would outlast the machine.
      await ending.a.signalService("revoada", "KILL");
      await ending.revoada("a", "reset", "--yes", "--grace-period", "1s");
    },
  });

  test("has all targets up, on kubelet's port where that is free, and evaluates all rules", async () => {
    await expect.poll(() => health(/./)).toEqual(up(2 + 4 * 7));
    const ports = await kubectl("get nodes -o jsonpath={..kubeletEndpoint.Port}");
    expect(ports.split(" ").filter((port) => port === "10250")).toHaveLength(3);
    const groups: { rules: { health: string }[] }[] = (await ask("rules")).groups;
    expect(groups.flatMap((group) => group.rules.map((rule) => rule.health))).toEqual(
      readFileSync(rules, "utf8")
        .match(/- alert:/g)
        ?.map(() => "ok"),
    );
  });

  test.for([
    [2, 'container_memory_working_set_bytes{container!="",image!="",$} > 0'],
    [2, 'container_cpu_usage_seconds_total{container="",image="",pod!="",$} > 0'],
    [2, "container_spec_memory_limit_bytes{$} == 64 * 2^20"],
    [2, "container_cpu_cfs_throttled_periods_total{$} / container_cpu_cfs_periods_total > 0"],
    [1, 'container_network_receive_bytes_total{namespace!="",interface="eth0",$}'],
    [1, 'container_fs_usage_bytes{container="main",$}'],
    [4, 'rate(container_cpu_usage_seconds_total{id="/",$}[1m]) / on (job, instance) machine_cpu_cores > 0 < 1.2'],
    [2, 'prober_probe_total{probe_type="Readiness",result="successful"}'],
    [2, "pod_memory_working_set_bytes > 0"],
    [1, 'kubelet_volume_stats_available_bytes{persistentvolumeclaim="data",job="direct/metrics"} > 0'],
    [1, 'kubelet_running_pods{job="direct/metrics"} == 2 == kubelet_pod_start_duration_seconds_count'],
    [1, 'apiserver_request_sli_duration_seconds_bucket{verb="POST",resource="clusterroles",le=~"30(.0)?"} == 2'],
  ] as const)("finds %i series for %s", async ([count, text]) => {
    await expect.poll(() => query(text.replace("$", 'job="direct/metrics/cadvisor"'))).toHaveLength(count);
  });

  test.concurrent.for(["container", "process"])(
    "has a CPU rate within a tenth of the cgroup's for a busy %s",
    async (pod, context) => {
      const series = `container_cpu_usage_seconds_total{job="direct/metrics/cadvisor",pod="${pod}",container="main"}`;
      const group = (await query(series))[0]?.metric["id"] ?? "";
      const startMs = Date.now();
      const before = cgroupSeconds(group);
      // The window grows, so a late scrape on a busy machine weighs less and less.
      const deviation = async (): Promise<number> => {
        const windowMs = Date.now() - startMs;
        const spent = cgroupSeconds(group) - before;
        if (windowMs < 10_000) return Infinity;
        const [rate] = await query(`rate(${series}[${windowMs}ms])`);
        return Math.abs((Number(rate?.value[1]) * windowMs) / 1000 / spent - 1);
      };
      await context.expect.poll(deviation).toBeLessThan(0.1);
    },
  );

  test("is not needed for the summary or for kubectl top, which shows the machine of a node without pods", async () => {
    const summary = JSON.parse(await kubectl("get --raw /api/v1/nodes/a/proxy/stats/summary"));
    const used = { cpu: { usageNanoCores: expect.any(Number) }, memory: { workingSetBytes: expect.any(Number) } };
    const pod = { ...used, containers: [used], volume: [{ pvcRef: { name: "data" } }] };
    expect(summary).toMatchObject({ node: { ...used, nodeName: "a", network: { name: "eth0" } }, pods: [pod, pod] });
    expect(await kubectl("top node w")).toMatch(/^w +[1-9]\d+m +\d+% +[1-9]\d+Mi/m);
  });

  test("keeps its targets without a quorum, also on a node that restarts then", async () => {
    await Promise.all([cluster.b, cluster.c].map((machine) => machine.signalService("revoada", "KILL")));
    await expect.poll(() => query('ALERTS{alertname="RevoadaNoQuorum",instance="a"}')).toHaveLength(2);
    const lostMs = Date.now();
    await expect.poll(() => health(/^api| [aw]$/, lostMs)).toEqual(up(2 + 2 * 7));
    await cluster.a.signalService("revoada", "KILL");
    await cluster.up("a", ...ofA);
    const restartedMs = Date.now();
    await expect.poll(() => health(/^direct.* [aw]$/, restartedMs)).toEqual(up(2 * 5));
    await expect.poll(() => query('container_last_seen{container="main"}')).toHaveLength(2);
  });
});
