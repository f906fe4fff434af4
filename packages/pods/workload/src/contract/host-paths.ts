/** What a pod's `hostPath` volumes are to it. Only the path tells, so whatever is not known to be on every machine counts as data. */
import type { PodSpec } from "../types/pod.ts";

/** A path of a machine that another machine would lack, or have with other content. */
export interface MachinePath {
  readonly path: string;
  readonly type: "data" | "device";
  /** False if all its mounts are read-only. */
  readonly isWritten: boolean;
}

/** What the kernel, the system's packages or the node itself put on every machine. */
const systemTrees: readonly string[] = [
  ...["/proc", "/sys", "/run", "/var/run", "/boot", "/bin", "/sbin", "/lib", "/lib64"],
  ...["/usr/bin", "/usr/sbin", "/usr/lib", "/usr/src", "/usr/share/zoneinfo", "/usr/share/fonts"],
  ...["/usr/share/ca-certificates", "/etc/ssl/certs", "/etc/ca-certificates", "/etc/pki", "/etc/cni", "/opt/cni"],
  ...["/var/log", "/var/lib/kubelet", "/var/lib/containerd", "/var/lib/docker/containers", "/tmp/.X11-unix"],
];
const systemPaths =
  /^\/(|dev|usr|tmp|etc|var\/lib\/docker|etc\/(localtime|timezone|os-release|machine-id|hostname|hosts|resolv\.conf|passwd|group))$/;
const commonDevices = /^\/dev\/(null|zero|u?random|shm(\/.*)?|fuse|net(\/tun)?|log|kmsg)$/;

function isWithin(path: string, directory: string): boolean {
  return path === directory || path.startsWith(`${directory}/`);
}

function typeOf(path: string, declared: string | undefined): MachinePath["type"] | undefined {
  if (declared === "Socket" || path.endsWith(".sock") || systemPaths.test(path) || commonDevices.test(path))
    return undefined;
  if (isWithin(path, "/dev") || declared === "CharDevice" || declared === "BlockDevice") return "device";
  // Desktops mount disks there.
  if (isWithin(path, "/run/media")) return "data";
  return systemTrees.some((tree) => isWithin(path, tree)) ? undefined : "data";
}

/** The data and devices that a pod takes from its machine. Leaves out sockets, and system files such as `/etc/localtime`. */
export function machinePathsOf(spec: Partial<PodSpec>): readonly MachinePath[] {
  const { volumes = [], containers = [], initContainers = [] } = spec;
  const mounts = [...initContainers, ...containers].flatMap(({ volumeMounts = [] }) => volumeMounts);
  return volumes.flatMap(({ name, hostPath }) => {
    if (hostPath === undefined) return [];
    const own = mounts.filter((mount) => mount.name === name);
    // The worker of a face mounts what its containers do not list.
    const uses: typeof own = own.length === 0 ? [{ name, mountPath: "" }] : own;
    const byPath = Map.groupBy(uses, ({ subPath = "" }) => {
      const root = hostPath.path.split("/").filter(Boolean);
      // A mount of `/` with a `subPath` is no view of the machine.
      const isSystem = typeOf(`/${root.join("/")}`, hostPath.type) === undefined;
      return `/${[...root, ...(isSystem ? subPath.split("/").filter(Boolean) : [])].join("/")}`;
    });
    return [...byPath].flatMap(([path, users]) => {
      const type = typeOf(path, hostPath.type);
      return type === undefined ? [] : { path, type, isWritten: users.some(({ readOnly }) => readOnly !== true) };
    });
  });
}
