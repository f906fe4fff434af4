/** The pods that end with their machine: those of DaemonSets and system jobs, and static ones. */
import { mirrorAnnotation, type Service } from "@revoada/workload/internal/objects";
import { isPodReady } from "@revoada/workload/objects";
import type { PlacedPod } from "./baseline.ts";
import { podsOf } from "./inner-servers.ts";
import { isStopping } from "./nomad.ts";
import type { Obstacle } from "./outages.ts";
import type { World } from "./world.ts";

/** Device plugins and the node parts of CSI drivers register there. */
function extendsNode({ pod }: PlacedPod): boolean {
  return (
    pod.spec.volumes?.some(({ hostPath }) => /\/(device-plugins|plugins_registry)\/?$/.test(hostPath?.path ?? "")) ===
    true
  );
}

/** One that is not ready does not stand for one that is. */
function hasHeir(world: World, { pod }: PlacedPod, peers: readonly PlacedPod[]): boolean {
  return peers.some((peer) => world.isAlive(peer.node) && (isPodReady(peer.pod) || !isPodReady(pod)));
}

/** True if no other machine does its work. Ask before the dry run. */
export function isLastOfItsKind(world: World, placed: PlacedPod): boolean {
  const { pod, uid, program } = placed;
  if (isStopping(placed, world.objects) || extendsNode(placed)) return false;
  if (pod.metadata.annotations?.[mirrorAnnotation] === undefined) {
    const peers = [...world.baseline.pods.values()].filter((other) => other.program.id === program.id);
    return !hasHeir(world, placed, peers);
  }
  // A static pod has no peers, and is missed only where a Service leads to it.
  return Array.from(world.index.ofKind<Service>("Service", undefined, pod.metadata.namespace))
    .map(({ object }) => podsOf(world, object))
    .some((peers) => peers.some((peer) => peer.uid === uid) && !hasHeir(world, placed, peers));
}

export function onlyMachine({ node }: PlacedPod): Obstacle {
  return {
    reason: "only-machine",
    cause: `it runs only on node ${node}, and is not moved`,
    remedy: "let it run on a second machine, or make it a Deployment",
  };
}
