/** What a restore says and writes about the images of a backup. */
import {
  describeImage,
  type ImageNeed,
  imagesOfWorkloads,
  restoredHandover,
  type WorkloadImages,
} from "@revoada/workload/internal/images";
import { controllerOf, type ObjectMeta, timestamp } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { kindOf, ofKind, someOf } from "./kinds.ts";
import { podSpecOf } from "./omitted.ts";
import type { Relocation } from "./relocation.ts";

type Objects = readonly KubernetesObject[];

const programOf = ({ kind, namespace, name }: WorkloadImages): string => `${kind} ${namespace}/${name}`;

/** A line for each workload whose version the backup does not tell. */
export function unknownImageWarnings(all: readonly WorkloadImages[]): readonly string[] {
  return all.flatMap((images) => {
    const tags = new Set(images.containers.flatMap(({ image, digest }) => (digest === undefined ? image : [])));
    if (tags.size === 0) return [];
    return `warning: the backup has no digest of ${someOf([...tags])}, so ${programOf(images)} runs what the tag names now`;
  });
}

/**
 * Leaves out the images that had not run at the time of the backup, unless their program would stop for want of them. A workload that was broken then
 * and is now, or a CronJob that has never run, must not keep all others from being restored.
 */
export function withoutUnusedImages(
  needs: readonly ImageNeed[],
  saved: readonly WorkloadImages[],
  present: readonly WorkloadImages[],
): readonly ImageNeed[] {
  const running = (all: readonly WorkloadImages[]) => new Set(all.filter(({ pins }) => pins.length > 0).map(programOf));
  // In the middle of a rollout, the older pods go on.
  const atStake = running(present).difference(running(saved));
  return needs.flatMap((need) => {
    const requests = need.requests.filter(({ digest }) => digest !== undefined || atStake.has(need.program));
    return requests.length === 0 ? [] : { ...need, requests };
  });
}

export const pinNote =
  "workloads keep the images of the backup until you change one, or run: revoada compose up --pull always, or kubectl rollout restart";

/** Tells how the pins end, if there are any. */
export function pinNotes(all: readonly WorkloadImages[]): readonly string[] {
  return all.every(({ pins }) => pins.length === 0) ? [] : [pinNote];
}

/** The objects that give operators' new pods the images of their saved ones. `written` has the owners, with the uids that they will have. */
export function handoversFor(
  saved: Objects,
  written: Objects,
  { newUid, wallMs }: Pick<Relocation, "newUid"> & { readonly wallMs: number },
): Objects {
  const keyOf = (kind: string, { namespace, name }: Pick<ObjectMeta, "namespace" | "name">): string =>
    `${kind} ${namespace}/${name}`;
  const uids = new Map(written.map(({ kind, metadata }) => [keyOf(kind, metadata), metadata.uid]));
  return [...ofKind<Pod>(saved, "Pod").values()].flatMap((pod) => {
    const owner = controllerOf(pod);
    if (owner === undefined) return [];
    const { namespace = "default" } = pod.metadata;
    const uid = uids.get(keyOf(owner.kind, { namespace, name: owner.name })) ?? owner.uid;
    const owned = { ...pod, metadata: { ...pod.metadata, ownerReferences: [{ ...owner, uid }] } };
    return restoredHandover(owned, { namespace, uid: newUid(), creationTimestamp: timestamp(wallMs) }) ?? [];
  });
}

function mounts(workload: KubernetesObject, claim: string): boolean {
  if (podSpecOf(workload).volumes?.some((one) => one.persistentVolumeClaim?.claimName === claim)) return true;
  if (kindOf(workload) !== "apps/StatefulSet") return false;
  const { spec } = workload as { readonly spec?: { readonly volumeClaimTemplates?: readonly KubernetesObject[] } };
  const prefix = claim.replace(/-\d+$/, "");
  return (spec?.volumeClaimTemplates ?? []).some(
    ({ metadata }) => `${metadata.name}-${workload.metadata.name}` === prefix,
  );
}

/** A claim's restore changes no workload. These are the containers that would run on its data with other bytes than then. Both lists are of its namespace. */
export function changedImageWarnings(claim: string, saved: Objects, present: Objects): readonly string[] {
  const before = new Map(imagesOfWorkloads(saved).map((one) => [programOf(one), one.containers]));
  const users = new Set(present.filter((one) => mounts(one, claim)).map((one) => `${one.kind} ${one.metadata.name}`));
  return imagesOfWorkloads(present)
    .filter(({ kind, name }) => users.has(`${kind} ${name}`))
    .flatMap((images) =>
      images.containers.flatMap((now) => {
        const then = before.get(programOf(images))?.find(({ name }) => name === now.name);
        const isSame = then?.digest && now.digest ? then.digest === now.digest : then?.image === now.image;
        if (then === undefined || isSame) return [];
        const change = `${programOf(images)} now runs ${describeImage(now)}, and this data is from ${describeImage(then)}`;
        return `warning: ${change}; to bring that back too, restore all of --namespace ${images.namespace}`;
      }),
    );
}
