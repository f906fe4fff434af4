/** Which long tests the gate runs, and how they share the machine. Paths are relative to the repository. A new file is part of the gate. */

const daemons = (...names: readonly string[]): readonly string[] =>
  names.map((name) => `apps/node/test/processes/${name}.long.test.ts`);
const torture = (...names: readonly string[]): readonly string[] =>
  names.map((name) => `apps/bench/test/torture/${name}.long.test.ts`);

/** Only `.ci/full` runs these. Run those that your change touches yourself. */
export const leftToFullRun: readonly string[] = [
  // Hundreds of seeds for each simulator.
  "packages/simulation/test/seeds.long.test.ts",
  // Installations of the packages.
  "tools/{git-install,tarballs,tasks}.long.test.ts",
  ...daemons("oldest-node", "package"),
  // Comparisons with the real systems.
  "packages/face-etcd/test/comparison.long.test.ts",
  ...daemons("kubernetes-comparison", "supervisorctl"),
  ...torture("docker-comparison", "etcd-clients", "patroni"),
  // Further cases of a job that a file of the gate guards.
  ...daemons("backup-new-machines", "csi", "database", "discovering", "home", "https-settings", "ingress", "manual"),
  ...daemons("network-policies", "nomad-docker", "prometheus", "shutdown", "volume-move", "wireguard", "workloads"),
  ...torture("full-disk", "kills", "pool-upgrade", "standby-volumes", "volume-failover"),
];

/** These assert that something happens in time, or run several clusters at once, so each has the machine to itself. */
export const alone: readonly string[] = [
  ...daemons("addresses", "faulty-face", "kubectl", "outage", "page"),
  ...daemons("kubernetes-comparison", "manual", "prometheus"),
];

/** The files that start first, so that no long one runs by itself at the end. */
export const longestFirst: readonly string[] = daemons(
  "getting-started",
  "procedures",
  "standby-volumes",
  "containers",
);
