import { join } from "node:path";
import {
  apiVersion,
  type ContainerSetup,
  type Handlers,
  methodOf,
  pluginDirectoryOf,
  registrationSocketOf,
  serveGrpc,
} from "@revoada/devices/internal/testing";
import { Notifier } from "@revoada/utils";
import { GrpcChannel } from "@revoada/utils/grpc";

/** Options of {@link TestPlugin}. */
export interface TestPluginOptions {
  readonly resource: string;
  readonly ids: readonly string[];
  /** The answer to `Allocate`. May throw. */
  readonly setup: (ids: readonly string[]) => Partial<ContainerSetup>;
  /** The answer to `GetPreferredAllocation`, which is offered only with this. */
  readonly preferred?: readonly string[];
  readonly preStartRequired?: boolean;
}

interface Ids {
  readonly ids: readonly string[];
}

/** A device plugin. It can be started again after it was stopped, or after the node has deleted its socket. */
export class TestPlugin implements AsyncDisposable {
  /** Such as `Allocate a,b`. */
  readonly calls: string[] = [];
  readonly #options: TestPluginOptions;
  readonly #unhealthy = new Set<string>();
  readonly #changed = new Notifier();
  #server: AsyncDisposable | undefined;

  constructor(options: TestPluginOptions) {
    this.#options = options;
  }

  /** Listens in a kubelet directory and registers. `overrides` are fields of the registration. Rejects with the node's message if it refuses. */
  async start(root: string, overrides: object = {}): Promise<void> {
    const { resource: resourceName } = this.#options;
    const endpoint = `${resourceName.split("/").at(-1)}.sock`;
    await this.stop();
    this.#server = await serveGrpc(join(pluginDirectoryOf(root), endpoint), this.#handlers());
    const socket = registrationSocketOf(root);
    using channel = new GrpcChannel(socket);
    // As older versions of gRPC for Go do.
    const call = { ...methodOf("Register"), metadata: { ":authority": socket } };
    const { status, message } = await channel.call(call, { version: apiVersion, endpoint, resourceName, ...overrides });
    if (status !== 0) throw new Error(message);
  }

  async stop(): Promise<void> {
    await this.#server?.[Symbol.asyncDispose]();
    this.#server = undefined;
  }

  setHealthy(id: string, isHealthy: boolean): void {
    if (isHealthy) this.#unhealthy.delete(id);
    else this.#unhealthy.add(id);
    this.#changed.notify();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async *#lists(signal: AbortSignal): AsyncGenerator<object> {
    const healthOf = (id: string): string => (this.#unhealthy.has(id) ? "Unhealthy" : "Healthy");
    while (!signal.aborted) {
      const changed = this.#changed.next(signal);
      yield { devices: this.#options.ids.map((id) => ({ id, health: healthOf(id) })) };
      await changed;
    }
  }

  #handlers(): Handlers {
    const { setup, preferred, preStartRequired } = this.#options;
    return {
      GetDevicePluginOptions: () => ({ preStartRequired, hasPreferredAllocation: preferred !== undefined }),
      ListAndWatch: (_: object, signal) => this.#lists(signal),
      GetPreferredAllocation: () => ({ containers: [{ ids: preferred }] }),
      Allocate: ({ containers }: { readonly containers: readonly Ids[] }) => {
        for (const { ids } of containers) this.calls.push(`Allocate ${ids.join()}`);
        return { containers: containers.map(({ ids }) => setup(ids)) };
      },
      PreStartContainer: ({ ids }: Ids) => {
        this.calls.push(`PreStartContainer ${ids.join()}`);
        return {};
      },
    };
  }
}
