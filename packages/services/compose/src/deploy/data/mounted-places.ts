/** Which directories of the claims the services have mounted. */
import { posix } from "node:path";
import { type Container, type DockerOptions, dockerOptionsAnnotation } from "@revoada/workload/internal/objects";
import type { DeployedService } from "../../types.ts";
import { keyOf } from "../api/project-api.ts";
import { annotationOf, containersIn, liveServicesOf, type LiveWorkload, type Workload } from "../cluster/workloads.ts";

function placeOf({ spec }: Workload, { name, subPath = "" }: { name: string; subPath?: string }): readonly string[] {
  const claim = spec.template.spec.volumes?.find((one) => one.name === name)?.persistentVolumeClaim?.claimName;
  return claim === undefined ? [] : [`claim ${posix.join(claim, subPath)}`];
}

function placesByTarget(workload: Workload, { volumeMounts = [] }: Container): ReadonlyMap<string, string> {
  return new Map(volumeMounts.flatMap((mount) => placeOf(workload, mount).map((place) => [mount.mountPath, place])));
}

export function deployedServices(running: readonly LiveWorkload[]): readonly DeployedService[] {
  return running.flatMap(liveServicesOf).flatMap(({ service, container, workload }) =>
    containersIn(workload)
      .filter(({ name }) => name === container)
      .map((one) => ({ name: service, image: one.image ?? "", places: placesByTarget(workload, one) })),
  );
}

function placesOf(workload: Workload): readonly string[] {
  const options: Record<string, DockerOptions> = JSON.parse(annotationOf(workload, dockerOptionsAnnotation) ?? "{}");
  return [
    ...containersIn(workload).flatMap((container) => [...placesByTarget(workload, container).values()]),
    ...Object.values(options).flatMap(({ anonymousVolumes: home }) => (home ? placeOf(workload, home) : [])),
  ];
}

/** The services that give up a directory which another one gets. They must have stopped before that starts. */
export function servicesHandingOverData(
  running: readonly LiveWorkload[],
  workloads: readonly Workload[],
): readonly LiveWorkload[] {
  const earlier = new Map(running.map(({ workload }) => [keyOf(workload), placesOf(workload)]));
  const gained = workloads.flatMap((one) => placesOf(one).filter((place) => !earlier.get(keyOf(one))?.includes(place)));
  return running.filter(({ workload }) => {
    const next = workloads.find((one) => keyOf(one) === keyOf(workload));
    return (
      next !== undefined && placesOf(workload).some((one) => gained.includes(one) && !placesOf(next).includes(one))
    );
  });
}
