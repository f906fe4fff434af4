import { realpath } from "node:fs/promises";
import { join } from "node:path";
import type { DeviceAllocator, DeviceContext, DeviceCount, DeviceGrant, DeviceRequest } from "@revoada/fabric";
import { ignore, KeyedMutex, messageOf, retry, type TaskContext } from "@revoada/utils";
import { isWithin } from "@revoada/utils/runtime";
import { type Allocation, candidatesFor, choose, isHeldBy } from "./core/choice.ts";
import { DeviceError } from "./core/errors.ts";
import { grantOf } from "./core/grant.ts";
import { type ContainerSetup, isHealthy, type Registration } from "./core/messages.ts";
import { registrationFault } from "./core/registration.ts";
import { pluginDirectoryOf, serveSockets } from "./kubelet-sockets.ts";
import { Ledger } from "./ledger.ts";
import { podResourceHandlers } from "./pod-resources.ts";
import { type Plugin, Resource } from "./resource.ts";

/** Each is a field of the Node, and none is ever forgotten. */
const maxResources = 1_024;
/** Plugins have this path compiled in, and their charts mount it from the host. */
const usualPluginDirectory = pluginDirectoryOf("/var/lib/kubelet");

/** Options of {@link deviceAllocator}. */
export interface DeviceAllocatorOptions extends DeviceContext {
  /** The absolute path of kubelet's directory. The charts of plugins expect `/var/lib/kubelet`. */
  readonly root: string;
}

/** Registers the device plugins of a node and allocates their devices. Continues with the allocations that are recorded in `directory`. */
export async function deviceAllocator(options: DeviceAllocatorOptions): Promise<DeviceAllocator> {
  const allocator = new PluginAllocator(options, await Ledger.open(options.directory));
  // Most nodes never get a plugin. The pod of one tries again, and shows the reason.
  await allocator.serve().catch((error: unknown) => options.logger.info(messageOf(error)));
  return allocator;
}

/** What one container wants of one resource. */
interface Want {
  readonly request: DeviceRequest;
  readonly resource: string;
  readonly count: number;
  readonly signal: AbortSignal;
}

class PluginAllocator implements DeviceAllocator {
  readonly #options: DeviceAllocatorOptions;
  readonly #stop = new AbortController();
  readonly #context: TaskContext;
  readonly #ledger: Ledger;
  readonly #resources = new Map<string, Resource>();
  /** By resource, so that a plugin that hangs holds up no other. */
  readonly #mutex = new KeyedMutex();
  #servers: readonly AsyncDisposable[] | undefined;

  constructor(options: DeviceAllocatorOptions, ledger: Ledger) {
    this.#options = options;
    this.#context = { clock: options.clock, logger: options.logger, signal: this.#stop.signal };
    this.#ledger = ledger;
    for (const [name, total] of Object.entries(ledger.content.totals)) this.#add(name, total);
  }

