// The agent, status and metrics endpoints. The voters of the cluster appear as Nomad's servers.
import type { ClusterNode } from "@revoada/fabric";
import { messageOf, splitAddress } from "@revoada/utils";
import type { Fields } from "../decode.ts";
import { fail } from "../errors.ts";
import type { Api, Request, Routes } from "../http/request.ts";
import { formatUuid, nomadVersion, region } from "../names.ts";
import { datacenterOf } from "../scheduler/nodes.ts";
import type { State } from "../state/state.ts";
import { isoTime } from "../time.ts";
import { clientIdOf } from "./nodes.ts";

interface Gauge {
  readonly Name: string;
  readonly Value: number;
  readonly Labels: Fields<string>;
}

export function serversOf({ context: { nodes } }: Api): readonly ClusterNode[] {
  return nodes.list().filter(({ id }) => nodes.formation().nodes.get(id)?.replica === "voter");
}

export function addressOf(node: ClusterNode | undefined): string {
  return node?.addresses[0] ?? "";
}

function leaderAddress({ context: { nodes } }: Api): string {
  return addressOf(nodes.list().find(({ id }) => id === nodes.leader()));
}

function member(node: ClusterNode): object {
  const { host, port } = splitAddress(addressOf(node));
  return {
    Name: `${node.name}.${region}`,
    Addr: host,
    Port: port,
    Status: node.isAlive ? "alive" : "failed",
    Tags: {
      role: "nomad",
      region,
      dc: datacenterOf(node.facts.get("zone")),
      id: formatUuid(node.id),
      build: nomadVersion,
      rpc_addr: host,
      port: String(port),
      raft_vsn: "3",
    },
  };
}

function self({ api, rights, message }: Request): object {
  rights.require("read", "agent");
  const { settings, store } = api;
  const { node, nodes } = api.context;
  const servers = serversOf(api);
  const isServer = servers.some(({ id }) => id === node.id);
  const isLeader = nodes.leader() === node.id;
  return {
    config: {
      Region: region,
      Datacenter: datacenterOf(node.zone),
      NodeName: node.name,
      BindAddr: settings.host,
      Ports: { HTTP: message.socket.localPort },
      Server: { Enabled: isServer },
      Client: { Enabled: true },
      ACL: { Enabled: settings.acl },
      TLSConfig: { EnableHTTP: settings.tls },
      UI: { Enabled: false, ShowCLIHints: false },
      Version: {
        Version: nomadVersion,
        VersionPrerelease: "",
        VersionMetadata: `revoada.${node.version}`,
        Revision: "",
      },
    },
    member: nodes
      .list()
      .filter(({ id }) => id === node.id)
      .map(member)[0],
    stats: {
      nomad: {
        server: String(isServer),
        leader: String(isLeader),
        leader_addr: leaderAddress(api),
        known_regions: "1",
      },
      client: {
        node_id: clientIdOf(api, node),
        known_servers: servers.map(addressOf).join(),
        num_allocations: String(store.state.by("allocations", "node", clientIdOf(api, node)).length),
      },
      raft: {
        state: isLeader ? "Leader" : "Follower",
        applied_index: String(store.revision),
        num_peers: String(servers.length - Number(isServer)),
      },
      serf: {
        members: String(nodes.list().length),
        failed: String(nodes.list().filter(({ isAlive }) => !isAlive).length),
      },
      runtime: { "kernel.name": process.platform, arch: process.arch, version: `node ${process.version}` },
    },
  };
}

async function health({ api, query }: Request): Promise<object> {
  const verdict = await api.store.catchUp().then(
    () => ({ message: "ok", ok: true }),
    (error: unknown) => ({ message: messageOf(error), ok: false }),
  );
  const report = Object.fromEntries(
    ["client", "server"].filter((type) => !query.has("type") || query.has("type", type)).map((type) => [type, verdict]),
  );
  return verdict.ok ? report : fail(500, JSON.stringify(report));
}

