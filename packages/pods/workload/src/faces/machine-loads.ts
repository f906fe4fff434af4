import { type ClusterNode, InvalidValueError, type NodeId, type ServedFaceContext } from "@revoada/fabric";
import type { MachineUsage } from "../contract/pod-usage.ts";
import { AgentSampler, type SamplePair } from "./agent-sampler.ts";

/** How busy a machine is, with everything that runs on it. */
export interface MachineLoad extends Omit<MachineUsage, "cpuNanoseconds"> {
  /** The average over `windowMs`. */
  readonly usedCores: number;
  readonly windowMs: number;
}

function loadOf({ node, windowMs, before, now }: SamplePair<MachineUsage>): readonly [NodeId, MachineLoad] {
  const { cores, memoryBytes, usedMemoryBytes, diskBytes, usedDiskBytes, availableDiskBytes, uptimeMs } = now;
  const usedCores = Math.min(cores, Math.max(0, now.cpuNanoseconds - before.cpuNanoseconds) / windowMs / 1e6);
  const disk = { diskBytes, usedDiskBytes, availableDiskBytes };
  const load = { windowMs, cores, usedCores, memoryBytes, usedMemoryBytes, uptimeMs };
  const numbers = [...Object.values(load), ...Object.values(disk).filter((bytes) => bytes !== undefined)];
  if (!numbers.every(Number.isFinite)) throw new InvalidValueError("usage", now, "numbers");
  return [node.id, { ...load, ...disk }];
}

/** Asks the nodes' agents for the load of their machines. Needs no quorum, and authorizes nobody. */
export class MachineLoads {
  readonly #sampler: AgentSampler<MachineUsage, readonly [NodeId, MachineLoad]>;

  constructor(context: Pick<ServedFaceContext, "agents" | "clock" | "signal">) {
    this.#sampler = new AgentSampler(context, { call: { verb: "machine" }, maxWindowMs: 15_000, rate: loadOf });
  }

  /** The load since a recent call, or else during one second. Omits nodes that are down, or silent for 5 s. */
  async measure(nodes: readonly ClusterNode[]): Promise<ReadonlyMap<NodeId, MachineLoad>> {
    return new Map(await this.#sampler.measure(nodes));
  }
}
