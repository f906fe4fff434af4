import { existsSync } from "node:fs";
import type { ValueBlobs } from "@revoada/content-p2p/large-values";
import { contentProtocol, FabricError, type Control } from "@revoada/fabric";
import type { ContentService } from "./content-service.ts";
import type { ContentServiceOptions } from "./options.ts";

/** The node's blobs, images and registry. They are loaded at start only if configured or stored, and otherwise on first use. */
export class NodeContent implements AsyncDisposable {
  readonly #options = Promise.withResolvers<ContentServiceOptions>();
  #service: Promise<ContentService> | undefined;
  #unregister: (() => void) | undefined;
  #isStopped = false;

  /** The store for large catalog values. */
  readonly values = async (): Promise<ValueBlobs> => (await this.#load()).content.values;

  start(options: ContentServiceOptions): void {
    this.#options.resolve(options);
    this.#unregister = options.transport.handle(contentProtocol, {
      onRequest: async (payload, context) => (await this.#load()).handler.onRequest(payload, context),
      onStream: async (stream, context) => (await this.#load()).handler.onStream(stream, context),
    });
    if ((options.config.registry ?? []).length === 0 && !existsSync(options.directory)) return;
    this.#load().catch((error: unknown) =>
      options.logger.error("failed to open the content store", { error: String(error) }),
    );
  }

  /** The URL of the registry on loopback, which needs no token for pulls. Listens on a port of its own if none is configured. */
  async registryUrl(): Promise<string> {
    return (await this.#load()).registries.loopbackUrl();
  }

  /** Registers the methods behind `revoada content` and `revoada image`. */
  registerControl(control: Control): void {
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
