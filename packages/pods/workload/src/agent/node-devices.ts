import { existsSync } from "node:fs";
import { mkdir, realpath } from "node:fs/promises";
import { join } from "node:path";
import type { DeviceAllocator, DeviceCount, DeviceGrant, DevicePod, DeviceSource, PodRuntime } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { isWithin, removeTree } from "@revoada/utils/runtime";
import { deviceRequestOf } from "../core/agent/device-request.ts";
import { isSidecar } from "../core/agent/pod-plan.ts";
import { retry, type TaskContext } from "../helpers/retry.ts";
import type { Container } from "../types/container.ts";
import type { Pod } from "../types/pod.ts";

interface NodeDevicesOptions extends TaskContext {
  readonly source: DeviceSource | undefined;
  /** The agent's directory. */
  readonly directory: string;
  readonly bootId: string;
  readonly runtimes: readonly PodRuntime[];
  /** The pods that may still start a program. */
  readonly activePods: () => readonly Pod[];
  /** Resolves once `activePods` has all pods of this node. */
  readonly listed: Promise<void>;
  /** Called when the result of `resources` has changed. */
  readonly onChange: () => void;
}

const directoryOf = (agent: string): string => join(agent, "devices");

/** Undoes what `source` has created for the stopped agent of `directory`, whose programs have ended. */
export async function removeDevices(directory: string, source: DeviceSource | undefined): Promise<void> {
  const own = directoryOf(directory);
  if (source === undefined || !existsSync(own)) return;
  await source.remove(await realpath(own));
  await removeTree(own);
}

function devicePodOf({ metadata: { uid = "", namespace = "default", name }, spec }: Pod): DevicePod {
  const containers = [...(spec.initContainers ?? []).filter(isSidecar), ...spec.containers];
  return { uid, namespace, name, containers: containers.map((one) => one.name) };
}

/** The device source of a node. Opens it when it is needed, and takes devices back from pods that have ended. */
export class NodeDevices implements AsyncDisposable {
  readonly #options: NodeDevicesOptions;
  #isUsed: boolean;
  #isListed = false;
  #opened: Promise<DeviceAllocator> | undefined;

  constructor(options: NodeDevicesOptions) {
    const { source, directory, runtimes } = options;
    this.#options = options;
    this.#isUsed =
      source?.isEager === true ||
      runtimes.some(({ manifest }) => manifest.images) ||
      existsSync(directoryOf(directory));
    void options.listed.then(() => (this.#isListed = true));
    void retry("failed to open the node's devices", options, async () => this.#open());
  }

  /** Undefined if the source fails to open. */
  async resources(): Promise<Readonly<Record<string, DeviceCount>> | undefined> {
    try {
      return (await this.#open())?.resources() ?? {};
    } catch {
      return undefined;
    }
  }

  /** Rejects if a pod looks for the source where it is not. */
  async prepareHostPaths({ spec }: Pod): Promise<void> {
    const directories = this.#options.source?.driverDirectories ?? [];
    for (const { hostPath } of spec.volumes ?? []) {
      if (hostPath === undefined || !directories.some((one) => isWithin(hostPath.path, one))) continue;
      this.#isUsed = true;
      await (await this.#open())?.prepareHostPath(hostPath.path);
    }
  }

  /** Undefined for a container that needs no device. */
  async allocate(pod: Pod, container: Container, signal: AbortSignal): Promise<DeviceGrant | undefined> {
    const request = deviceRequestOf(pod, container);
    const allocator = request && (await this.#open());
    if (request === undefined || allocator === undefined) return undefined;
    await this.#reclaim(allocator);
    return allocator.allocate(request, { signal });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const allocator = await this.#opened?.catch(ignore("the failure to open was logged"));
    await allocator?.[Symbol.asyncDispose]();
  }

  /** Runs before each allocation, and so also finds the pods that were deleted while the node was down. */
  async #reclaim(allocator: DeviceAllocator): Promise<void> {
    const { activePods, runtimes } = this.#options;
    const ended = (): readonly string[] => {
      const active = new Set(activePods().map(({ metadata }) => metadata.uid));
      return allocator.pods().filter((uid) => !active.has(uid));
    };
    const candidates = this.#isListed ? ended() : [];
    if (candidates.length === 0) return;
    const held = (await Promise.all(runtimes.map((runtime) => runtime.pods()))).flat();
    const running = held.filter(({ runs }) => runs.some(({ state }) => state !== "exited")).map(({ pod }) => pod.id);
    for (const uid of ended()) if (candidates.includes(uid) && !running.includes(uid)) await allocator.release(uid);
  }

  #open(): Promise<DeviceAllocator> | undefined {
    const { source } = this.#options;
    if (source === undefined || !this.#isUsed) return undefined;
    return (this.#opened ??= this.#openSource(source).catch((error: unknown) => {
      this.#opened = undefined;
      throw error;
    }));
  }

  async #openSource(source: DeviceSource): Promise<DeviceAllocator> {
    const { bootId, clock, logger, signal, activePods, onChange } = this.#options;
    const directory = directoryOf(this.#options.directory);
    await mkdir(directory, { recursive: true, mode: 0o700 });
    signal.throwIfAborted();
    const pods = (): readonly DevicePod[] => activePods().map(devicePodOf);
    return source.open({ directory: await realpath(directory), bootId, clock, logger, pods, onChange });
  }
}
