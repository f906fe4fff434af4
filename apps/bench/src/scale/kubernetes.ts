import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { stablePort } from "@revoada/harness";
import { EtcdCluster } from "../etcd/cluster.ts";
import { ApiClient } from "../k8s/api-client.ts";
import { KubeApiServer } from "../k8s/kube-apiserver.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import { PeerProcess } from "../peer-process.ts";
import { Worker } from "../processes.ts";
import type { Cluster } from "./cluster.ts";
import type * as Workers from "./kubernetes-workers.ts";

export const controllerPrograms: readonly string[] = ["kube-scheduler", "kube-controller-manager"];

const flags = ["--kubeconfig=kubeconfig", "--secure-port=0", "--kube-api-qps=100000", "--kube-api-burst=100000"];

/** Three members of etcd, and one kube-apiserver, kube-scheduler and kube-controller-manager. */
export async function startKubernetes(count: number, stack: AsyncDisposableStack): Promise<Cluster> {
  const directory = stack.use(new TemporaryDirectory("scale")).path;
  const etcd = stack.use(await EtcdCluster.open());
  const server = stack.use(new KubeApiServer(directory, await stablePort(), [etcd.urlOf((await etcd.whole()).leader)]));
  const kubeconfig = await server.kubeconfig();
  writeFileSync(join(directory, "kubeconfig"), kubeconfig);
  const start = (program: string): PeerProcess => {
    const own = program === "kube-scheduler" ? [] : ["--flex-volume-plugin-dir=plugins"];
    const peer = stack.use(new PeerProcess());
    peer.spawn(program, [...flags, ...own], { cwd: directory });
    return peer;
  };
  const controllers = controllerPrograms.map(start);
  const api = stack.use(new ApiClient(kubeconfig));
  const workers = stack.use(new Worker<typeof Workers>(new URL("./kubernetes-workers.ts", import.meta.url)));
  await workers.call("start", count, kubeconfig);
  return {
    api,
    controlPlane: [server, ...controllers, ...etcd.members],
    workers,
    async loseWorker(name) {
      await workers.call("kill", name);
      // Left alone, Kubernetes would wait for minutes, by design.
      const taints = [{ key: "node.kubernetes.io/out-of-service", effect: "NoExecute" }];
      await api.send("PATCH", `/api/v1/nodes/${name}`, { spec: { taints } });
    },
    async killControllers() {
      await Promise.all(controllers.map((one) => one.kill()));
      // They are up long before the leases expire. As standbys they would have cost CPU time until now.
      controllerPrograms.forEach(start);
    },
  };
}
