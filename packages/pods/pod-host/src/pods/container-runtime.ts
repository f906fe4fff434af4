import { existsSync, mkdirSync, readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PodRuntimeError } from "@revoada/fabric";
import type { CriRuntime } from "@revoada/runtime-cri";
import type { RuntimeInfo } from "@revoada/runtime-cri/internal";
import { isLoopback, shellWord, whenAborted } from "@revoada/utils";
import { registryKey } from "../keys.ts";
import { admitRegistry } from "./crio-registry.ts";
import { imageProtocol } from "./image-protocol.ts";
import type { PodNetworkOptions } from "./options.ts";
import type { RuntimeContext, RuntimeNetwork, RuntimePlugin } from "./runtime-plugin.ts";

const wellKnownSockets = ["/run/containerd/containerd.sock", "/run/crio/crio.sock"];

/** Whatever the runtime's settings are, these hold network namespaces, the state of runc and the results of CNI plugins. */
const fixedDirectories = ["/run", "/var/lib/cni"];

const removalGraceMs = 10_000;

/** A container runtime that answers. */
interface FoundRuntime {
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

/** Why a runtime that nobody named is left alone. */
async function whyInUse(info: RuntimeInfo, settings: PodNetworkOptions): Promise<string | undefined> {
  if (info.hasForeignPods) return "runs the pods of another orchestrator";
  if (settings.mode === "off") return undefined;
  const { foreignCniConfigs } = await import("@revoada/pod-network/internal");
  const [foreign] = await foreignCniConfigs(settings.cniConfigDir ?? info.cniConfigDirectory);
  return foreign === undefined ? undefined : `already has the network ${foreign}`;
}

async function inspect(socket: string): Promise<FoundRuntime> {
  return { socket, info: await (await import("@revoada/runtime-cri/internal")).inspectRuntime(socket) };
}

function socketFile(dataDirectory: string): string {
  return join(containerDirectory(dataDirectory), "socket-path");
}

/** Records the runtime that may have containers of this node from now on. */
function rememberSocket(dataDirectory: string, socket: string): void {
  if (previousSocket(dataDirectory) === socket) return;
  mkdirSync(containerDirectory(dataDirectory), { recursive: true, mode: 0o700 });
  writeFileSync(socketFile(dataDirectory), socket, { flush: true });
}

function previousSocket(dataDirectory: string): string | undefined {
  const path = socketFile(dataDirectory);
  return (existsSync(path) && readFileSync(path, "utf8")) || undefined;
}

/**
 * Finds the runtime that the node should use. Resolves with the reason if one is present but unusable, and with undefined if there is none.
 *
 * Rejects if the node has to wait, because the settings name the runtime or because it may still run pods of this node.
 */
async function findRuntime(
  containers: string,
  settings: PodNetworkOptions,
  node: { readonly directory: string; readonly isLoopbackOnly: boolean },
): Promise<FoundRuntime | { readonly skipped: string } | undefined> {
  if (containers !== "auto") return containers === "off" ? undefined : inspect(containers);
  const mayAdopt = !node.isLoopbackOnly && controlsHostNetwork();
  const previous = previousSocket(node.directory);
  if (previous !== undefined) {
    if (mayAdopt) return inspect(previous);
    throw new PodRuntimeError(
      "RUNTIME_UNAVAILABLE",
      `this node has run containers: pass --containers ${shellWord(previous)} to keep them, or --containers off to remove them`,
    );
  }
  if (!mayAdopt) return undefined;
  const reasons: string[] = [];
  for (const socket of wellKnownSockets.filter((path) => existsSync(path))) {
    try {
      const found = await inspect(socket);
      const conflict = await whyInUse(found.info, settings);
      if (conflict === undefined) return found;
      reasons.push(`${found.info.name} ${conflict}; --containers ${shellWord(socket)} uses it anyway`);
    } catch (error) {
      reasons.push((error as Error).message);
    }
  }
  return reasons.length === 0 ? undefined : { skipped: reasons.join("; ") };
}

/** Passes images to other nodes, until this one stops. */
function serveImages(context: RuntimeContext, runtime: CriRuntime): void {
  const withdraw = context.transport.handle(imageProtocol, {
    onStream: async (stream, { signal }) =>
      (await import("./peer-images.ts")).serveBlob(context, runtime, stream, signal),
  });
  whenAborted(context.signal, withdraw);
}

/** Opens the runtime at a socket, or the machine's own for `auto`. `off` removes the containers of earlier starts. */
export async function openContainers(
  socket: string,
  logRoot: string | undefined,
  context: RuntimeContext,
): ReturnType<RuntimePlugin["open"]> {
  const { node, directory, transport, address, witness, networkOptions, logger } = context;
  const registry = context.service(registryKey);
  const mirror = registry && (async (): Promise<string> => new URL(await registry.url()).host);
  if (socket === "off")
    await removeContainers(directory, removalGraceMs).catch((error: unknown) =>
      logger.warn("failed to remove the containers of this node", { error }),
    );
  const isLoopbackOnly = transport.listening().every(isLoopback) || node.addresses.every(isLoopback);
  const found = await findRuntime(socket, networkOptions, { directory, isLoopbackOnly });
  if (found === undefined || "skipped" in found) return found;
  rememberSocket(directory, found.socket);
  const { criRuntime } = await import("@revoada/runtime-cri");
  const { readResolvConf } = await import("@revoada/pod-network/internal");
  // Only the agent causes these calls, and it starts after the network.
  const network = (): RuntimeNetwork => context.network() as RuntimeNetwork;
  const runtime = await criRuntime({
    socket: found.socket,
    directory: containerDirectory(directory),
    // The runtime also asks while it opens, for the pods that use the node's name servers.
    dns: () => context.network()?.dns() ?? { clusterServers: [], node: readResolvConf(networkOptions.resolvConf) },
    networkReady: (pod) => network().assertReady(pod),
    sandboxReady: async (pod, isNew) => network().protect?.(pod, isNew),
    onHostPorts: () => context.network()?.refresh(),
    ...(mirror === undefined ? {} : { mirror }),
    peers: async (image) => (await import("./peer-images.ts")).peersWith(context, image),
    address,
    witness,
    logger,
    logRoot,
  });
  serveImages(context, runtime);
  const { name, version, cniConfigDirectory, stateDirectories = [] } = runtime.info;
  if (name === "cri-o")
    mirror?.().then(
      (location) => admitRegistry(location, logger),
      (error: unknown) => logger.warn("failed to serve the registry for CRI-O", { error }),
    );
  return {
    runtime,
    detail: `${name} ${version}`,
    problem: () => runtime.problem,
    directories: [
      ...fixedDirectories,
      ...stateDirectories,
      ...(runtime.storage === undefined ? [] : [runtime.storage.directory]),
      containerDirectory(directory),
    ],
    logDirectory: logRoot,
    containers: {
      version: `${name}://${version}`,
      cniDirectory: networkOptions.cniConfigDir ?? cniConfigDirectory,
      hostPorts: () => runtime.hostPorts(),
    },
  };
}

/** Removes the containers of a node whose agent is not running. Touches nothing if the node never had any. */
export async function removeContainers(dataDirectory: string, graceMs: number): Promise<void> {
  const socket = previousSocket(dataDirectory);
  if (socket === undefined) return;
  const { criRuntime } = await import("@revoada/runtime-cri");
  await using runtime = await criRuntime({
    socket,
    directory: containerDirectory(dataDirectory),
    address: "127.0.0.1",
  });
  await runtime.shutdown({ graceMs });
}

/** Call after {@link removeContainers}: the runtime needs the CNI configuration to tear sandboxes down. */
export async function removePodNetwork(dataDirectory: string): Promise<void> {
  const directory = networkDirectory(dataDirectory);
  if (existsSync(directory)) await (await import("@revoada/pod-network")).removeKernelNetwork(directory);
}
