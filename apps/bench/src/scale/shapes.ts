/** The ways in which the benchmark divides its pods among Deployments. */
import type { ApiClient } from "../k8s/api-client.ts";
import { workload } from "../workloads/manifests.ts";
import { inParallel } from "./cluster.ts";

export const podsPerWorker = 30;
export const deployments = "/apis/apps/v1/namespaces/default/deployments";

/** Creates the pods for this many workers, and resolves with the names of their Deployments. */
export type Shape = (api: ApiClient, prefix: string, workers: number) => Promise<readonly string[]>;

export async function deploy(api: ApiClient, name: string, replicas: number): Promise<void> {
  const containers = [{ name: "main", image: "app", resources: { requests: { cpu: "100m", memory: "64Mi" } } }];
  const spec = { containers, automountServiceAccountToken: false };
  await api.send("POST", deployments, workload("Deployment", name, spec, replicas));
}

export const deploymentPerWorker: Shape = async (api, prefix, workers) => {
  const nameOf = (index: number): string => `${prefix}-${index}`;
  await inParallel(workers, (index) => deploy(api, nameOf(index), podsPerWorker));
  return Array.from({ length: workers }, (_, index) => nameOf(index));
};

export const oneDeploymentWithService: Shape = async (api, name, workers) => {
  const spec = { selector: { app: name }, ports: [{ port: 80 }] };
  await api.send("POST", "/api/v1/namespaces/default/services", { metadata: { name }, spec });
  await deploy(api, name, workers * podsPerWorker);
  return [name];
};
