import { existsSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { PodRuntimeError } from "@revoada/fabric";
import type { RuntimeInfo } from "@revoada/runtime-cri";
import type { NodeConfig } from "../config/config.ts";

const wellKnownSockets = ["/run/containerd/containerd.sock", "/run/crio/crio.sock"];

type Settings = Pick<NodeConfig, "containers" | "podNetwork" | "cniConfigDir">;

/** A container runtime that answers. */
export interface FoundRuntime {
  readonly socket: string;
  readonly info: RuntimeInfo;
}

export function containerDirectory(dataDirectory: string): string {
  return join(dataDirectory, "pods", "containers");
}

export function networkDirectory(dataDirectory: string): string {
  return join(dataDirectory, "pods", "network");
}

/** A node in a network namespace of its own could not reach the pods of the machine's runtime. */
function controlsHostNetwork(): boolean {
  try {
    return process.getuid?.() === 0 && readlinkSync("/proc/1/ns/net") === readlinkSync("/proc/self/ns/net");
  } catch {
    return false;
  }
}

function existingSockets({ containers = "auto" }: Settings): readonly string[] {
  return containers === "auto" ? wellKnownSockets.filter((path) => existsSync(path)) : [containers];
}

/** Why a runtime that nobody named is left alone. */
async function whyInUse(info: RuntimeInfo, settings: Settings): Promise<string | undefined> {
  if (info.hasForeignPods) return "runs the pods of another orchestrator";
  if (settings.podNetwork === "off") return undefined;
  const { foreignCniConfigs } = await import("@revoada/pod-network");
  const [foreign] = await foreignCniConfigs(settings.cniConfigDir ?? info.cniConfigDirectory);
  return foreign === undefined ? undefined : `already has the network ${foreign}`;
}

/**
 * Finds the runtime that the node should use. Resolves with the reason if one is present but unusable, and with undefined if there is none.
 *
 * Rejects if the node has to wait, because the settings name the runtime or because it may still run pods of this node.
 */
export async function findRuntime(
  settings: Settings,
  node: { readonly directory: string; readonly isLoopbackOnly: boolean },
): Promise<FoundRuntime | { readonly skipped: string } | undefined> {
  const { containers = "auto" } = settings;
  if (containers === "off") return undefined;
  if (containers === "auto" && (node.isLoopbackOnly || !controlsHostNetwork())) return undefined;
  const isRequired = containers !== "auto" || existsSync(containerDirectory(node.directory));
  const reasons: string[] = [];
  for (const socket of existingSockets(settings)) {
    try {
      const info = await (await import("@revoada/runtime-cri")).inspectRuntime(socket);
      const conflict = isRequired ? undefined : await whyInUse(info, settings);
      if (conflict === undefined) return { socket, info };
      reasons.push(`${info.name} ${conflict}; --containers ${socket} uses it anyway`);
    } catch (error) {
      reasons.push((error as Error).message);
    }
  }
  if (!isRequired) return reasons.length === 0 ? undefined : { skipped: reasons.join("; ") };
  const missing = "the container runtime that this node used is not running: start it, or pass --containers off";
  throw new PodRuntimeError("RUNTIME_UNAVAILABLE", reasons.join("; ") || missing);
}

/** Removes the containers and the pod network of a node whose agent has stopped. Touches nothing if the node never had them. */
export async function removeContainers(settings: Settings, dataDirectory: string, graceMs: number): Promise<void> {
  const [directory, network] = [containerDirectory(dataDirectory), networkDirectory(dataDirectory)];
  try {
    if (!existsSync(directory)) return;
    const found = await findRuntime(settings, { directory: dataDirectory, isLoopbackOnly: false });
    if (found === undefined || "skipped" in found) return;
    const { criRuntime } = await import("@revoada/runtime-cri");
    await using runtime = await criRuntime({ socket: found.socket, directory, address: "127.0.0.1" });
    await runtime.shutdown({ graceMs });
  } finally {
    if (existsSync(network)) await (await import("@revoada/pod-network")).removeKernelNetwork(network);
  }
}
