/** A helper pod that has the volumes of a service at their usual paths. */
import { posix } from "node:path";
import {
  type Container,
  dockerOptionsAnnotation,
  type Volume,
  type VolumeMount,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { isWithin } from "../../../storage/mounts.ts";
import type { ProjectApi } from "../../api/project-api.ts";
import { usersOf } from "../../cluster/helper-pods.ts";
import { runScript } from "../../cluster/pod-script.ts";
import {
  claimsOf,
  containerOf,
  containersIn,
  dockerOptionsIn,
  withTemplate,
  type Workload,
} from "../../cluster/workloads.ts";
import { pathInPod, startClaimPod } from "../../data/claim-pod.ts";
import { copyFailure } from "./destination-rules.ts";

/** A service's container, which need not run. */
export interface ServiceContainer {
  readonly workload: Workload;
  readonly container: Container;
}

function volumeOf({ workload }: ServiceContainer, name: string | undefined): Volume | undefined {
  return workload.spec.template.spec.volumes?.find((volume) => volume.name === name);
}

function isLasting(service: ServiceContainer, { name, mountPath }: VolumeMount): boolean {
  const { persistentVolumeClaim, nfs, hostPath } = volumeOf(service, name) ?? {};
  return (persistentVolumeClaim ?? nfs ?? hostPath) !== undefined && !isWithin(mountPath, "/dev");
}

function mountAt({ container }: ServiceContainer, path: string): VolumeMount | undefined {
  // Parents are mounted first.
  return container.volumeMounts?.findLast(({ mountPath }) => isWithin(path, mountPath));
}

/** What the file mounts at a path. */
export function sourceAt(service: ServiceContainer, path: string): "volume" | "shipped" | undefined {
  const mount = mountAt(service, path);
  if (mount === undefined) return undefined;
  if (isLasting(service, mount)) return "volume";
  return volumeOf(service, mount.name)?.projected === undefined ? undefined : "shipped";
}

/** Where a claim's pod has each `VOLUME` of the image. */
export function imageVolumesOf(service: ServiceContainer): string | undefined {
  const { name, subPath = "" } = dockerOptionsIn(service.workload, service.container.name).anonymousVolumes ?? {};
  const claim = volumeOf(service, name)?.persistentVolumeClaim?.claimName;
  return claim === undefined ? undefined : pathInPod(claim, subPath);
}

function withMounts(service: ServiceContainer, pod: Pod): Pod {
  const [helper] = pod.spec.containers as readonly [Container];
  const volumes = new Map((pod.spec.volumes ?? []).map((volume) => [volume.name, volume]));
  const lasting = (service.container.volumeMounts ?? []).filter((mount) => isLasting(service, mount));
  const mounts = lasting.map(({ mountPropagation: _propagation, ...mount }) => {
    const volume = volumeOf(service, mount.name) as Volume;
    const claim = volume.persistentVolumeClaim?.claimName;
    const same = claim && volumes.values().find((one) => one.persistentVolumeClaim?.claimName === claim);
    if (same) return { ...mount, name: same.name };
    volumes.set(volume.name, volume);
    return mount;
  });
  const container = {
    ...helper,
    volumeMounts: [...(helper.volumeMounts ?? []), ...mounts],
    // A link that leads out of the volumes must not swallow a copy.
    securityContext: { ...helper.securityContext, readOnlyRootFilesystem: true },
  };
  // A volume that has a copied file is no longer empty, so it would never get the image's files.
  const { fill = [], anonymousVolumes } = dockerOptionsIn(service.workload, service.container.name);
  const claim = volumeOf(service, anonymousVolumes?.name)?.persistentVolumeClaim?.claimName;
  const home = claim && volumes.values().find((one) => one.persistentVolumeClaim?.claimName === claim);
  const options = {
    fill: fill.filter((path) => mounts.some(({ mountPath }) => mountPath === path)),
    ...(home && { anonymousVolumes: { ...anonymousVolumes, name: home.name } }),
  };
  const isOwnImage = helper.image === service.container.image;
  const annotations = isOwnImage ? { [dockerOptionsAnnotation]: JSON.stringify({ [containerOf(pod)]: options }) } : {};
  const spec = { ...pod.spec, containers: [container], volumes: [...volumes.values()] };
  return { ...pod, metadata: { ...pod.metadata, annotations }, spec };
}

/** Takes the service's image if that has `sh` and `tar`, else that of a workload among `others` that shares its data. */
export function startVolumePod(api: ProjectApi, service: ServiceContainer, others: readonly Workload[]): Promise<Pod> {
  const [claim = ""] = claimsOf(service.workload.spec.template.spec);
  const candidates = [service.container, ...usersOf(claim, others).flatMap(containersIn)];
  const containers = candidates.filter(
    (one, index) => candidates.findIndex(({ image }) => image === one.image) === index,
  );
  const users = [withTemplate(service.workload, { containers })];
  return startClaimPod(api, { purpose: "copy", users, failure: copyFailure, adapt: (pod) => withMounts(service, pod) });
}

/** Where the helper has `path`, which no mount of the file covers. Undefined unless it is in a `VOLUME` of the image. */
export async function inImageVolume(
  api: ProjectApi,
  pod: Pod,
  home: string,
  path: string,
): Promise<string | undefined> {
  const script = '[ ! -d "$1" ] || ls -A "$1"';
  const names = (await runScript(api, { pod, script, words: [home], failure: copyFailure })).split("\n");
  for (let volume = path; volume !== "/"; volume = posix.dirname(volume)) {
    const name = encodeURIComponent(volume.slice(1));
    if (names.includes(name)) return posix.join(home, name, posix.relative(volume, path));
  }
  return undefined;
}
