import { existsSync } from "node:fs";
import { join } from "node:path";
import { valueBytes, withLargeValues, withLargeWrites } from "@revoada/content-p2p/large-values";
import { contentProtocol, FabricError, type Catalog, type Control } from "@revoada/fabric";
import type { Provided, ServiceContext, ServiceInstance } from "../../service.ts";
import type { ContentService } from "./content-service.ts";
import type { ContentOptions, ContentServiceOptions } from "./options.ts";

/** The node's blobs, images and registry. They are loaded at start only if configured or stored, and otherwise on first use. */
export class NodeContent implements ServiceInstance, AsyncDisposable {
  readonly provides: Provided;
  readonly #config: ContentOptions;
  readonly #options = Promise.withResolvers<ContentServiceOptions>();
  #service: Promise<ContentService> | undefined;
  #unregister: (() => void) | undefined;
  #isStopped = false;

  constructor(config: ContentOptions) {
    this.#config = config;
    const url = async (): Promise<string> => (await this.#load()).registries.loopbackUrl();
    const heldBlobs: Provided["heldBlobs"] = async () => (await this.#load()).content.held;
    this.provides = { registry: { addresses: config.registry ?? [], url }, heldBlobs };
  }

  /** Stores values above 1 MiB as blobs. */
  wrapCatalog<T extends Catalog>(catalog: T, which: "local" | "shared"): T {
    const wrap = which === "local" ? withLargeValues : withLargeWrites;
    return wrap(catalog, async () => (await this.#load()).content.values);
  }

  valueBytes(value: Uint8Array): number {
    return valueBytes(value);
  }

  start(context: ServiceContext): this {
    const options = { ...context, config: this.#config, directory: join(context.directory, "content") };
    this.#registerControl(context.control);
    this.#options.resolve(options);
    this.#unregister = options.transport.handle(contentProtocol, {
      onRequest: async (payload, call) => (await this.#load()).handler.onRequest(payload, call),
      onStream: async (stream, call) => (await this.#load()).handler.onStream(stream, call),
    });
    if ((options.config.registry ?? []).length === 0 && !existsSync(options.directory)) return this;
    this.#load().catch((error: unknown) =>
      options.logger.error("failed to open the content store", { error: String(error) }),
    );
    return this;
  }

  /** Registers the methods behind `revoada content` and `revoada image`. */
  #registerControl(control: Control): void {
    const load = (): Promise<ContentService> => this.#load();
    control.register("content.call", async (parameters, { signal }) => (await load()).control.call(parameters, signal));
    control.register("content.stream", async function* (parameters, { signal }) {
      yield* (await load()).control.stream(parameters, signal);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    this.#unregister?.();
    await (await this.#service?.catch(() => undefined))?.close();
  }

  async #load(): Promise<ContentService> {
    const options = await this.#options.promise;
    if (this.#isStopped) throw new FabricError("CONTENT_CLOSED", "the node is stopping");
    this.#service ??= import("./content-service.ts")
      .then(({ startContentService }) => startContentService(options))
      .catch((error: unknown) => {
        this.#service = undefined;
        throw error;
      });
    return this.#service;
  }
}
