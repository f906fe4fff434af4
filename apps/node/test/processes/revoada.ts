export { revoada, revoadaInto, spawnRevoada } from "./cli.ts";
export { Daemon, formedCluster, joinAll, stableListen, workspace, write } from "./daemons.ts";
export { until } from "./waiting.ts";
