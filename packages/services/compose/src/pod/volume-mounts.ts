import { posix } from "node:path";
import type { VolumeMount } from "@revoada/workload/internal/objects";
import { compact } from "../compact.ts";
import type { Context } from "../context.ts";
import type { Service } from "../project.ts";
import { isWithin, localPathOf } from "../storage/mounts.ts";
import type { PlacedMount } from "../storage/place.ts";
import { fileObjectMounts, shippedFiles } from "./file-objects.ts";
import { driverOptionsOf } from "./mount-options.ts";
import type { PodParts, ShippedFile } from "./pod-parts.ts";

export const claimVolume = (parts: PodParts, claimName: string): string =>
  parts.addVolume("claim", { persistentVolumeClaim: { claimName } });

const hostVolume = (parts: PodParts, path: string, type: string | undefined): string =>
  parts.addVolume("host", { hostPath: { path, ...compact({ type }) } });

/** The `size` of a volume whose driver is tmpfs. */
function driverSizeOf(context: Context, mount: PlacedMount): number | undefined {
  const [, digits, unit = ""] =
    /(?:^|,)size=(\d+)([kmg]?)(?:,|$)/.exec(driverOptionsOf(context, mount).toLowerCase()) ?? [];
  return digits === undefined ? undefined : Number(digits) * 1024 ** ["", "k", "m", "g"].indexOf(unit);
}

function volumeOf(context: Context, mount: PlacedMount, parts: PodParts): string {
  const { kind, volume, place, service, target, sizeBytes = driverSizeOf(context, mount) } = mount;
  if (place?.type === "claim") return claimVolume(parts, place.claim);
  if (place?.type === "nfs") return parts.addVolume("nfs", { nfs: { server: place.server, path: place.path } });
  // Docker creates the directory of a bind mount, but not the device of a named volume.
  if (place?.type === "host") return hostVolume(parts, place.path, kind === "named" ? "Directory" : undefined);
  // Debian 13 lacks this file, and a directory in its place could not be mounted over the image's.
  if (kind === "system") return hostVolume(parts, volume, volume === "/etc/timezone" ? "FileOrCreate" : undefined);
  if (kind === "image") return parts.addVolume("image", { image: { reference: volume, pullPolicy: "IfNotPresent" } });
  const sizeLimit = sizeBytes ? String(sizeBytes) : undefined;
  const emptyDir = kind === "scratch" ? {} : { medium: "Memory", ...compact({ sizeLimit }) };
  return parts.addVolume("temporary", { emptyDir }, [service.name, target]);
}

function propagationOf({ propagation, service }: PlacedMount): string | undefined {
  if (propagation === undefined || propagation.endsWith("private")) return undefined;
  if (propagation.endsWith("slave")) return "HostToContainer";
  // Kubernetes shares only the mounts of a privileged container. `mountOptionsOf` asks the node for the others.
  return service.fields.flag("privileged") === true ? "Bidirectional" : "HostToContainer";
}

/** The runtime cannot create a mount point in a read-only directory, so it is shipped too. */
function withMountPoints(
  files: readonly ShippedFile[],
  directory: string,
  isFileByTarget: ReadonlyMap<string, boolean>,
): readonly ShippedFile[] {
  const all = [...files];
  for (const [target, isFile] of isFileByTarget) {
    if (target === directory || !isWithin(target, directory)) continue;
    const path = posix.relative(directory, target);
    if (all.some((file) => isWithin(file.path, path))) continue;
    all.push({ path: isFile ? path : `${path}/.keep`, mode: 0o444, content: new Uint8Array() });
  }
  return all;
}

export function volumeMountsOf(
  context: Context,
  service: Service,
  mounts: readonly PlacedMount[],
  parts: PodParts,
): readonly VolumeMount[] {
  const ofFiles = fileObjectMounts(context, service, parts);
  const isFileByTarget = new Map(ofFiles.map(({ mountPath }) => [mountPath, true]));
  for (const { kind, target, volume } of mounts) {
    const local = kind === "relative" ? context.options.files?.get(localPathOf(context, volume)) : undefined;
    isFileByTarget.set(target, local?.type === "file" || (local?.type === "unread" && local.isFile === true));
  }
  const ofVolumes = mounts.map((mount): VolumeMount => {
    const { place, target } = mount;
    if (place?.type === "shipped")
      return parts.ship(withMountPoints(shippedFiles(place.local), target, isFileByTarget), target);
    const subPath = posix.join(place && "subPath" in place ? place.subPath : "", mount.subPath ?? "");
    const options = compact({
      subPath: subPath === "." ? undefined : subPath,
      readOnly: mount.isReadOnly || undefined,
      mountPropagation: propagationOf(mount),
    });
    return { name: volumeOf(context, mount, parts), mountPath: target, ...options };
  });
  // As under Compose, a volume wins over a config or secret at its path. Parents are mounted first.
  const byPath = new Map([...ofFiles, ...ofVolumes].map((mount) => [mount.mountPath, mount]));
  return [...byPath.values()].toSorted((one, other) => (one.mountPath < other.mountPath ? -1 : 1));
}
