import type { ClusterNode, ServedFaceContext } from "@revoada/fabric";
import { AgentSampler, type SamplePair } from "@revoada/workload/internal/controller";
import type { PodUsage } from "@revoada/workload/internal/objects";

export interface Usage {
  /** In nanocores. */
  readonly cpu: number;
  readonly memoryBytes: number;
}

/** The usage of one node's pods between two samples. */
export interface NodeUsage {
  readonly node: ClusterNode;
  readonly windowMs: number;
  readonly pods: readonly {
    readonly pod: PodUsage;
    readonly containers: readonly (Usage & { readonly name: string })[];
  }[];
}

function usageBetween({ node, windowMs, before, now }: SamplePair<readonly PodUsage[]>): NodeUsage {
  const known = new Map(
    before.flatMap(({ uid, containers }) =>
      containers.map(({ name, cpuNanoseconds = 0 }) => [`${uid}/${name}`, cpuNanoseconds] as const),
    ),
  );
  const pods = now.map((pod) => ({
    pod,
    containers: pod.containers.map(({ name, cpuNanoseconds = 0, memoryBytes = 0 }) => {
      const spent = cpuNanoseconds - (known.get(`${pod.uid}/${name}`) ?? 0);
      // The counter resets when a container restarts.
      const nanoseconds = spent < 0 ? cpuNanoseconds : spent;
      return { name, cpu: (nanoseconds * 1000) / windowMs, memoryBytes };
    }),
  }));
  return { node, windowMs, pods };
}

/** Turns the cumulative CPU counters of pods into rates. */
export class UsageSampler extends AgentSampler<readonly PodUsage[], NodeUsage> {
  constructor(context: Pick<ServedFaceContext, "agents" | "clock" | "signal">) {
    super(context, { call: { verb: "statistics" }, maxWindowMs: 120_000, rate: usageBetween });
  }
}
