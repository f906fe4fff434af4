/** Programs that have no pod now: scheduled ones, and those that are scaled to zero or have ended. A loss moves nothing of them, but their next pod needs a place. */
import type { SchedulingModule } from "@revoada/workload/internal";
import { whyNotOn } from "@revoada/workload/internal/agent";
import {
  type CronJob,
  type Deployment,
  isAtRest,
  machinePathsOf,
  type Node,
  type PodTemplateSpec,
} from "@revoada/workload/internal/objects";
import { pendingPod, type Pod } from "@revoada/workload/objects";
import { schedulingFaces } from "../rehearsed-faces.ts";
import type { Baseline } from "./baseline.ts";
import { lostFileServer } from "./file-servers.ts";
import { pathIdsOf, recordHostPathAssumption, recordHostPathOutage } from "./machine-paths.ts";
import type { Obstacle, Outages } from "./outages.ts";
import { namedProgram, type Program } from "./program.ts";
import { volumeIdsOf } from "./volumes.ts";
import { World } from "./world.ts";

export interface IdleProgram {
  readonly program: Program;
  /** Its ids for `Outage.affects`. */
  readonly affects: readonly string[];
  readonly pod: Pod;
  /** The live nodes that could run it today. */
  readonly nodes: readonly string[];
  /** False if nothing will start it. Only its data then counts. */
  readonly isScheduled: boolean;
}

/** Other pods are left out: they come and go until the run, and those that it wants to be near move too. */
function nodesFor(world: World, pod: Pod): readonly string[] {
  const { index } = world;
  const { nodeName, affinity, topologySpreadConstraints: _, ...spec } = pod.spec;
  if (nodeName) return world.isAlive(nodeName) ? [nodeName] : [];
  const nodeAffinity = affinity?.nodeAffinity;
  const alone: Pod = { ...pod, spec: { ...spec, affinity: nodeAffinity === undefined ? {} : { nodeAffinity } } };
  return Array.from(index.ofKind<Node>("Node"), ({ object }) => object)
    .filter((node) => world.isAlive(node.metadata.name))
    .filter((node) => whyNotOn(node.metadata.name, [alone], { nodes: [node], others: [], index }) === undefined)
    .map(({ metadata }) => metadata.name);
}

function kubernetesPrograms(world: World): readonly IdleProgram[] {
  const { index } = world;
  const idle = (owner: CronJob | Deployment, template: PodTemplateSpec, isScheduled: boolean): IdleProgram => {
    const { name, namespace = "default" } = owner.metadata;
    const metadata = { ...template.metadata, name, namespace };
    const pod = pendingPod({ apiVersion: "v1", kind: "Pod", metadata, spec: template.spec });
    const program = namedProgram(owner.kind, `${namespace}/${name}`, "kubernetes");
    return { program, affects: [program.id], pod, nodes: nodesFor(world, pod), isScheduled };
  };
  const cronJobs = Array.from(index.ofKind<CronJob>("CronJob", "batch"), ({ object }) => object);
  const stopped = ["Deployment", "StatefulSet"]
    .flatMap((kind) => Array.from(index.ofKind<Deployment>(kind, "apps"), ({ object }) => object))
    .filter(isAtRest);
  return [
    ...cronJobs.map((one) => idle(one, one.spec.jobTemplate.spec.template, one.spec.suspend !== true)),
    ...stopped.map((one) => idle(one, one.spec.template, false)),
  ];
}

async function facePrograms(world: World, face: string): Promise<readonly IdleProgram[]> {
  const plugin = world.baseline.faces.find(({ name, controller }) => name === face && controller);
  const module = (await plugin?.controller?.()) as Partial<SchedulingModule> | undefined;
  if (module?.scheduledRuns === undefined) return [];
  const runs = await world.clock.run(module.scheduledRuns(world.context));
  return runs.map(({ kind, name, programs, pod, nodes }) => {
    const program = namedProgram(kind, `${pod.metadata.namespace}/${name}`, face);
    const affects = [program.id, ...programs.map((one) => `${face}/${one}`)];
    const able = nodes?.filter((node) => world.isAlive(node)) ?? nodesFor(world, pod);
    return { program, affects, pod, nodes: able, isScheduled: true };
  });
}

/** They are the same for all losses. */
export async function idlePrograms(baseline: Baseline): Promise<readonly IdleProgram[]> {
  using world = new World(baseline, new Set(), baseline.snapshot.formation);
  const all = [...kubernetesPrograms(world)];
  // Loading a face takes longer than a prediction.
  for (const [face, { scheduled, isSchedule }] of schedulingFaces)
    if (world.objects.ofKind(scheduled).some(isSchedule)) all.push(...(await facePrograms(world, face)));
  return all;
}

function noOtherNode({ nodes }: IdleProgram): Obstacle {
  return {
    reason: "unschedulable",
    cause: `its next run fits only on ${nodes.join(" and ")}`,
    remedy: "give another machine the runtime and the labels that it asks for, or relax its constraints",
  };
}

/** Ask once the volumes have their outages. */
export function forecastIdlePrograms(world: World, programs: readonly IdleProgram[], outages: Outages): void {
  for (const idle of programs) {
    const { program, affects, pod, nodes, isScheduled } = idle;
    const [node] = nodes.filter((name) => world.lost.has(name));
    const isTied = node !== undefined && !nodes.some((name) => world.isAlive(name));
    if (isTied) recordHostPathOutage(outages, { pod, node, affects });
    if (!isScheduled) continue;
    const obstacle =
      outages.inherited("quorum", ...volumeIdsOf(pod), ...(isTied ? pathIdsOf(pod) : [])) ??
      lostFileServer(world, pod) ??
      (isTied ? noOtherNode(idle) : undefined);
    if (obstacle !== undefined) outages.add("program", program, obstacle, affects);
    else if (node !== undefined)
      for (const path of machinePathsOf(pod.spec)) recordHostPathAssumption(world, path, program, affects);
  }
}
