/** What becomes of the pods that a loss affects. */
import { whyNotOn } from "@revoada/workload/internal/agent";
import {
  isPodActive,
  isSingletonPod,
  missingImages,
  type Node,
  runtimeOfPod,
  uncheckedImage,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { ProgramForecast } from "../prediction.ts";
import type { PlacedPod } from "./baseline.ts";
import { whyDown } from "./causes.ts";
import type { DryRun } from "./dry-run.ts";
import { isOutsideAddress, lostFileServer } from "./file-servers.ts";
import { pathIdsOf } from "./machine-paths.ts";
import { memoryShortages } from "./memory.ts";
import { activePod, type Move, type Replacement } from "./moves.ts";
import { hasStickyDisk } from "./nomad.ts";
import type { Obstacle, Outages } from "./outages.ts";
import { idsOf } from "./program.ts";
import { volumeIdsOf } from "./volumes.ts";
import type { World } from "./world.ts";

export function forecastOf({ pod, node, program }: PlacedPod, outcome: ProgramForecast["outcome"]): ProgramForecast {
  const { id, subject, face } = program;
  return {
    id,
    subject,
    face,
    namespace: pod.metadata.namespace ?? "default",
    pod: pod.metadata.name,
    from: node,
    outcome,
  };
}

/** The pods that fail on the surviving machines: for want of their files, or as singletons whose session cannot be renewed. */
export function failingInPlace(run: DryRun, hasQuorum: boolean): readonly Move[] {
  const { world, controllers } = run;
  const needsSession = ({ pod, node, uid }: PlacedPod): boolean =>
    isSingletonPod(pod) && controllers.view.patience.get(node)?.value.get(uid) !== Infinity;
  return [...world.baseline.pods.values()]
    .filter((placed) => (!hasQuorum && needsSession(placed)) || lostFileServer(world, placed.pod) !== undefined)
    .filter(({ node, uid }) => world.isAlive(node) && activePod(run, uid) !== undefined)
    .map((placed) => ({ ...placed, replacement: undefined }));
}

function noteDoubts(world: World, move: Move, { pod, node: name }: Replacement): void {
  const { unknowns, objects, index } = world;
  const node = index.usable<Node>({ kind: "Node", name });
  const unchecked = node && uncheckedImage(pod, node, index.usable({ kind: "Node", name: move.node }), index);
  if (unchecked !== undefined)
    unknowns.doubt(`whether the image ${unchecked} exists for the architecture of ${name}`, idsOf(move));
  for (const { nfs } of pod.spec.volumes ?? [])
    if (nfs !== undefined && !isOutsideAddress(world, nfs.server))
      unknowns.doubt(`whether the file server ${nfs.server} depends on the lost machine`, idsOf(move));
  if (runtimeOfPod(pod) === "process")
    unknowns.doubt("whether the other machines have the commands, users and files of the processes", idsOf(move));
  if (hasStickyDisk(move, objects))
    unknowns.doubt(`whether ${move.program.subject} works without the files of its sticky disk`, idsOf(move));
}

function pullsOf({ index, unknowns }: World, move: Move, { pod, node: name }: Replacement): readonly string[] {
  const node = index.usable<Node>({ kind: "Node", name });
  const missing = node === undefined ? [] : missingImages(pod, node);
  for (const { image, source, hasOtherBuild } of missing)
    if (hasOtherBuild)
      unknowns.doubt(`whether the other build of ${image} on ${name} works: it would start 30 s later`, idsOf(move));
    else
      unknowns.assume(
        source === "origin"
          ? `whether the registry of ${image} answers then`
          : `whether the surviving machines have all of ${image}`,
      );
  return [...new Set(missing.filter((one) => !one.hasOtherBuild).map(({ image }) => image))];
}

/** Present if the pod has lost files or a device of its machine. */
export function lostPath(outages: Outages, placed: PlacedPod): Obstacle | undefined {
  const [, podId = ""] = idsOf(placed);
  return outages.inherited(...pathIdsOf(placed.pod).filter((id) => outages.affects(id, podId)));
}

/** True if the program's own constraints keep it where it is. Nomad places a group by its host volumes. */
function isPinned({ pod, program }: Move, { reason, cause }: Obstacle): boolean {
  if (reason !== "not-replaced" && reason !== "unschedulable") return false;
  const { nodeSelector = {}, affinity } = pod.spec;
  const selectsNodes =
    Object.keys(nodeSelector).some((label) => !/^kubernetes\.io\/(os|arch)$/.test(label)) ||
    affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution !== undefined;
  return selectsNodes || cause.includes("template names it") || program.face === "nomad";
}

/** Present if a pod would fit on no remaining node, together with the pods that share its volumes. */
function lackOfRoom({ index, nodes: members }: World, { pod, node }: Move): Obstacle | undefined {
  const all = Array.from(index.ofKind<Pod>("Pod"), ({ object }) => object).filter(isPodActive);
  const ids = volumeIdsOf(pod);
  const group = all.filter((one) => one.spec.nodeName === node && volumeIdsOf(one).some((id) => ids.includes(id)));
  const nodes = members.flatMap(({ name, isAlive }) => (isAlive && index.usable<Node>({ kind: "Node", name })) || []);
  const others = all.filter((one) => !group.includes(one));
  const reasons = nodes.map(({ metadata }) => whyNotOn(metadata.name, group, { nodes, others, index }));
  if (group.length === 0 || reasons.length === 0 || reasons.includes(undefined)) return undefined;
  return {
    reason: "unschedulable",
    cause: `it would fit on no other node, also after a failover (${reasons[0]})`,
    remedy: "lower the requests of programs, relax its constraints, or add a machine",
  };
}

function obstacleOf(run: DryRun, move: Move, outages: Outages): Obstacle {
  const inherited = outages.inherited("quorum", ...volumeIdsOf(move.pod)) ?? lostFileServer(run.world, move.pod);
  // What neither consent nor a planned move would mend must not hide behind that wait.
  if (inherited?.reason === "needs-consent") return lostPath(outages, move) ?? lackOfRoom(run.world, move) ?? inherited;
  if (inherited !== undefined) return inherited;
  const obstacle = whyDown(run, move);
  // Who accepts a path because all machines mount it expects the program to move, so only a pin is a part of that risk.
  if (run.world.lost.has(move.node)) return (isPinned(move, obstacle) && lostPath(outages, move)) || obstacle;
  return {
    ...obstacle,
    reason: "preempted",
    cause: `it would have to make room on node ${move.node}; ${obstacle.cause}`,
  };
}

export function forecastPrograms(run: DryRun, moves: readonly Move[], outages: Outages): readonly ProgramForecast[] {
  const shortages = memoryShortages(run.world, moves);
  return moves.map((move) => {
    const { replacement } = move;
    // A pod that starts without its files does not count as back.
    const flaw = replacement && (shortages.get(move.uid) ?? lostPath(outages, move));
    if (replacement === undefined || flaw !== undefined) {
      outages.add("program", move.program, flaw ?? obstacleOf(run, move, outages), idsOf(move));
      return forecastOf(move, "down");
    }
    noteDoubts(run.world, move, replacement);
    return {
      ...forecastOf(move, "moves"),
      to: replacement.node,
      awayMs: replacement.startedMs,
      pulls: pullsOf(run.world, move, replacement),
    };
  });
}
