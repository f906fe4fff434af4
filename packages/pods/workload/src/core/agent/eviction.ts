import { parseQuantity } from "../../helpers/quantity.ts";
import type { Container } from "../../types/container.ts";
import type { Pod } from "../../types/pod.ts";
import { demandOf } from "../scheduler/demand.ts";

const resource = "ephemeral-storage";
/** That of the PriorityClass `system-cluster-critical`. */
const criticalPriority = 2_000_000_000;

export type DiskUnit = "bytes" | "inodes";

/** A file system with less than its reserve available. */
export interface Shortage {
  readonly device: number;
  readonly unit: DiskUnit;
  readonly reserve: number;
  readonly message: string;
}

/** The size of a directory or of a container's writable layer. */
export interface DiskUse {
  readonly path: string;
  readonly amount: number;
  readonly volume?: string;
  readonly container?: string;
  readonly isPersistent?: boolean;
}

/** What a pod uses of the file system that is short. */
export interface Candidate {
  readonly pod: Pod;
  readonly isFinished: boolean;
  /** The amount that an eviction frees. */
  readonly ephemeral: number;
  /** How much its persistent data has grown during the shortage. */
  readonly growth: number;
}

export function formatAmount(amount: number, unit: DiskUnit): string {
  if (unit === "inodes") return `${Math.floor(amount)} inodes`;
  return amount < 2 ** 20 ? `${Math.floor(amount / 1024)}Ki` : `${Math.floor(amount / 2 ** 20)}Mi`;
}

export function totalOf(uses: readonly DiskUse[]): number {
  return uses.reduce((sum, { amount }) => sum + amount, 0);
}

export function isCritical({ spec }: Pod): boolean {
  return (spec.priority ?? 0) >= criticalPriority;
}

function requestOf(pod: Pick<Pod, "spec">): number {
  return demandOf(pod).resources.get(resource) ?? 0;
}

/** Limits add up as requests do, and a missing request defaults to the limit. */
function podLimitOf({ spec: { containers, initContainers = [] } }: Pod): number {
  const onlyLimits = (one: Container): Container => ({ ...one, resources: { limits: one.resources?.limits ?? {} } });
  return requestOf({
    spec: { containers: containers.map(onlyLimits), initContainers: initContainers.map(onlyLimits) },
  });
}

interface Limit {
  readonly subject: string;
  readonly bytes: number;
  readonly covers: (use: DiskUse) => boolean;
}

/** The limits of a pod's `emptyDir` volumes, of its containers, and of all of them together. */
export function storageLimitsOf(pod: Pod): readonly Limit[] {
  const { volumes = [], containers, initContainers = [] } = pod.spec;
  // Kubernetes counts these as memory, so manifests leave no room for them in the pod's limit.
  const isMemory = ({ volume }: DiskUse): boolean =>
    volumes.some(({ name, emptyDir }) => name === volume && emptyDir?.medium === "Memory");
  return [
    ...volumes.map(({ name, emptyDir }): Limit => ({
      subject: `emptyDir "${name}"`,
      bytes: parseQuantity(emptyDir?.sizeLimit) ?? 0,
      covers: ({ volume }) => volume === name,
    })),
    ...[...initContainers, ...containers].map(({ name, resources }): Limit => ({
      subject: `container "${name}"`,
      bytes: parseQuantity(resources?.limits?.[resource]) ?? 0,
      covers: ({ container }) => container === name,
    })),
    { subject: "the pod", bytes: podLimitOf(pod), covers: (use: DiskUse) => !isMemory(use) },
  ].filter(({ bytes }) => bytes > 0);
}

/** Describes the first limit that a pod's ephemeral storage exceeds. */
export function exceededLimit(pod: Pod, uses: readonly DiskUse[]): string | undefined {
  for (const { subject, bytes, covers } of storageLimitsOf(pod)) {
    const used = totalOf(uses.filter(covers));
    if (used > bytes)
      return `${subject} used ${formatAmount(used, "bytes")} of ${resource}, over its limit of ${formatAmount(bytes, "bytes")}`;
  }
  return undefined;
}

/**
 * Chooses the pod to evict: a finished one, then one above its request, then by lowest priority and highest excess.
 *
 * Unlike kubelet, it spares pods whose eviction would not help, as when something else has filled the disk.
 */
export function chooseVictim<Type extends Candidate>(
  candidates: readonly Type[],
  { unit, reserve }: Pick<Shortage, "unit" | "reserve">,
): Type | undefined {
  const helps = ({ isFinished, ephemeral, growth }: Candidate): boolean =>
    isFinished ? ephemeral >= reserve / 20 : ephemeral >= reserve / 2 || growth >= reserve / 4;
  const excess = ({ pod, ephemeral, growth }: Candidate): number =>
    growth + Math.max(0, ephemeral - (unit === "bytes" ? requestOf(pod) : 0));
  return candidates
    .filter(helps)
    .toSorted(
      (one, other) =>
        Number(other.isFinished) - Number(one.isFinished) ||
        Math.sign(excess(other)) - Math.sign(excess(one)) ||
        (one.pod.spec.priority ?? 0) - (other.pod.spec.priority ?? 0) ||
        excess(other) - excess(one) ||
        other.ephemeral - one.ephemeral,
    )[0];
}
