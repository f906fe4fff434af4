import { measureChains } from "./chain/chain.ts";
import type { Figures } from "./figures.ts";
import { measureDetection } from "./gossip/detection.ts";
import { measureSpreads } from "./gossip/spread.ts";
import { measureGroups } from "./groups/groups.ts";
import { measureLosses, measureMasters } from "./losses.ts";
import { measureCommits } from "./raft/commits.ts";
import { measureFailover } from "./raft/failover.ts";
import { measureCatchUp, measureGrowth } from "./raft/growth.ts";
import { measureReads } from "./raft/reads.ts";
import type { Scope } from "./scope.ts";
import { measureSnapshots } from "./snapshot/snapshot.ts";
import { measureBulk } from "./transport/bulk.ts";
import { measureChannels, measureHostile } from "./transport/disturbed.ts";
import { measureRequests } from "./transport/requests.ts";

type Section = (scope: Scope) => Promise<Partial<Figures>>;

/** A section whose module renders its own Markdown table. */
function table(name: string, load: () => Promise<{ measure(scope: Scope): Promise<string> }>): Record<string, Section> {
  return { [name]: async (scope) => ({ tables: { [name]: await (await load()).measure(scope) } }) };
}

/** The suites and their sections. `--only` selects sections. */
export const suites: Readonly<Record<string, Readonly<Record<string, Section>>>> = {
  raft: {
    commits: async (scope) => ({ commits: await measureCommits(scope) }),
    reads: async (scope) => ({ reads: await measureReads(scope) }),
    failover: async (scope) => ({ failover: await measureFailover(scope) }),
    growth: async (scope) => ({ growth: await measureGrowth(scope) }),
    "catch-up": async (scope) => ({ catchUp: await measureCatchUp(scope) }),
  },
  faces: table("faces", () => import("./faces/faces.ts")),
  etcd: {
    ...table("etcd-calls", async () => ({ measure: (await import("./etcd/suite.ts")).measureCalls })),
    ...table("etcd-kills", async () => ({ measure: (await import("./etcd/suite.ts")).measureKills })),
    ...table("etcd-deletions", async () => ({ measure: (await import("./etcd/suite.ts")).measureDeletions })),
  },
  idle: table("idle", () => import("./faces/idle.ts")),
  applies: table("applies", () => import("./faces/applies.ts")),
  kinds: table("kinds", () => import("./faces/kinds.ts")),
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
  nomad: {
    ...table("nomad", () => import("./nomad/suite.ts")),
  },
  volumes: {
    ...table("volumes", () => import("./volumes/failover.ts")),
    ...table("standby-outages", async () => ({ measure: (await import("./standby/suite.ts")).measureOutages })),
    ...table("standby-idle", async () => ({ measure: (await import("./standby/suite.ts")).measureIdle })),
    ...table("standby-rate", async () => ({ measure: (await import("./standby/suite.ts")).measureRate })),
  },
  backup: table("backup", () => import("./backup.ts")),
  units: table("units", () => import("./units.ts")),
  supervisor: table("supervisor", () => import("./supervisor.ts")),
  k8s: {
    ...table("k8s", () => import("./k8s/suite.ts")),
  },
  scale: {
    ...table("scale-30", async () => (await import("./scale/suite.ts")).withWorkers(30)),
    ...table("scale-300", async () => (await import("./scale/suite.ts")).withWorkers(300)),
  },
  groups: { groups: async (scope) => ({ groups: await measureGroups(scope) }) },
  snapshots: { snapshots: async (scope) => ({ snapshots: await measureSnapshots(scope) }) },
  losses: {
    losses: async ({ quick, say }) => ({
      losses: [
        await measureLosses("kill", { rounds: quick ? 3 : 20, withinMs: 70_000 }, say),
        await measureLosses("pause", { rounds: quick ? 2 : 10, withinMs: 45_000 }, say),
      ],
    }),
  },
  transport: {
    requests: async (scope) => ({ requests: await measureRequests(scope) }),
    bulk: async (scope) => ({ bulk: await measureBulk(scope) }),
    channels: async (scope) => ({ channels: await measureChannels(scope) }),
    hostile: async (scope) => ({ hostile: await measureHostile(scope) }),
  },
  gossip: {
    detection: async (scope) => ({ detection: await measureDetection(scope) }),
    spread: async (scope) => ({ spread: await measureSpreads(scope) }),
  },
  masters: {
    masters: async ({ quick, say }) => ({
      masters: [
        await measureMasters("kill", { rounds: quick ? 5 : 50, withinMs: 300_000 }, say),
        await measureMasters("pause", { rounds: quick ? 2 : 20, withinMs: 200_000 }, say),
      ],
    }),
  },
  chain: { chain: async (scope) => ({ chain: await measureChains(scope) }) },
  workloads: {
    ...table("workloads", () => import("./workloads/suite.ts")),
    ...table("workloads-daemon", () => import("./workloads/daemon-faults.ts")),
  },
};

/** Measures one section. */
export async function measureSection(name: string, scope: Scope): Promise<Partial<Figures>> {
  const section = Object.values(suites).find((suite) => Object.hasOwn(suite, name))?.[name];
  if (section === undefined) throw new Error(`no such section ${JSON.stringify(name)}`);
  return await section(scope);
}
