import type { ObjectCatalog, ResourceRef } from "@revoada/fabric";
import { objectOf } from "../helpers/objects.ts";
import type { PersistentVolume } from "../types/storage.ts";
import type { PersistentVolumeClaim } from "../types/volume.ts";

/** True if the node calls of a CSI driver get this Secret for the volume that is bound to a claim. */
export async function isSecretOfClaim(
  objects: Pick<ObjectCatalog, "get">,
  secret: ResourceRef,
  ref: ResourceRef,
): Promise<boolean> {
  const storedClaim = await objects.get(ref);
  const claim = storedClaim && objectOf<PersistentVolumeClaim>(storedClaim);
  const name = claim?.spec?.volumeName;
  if (claim?.status?.phase !== "Bound" || typeof name !== "string" || name === "") return false;
  const stored = await objects.get({ kind: "PersistentVolume", name });
  const { csi, claimRef } = (stored && objectOf<PersistentVolume>(stored).spec) ?? {};
  // Anybody can name a volume in a claim.
  if (claimRef?.uid === undefined || claimRef.uid !== claim.metadata.uid) return false;
  return [csi?.nodeStageSecretRef, csi?.nodePublishSecretRef, csi?.nodeExpandSecretRef].some(
    (one) => one?.name === secret.name && one.namespace === secret.namespace,
  );
}
