import { chainsTable, measureChains } from "./chain/chain.ts";
import { measureCommits } from "./raft/commits.ts";
import { measureFailover } from "./raft/failover.ts";
import { measureGrowth } from "./raft/growth.ts";
import { commitsTable, failoverTable, growthTable } from "./raft/tables.ts";
import type { Scope } from "./scope.ts";
import { measureChannels, measureHostile } from "./transport/disturbed.ts";
import { measureRequests } from "./transport/requests.ts";
import { channelsTable, hostileTable, requestsTable } from "./transport/tables.ts";

/** Resolves with Markdown. */
type Section = (scope: Scope) => Promise<string>;

/** A section whose module is loaded when it runs. */
function table(name: string, load: () => Promise<{ measure: Section }>): Record<string, Section> {
  return { [name]: async (scope) => (await load()).measure(scope) };
}

/** The suites and their sections. `--only` selects sections. */
export const suites: Readonly<Record<string, Readonly<Record<string, Section>>>> = {
  raft: {
    commits: async (scope) => commitsTable(await measureCommits(scope)),
    failover: async (scope) => failoverTable(await measureFailover(scope)),
    growth: async (scope) => growthTable(await measureGrowth(scope)),
  },
  faces: table("faces", () => import("./faces/faces.ts")),
  etcd: {
    ...table("etcd-calls", async () => ({ measure: (await import("./etcd/suite.ts")).measureCalls })),
    ...table("etcd-kills", async () => ({ measure: (await import("./etcd/suite.ts")).measureKills })),
    ...table("etcd-deletions", async () => ({ measure: (await import("./etcd/suite.ts")).measureDeletions })),
  },
  idle: table("idle", () => import("./faces/idle.ts")),
  home: table("home", () => import("./rest/suite.ts")),
  objects: table("objects", () => import("./faces/objects.ts")),
  containers: table("containers", () => import("./containers/containers.ts")),
  policies: table("policies", () => import("./containers/policies.ts")),
  addresses: {
    ...table("addresses-kill", async () => (await import("./addresses/suite.ts")).withFault("kill")),
    ...table("addresses-cut", async () => (await import("./addresses/suite.ts")).withFault("cut")),
    ...table("addresses-blip", async () => (await import("./addresses/suite.ts")).withFault("blip")),
    ...table("addresses-restart", async () => (await import("./addresses/suite.ts")).withFault("restart")),
  },
  content: {
    ...table("content", () => import("./content/transfer.ts")),
    ...table("content-writes", () => import("./content/consensus.ts")),
    ...table("content-faults", () => import("./content/faults.ts")),
  },
  nomad: table("nomad", () => import("./nomad/suite.ts")),
  volumes: {
    ...table("volumes", () => import("./volumes/failover.ts")),
    ...table("standby-outages", async () => ({ measure: (await import("./standby/suite.ts")).measureOutages })),
    ...table("standby-idle", async () => ({ measure: (await import("./standby/suite.ts")).measureIdle })),
    ...table("standby-rate", async () => ({ measure: (await import("./standby/suite.ts")).measureRate })),
  },
  backup: table("backup", () => import("./backup.ts")),
  k8s: table("k8s", () => import("./k8s/suite.ts")),
  scale: {
    ...table("scale-30", async () => (await import("./scale/suite.ts")).withWorkers(30)),
    ...table("scale-100", async () => (await import("./scale/suite.ts")).withWorkers(100)),
    ...table("scale-300", async () => (await import("./scale/suite.ts")).withWorkers(300)),
    ...table("service-30", async () => (await import("./scale/suite.ts")).withService(30)),
    ...table("service-100", async () => (await import("./scale/suite.ts")).withService(100)),
  },
  "what-if": table("what-if", () => import("./what-if/suite.ts")),
  losses: table("losses", () => import("./losses.ts")),
  transport: {
    requests: async (scope) => requestsTable(await measureRequests(scope)),
    channels: async (scope) => channelsTable(await measureChannels(scope)),
    hostile: async (scope) => hostileTable(await measureHostile(scope)),
  },
  gossip: table("detection", () => import("./gossip/detection.ts")),
  chain: { chain: async (scope) => chainsTable(await measureChains(scope)) },
  workloads: {
    ...table("workloads", () => import("./workloads/suite.ts")),
    ...table("workloads-daemon", () => import("./workloads/daemon-faults.ts")),
  },
};

/** The sections in which a second build can take turns. */
export const comparingSections: readonly string[] = ["faces", "etcd-calls", "nomad", "k8s"];

/** The sections that run layers of the working tree, and no packaged daemon. */
export const layerSections: readonly string[] = [
  ...["raft", "transport", "gossip", "chain", "policies"].flatMap((suite) => Object.keys(suites[suite] ?? {})),
  "content",
  "content-faults",
];

/** Measures one section. */
export async function measureSection(name: string, scope: Scope): Promise<string> {
  const section = Object.values(suites).find((suite) => Object.hasOwn(suite, name))?.[name];
  if (section === undefined) throw new Error(`no such section ${JSON.stringify(name)}`);
  return await section(scope);
}
