/** The Kubernetes API of three daemons, beside one kube-apiserver on three members of etcd. */
import { closely, stablePort, until } from "@revoada/harness";
import { compareBuilds } from "../against/compare.ts";
import { objects, pageSize } from "../bursts/clients.ts";
import { compareWithPeer } from "../bursts/compare.ts";
import type { Operation, System } from "../bursts/plan.ts";
import { EtcdCluster } from "../etcd/cluster.ts";
import { formDaemons } from "../faces/daemons.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import type { Scope } from "../scope.ts";
import { KubeApiServer, kubernetesVersion } from "./kube-apiserver.ts";

/** With an older etcd, kube-apiserver does not serve consistent lists from its cache. */
const oldestEtcd = "3.5.13";
const callers = 32;
const turnMs = 900;

const operations: readonly Operation[] = [
  {
    name: "create",
    verb: "create",
    callers,
    count: objects,
    warmCount: 3_200,
    turnMs,
    aims: { first: 1.5, later: 2 },
  },
  { name: "get", verb: "get", callers, count: 3_000, warmCount: 8_000, turnMs, aims: { first: 2, later: 3 } },
  { name: "patch", verb: "patch", callers, count: 1_000, warmCount: 2_400, turnMs },
  {
    name: `list in pages of ${pageSize}`,
    verb: "list",
    callers: 1,
    count: 3,
    warmCount: 40,
    turnMs,
    aims: { first: 1.5, later: 2 },
  },
  { name: "create", verb: "create", callers: 1, count: 200, warmCount: 800, turnMs, aims: { later: 1 } },
];

async function startOurs(stack: AsyncDisposableStack, command: string): Promise<System> {
  const { leader, members } = await formDaemons(stack, command, ["--face", "kubernetes?listen=127.0.0.1:0"]);
  await until("the Kubernetes API", async () => (await leader.status()).faces[0]?.endpoints[0], closely(60_000));
  return { access: { api: "kubernetes", kubeconfig: await leader.ask((node) => node.kubeconfig()) }, members };
}

async function startPeer(stack: AsyncDisposableStack): Promise<System> {
  const directory = stack.use(new TemporaryDirectory("kube-apiserver")).path;
  const etcd = stack.use(await EtcdCluster.open());
  const { leader } = await etcd.whole();
  const server = stack.use(new KubeApiServer(directory, await stablePort(), [etcd.urlOf(leader)]));
  return { access: { api: "kubernetes", kubeconfig: await server.kubeconfig() }, members: [server, ...etcd.members] };
}

export async function measure(scope: Scope): Promise<string> {
  if (scope.builds !== undefined) return await compareBuilds({ operations, startOurs }, scope.builds, scope);
  const version = kubernetesVersion("kube-apiserver");
  const hasEtcd = scope.etcd !== undefined && scope.etcd.localeCompare(oldestEtcd, "en", { numeric: true }) >= 0;
  if (version === undefined || !hasEtcd)
    return `Not measured: it needs \`kube-apiserver\`, and \`etcd\` ${oldestEtcd} or later.`;
  const peerName = `kube-apiserver ${version}`;
  return await compareWithPeer({ operations, rounds: 3, peerName, startPeer, startOurs }, scope);
}
