/** How the cost of a pod grows with the cluster, beside Kubernetes' control plane. */
import { sessionTimings } from "@revoada/fabric/internal";
import { closely, until } from "@revoada/harness";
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
/** A new leader starts all sessions afresh, so one that is not renewed ends an election and its whole length after the loss. */
const aftermathMs = 2 * sessionTimings().ttlMs;

/** Figures by the heading of their row. */
type Result = Readonly<Record<string, number>>;

function total(members: readonly Member[], field: "cpuSeconds" | "residentBytes"): number {
  return members.reduce((sum, member) => sum + member[field], 0);
}

/** Resolves with the cores that the control plane uses at rest. */
function rest(controlPlane: readonly Member[]): Promise<number> {
  return until(
    "the control plane to rest",
    async () => {
      const before = total(controlPlane, "cpuSeconds");
      await pause(restMs);
      const cores = (total(controlPlane, "cpuSeconds") - before) / (restMs / 1_000);
      return cores < restingCores ? cores : undefined;
    },
    closely(120_000),
  );
}

/** Without it, compiling would make a pod of the small cluster look expensive, and the growth small. */
async function warmUp({ api }: Cluster, pods: PodCounts, count: number, shape: Shape): Promise<void> {
  const names = await shape(api, "warm", count);
  await pods.when("the warm-up", () => pods.ready.size === count * podsPerWorker);
  for (const name of names) await api.send("PATCH", `${deployments}/${name}`, { spec: { replicas: 0 } });
  await pods.when("the end of the warm-up", () => pods.bound.size === 0);
}

async function fill(cluster: Cluster, pods: PodCounts, size: number, shape: Shape, say: Scope["say"]): Promise<Result> {
  const { api, controlPlane, workers } = cluster;
  const idleCores = await rest(controlPlane);
  const wanted = size * podsPerWorker;
  const startMs = performance.now();
  const startCpu = total(controlPlane, "cpuSeconds");
  const workersCpu = workers.cpuSeconds;
  const before = { bindings: pods.bindings, ready: pods.ready.size };
  await shape(api, "app", size);
  const boundMs = await pods.when("the bindings", () => pods.bindings >= before.bindings + wanted);
  say(`${wanted} pods are bound after ${figure(boundMs - startMs)} ms`);
  const readyMs = await pods.when("ready pods", () => pods.ready.size === before.ready + wanted);
  // Both write events late, which belong to the cost.
  await rest(controlPlane);
  const cpuMs = 1_000 * (total(controlPlane, "cpuSeconds") - startCpu);
  const idleCpuMs = idleCores * (performance.now() - startMs);
  await cluster.untilDecoded?.();
  return {
    "pods bound per second": (1_000 * wanted) / (boundMs - startMs),
    "pods ready per second": (1_000 * wanted) / (readyMs - startMs),
    "CPU of the control plane for a pod, ms": cpuMs / wanted,
    "of that, what it uses at rest in the same time, ms": idleCpuMs / wanted,
    "CPU of the workers for a pod, ms": (1_000 * (workers.cpuSeconds - workersCpu)) / wanted,
    "memory of the control plane, MiB": total(controlPlane, "residentBytes") / 2 ** 20,
  };
}

async function replaceMs(cluster: Cluster, pods: PodCounts, worker: string): Promise<number> {
  const lost = [...pods.bound].flatMap(([name, node]) => (node === worker ? [name] : []));
  if (lost.length === 0) throw new Error(`${worker} has no pods`);
  const startMs = performance.now();
  const wanted = pods.ready.size;
  await cluster.loseWorker(worker);
  const isReplaced = (): boolean => pods.ready.size === wanted && !lost.some((name) => pods.ready.has(name));
  return (await pods.when("the replacements", isReplaced)) - startMs;
}

async function takeOverMs(cluster: Cluster, pods: PodCounts): Promise<number> {
  const startMs = performance.now();
  const before = pods.ready.size;
  await cluster.killControllers();
  let attempt = 0;
  await until("a write", () => deploy(cluster.api, `probe-${attempt++}`, 1).then(() => true), closely(60_000));
  return (await pods.when("the takeover", () => pods.ready.size > before)) - startMs;
}

/** The rows about the sessions of the surviving nodes since the previous call. */
async function sessionRows(cluster: Cluster, phase: string, say: Scope["say"]): Promise<Result> {
  const report = await cluster.reportSessions?.();
  if (report === undefined) return {};
  const { ended, longestGapMs, longestStallMs, longestWaitMs } = report;
  say(`${phase}: all workers renewed their sessions within ${figure(longestGapMs)} ms`);
  say(`${phase}: their thread stalled for at most ${figure(longestStallMs)} ms`);
  if (ended.length > 0) say(`${phase}: SESSIONS HAVE ENDED: ${ended.join(", ")}`);
  return {
    [`${phase}: other nodes' sessions that ended`]: ended.length,
    [`${phase}: longest time without a renewal, ms`]: longestGapMs,
    [`${phase}: longest stall of the workers' thread, ms`]: longestStallMs,
    [`${phase}: longest wait to decode a change, ms`]: longestWaitMs,
  };
}

async function loseWorkers(cluster: Cluster, pods: PodCounts, say: Scope["say"]): Promise<Result> {
  const losses: number[] = [];
  for (const index of [1, 2, 3]) {
    losses.push(await replaceMs(cluster, pods, workerAt(index).name));
    say(`the pods of a lost worker are ready after ${figure(losses.at(-1) ?? 0)} ms`);
    await rest(cluster.controlPlane);
    await cluster.untilDecoded?.();
  }
  return {
    "worker lost → its pods ready elsewhere, ms": median(losses),
    ...(await sessionRows(cluster, "worker lost", say)),
  };
}

async function loseMasters(cluster: Cluster, pods: PodCounts, say: Scope["say"]): Promise<Result> {
  const tookMs = await takeOverMs(cluster, pods);
  say(`a new pod is ready ${figure(tookMs)} ms after the controllers were killed`);
  const takeover = { "controllers killed → a new pod ready, ms": tookMs };
  if (cluster.silenceLeader === undefined) return takeover;
  await pause(Math.max(0, aftermathMs - tookMs));
  const killed = await sessionRows(cluster, "controllers killed", say);
  await cluster.silenceLeader();
  await pause(aftermathMs);
  return { ...takeover, ...killed, ...(await sessionRows(cluster, "leader silent", say)) };
}

async function run(start: typeof startKubernetes, size: number, shape: Shape, say: Scope["say"]): Promise<Result> {
  await using stack = new AsyncDisposableStack();
  const cluster = await start(size, stack);
  say(`${size} workers have joined`);
  const joined = await sessionRows(cluster, "nodes join", say);
  const pods = new PodCounts(cluster.api);
  if (size <= largestWarmedUp) await warmUp(cluster, pods, size, shape);
  const filled = await fill(cluster, pods, size, shape, say);
  say(JSON.stringify(filled));
  return {
    ...filled,
    ...joined,
    ...(await sessionRows(cluster, "pods start", say)),
    ...(await loseWorkers(cluster, pods, say)),
    ...(await loseMasters(cluster, pods, say)),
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
  return { measure: (scope) => measure(scope.quick ? Math.round(size / 3) : size, shape, scope) };
}

/** The same with all pods in one Deployment with a Service. */
export function withService(size: number): ReturnType<typeof withWorkers> {
  return withWorkers(size, oneDeploymentWithService);
}
