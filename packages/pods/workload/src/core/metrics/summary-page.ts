import { timestamp } from "../../helpers/time.ts";
import type {
  ClaimSample,
  FileSystemSample,
  InterfaceTraffic,
  NodeSample,
  PodSample,
  SpaceSample,
  Usage,
} from "./samples.ts";

interface SummaryParts {
  readonly nodeName: string;
  /** An earlier sample, for CPU rates. */
  readonly before: NodeSample;
  readonly now: NodeSample;
  readonly space: SpaceSample;
  readonly claims: readonly ClaimSample[];
}

function usageOf(usage: Usage, before: Usage | undefined, time: string, windowMs: number): object {
  const { cpuSeconds, workingSet, memoryLimit } = usage;
  const rate = (seconds: number): number | undefined =>
    before?.cpuSeconds === undefined
      ? undefined
      : Math.round((Math.max(0, seconds - before.cpuSeconds) * 1e12) / windowMs);
  return {
    ...(cpuSeconds !== undefined && {
      cpu: { time, usageNanoCores: rate(cpuSeconds), usageCoreNanoSeconds: Math.round(cpuSeconds * 1e9) },
    }),
    ...(workingSet !== undefined && {
      memory: {
        time,
        availableBytes: memoryLimit ? Math.max(0, memoryLimit - workingSet) : undefined,
        usageBytes: usage.memory,
        workingSetBytes: workingSet,
        rssBytes: usage.rss,
        pageFaults: usage.pageFaults,
        majorPageFaults: usage.majorPageFaults,
      },
    }),
  };
}

function networkOf(all: readonly InterfaceTraffic[], main: string | undefined, time: string): object | undefined {
  const interfaces = all.map(({ name, receive, transmit }) => ({
    name,
    rxBytes: receive.bytes,
    rxErrors: receive.errors,
    txBytes: transmit.bytes,
    txErrors: transmit.errors,
  }));
  return all.length === 0 ? undefined : { time, ...interfaces.find(({ name }) => name === main), interfaces };
}

/** `/stats/summary`, in the form of kubelet's `stats/v1alpha1`. */
export function summaryPage({ nodeName, before, now, space, claims }: SummaryParts): string {
  const time = timestamp(now.timeMs);
  const windowMs = now.monotonicMs - before.monotonicMs;
  const timed = (sample: FileSystemSample | undefined): object | undefined => sample && { time, ...sample };
  const describePod = ({ name, namespace, uid, startedMs, usage, containers, interfaces }: PodSample): object => {
    const earlier = before.pods.find((pod) => pod.uid === uid);
    return {
      podRef: { name, namespace, uid },
      startTime: timestamp(startedMs),
      containers: containers.map((one) => ({
        name: one.name,
        startTime: timestamp(one.startedMs),
        ...usageOf(one.usage, earlier?.containers.find(({ runId }) => runId === one.runId)?.usage, time, windowMs),
        rootfs: timed(space.layers.get(`${uid}/${one.name}`)),
      })),
      ...usageOf(usage, earlier?.usage, time, windowMs),
      network: networkOf(interfaces, "eth0", time),
      volume: claims
        .filter(({ pod }) => pod === uid)
        .map((claim) => ({ ...timed(claim.space), name: claim.volume, pvcRef: { name: claim.name, namespace } })),
      process_stats: { process_count: usage.processes },
    };
  };
  const node = {
    nodeName,
    startTime: timestamp(now.bootMs),
    ...usageOf(now.usage, before.usage, time, windowMs),
    network: networkOf(now.interfaces, now.defaultInterface, time),
    fs: timed(space.node?.space),
    runtime: space.images && { imageFs: timed(space.images.space) },
  };
  return `${JSON.stringify({ node, pods: now.pods.map(describePod) })}\n`;
}
