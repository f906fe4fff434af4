import { createdMs } from "../../../helpers/objects.ts";
import type { Deployment } from "../../../types/apps.ts";
import { desiredAnnotation } from "./revisions.ts";
import { updateLimitsOf, sum, type Release } from "./state.ts";

/** The desired replicas of each ReplicaSet. Unchanged ones may be omitted. */
export type Sizes = ReadonlyMap<Release, number>;

function oldestFirst(releases: readonly Release[]): readonly Release[] {
  return releases.toSorted((one, other) => createdMs(one.replicaSet) - createdMs(other.replicaSet));
}

/** True if the Deployment itself was scaled since its ReplicaSets were last sized. */
export function isScaled(deployment: Deployment, releases: readonly Release[]): boolean {
  const { replicas = 1 } = deployment.spec;
  return releases.some(({ wanted, replicaSet }) => {
    const before = replicaSet.metadata.annotations?.[desiredAnnotation];
    return wanted > 0 && before !== undefined && Number(before) !== replicas;
  });
}

/** Distributes a change of `replicas` over the ReplicaSets in proportion to their sizes. */
export function proportionalSizes(
  deployment: Deployment,
  current: Release | undefined,
  releases: readonly Release[],
): Sizes {
  const { replicas = 1 } = deployment.spec;
  const active = releases.filter(({ wanted }) => wanted > 0);
  const [only] = active;
  if (active.length <= 1) {
    const target = only ?? current;
    return new Map(target === undefined ? [] : [[target, replicas]]);
  }
  const old = active.filter((release) => release !== current);
  if (current !== undefined && current.available >= replicas && current.wanted >= replicas)
    return new Map([[current, replicas], ...old.map((release) => [release, 0] as const)]);
  const total = sum(active, "wanted");
  const allowed = replicas === 0 ? 0 : replicas + updateLimitsOf(deployment).maxSurge;
  let left = allowed - total;
  const sizes = new Map<Release, number>();
  // The largest is scaled first and takes the rounding remainder.
  const bySize = active.toSorted((one, other) => other.wanted - one.wanted);
  for (const release of bySize) {
    const share = Math.round((release.wanted * allowed) / total) - release.wanted;
    const change = left > 0 ? Math.min(left, Math.max(0, share)) : Math.max(left, Math.min(0, share));
    sizes.set(release, Math.max(0, release.wanted + change));
    left -= change;
  }
  const [largest] = bySize as [Release];
  return sizes.set(largest, Math.max(0, (sizes.get(largest) ?? 0) + left));
}

/** The next step of a rolling update, within `maxSurge` and `maxUnavailable`. */
export function rollingSizes(deployment: Deployment, current: Release, old: readonly Release[]): Sizes {
  const { replicas = 1 } = deployment.spec;
  const { maxSurge, maxUnavailable } = updateLimitsOf(deployment);
  const total = current.wanted + sum(old, "wanted");
  if (current.wanted > replicas) return new Map([[current, replicas]]);
  const sizes = new Map<Release, number>();
  const room = replicas + maxSurge - total;
  if (room > 0 && current.wanted < replicas)
    sizes.set(current, current.wanted + Math.min(room, replicas - current.wanted));
  const minAvailable = replicas - maxUnavailable;
  // New pods count only once they are available, or have done their work.
  const proven = current.available + current.succeeded;
  let removable = total - minAvailable - Math.max(0, current.wanted - proven);
  const takeFrom = (release: Release, count: number): void => {
    if (count <= 0) return;
    sizes.set(release, (sizes.get(release) ?? release.wanted) - count);
    removable -= count;
  };
  // Unavailable pods go first, which costs no availability.
  for (const release of oldestFirst(old))
    takeFrom(release, Math.min(removable, Math.max(0, release.wanted - release.available)));
  let spare = Math.min(removable, proven + sum(old, "available") - minAvailable);
  for (const release of oldestFirst(old)) {
    const count = Math.min(spare, sizes.get(release) ?? release.wanted);
    takeFrom(release, count);
    spare -= Math.max(0, count);
  }
  return sizes;
}

/** The next step of the Recreate strategy. */
export function recreateSizes(deployment: Deployment, current: Release | undefined, old: readonly Release[]): Sizes {
  const busy = old.filter(({ wanted }) => wanted > 0);
  if (busy.length > 0) return new Map(busy.map((release) => [release, 0]));
  if (current === undefined || sum(old, "active") + sum(old, "terminating") > 0) return new Map();
  return new Map([[current, deployment.spec.replicas ?? 1]]);
}
