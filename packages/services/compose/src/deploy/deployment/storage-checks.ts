/** What `up` finds out about the cluster's storage before it writes. A check that the user has no rights for is left out. */
import { isFabricError } from "@revoada/fabric";
import { formatBytes, parseQuantity } from "@revoada/utils";
import {
  guardsFeature,
  isAdjustable,
  isDefaultClass,
  localClass,
  type Node,
  type PersistentVolumeClaim,
  sizeLimitAnnotation,
  standbyFeature,
  type StorageClass,
} from "@revoada/workload/internal/objects";
import { hasOwnClass, isLocal, noSuchClass, ownClass } from "../../storage/claims.ts";
import type { ClusterFacts, Translation } from "../../types.ts";
import { refusal } from "../api/errors.ts";
import { type ProjectApi, unlessForbidden } from "../api/project-api.ts";
import { containerNodes } from "../cluster/workloads.ts";
import { requestOf } from "../data/claim-size.ts";
import { claimsIn } from "../data/claims.ts";
import type { LocalData } from "../local/local-data.ts";

/** What the cluster offers a project's claims. */
export type StorageFacts = Pick<ClusterFacts, "whyNoPools" | "classNames" | "defaultClass">;

/** Whether a machine has root and Btrfs shows only when it is asked for a volume. */
function whyNoNodeHasPools(nodes: readonly Node[]): string | undefined {
  const declares = ({ status }: Node, feature: string): boolean => status?.declaredFeatures?.includes(feature) === true;
  const usable = containerNodes(nodes);
  const outdated = usable.filter((node) => !declares(node, guardsFeature)).map(({ metadata }) => metadata.name);
  if (outdated.length > 0) return `Revoada must be upgraded on these nodes first: ${outdated.join(", ")}`;
  return usable.some((node) => declares(node, standbyFeature)) ? undefined : "the nodes run without standby volumes";
}

async function whyNoClass(api: ProjectApi, classes: readonly StorageClass[]): Promise<string | undefined> {
  const subject = `the StorageClass ${ownClass.metadata.name}`;
  const present = classes.find(({ metadata }) => metadata.name === ownClass.metadata.name);
  if (present !== undefined)
    return present.provisioner === ownClass.provisioner && isAdjustable(present.parameters)
      ? undefined
      : `${subject} is not an adjustable class of standby volumes`;
  try {
    await api.dryRun(ownClass);
    return undefined;
  } catch (error) {
    if (isFabricError(error, "KUBERNETES_FORBIDDEN"))
      return `you may not create ${subject}. Ask an administrator for it`;
    if (isFabricError(error, "KUBERNETES_INVALID")) return `the cluster refuses ${subject}: ${error.message}`;
    throw error;
  }
}

export async function readStorageFacts(api: ProjectApi, nodes: readonly Node[] | undefined): Promise<StorageFacts> {
  const classes = await api.list<StorageClass>("StorageClass").catch(unlessForbidden);
  const defaults = classes?.filter(isDefaultClass).map(({ metadata }) => metadata.name);
  return {
    classNames: classes?.map(({ metadata }) => metadata.name),
    defaultClass: defaults?.find((name) => name !== localClass),
    whyNoPools: (nodes && whyNoNodeHasPools(nodes)) ?? (classes && (await whyNoClass(api, classes))),
  };
}

/** The StorageClasses to create. Projects share them, so none is changed or deleted. */
export function missingClasses(
  translation: Translation,
  { classNames }: StorageFacts,
  liveClaims: readonly PersistentVolumeClaim[],
): readonly StorageClass[] {
  if (classNames === undefined) return [];
  const own = translation.objects.filter(({ kind }) => kind === "StorageClass");
  const known = [...new Set([...own.map(({ metadata }) => metadata.name), ...classNames])];
  const usable = new Set([...known, localClass, ...liveClaims.map(({ spec }) => spec?.storageClassName)]);
  for (const name of claimsIn(translation).flatMap(({ spec }) => spec?.storageClassName ?? []))
    if (!usable.has(name)) throw refusal(noSuchClass(name, known));
  return own.filter(({ metadata }) => !classNames.includes(metadata.name));
}

export function checkRoom(translation: Translation, imports: readonly Pick<LocalData, "claim" | "bytes">[]): void {
  for (const claim of claimsIn(translation).filter((one) => !isLocal(one))) {
    const { name, annotations } = claim.metadata;
    const size = hasOwnClass(claim) ? annotations?.[sizeLimitAnnotation] : requestOf(claim);
    const bytes = imports.filter((one) => one.claim === name).reduce((sum, one) => sum + one.bytes, 0);
    if (bytes > (parseQuantity(size) ?? Infinity))
      throw refusal(`${formatBytes(bytes)} of data do not fit the claim ${name} of ${size}. Raise --size`);
  }
}
