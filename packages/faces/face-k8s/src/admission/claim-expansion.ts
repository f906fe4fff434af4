import { storageClassRef, uniqueVolumeName } from "@revoada/workload/internal/objects";
import { at, scalarText, textAt, typed } from "../api/object.ts";
import type { Cluster } from "../cluster.ts";
import { builtinKind } from "../kinds/builtin.ts";
import { compareQuantities } from "../schema/index.ts";
import type { AdmissionPlugin } from "./admission.ts";
import { refuse } from "./pods.ts";

const sizeOf = (claim: unknown): string => scalarText(at(claim, "spec", "resources", "requests", "storage"), "0");

/** Lets the claim of a CSI or NFS volume grow only if its class allows it. A local directory has no size to enforce. */
export function claimExpansionRule({ store }: Cluster): AdmissionPlugin {
  return {
    async validate({ target, object, previous }) {
      if (target.kind.type !== "core.v1.PersistentVolumeClaim" || object === undefined) return;
      const volumeName = textAt(previous, "spec", "volumeName");
      if (volumeName === "" || compareQuantities(sizeOf(object), sizeOf(previous)) <= 0) return;
      const volume = await store.get(builtinKind("", "PersistentVolume"), "", volumeName);
      if (volume === undefined || uniqueVolumeName(typed(volume.object)) === undefined) return;
      const { name } = storageClassRef(typed(object));
      const found = name === "" ? undefined : await store.get(builtinKind("storage.k8s.io", "StorageClass"), "", name);
      if (found?.object["allowVolumeExpansion"] !== true)
        refuse(
          target,
          `the claim cannot grow: that needs a storageclass with allowVolumeExpansion, and its class is "${name}"`,
        );
    },
  };
}
