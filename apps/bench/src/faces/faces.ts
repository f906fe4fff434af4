/** The native API of three daemons, over the leader's control socket, beside three members of etcd without TLS. */
import { compareBuilds } from "../against/compare.ts";
import { objects } from "../bursts/clients.ts";
import { compareWithPeer } from "../bursts/compare.ts";
import type { Operation, System } from "../bursts/plan.ts";
import { EtcdCluster, noEtcd } from "../etcd/cluster.ts";
import type { Scope } from "../scope.ts";
import { formDaemons } from "./daemons.ts";

const operations: readonly Operation[] = [
  { name: "write", verb: "put", callers: 100, count: objects, warmCount: 12_000, turnMs: 2_000, aims: { later: 3 } },
  { name: "read", verb: "get", callers: 100, count: 4_000, warmCount: 16_000, turnMs: 1_000, aims: { later: 3 } },
  { name: "write", verb: "put", callers: 1, count: 200, warmCount: 1_600, turnMs: 400, aims: { later: 1 } },
  { name: "read", verb: "get", callers: 1, count: 400, warmCount: 3_200, turnMs: 400, aims: { later: 3 } },
];

async function startOurs(stack: AsyncDisposableStack, command: string): Promise<System> {
  const { leader, members } = await formDaemons(stack, command, []);
  return { access: { api: "native", directory: leader.directory }, members };
}

async function startPeer(stack: AsyncDisposableStack): Promise<System> {
  return await stack.use(await EtcdCluster.open()).system();
}

export async function measure(scope: Scope): Promise<string> {
  if (scope.builds !== undefined) return await compareBuilds({ operations, startOurs }, scope.builds, scope);
  if (scope.etcd === undefined) return noEtcd;
  return await compareWithPeer({ operations, rounds: 5, peerName: `etcd ${scope.etcd}`, startPeer, startOurs }, scope);
}
