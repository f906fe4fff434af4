import type { ClusterNode, ServedFaceContext } from "@revoada/fabric";
import { sleep } from "@revoada/workload/controller";
import type { PodUsage } from "@revoada/workload/objects";
import { apiServerUser } from "../access/system-users.ts";

const sampleTimeoutMs = 5_000;
/** The shortest window for a CPU rate. */
const minWindowMs = 1_000;
/** Older samples are discarded. */
const maxWindowMs = 120_000;

interface Sample {
  readonly takenMs: number;
  readonly pods: readonly PodUsage[];
}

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

function usageBetween(node: ClusterNode, before: Sample, now: Sample): NodeUsage {
  const windowMs = now.takenMs - before.takenMs;
  const known = new Map(
    before.pods.flatMap(({ uid, containers }) =>
      containers.map(({ name, cpuNanoseconds = 0 }) => [`${uid}/${name}`, cpuNanoseconds] as const),
    ),
  );
  const pods = now.pods.map((pod) => ({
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

type SamplerContext = Pick<ServedFaceContext, "agents" | "clock" | "signal">;

/** Turns the agents' cumulative CPU counters into rates. Concurrent callers share one measurement per node. */
export class UsageSampler {
  readonly #context: SamplerContext;
  readonly #samples = new Map<string, Sample>();
  readonly #measuring = new Map<string, Promise<NodeUsage>>();

  constructor(context: SamplerContext) {
    this.#context = context;
  }

  /** Omits nodes that are down or do not respond. */
  async measure(nodes: readonly ClusterNode[]): Promise<readonly NodeUsage[]> {
    const measurements = nodes
      .filter(({ isAlive }) => isAlive)
      .map((node) => {
        const measuring =
          this.#measuring.get(node.id) ?? this.#measure(node).finally(() => this.#measuring.delete(node.id));
        this.#measuring.set(node.id, measuring);
        return measuring;
      });
    return (await Promise.allSettled(measurements)).flatMap((outcome) =>
      outcome.status === "fulfilled" ? [outcome.value] : [],
    );
  }

  async #measure(node: ClusterNode): Promise<NodeUsage> {
    const { clock } = this.#context;
    for (const [id, { takenMs }] of this.#samples)
      if (clock.monotonicMs() - takenMs > maxWindowMs) this.#samples.delete(id);
    const before = this.#samples.get(node.id) ?? (await this.#sample(node));
    await sleep(Math.max(0, before.takenMs + minWindowMs - clock.monotonicMs()), this.#context);
    const now = await this.#sample(node);
    this.#samples.set(node.id, now);
    return usageBetween(node, before, now);
  }

  async #sample(node: ClusterNode): Promise<Sample> {
    const { agents, clock } = this.#context;
    await using stream = await agents.open(
      node.id,
      { verb: "statistics" },
      { user: apiServerUser, signal: AbortSignal.timeout(sampleTimeoutMs) },
    );
    for await (const { channel, bytes } of stream.receive())
      if (channel === "stdout")
        return { takenMs: clock.monotonicMs(), pods: JSON.parse(Buffer.from(bytes).toString()) as PodUsage[] };
    return { takenMs: clock.monotonicMs(), pods: [] };
  }
}
