/** Asks the agents how much memory their machines have free, and their pods use. */
import type { AgentAccess, NodeId, ServiceHost } from "@revoada/fabric";
import { podAccessKey } from "@revoada/fabric/internal";
import { fieldOf, ignore, waitAtMost } from "@revoada/utils";
import { askAgent } from "@revoada/workload/internal/controller";
import type { MemoryUsage } from "./snapshot.ts";

const timeoutMs = 2_000;
/** For a node whose last statistics did not come, as with a hung containerd. The full wait is longer than `status` waits for the risks. */
const briefWaitMs = 200;
const silentNodes = new WeakMap<AgentAccess, Set<NodeId>>();
/** With less than this available, a node evicts pods, unless it has another `memoryReserve`. */
const reserveBytes = 100 * 2 ** 20;

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const isAmount = (value: unknown): value is number => Number.isFinite(value) && (value as number) >= 0;

function usageOf(machine: unknown, statistics: unknown): MemoryUsage | undefined {
  const totalBytes = fieldOf(machine, "memoryBytes");
  const usedBytes = fieldOf(machine, "usedMemoryBytes");
  if (!isAmount(totalBytes) || !isAmount(usedBytes)) return undefined;
  const pods = new Map<string, number>();
  for (const pod of listOf(statistics)) {
    const amounts = listOf(fieldOf(pod, "containers"))
      .map((one) => fieldOf(one, "memoryBytes"))
      .filter(isAmount);
    if (amounts.length > 0)
      pods.set(
        String(fieldOf(pod, "uid")),
        amounts.reduce((sum, bytes) => sum + bytes),
      );
  }
  return { availableBytes: Math.max(0, totalBytes - usedBytes - reserveBytes), pods };
}

/** By the node's name. Leaves out the nodes that do not answer. */
export async function measureMemory({
  nodes,
  service,
  clock,
}: Pick<ServiceHost, "nodes" | "service" | "clock">): Promise<ReadonlyMap<string, MemoryUsage>> {
  const agents = service(podAccessKey)?.agents;
  const usages = new Map<string, MemoryUsage>();
  if (agents === undefined) return usages;
  const silent = silentNodes.getOrInsert(agents, new Set());
  const asking = nodes
    .list()
    .filter(({ isAlive }) => isAlive)
    .map(async ({ id, name }) => {
      const ask = (verb: "machine" | "statistics"): Promise<unknown> =>
        askAgent({ agents, clock }, id, { verb }, timeoutMs)
          .then((bytes): unknown => JSON.parse(Buffer.from(bytes).toString()))
          .catch(ignore("the prediction says what was not measured"));
      // A late answer still ends the silence.
      const statistics = ask("statistics").then((answer) => {
        if (answer === undefined) silent.add(id);
        else silent.delete(id);
        return answer;
      });
      const awaited = silent.has(id) ? waitAtMost(briefWaitMs, statistics, { clock }) : statistics;
      const usage = usageOf(...(await Promise.all([ask("machine"), awaited])));
      if (usage !== undefined) usages.set(name, usage);
    });
  await Promise.all(asking);
  return usages;
}
