import { join, resolve } from "node:path";
import { type DeviceSource, InvalidValueError, type NodeService, type VolumePlugin } from "@revoada/fabric";
import { parseAddress, refuseUnknown, requireBooleans, requireOneOf } from "@revoada/utils";
import { checkAddressOptions } from "./addresses/options.ts";
import type { PodHostNeeds } from "./needs.ts";
import type { ProcessOptions } from "./pods/options.ts";
import type { WorkloadOptions } from "./pods/workload-options.ts";
import type { RuntimePlugin } from "./pods/runtime-plugin.ts";
import { requirePackage } from "./require-package.ts";

const usualKubeletDirectory = "/var/lib/kubelet";

/** Runs this node's pods. A host that has this service also runs the scheduler and controllers on one master. */
export function workloads(options: WorkloadOptions = {}): NodeService<PodHostNeeds> {
  refuseUnknown("workloads", options, [
    "runtimes",
    "volumes",
    "devices",
    "network",
    "addresses",
    "diskReserveBytes",
    "memoryReserveBytes",
    "metricsListen",
  ]);
  const { metricsListen = "auto" } = options;
  if (metricsListen !== "auto" && metricsListen !== "off" && parseAddress(metricsListen) === undefined)
    throw new InvalidValueError("workloads.metricsListen", metricsListen, "auto, off or host:port");
  checkAddressOptions(options.addresses ?? {});
  const needsNetwork = options.addresses !== undefined || options.runtimes?.some((one) => one.needsNetwork);
  const network = options.network ?? (needsNetwork ? {} : undefined);
  if (network !== undefined) {
    refuseUnknown("workloads.network", network, ["mode", "range", "cniConfigDir", "resolvConf"]);
    requireOneOf("workloads.network.mode", network.mode, ["auto", "direct", "vxlan", "wireguard", "off", undefined]);
    requirePackage("@revoada/pod-network", "the pod network");
  }
  return {
    name: "workloads",
    create: async () => (await import("./pods/workload-service.ts")).workloadService({ ...options, network }),
  };
}

/** Runs containers that have no image as processes. Anyone who may create pods can then start programs on this machine. */
export function processes(options: ProcessOptions = {}): RuntimePlugin {
  refuseUnknown("processes", options, ["ownUser", "ids"]);
  requireBooleans("processes", options, ["ownUser"]);
  const load = () => import("./pods/process-runtime.ts");
  return {
    name: "process",
    open: async (context) => (await load()).openProcesses(options, context),
    remove: async (directory, graceMs) => (await load()).stopProcesses(directory, graceMs),
  };
}

/**
 * Runs images through the CRI runtime at `socket`. The default, `auto`, takes the machine's runtime if no other orchestrator uses it; `off` only
 * removes the containers of earlier starts. `logs`, by default `/var/log`, gets kubelet's `pods` and `containers`; `private` keeps logs in the data
 * directory. Needs `@revoada/runtime-cri` and `@revoada/pod-network`.
 */
export function containers(
  options: { readonly socket?: string | undefined; readonly logs?: string | undefined } = {},
): RuntimePlugin {
  refuseUnknown("containers", options, ["socket", "logs"]);
  const { socket = "auto", logs = "/var/log" } = options;
  if (!/^(private$|\/)/.test(logs)) throw new InvalidValueError("containers.logs", logs, "private or an absolute path");
  requirePackage("@revoada/runtime-cri", "containers()");
  const load = () => import("./pods/container-runtime.ts");
  return {
    name: "cri",
    needsNetwork: true,
    open: async (context) => (await load()).openContainers(socket, logs === "private" ? undefined : logs, context),
    remove: async (directory, graceMs) => (await load()).removeContainers(directory, graceMs),
  };
}

/**
 * Mounts the volumes of CSI drivers. `kubeletDirectory` is where drivers register and mount; the default, `/var/lib/kubelet`, is left alone
 * until a pod uses it or a CSI volume. Needs `@revoada/csi`.
 */
export function csi(options: { readonly kubeletDirectory?: string | undefined } = {}): VolumePlugin {
  refuseUnknown("csi", options, ["kubeletDirectory"]);
  requirePackage("@revoada/csi", "csi()");
  const root = resolve(options.kubeletDirectory ?? usualKubeletDirectory);
  return {
    kind: "csi",
    isEager: options.kubeletDirectory !== undefined,
    driverDirectory: root,
    open: async (context) => (await import("@revoada/csi")).csiMounter({ ...context, root }),
    remove: async (directory) => (await import("@revoada/csi/internal")).removeCsiMounts(directory),
  };
}

/**
 * Hands the devices of Kubernetes' device plugins to pods. They register in `kubeletDirectory`. A node that runs no images leaves the default,
 * `/var/lib/kubelet`, alone until a pod looks for its sockets. Needs `@revoada/devices`.
 */
export function devicePlugins(options: { readonly kubeletDirectory?: string | undefined } = {}): DeviceSource {
  refuseUnknown("devicePlugins", options, ["kubeletDirectory"]);
  requirePackage("@revoada/devices", "devicePlugins()");
  const root = resolve(options.kubeletDirectory ?? usualKubeletDirectory);
  const sockets = [join(root, "device-plugins"), join(root, "pod-resources")];
  return {
    isEager: options.kubeletDirectory !== undefined,
    // With the usual one, a plugin that looks in the wrong place is told so.
    driverDirectories: [...sockets, join(usualKubeletDirectory, "device-plugins")],
    open: async (context) => (await import("@revoada/devices")).deviceAllocator({ ...context, root }),
    remove: async (directory) => (await import("@revoada/devices/internal")).removeDeviceSockets(directory),
  };
}

/** Mounts `nfs` volumes and PersistentVolumes. Needs root and the machine's `mount.nfs`. */
export function nfs(): VolumePlugin {
  const load = () => import("./volumes/nfs.ts");
  return {
    kind: "nfs",
    open: async (context) => (await load()).nfsMounter(context),
    remove: async (directory) => (await load()).removeNfsMounts(directory),
  };
}
