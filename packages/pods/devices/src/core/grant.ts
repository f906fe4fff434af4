import type { DeviceGrant, RunMount } from "@revoada/fabric";
import type { ContainerSetup } from "./messages.ts";

function mountsOf({ devices, mounts }: ContainerSetup): readonly RunMount[] {
  return [
    ...devices.map(({ hostPath, containerPath, permissions }) => ({
      source: hostPath,
      path: containerPath || hostPath,
      readOnly: permissions !== "" && !permissions.includes("w"),
      isOfHost: false,
      isExternal: true,
      isDevice: true,
      ...(permissions !== "" && { permissions }),
    })),
    ...mounts.map(({ hostPath, containerPath, readOnly }) => ({
      source: hostPath,
      path: containerPath || hostPath,
      readOnly,
      isOfHost: true,
    })),
  ];
}

/** Merges the answers of a container's plugins. As in kubelet, the first to name a variable or a path has it. */
export function grantOf(setups: readonly ContainerSetup[]): DeviceGrant {
  const lastWins = setups.toReversed();
  const mounts = setups.flatMap(mountsOf);
  return {
    environment: Object.fromEntries(lastWins.flatMap(({ envs }) => Object.entries(envs))),
    mounts: mounts.filter((mount) => mount === mounts.find(({ path }) => path === mount.path)),
    annotations: Object.fromEntries(lastWins.flatMap(({ annotations }) => Object.entries(annotations))),
    cdiDevices: [...new Set(setups.flatMap(({ cdiDevices }) => cdiDevices.map(({ name }) => name)))],
  };
}
