/** Hundreds of stand-ins for kubelets in one process. Each renews its lease, watches its own pods, and writes one status and one event for a pod. */
import type { Pod } from "@revoada/workload/objects";
import { ApiClient } from "../k8s/api-client.ts";
import { capacity, workerAt } from "./cluster.ts";

const renewMs = 10_000;
const leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
const killed = new Set<string>();
let startedPods = 0;

/** A pod without an address would be no endpoint. Nothing connects to it. */
function nextAddress(): string {
  startedPods += 1;
  return `10.244.${startedPods >> 8}.${startedPods & 255}`;
}

function met(...types: readonly string[]): readonly object[] {
  return types.map((type) => ({ type, status: "True", lastTransitionTime: new Date().toISOString() }));
}

async function report(api: ApiClient, { metadata, spec, status }: Pod): Promise<void> {
  const { name, namespace, uid, deletionGracePeriodSeconds } = metadata;
  const base = `/api/v1/namespaces/${namespace}`;
  if (deletionGracePeriodSeconds) return api.call("DELETE", `${base}/pods/${name}?gracePeriodSeconds=0`);
  if (status?.phase !== "Pending") return;
  const state = { running: { startedAt: new Date().toISOString() } };
  const containerStatuses = spec.containers.map((one) => ({ name: one.name, image: one.image, ready: true, state }));
  const conditions = met("PodScheduled", "Initialized", "ContainersReady", "Ready");
  await api.send("PATCH", `${base}/pods/${name}/status`, {
    status: { phase: "Running", podIP: nextAddress(), conditions, containerStatuses },
  });
  const involvedObject = { kind: "Pod", name, namespace, uid };
  await api.send("POST", `${base}/events`, { metadata: { generateName: name }, involvedObject, reason: "Started" });
}

async function followPods(api: ApiClient, node: string): Promise<void> {
  for await (const { object } of api.watch<Pod>(
    `/api/v1/pods?watch&resourceVersion=0&fieldSelector=spec.nodeName=${node}`,
  ))
    if (!killed.has(node)) await report(api, object);
  throw new Error(`the server ended the watch of ${node}`);
}

async function startWorker(index: number, api: ApiClient): Promise<void> {
  const { name, zone } = workerAt(index);
  const labels = { "kubernetes.io/hostname": name, "topology.kubernetes.io/zone": zone };
  await api.send("POST", "/api/v1/nodes", {
    metadata: { name, labels },
    status: { capacity, conditions: met("Ready") },
  });
  // The node controller takes no renewal as newer than a lease without a time.
  const spec = (): object => ({ holderIdentity: name, renewTime: new Date().toISOString().replace("Z", "000Z") });
  await api.send("POST", leases, { metadata: { name }, spec: spec() });
  setInterval(() => {
    if (!killed.has(name)) void api.send("PATCH", `${leases}/${name}`, { spec: spec() });
  }, renewMs);
  void followPods(api, name);
}

export async function start(count: number, kubeconfig: string): Promise<void> {
  for (let index = 0; index < count; index++) await startWorker(index, new ApiClient(kubeconfig));
}

export function kill(name: string): void {
  killed.add(name);
}
