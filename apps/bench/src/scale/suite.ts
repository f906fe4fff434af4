/** How the cost of a pod grows with the cluster, beside Kubernetes' control plane. */
import { until } from "@revoada/node/unstable/fleet";
import { pause } from "../host.ts";
import { kubernetesVersion } from "../k8s/kube-apiserver.ts";
import type { Scope } from "../scope.ts";
import { median } from "../statistics.ts";
import { figure, markdownTable, ratio, words } from "../table.ts";
import type { Member } from "../turns.ts";
import { type Cluster, workerAt } from "./cluster.ts";
import { controllerPrograms, startKubernetes } from "./kubernetes.ts";
import { PodCounts } from "./pod-counts.ts";
import { startRevoada } from "./revoada.ts";
import {
  deploy,
  deploymentPerWorker,
  deployments,
  oneDeploymentWithService,
  podsPerWorker,
  type Shape,
} from "./shapes.ts";

/** Beyond this size, Kubernetes would take most of the suite's time. */
const largestWithPeer = 30;
/** A larger cluster warms up in the first few percent of its run. */
const largestWarmedUp = 30;
const restingCores = 0.6;
const restMs = 3_000;

/** Figures by the heading of their row. */
type Result = Readonly<Record<string, number>>;

function total(members: readonly Member[], field: "cpuSeconds" | "residentBytes"): number {
  return members.reduce((sum, member) => sum + member[field], 0);
}

async function rest(controlPlane: readonly Member[]): Promise<void> {
  await until("the control plane to rest", 120_000, async () => {
    const before = total(controlPlane, "cpuSeconds");
    await pause(restMs);
    const cores = (total(controlPlane, "cpuSeconds") - before) / (restMs / 1_000);
    return cores < restingCores || undefined;
  });
}

/** Without it, compiling would make a pod of the small cluster look expensive, and the growth small. */
async function warmUp({ api }: Cluster, pods: PodCounts, count: number, shape: Shape): Promise<void> {
  const names = await shape(api, "warm", count);
  await pods.when("the warm-up", () => pods.ready.size === count * podsPerWorker);
  for (const name of names) await api.send("PATCH", `${deployments}/${name}`, { spec: { replicas: 0 } });
  await pods.when("the end of the warm-up", () => pods.bound.size === 0);
}

async function fill(
  { api, controlPlane, workers }: Cluster,
  pods: PodCounts,
  size: number,
  shape: Shape,
  say: Scope["say"],
): Promise<Result> {
  await rest(controlPlane);
  const wanted = size * podsPerWorker;
  const [startMs, startCpu, workersCpu] = [performance.now(), total(controlPlane, "cpuSeconds"), workers.cpuSeconds];
  const before = { bindings: pods.bindings, ready: pods.ready.size };
  await shape(api, "app", size);
  const boundMs = await pods.when("the bindings", () => pods.bindings >= before.bindings + wanted);
  say(`${wanted} pods are bound after ${figure(boundMs - startMs)} ms`);
  const readyMs = await pods.when("ready pods", () => pods.ready.size === before.ready + wanted);
  // Both write events late, which belong to the cost.
  await rest(controlPlane);
  const cpuMs = 1_000 * (total(controlPlane, "cpuSeconds") - startCpu);
  return {
    "pods bound per second": (1_000 * wanted) / (boundMs - startMs),
    "pods ready per second": (1_000 * wanted) / (readyMs - startMs),
    "CPU of the control plane for a pod, ms": cpuMs / wanted,
    "CPU of the workers for a pod, ms": (1_000 * (workers.cpuSeconds - workersCpu)) / wanted,
    "memory of the control plane, MiB": total(controlPlane, "residentBytes") / 2 ** 20,
  };
}

async function replaceMs(cluster: Cluster, pods: PodCounts, worker: string): Promise<number> {
  const lost = [...pods.bound].flatMap(([name, node]) => (node === worker ? [name] : []));
  if (lost.length === 0) throw new Error(`${worker} has no pods`);
  const [startMs, wanted] = [performance.now(), pods.ready.size];
  await cluster.loseWorker(worker);
  const isReplaced = (): boolean => pods.ready.size === wanted && !lost.some((name) => pods.ready.has(name));
  return (await pods.when("the replacements", isReplaced)) - startMs;
}

async function takeOverMs(cluster: Cluster, pods: PodCounts): Promise<number> {
  const [startMs, before] = [performance.now(), pods.ready.size];
  await cluster.killControllers();
  let attempt = 0;
  await until("a write", 60_000, () => deploy(cluster.api, `probe-${attempt++}`, 1).then(() => true));
  return (await pods.when("the takeover", () => pods.ready.size > before)) - startMs;
}

async function run(start: typeof startRevoada, size: number, shape: Shape, say: Scope["say"]): Promise<Result> {
  await using stack = new AsyncDisposableStack();
  const cluster = await start(size, stack);
  say(`${size} workers have joined`);
  const pods = new PodCounts(cluster.api);
  if (size <= largestWarmedUp) await warmUp(cluster, pods, size, shape);
  const filled = await fill(cluster, pods, size, shape, say);
  say(JSON.stringify(filled));
  const losses: number[] = [];
  for (const index of [1, 2, 3]) {
    losses.push(await replaceMs(cluster, pods, workerAt(index).name));
    say(`the pods of a lost worker are ready after ${figure(losses.at(-1) ?? 0)} ms`);
    await rest(cluster.controlPlane);
  }
  return {
    ...filled,
    "worker lost → its pods ready elsewhere, ms": median(losses),
    "controllers killed → a new pod ready, ms": await takeOverMs(cluster, pods),
  };
}

async function measure(size: number, shape: Shape, { etcd, say }: Scope): Promise<string> {
  const versions = ["kube-apiserver", ...controllerPrograms].map(kubernetesVersion);
  const hasPeer = etcd !== undefined && !versions.includes(undefined);
  if (!hasPeer) say("NO etcd OR NO KUBERNETES SERVERS ON THE PATH: their column stays empty");
  const ours = await run(startRevoada, size, shape, (line) => say(`Revoada: ${line}`));
  const theirs =
    hasPeer && size <= largestWithPeer
      ? await run(startKubernetes, size, shape, (line) => say(`Kubernetes: ${line}`))
      : {};
  const rows = Object.entries(ours).map(([heading, value]) => {
    const peer = theirs[heading] ?? Number.NaN;
    return [heading, ...[value, peer].map((one) => figure(one, one < 100 ? 1 : 0)), ratio(value / peer)];
  });
  const heading = `${size} workers, ${figure(size * podsPerWorker)} pods`;
  return markdownTable([words(heading), "Revoada", `Kubernetes ${versions[0] ?? ""}`, "ratio"], rows);
}

/** The section for one size and shape. A quick run has a third of the workers. */
export function withWorkers(
  size: number,
  shape: Shape = deploymentPerWorker,
): { measure(scope: Scope): Promise<string> } {
  return { measure: (scope) => measure(scope.quick ? size / 3 : size, shape, scope) };
}

/** The same with all pods in one Deployment with a Service. */
export function withService(size: number): ReturnType<typeof withWorkers> {
  return withWorkers(size, oneDeploymentWithService);
}
