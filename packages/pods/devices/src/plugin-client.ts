import { GrpcChannel } from "@revoada/utils/grpc";
import type { Candidates } from "./core/choice.ts";
import { DeviceError } from "./core/errors.ts";
import type { ContainerSetup, Device, PluginOptions } from "./core/messages.ts";
import { type Method, methodOf } from "./protocol.ts";

/** Kubelet's limit for `PreStartContainer`. */
const timeoutMs = 30_000;

interface ForContainers<Answer> {
  readonly containers: readonly Answer[];
}

/** The calls of one device plugin. They reject with `DEVICE_PLUGIN_FAILED`. */
export class PluginClient implements Disposable {
  readonly #resource: string;
  readonly #channel: GrpcChannel;

  constructor(resource: string, socket: string) {
    this.#resource = resource;
    this.#channel = new GrpcChannel(socket);
  }

  options(signal: AbortSignal): Promise<PluginOptions> {
    return this.#call("GetDevicePluginOptions", {}, signal);
  }

  /** Yields all devices, at once and after each change. */
  async *watch(signal: AbortSignal): AsyncGenerator<readonly Device[]> {
    for await (const message of this.#channel.stream({ ...methodOf("ListAndWatch"), signal }, {}))
      yield (message as { readonly devices: readonly Device[] }).devices;
  }

  async preferred(candidates: Candidates, count: number, signal: AbortSignal): Promise<readonly string[]> {
    const request = { containers: [{ ...candidates, count }] };
    const answer = await this.#call<ForContainers<{ ids: string[] }>>("GetPreferredAllocation", request, signal);
    return answer.containers[0]?.ids ?? [];
  }

  async allocate(ids: readonly string[], signal: AbortSignal): Promise<ContainerSetup> {
    const answer = await this.#call<ForContainers<ContainerSetup>>("Allocate", { containers: [{ ids }] }, signal);
    const [setup] = answer.containers;
    if (setup === undefined) throw this.#failure("Allocate", "it answered for no container");
    return setup;
  }

  async preStart(ids: readonly string[], signal: AbortSignal): Promise<void> {
    await this.#call("PreStartContainer", { ids }, signal);
  }

  [Symbol.dispose](): void {
    this.#channel[Symbol.dispose]();
  }

  async #call<Answer>(method: Method, request: object, signal: AbortSignal): Promise<Answer> {
    const { message, value } = await this.#channel
      .call({ ...methodOf(method), signal, timeoutMs }, request)
      .catch((error: Error) => {
        throw this.#failure(method, error.message);
      });
    if (value === undefined) throw this.#failure(method, message);
    return value as Answer;
  }

  #failure(method: Method, reason: string): DeviceError {
    return new DeviceError("DEVICE_PLUGIN_FAILED", `the plugin of ${this.#resource} failed in ${method}: ${reason}`);
  }
}