function* gauges(state: State, mayList: (namespace: string) => boolean): Generator<Gauge> {
  const gauge = (name: string, Value: number, Labels: Fields<string> = {}): Gauge => ({
    Name: `nomad.${name}`,
    Value,
    Labels,
  });
  const count = (table: "jobs" | "evaluations", status: string): number =>
    state.all(table).filter(({ Status }) => Status === status).length;
  for (const status of ["pending", "running", "dead"]) yield gauge(`nomad.job_status.${status}`, count("jobs", status));
  yield gauge("nomad.broker.total_ready", count("evaluations", "pending"));
  yield gauge("nomad.blocked_evals.total_blocked", count("evaluations", "blocked"));
  yield gauge("runtime.alloc_bytes", process.memoryUsage().heapUsed);
  yield gauge("runtime.sys_bytes", process.memoryUsage.rss());
  for (const { JobID, Namespace, Summary } of state.all("summaries").filter((one) => mayList(one.Namespace)))
    for (const [group, counts] of Object.entries(Summary))
      for (const [status, value] of Object.entries<number>({ ...counts }))
        yield gauge(`nomad.job_summary.${status.toLowerCase()}`, value, {
          job: JobID,
          namespace: Namespace,
          task_group: group,
        });
}

async function metrics(request: Request): Promise<object | void> {
  const { rights } = request;
  const { store, context } = request.api;
  rights.require("read", "agent");
  const Gauges = [...gauges(store.state, (namespace) => rights.may("list-jobs", "namespace", namespace))];
  if (request.param("format") !== "prometheus")
    return {
      Timestamp: isoTime(context.clock.wallMs()).replace("T", " ").replace(/\..*/, " +0000 UTC"),
      Gauges,
      Counters: [],
      Points: [],
      Samples: [],
    };
  const labels = ({ Labels }: Gauge): string =>
    Object.entries(Labels)
      .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
      .join();
  request.response.setHeader("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
  for (const [name, same] of Map.groupBy(Gauges, ({ Name }) => Name.replaceAll(".", "_")))
    await request.send(
      `# HELP ${name} ${name}\n# TYPE ${name} gauge\n${same.map((one) => `${name}{${labels(one)}} ${one.Value}\n`).join("")}`,
    );
}

export const agentRoutes: Routes = {
  "GET /": ({ response }) =>
    void response.writeHead(307, { Location: "/ui/", "Content-Type": "text/html; charset=utf-8" }),
  "GET /ui/*": ({ response }) =>
    void response
      .writeHead(200, { "Content-Type": "text/html; charset=utf-8" })
      .write("<!doctype html><title>Revoada</title><p>Revoada serves the Nomad API under /v1. It has no web UI.\n"),
  "GET /v1/regions": () => [region],
  "GET /v1/status/leader": ({ api }) => leaderAddress(api) || fail(500, "No cluster leader"),
  "GET /v1/status/peers": ({ api }) => serversOf(api).map(addressOf),
  "GET /v1/agent/self": self,
  "GET /v1/agent/health": health,
  "GET /v1/agent/members": ({ api, rights }) => {
    rights.require("read", "node");
    return {
      ServerName: api.context.node.name,
      ServerRegion: region,
      ServerDC: datacenterOf(api.context.node.zone),
      Members: serversOf(api).map(member),
    };
  },
  "GET /v1/agent/servers": ({ api, rights }) => {
    rights.require("read", "agent");
    return serversOf(api).map(addressOf);
  },
  "GET /v1/agent/schedulers/config": ({ api, rights }) => {
    rights.require("read", "agent");
    return {
      server_id: `${api.context.node.name}.${region}`,
      num_schedulers: 1,
      enabled_schedulers: ["service", "batch", "system", "sysbatch", "_core"],
    };
  },
  "GET /v1/metrics": metrics,
};
