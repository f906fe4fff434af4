/**
 * What the tags of a project named at its last pull. Docker has that in the machine's image store. Here a service can start on a node that has older
 * bytes under the tag, or none.
 */
import type { ConfigMap, Container, Pod } from "@revoada/workload/objects";
import { pinsOf } from "@revoada/workload/unstable/images";
import { projectLabel, pulledName } from "../../names.ts";
import type { ProjectApi } from "../project-api.ts";
import { containersIn, type Running, type Workload } from "../workloads.ts";
import { pinned, recreated, tagOf } from "./additions.ts";

/** By container: `TAG@DIGEST`. */
type Pulled = Readonly<Record<string, string>>;

/** Of a step of a plan, which imports this. */
interface Step {
  readonly workload: Workload;
  readonly live: Running | undefined;
  readonly isChanged: boolean;
  readonly isStart?: boolean;
}

export function digestOf(pod: Pod, container: string): string | undefined {
  return pinsOf(pod)?.containers[container]?.digest;
}

async function readPulled(api: ProjectApi): Promise<Pulled> {
  return (await api.get<ConfigMap>("ConfigMap", pulledName))?.data ?? {};
}

/** Notes the digests that a pull has given these workloads. One without a digest already runs what its tag names. */
export async function recordPulled(api: ProjectApi, workloads: readonly Workload[]): Promise<void> {
  const images = new Map(Object.entries(await readPulled(api)));
  for (const workload of workloads) {
    for (const container of containersIn(workload)) {
      const { name, image = "" } = container;
      if (image === tagOf(workload, container)) images.delete(name);
      else images.set(name, image);
    }
  }
  const metadata = { name: pulledName, labels: { [projectLabel]: api.namespace } };
  await api.apply<ConfigMap>({ apiVersion: "v1", kind: "ConfigMap", metadata, data: Object.fromEntries(images) });
}

function withImage(step: Step, container: Container, image: string | undefined): Step {
  const tag = tagOf(step.workload, container);
  if (!image?.startsWith(`${tag}@`) || image === container.image || container.imagePullPolicy !== "IfNotPresent")
    return step;
  const { live, isChanged } = step;
  const runsIt = (pod: Pod): boolean => tag + digestOf(pod, container.name) === image;
  const workload = pinned(step.workload, container, image);
  if (live === undefined || (live.pods.length > 0 && live.pods.every(runsIt)))
    return isChanged ? { ...step, workload } : step;
  return { ...step, workload: recreated(workload), isChanged: true, isStart: false };
}

/** Recreates the services whose tags a pull has moved, and gives the pulled bytes to all that get new containers. */
export async function withPulled(api: ProjectApi, steps: readonly Step[]): Promise<readonly Step[]> {
  const images = await readPulled(api);
  return steps.map((step) =>
    containersIn(step.workload).reduce((next, container) => withImage(next, container, images[container.name]), step),
  );
}
