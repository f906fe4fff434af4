/** Which long tests the gate runs, and how they share the machine. Paths are relative to the repository, and name their package without a pattern. A new file is part of the gate. */

const daemons = (...names: readonly string[]): readonly string[] =>
  names.map((name) => `apps/node/test/processes/${name}.long.test.ts`);
const torture = (...names: readonly string[]): readonly string[] =>
  names.map((name) => `apps/bench/test/torture/${name}.long.test.ts`);

const inPackage = (folder: string, ...names: readonly string[]): readonly string[] =>
  names.map((name) => `packages/${folder}/test/${name}.long.test.ts`);

/** Only `.ci/full` runs these. Run those that your change touches yourself. */
export const leftToFullRun: readonly string[] = [
  // Many seeds, or exhaustive sweeps.
  ...inPackage(
    "testing/simulation",
    "seeds",
    "backups",
    "consensus",
    "cut-paths",
    "gossip",
    "gossip-scenarios",
    "hiccups",
    "spread-copies",
    "workloads",
  ),
  ...inPackage("layers/attest-blake3", "archive", "parallel", "tampering"),
  ...inPackage("layers/membership-gossip", "liveness"),
  ...inPackage(
    "layers/catalog",
    "contract",
    "file-store",
    "journal",
    "space-model",
    "space-trees",
    "spaces",
    "tree-writer",
  ),
  ...inPackage("layers/consensus-raft", "core-chaos", "outcomes-chaos", "wal-bytes"),
  ...inPackage("layers/topology", "promises", "reactor-histories"),
  ...inPackage("layers/transport-tls", "attacks", "hostile"),
  "tools/parsers/*.long.test.ts",
  // Installations of the packages, and the examples.
  "tools/{git-install,readme-examples,tarballs,tasks}.long.test.ts",
  ...["durable-cluster", "federation", "kubernetes-in-tests"].map((name) => `examples/${name}/test/*.long.test.ts`),
  ...daemons("manual", "oldest-node", "package"),
  // Comparisons with the real systems.
  ...inPackage("faces/face-etcd", "comparison"),
  ...inPackage("faces/face-systemd", "analyze", "shim"),
  ...daemons("kubernetes-comparison", "supervisorctl"),
  ...torture("docker-round-trip"),
  ...torture("compose-histories", "docker-comparison", "etcd-clients", "patroni"),
  // Further cases of the formation and its faces.
  ...inPackage("cluster", "incidents", "key-spaces", "local-nodes", "returning"),
  ...inPackage("node/host", "thread/restarts"),
  ...inPackage("services/builtin-services", "controllers"),
  ...inPackage("faces/face-k8s", "serve/budget"),
  ...inPackage("faces/face-nomad", "damaged-objects", "disconnect", "tasks"),
  ...daemons("cosigning", "credentials", "discovering", "divergence", "etcd-credentials", "expecting", "incidents"),
  ...daemons("init-and-join", "insiders", "joining", "kubernetes-clients", "lease-reads", "never-stuck", "resetting"),
  ...daemons("load-balancer-off", "procedures-solo", "reboots", "risks", "slow-reader", "smoke", "topology-package"),
  ...daemons("addresses", "full-disk", "history-requests", "host-faults", "leaving", "machines", "notifications"),
  ...daemons("page", "page-apps", "procedures", "what-if"),
  "apps/node/test/{alerts,audit,guards-on-new-cluster,names,operators,start-node,ways-in}.long.test.ts",
  ...torture("full-disk", "kills"),
  // Further cases of programs and their network. The guides' test has the main job of Compose, Traefik and HTTPS.
  ...inPackage("testing/harness", "containerd"),
  ...inPackage("pods/workload", "damaged-objects", "large-plans", "pod-summaries", "scheduler-state"),
  ...daemons("compose-commands", "content", "home", "https", "https-settings", "ingress", "kubelet-port"),
  ...daemons("compose-access", "compose-deleting", "compose-hosts", "https-renewal"),
  ...daemons("changing-addresses", "cut-paths", "paused-pods", "pod-paths", "public-addresses"),
  ...daemons("encrypting", "public-mode", "rented-gate", "rented-servers"),
  ...daemons(
    "all-cuts",
    "network-policies",
    "node-problems",
    "nomad-docker",
    "prometheus",
    "shutdown",
    "wireguard",
    "workloads",
  ),
  ...daemons("compose-history", "compose-transfer"),
  "apps/node/test/operations/pairs.long.test.ts",
  ...daemons("new-router", "real-images", "restored-images"),
  ...daemons("debian-upgrade", "system-docker"),
  ...daemons("architectures", "beside-docker", "compose-upgrade", "peer-images"),
  ...daemons("compose-addresses", "compose-data", "compose-life", "compose-names", "compose-run"),
  // Further cases of volumes and backups.
  "apps/node/test/ways-back.long.test.ts",
  "apps/bench/test/nfs.long.test.ts",
  ...inPackage("services/backup", "full-repository"),
  ...inPackage("services/standby", "full-volume", "margins", "space", "verification"),
  ...inPackage("services/standby", "filled-disk", "resize-power-cuts"),
  ...daemons("backup", "backup-new-machines", "copies", "csi", "database", "local-snapshots", "volume-move"),
  ...daemons("compose-restore", "compose-volumes", "restore-kills"),
  ...torture("pool-upgrade", "standby-volumes", "volume-failover"),
];

/** These assert that something happens in time, or run several clusters at once, so each has the machine to itself. */
export const alone: readonly string[] = [
  ...daemons("addresses", "faulty-face", "getting-started", "kubectl", "outage", "page"),
  ...daemons("kubernetes-comparison", "manual", "prometheus"),
];

/** The files that start first, so that no long one runs by itself at the end. */
export const longestFirst: readonly string[] = [
  ...daemons("containers", "standby-volumes", "full-disk", "upgrade", "backup"),
  ...daemons("systemd", "access-table", "notifications", "recovering", "leaving", "supervisor-cluster"),
];
