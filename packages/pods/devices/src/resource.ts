import { type DeviceCount, isFabricError } from "@revoada/fabric";
import { keepWatching, type TaskContext } from "@revoada/utils";
import { DeviceError } from "./core/errors.ts";
import { type Device, isHealthy, type PluginOptions } from "./core/messages.ts";
import { PluginClient } from "./plugin-client.ts";

/** As in kubelet, the devices of a plugin that is gone stay in the capacity this long. */
const absenceMs = 300_000;

/** A plugin that answers, with its last list. */
export interface Plugin {
  readonly client: PluginClient;
  readonly options: PluginOptions;
  readonly devices: readonly Device[];
}

/** One extended resource, and the plugin that has last registered for it. */
export class Resource {
  readonly #name: string;
  readonly #context: TaskContext;
  readonly #onChange: () => void;
  #total: number;
  #plugin: Plugin | undefined;
  #following = new AbortController();
  #cancelExpiry: () => void = () => undefined;

  /** `total` is the count from before a restart. */
  constructor(name: string, total: number, context: TaskContext, onChange: () => void) {
    this.#name = name;
    this.#total = total;
    this.#context = { ...context, logger: context.logger.child({ resource: name }) };
    this.#onChange = onChange;
    this.#expireLater();
    context.signal.addEventListener("abort", () => this.#cancelExpiry());
  }

  get plugin(): Plugin | undefined {
    return this.#plugin;
  }

  get count(): DeviceCount {
    return { total: this.#total, healthy: this.#plugin?.devices.filter(isHealthy).length ?? 0 };
  }

  /** Replaces the plugin with the one at a socket. It may begin to listen only after it has registered. */
  follow(socket: string): void {
    this.#following.abort();
    this.#following = new AbortController();
    this.#onAbsent();
    const signal = AbortSignal.any([this.#context.signal, this.#following.signal]);
    void keepWatching("failed to reach a device plugin", { ...this.#context, signal }, () =>
      this.#watch(socket, signal),
    );
  }

  async #watch(socket: string, signal: AbortSignal): Promise<void> {
    using client = new PluginClient(this.#name, socket);
    try {
      const options = await client.options(signal);
      for await (const devices of client.watch(signal)) {
        signal.throwIfAborted();
        this.#onList({ client, options, devices: [...new Map(devices.map((one) => [one.id, one])).values()] });
      }
      throw new DeviceError("DEVICE_UNAVAILABLE", "it has ended its list of devices");
    } catch (error) {
      // A plugin that was uninstalled is no problem of the node.
      throw isFabricError(error, "DEVICE_PLUGIN_FAILED") ? new DeviceError("DEVICE_UNAVAILABLE", error.message) : error;
    } finally {
      if (!signal.aborted && this.#plugin !== undefined) this.#onAbsent();
    }
  }

  #onList(plugin: Plugin): void {
    const before = this.count;
    this.#cancelExpiry();
    this.#plugin = plugin;
    this.#total = plugin.devices.length;
    const { total, healthy } = this.count;
    // Some plugins repeat their list every few seconds.
    if (total === before.total && healthy === before.healthy) return;
    this.#context.logger.info("a device plugin has listed its devices", { total, healthy });
    this.#onChange();
  }

  #onAbsent(): void {
    this.#plugin = undefined;
    this.#expireLater();
    this.#onChange();
  }

  #expireLater(): void {
    this.#cancelExpiry();
    this.#cancelExpiry = this.#context.clock.schedule(absenceMs, () => {
      this.#following.abort();
      this.#total = 0;
      this.#onChange();
    });
  }
}
