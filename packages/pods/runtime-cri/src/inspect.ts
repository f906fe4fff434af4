import { dirname } from "node:path";
import { ownerLabel } from "./core/sandbox-config.ts";
import { CriClient } from "./cri/client.ts";

const timeoutMs = 10_000;

/** What a container runtime reports about itself. */
export interface RuntimeInfo {
  /** `containerd` or `cri-o`. */
  readonly name: string;
  readonly version: string;
  readonly cniConfigDirectory: string;
  /** Where it looks for CNI plugins; empty if it does not say. */
  readonly cniPluginDirectories?: readonly string[];
  /** Where it keeps the state of pods; empty if it does not say. */
  readonly stateDirectories?: readonly string[];
  /** Undefined if the runtime does not report it. */
  readonly cgroupDriver: "cgroupfs" | "systemd" | undefined;
  /** False if it would ignore the names of CDI devices. */
  readonly hasCdi?: boolean;
  /** True if another client, such as a kubelet, has pods in it. */
  readonly hasForeignPods: boolean;
}

/** Queries the runtime at a socket and changes nothing. Rejects with `RUNTIME_UNAVAILABLE`. */
export async function inspectRuntime(socket: string): Promise<RuntimeInfo> {
  using client = new CriClient(socket);
  const { runtimeName, runtimeVersion } = await client.call("Version", {}, { timeoutMs });
  const { info } = await client.call("Status", { verbose: true }, { timeoutMs });
  const { items } = await client.call("ListPodSandbox", {}, { timeoutMs });
  const { cni, containerd, enableCDI, containerdRootDir, stateDir } = JSON.parse(info["config"] ?? "{}") as {
    containerdRootDir?: string;
    stateDir?: string;
    enableCDI?: boolean | null;
    cni?: { confDir?: string; binDir?: string; binDirs?: string[] | null };
    containerd?: { defaultRuntimeName: string; runtimes: Record<string, { options?: { SystemdCgroup?: boolean } }> };
  };
  const usesSystemd = containerd?.runtimes[containerd.defaultRuntimeName]?.options?.SystemdCgroup === true;
  return {
    name: runtimeName,
    version: runtimeVersion,
    cniConfigDirectory: cni?.confDir ?? "/etc/cni/net.d",
    cniPluginDirectories: cni?.binDir ? [cni.binDir] : (cni?.binDirs ?? []),
    // `stateDir` is that of the CRI plugin, which exists only from the first pod on.
    stateDirectories: [containerdRootDir, stateDir && dirname(stateDir)].flatMap((path) => path || []),
    cgroupDriver: containerd === undefined ? undefined : usesSystemd ? "systemd" : "cgroupfs",
    // containerd has the setting since 1.7, and turns it on since 2.0.
    hasCdi: enableCDI ?? !(runtimeName === "containerd" && /^v?1\./.test(runtimeVersion)),
    hasForeignPods: items.some(({ labels }) => labels[ownerLabel] === undefined),
  };
}
