/** The Kubernetes API of three daemons, beside one kube-apiserver on three members of etcd. */
import { stablePort } from "@revoada/node/unstable/fleet";
import { EtcdCluster } from "../etcd/cluster.ts";
import { Daemons } from "../faces/daemons.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import { runCallers } from "../load.ts";
import type { Scope } from "../scope.ts";
import { figure, markdownTable, mebibytes, ratio, ratioOfRounds, words } from "../table.ts";
import { type Member, type Program, takeTurns } from "../turns.ts";
import { ApiClient } from "./api-client.ts";
import { KubeApiServer, kubernetesVersion } from "./kube-apiserver.ts";

interface Server {
  readonly name: string;
  readonly api: ApiClient;
  readonly members: readonly Member[];
}

type Operation = (api: ApiClient, caller: number, serial: number) => Promise<void>;

const [ours, theirs] = ["Revoada", "kube-apiserver"];
const objects = 500;
const collection = "/api/v1/namespaces/bench/configmaps";

function configMap(name: string, serial: number): Buffer {
  return Buffer.from(JSON.stringify({ metadata: { name }, data: { value: String(serial).padStart(256, "0") } }));
}

/** Creates come last, so that the other operations find the same objects on both servers. */
const operations: Readonly<Record<string, Operation>> = {
  patch: (api, caller, serial) => api.call("PATCH", `${collection}/old-${caller}`, configMap(`old-${caller}`, serial)),
  get: (api, caller) => api.call("GET", `${collection}/old-${caller}`),
  [`list of ${objects}`]: (api) => api.call("GET", collection),
  create: (api, _, serial) => api.call("POST", collection, configMap(`new-${serial}`, serial)),
};

async function startServers(stack: AsyncDisposableStack): Promise<readonly Server[]> {
  const directory = (): string => stack.use(new TemporaryDirectory("k8s-upstream")).path;
  const etcd = stack.use(await EtcdCluster.open());
  const upstream = stack.use(
    new KubeApiServer(directory(), await stablePort(), [etcd.urlOf((await etcd.whole()).leader)]),
  );
  const upstreamApi = stack.use(new ApiClient(await upstream.kubeconfig()));
  const daemons = stack.use(new Daemons(directory(), ["--face", "kubernetes?listen=127.0.0.1:0"]));
  await daemons.form();
  await daemons.untilIdle();
  const { daemon } = await daemons.fleet.leader();
  return [
    {
      name: ours,
      api: stack.use(new ApiClient(await daemon.ask((node) => node.kubeconfig()))),
      members: await daemons.members(),
    },
    { name: theirs, api: upstreamApi, members: [upstream, ...etcd.members] },
  ];
}

export async function measure({ quick, etcd, say }: Scope): Promise<string> {
  const version = kubernetesVersion(theirs);
  if (version === undefined || etcd === undefined)
    return "Not measured: `kube-apiserver` or `etcd` is not on the path.";
  await using stack = new AsyncDisposableStack();
  const servers = await startServers(stack);
  for (const { api } of servers) {
    await api.call("POST", "/api/v1/namespaces", Buffer.from('{"metadata":{"name":"bench"}}'));
    for (let index = 0; index < objects; index++) await api.call("POST", collection, configMap(`old-${index}`, 0));
  }
  const loads = [1, 50].map((callers) => ({ callers, payloadBytes: 0, warmUpMs: 300, measureMs: quick ? 300 : 1_500 }));
  const rounds = { rounds: quick ? 1 : 5, withinMs: 120_000, firstWarmUpMs: quick ? 300 : 4_000 };
  const totals = { all: 0, failed: 0 };
  const rows: string[][] = [];
  for (const [verb, operation] of Object.entries(operations)) {
    const programs = servers.map(({ name, api, members }): Program => ({
      name,
      members: async () => members,
      async load(options) {
        const result = await runCallers(options, (_, caller) => operation(api, caller, ++totals.all));
        totals.failed += result.failed;
        return result;
      },
    }));
    for (const { callers, standings } of await takeTurns(programs, loads, rounds, say)) {
      const rates = servers.map(({ name }) => figure(standings[name]?.perSecond));
      rows.push([
        verb,
        figure(callers),
        ...rates,
        ratio(standings[ours]?.ratios[theirs]),
        ratioOfRounds(standings[ours]?.cpuRatios?.[theirs]),
      ]);
    }
  }
  const memory = servers.map(({ members }) =>
    mebibytes(members.reduce((sum, { residentBytes }) => sum + residentBytes, 0)),
  );
  const headings = [words(""), "callers", "per second", `${theirs} ${version}`, "ratio", "CPU of all processes"];
  return `${markdownTable(headings, rows)}\n\nMemory of all processes at the end: ${memory.join(", beside ")}. ${figure(totals.failed)} of ${figure(totals.all)} operations failed.`;
}
