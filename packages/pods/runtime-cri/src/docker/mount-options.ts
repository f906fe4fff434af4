/** Applies `RunDockerOptions.mounts`, as far as that comes before the container is created. */
import { chmod, chown } from "node:fs/promises";
import { PodRuntimeError, type RunMount, type RunSpec } from "@revoada/fabric";

/** The spec with the permissions of its devices, and its shared mounts. */
export function withMountOptions(spec: RunSpec): RunSpec {
  const options = spec.container?.docker?.mounts;
  if (options === undefined) return spec;
  // Two spellings of one path would bring the options of an emptyDir to another volume.
  const repeated = Object.keys(options).find((path) => spec.mounts.filter((one) => one.path === path).length !== 1);
  if (repeated !== undefined)
    throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `the options of ${repeated} need exactly one mount at that path`);
  const mounts = spec.mounts.map((mount) => {
    const permissions = options[mount.path]?.permissions;
    // They only take away.
    return permissions === undefined || mount.readOnly ? mount : { ...mount, permissions };
  });
  const mountPropagation = { ...spec.container?.mountPropagation };
  for (const [path, { flags }] of Object.entries(options))
    if (flags?.includes("rshared")) mountPropagation[path] = "Bidirectional";
  return { ...spec, mounts, container: { ...spec.container, mountPropagation } };
}

/** Takes staged mounts, whose sources no container can replace. */
export async function setMountOwners({ container }: RunSpec, mounts: readonly RunMount[]): Promise<void> {
  for (const { source, path, isOfHost } of mounts) {
    const { uid, gid, mode } = (!isOfHost && container?.docker?.mounts?.[path]) || {};
    if ((uid ?? gid) !== undefined) await chown(source, uid ?? -1, gid ?? -1);
    if (mode !== undefined) await chmod(source, mode);
  }
}
