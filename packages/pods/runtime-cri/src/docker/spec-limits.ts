/** The limits of a container that CRI has no field for, as `linux.resources` of the OCI runtime specification. */
import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { PodRuntimeError, type RunDockerOptions } from "@revoada/fabric";
import { unlessMissing } from "@revoada/utils";

export interface OciResources {
  readonly cpu?: { readonly shares?: number };
  readonly memory?: object;
  readonly devices?: readonly object[];
  readonly unified?: Readonly<Record<string, string>>;
}

/** What a container that reserves no CPU has. Under cgroup v2 it is a weight of 1. */
const leastShares = 2;
const throttles = {
  readBps: "throttleReadBpsDevice",
  writeBps: "throttleWriteBpsDevice",
  readIops: "throttleReadIOPSDevice",
  writeIops: "throttleWriteIOPSDevice",
} as const;

async function numbersOf(path: string): Promise<{ readonly major: number; readonly minor: number }> {
  // Other paths are not looked at: a pod must not learn which exist.
  const stats = resolve(path).startsWith("/dev/") ? await stat(path).catch(unlessMissing) : undefined;
  if (stats?.isBlockDevice() !== true)
    throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `cannot limit I/O: this node has no block device ${path}`);
  const { rdev } = stats;
  return { major: (rdev >>> 8) & 0xfff, minor: (rdev & 0xff) | ((rdev >>> 12) & 0xfff00) };
}

async function blockIoOf(limits: NonNullable<RunDockerOptions["ioLimits"]>): Promise<object> {
  const lists: Record<string, object[]> = {};
  for (const [path, rates] of Object.entries(limits)) {
    const device = await numbersOf(path);
    for (const [kind, rate] of Object.entries(rates))
      (lists[throttles[kind as keyof typeof throttles]] ??= []).push({ ...device, rate });
  }
  return lists;
}

function deviceOf(rule: string): object {
  const [type, major, minor, access] = rule.split(/[ :]/);
  return {
    allow: true,
    type,
    access,
    ...(major !== "*" && { major: Number(major) }),
    ...(minor !== "*" && { minor: Number(minor) }),
  };
}

/** Rejects with `RUNTIME_UNSUPPORTED` for a block device that the node lacks. */
export async function amendedResources(stored: OciResources, options: RunDockerOptions): Promise<OciResources> {
  const { pidsLimit, cpuset, cpuWeight, memorySwapBytes, ioLimits, deviceRules = [] } = options;
  const { cpu = {}, memory, devices = [], unified = {} } = stored;
  // A reservation has a weight of its own, which stays if it is higher.
  const isRaised = cpuWeight !== undefined && cpuWeight * leastShares > (cpu.shares ?? 0);
  // Only a node with cgroup v2 has `unified`. There the runtime would round small shares to one weight.
  const isUnified = Object.keys(unified).length > 0;
  return {
    ...stored,
    cpu: { ...cpu, ...(cpuset && { cpus: cpuset }), ...(isRaised && { shares: cpuWeight * leastShares }) },
    devices: [...devices, ...deviceRules.map(deviceOf)],
    ...(isRaised && isUnified && { unified: { ...unified, "cpu.weight": String(cpuWeight) } }),
    ...(pidsLimit !== undefined && { pids: { limit: pidsLimit } }),
    ...(memorySwapBytes !== undefined && { memory: { ...memory, swap: memorySwapBytes } }),
    ...(ioLimits && { blockIO: await blockIoOf(ioLimits) }),
  };
}