  serve(): Promise<void> {
    const registration = { Register: (request: Registration) => this.#register(request) };
    const podResources = podResourceHandlers({
      pods: this.#options.pods,
      allocations: () => this.#ledger.content.allocations,
      devices: () => new Map([...this.#resources].map(([name, { plugin }]) => [name, plugin?.devices ?? []])),
    });
    return this.#mutex.run("sockets", async () => {
      this.#stop.signal.throwIfAborted();
      this.#servers ??= await serveSockets(this.#options, { registration, podResources });
    });
  }

  async prepareHostPath(path: string): Promise<void> {
    const own = pluginDirectoryOf(this.#options.root);
    const isUsual = isWithin(path, usualPluginDirectory);
    await this.serve().catch((error: unknown) => {
      // Other pods, such as those that collect metrics, only read.
      if (isUsual || isWithin(path, own)) throw error;
    });
    if (
      !isUsual ||
      (await realpath(usualPluginDirectory).catch(ignore("the error below is thrown"))) === (await realpath(own))
    )
      return;
    throw new DeviceError(
      "DEVICE_DIRECTORY_UNUSABLE",
      `device plugins register in ${own} on this node: use that as the hostPath instead of ${usualPluginDirectory}`,
    );
  }

  resources(): Readonly<Record<string, DeviceCount>> {
    return Object.fromEntries([...this.#resources].map(([name, { count }]) => [name, count]));
  }

  async allocate(request: DeviceRequest, options: { readonly signal: AbortSignal }): Promise<DeviceGrant> {
    const signal = AbortSignal.any([options.signal, this.#stop.signal]);
    const setups: ContainerSetup[] = [];
    for (const [resource, count] of Object.entries(request.counts))
      if (this.#resources.has(resource))
        setups.push(await this.#mutex.run(resource, () => this.#prepare({ request, resource, count, signal })));
    return grantOf(setups);
  }

  pods(): readonly string[] {
    return [...new Set(this.#ledger.content.allocations.map(({ podUid }) => podUid))];
  }

  release(podUid: string): Promise<void> {
    return this.#ledger.update(({ allocations }) => ({
      allocations: allocations.filter((one) => one.podUid !== podUid),
    }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#mutex.idle();
    for (const server of this.#servers ?? []) await server[Symbol.asyncDispose]();
    await this.#ledger.idle();
  }

  #register(registration: Registration): object {
    const { resourceName: name, endpoint } = registration;
    const isFull = this.#resources.size >= maxResources && !this.#resources.has(name);
    const fault = isFull ? `the node has ${maxResources} resources already` : registrationFault(registration);
    if (fault !== undefined) {
      this.#options.logger.warn("refused a device plugin", { reason: fault });
      throw new DeviceError("DEVICE_INVALID", fault);
    }
    const resource = this.#resources.get(name) ?? this.#add(name, 0);
    resource.follow(join(pluginDirectoryOf(this.#options.root), endpoint));
    return {};
  }

  #add(name: string, total: number): Resource {
    const resource = new Resource(name, total, this.#context, () => this.#onChange());
    this.#resources.set(name, resource);
    return resource;
  }

  #onChange(): void {
    const totals = (): Record<string, number> =>
      Object.fromEntries([...this.#resources].map(([name, { count }]) => [name, count.total]));
    void retry("failed to record the node's devices", this.#context, () =>
      this.#ledger.update(() => ({ totals: totals() })),
    );
    this.#options.onChange();
  }

  async #prepare(want: Want): Promise<ContainerSetup> {
    const { request, resource, signal } = want;
    const plugin = this.#resources.get(resource)?.plugin;
    const known = this.#allocationsOf(resource).find((one) => isHeldBy(one, request));
    const current = known?.bootId === this.#options.bootId ? known : undefined;
    if (plugin === undefined) {
      // A container can restart while its plugin does.
      if (current?.needsPreStart === false) return current.setup;
      throw new DeviceError("DEVICE_UNAVAILABLE", `waiting for the device plugin of ${resource} to register`);
    }
    const ids = await this.#choose(want, plugin);
    // Some plugins keep state, and expect one `Allocate` for a container, as kubelet calls it.
    const isUnchanged = current !== undefined && current.ids.join("\0") === ids.join("\0");
    const setup = isUnchanged ? current.setup : await this.#assign(want, plugin, ids);
    if (plugin.options.preStartRequired) await plugin.client.preStart(ids, signal);
    return setup;
  }

  async #choose({ request, resource, count, signal }: Want, plugin: Plugin): Promise<readonly string[]> {
    const healthy = plugin.devices.filter(isHealthy).map(({ id }) => id);
    const candidates = candidatesFor(request, count, healthy, this.#allocationsOf(resource));
    if (candidates.free.length < count) {
      const state = `the node has ${plugin.devices.length}, of which ${healthy.length} healthy and ${candidates.free.length} free`;
      throw new DeviceError("DEVICE_UNAVAILABLE", `waiting for ${count} of ${resource}: ${state}`);
    }
    const asksPlugin = plugin.options.hasPreferredAllocation && candidates.required.length < count;
    return choose(candidates, asksPlugin ? await plugin.client.preferred(candidates, count, signal) : [], count);
  }

  async #assign({ request, resource, signal }: Want, plugin: Plugin, ids: readonly string[]): Promise<ContainerSetup> {
    const { podUid, container } = request;
    const { bootId } = this.#options;
    const setup = await plugin.client.allocate(ids, signal);
    const next = { podUid, container, resource, ids, bootId, setup, needsPreStart: plugin.options.preStartRequired };
    await this.#ledger.update(({ allocations }) => ({
      allocations: [...allocations.filter((one) => one.resource !== resource || !isHeldBy(one, request)), next],
    }));
    return setup;
  }

  #allocationsOf(resource: string): readonly Allocation[] {
    return this.#ledger.content.allocations.filter((one) => one.resource === resource);
  }
}
