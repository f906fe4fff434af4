import { existsSync } from "node:fs";
import { join } from "node:path";
import { backupContentKey } from "@revoada/backup/internal/service";
import { valueBytes, withLargeWrites } from "@revoada/content-p2p/internal";
import { withLargeValues } from "@revoada/content-p2p/large-values";
import {
  type Catalog,
  FabricError,
  type ServiceInstance,
  type ServiceMethod,
  type ServiceOffer,
} from "@revoada/fabric";
import { contentProtocol } from "@revoada/fabric/internal";
import type { CoreContext } from "@revoada/host/internal/service";
import { registryKey } from "@revoada/pod-host/internal/keys";
import { ignore } from "@revoada/utils";
import type { ContentService } from "./content-service.ts";
import { contentCall, contentStream } from "./methods.ts";
import type { ContentOptions, ContentServiceOptions } from "./options.ts";

/** The methods behind `revoada content` and `revoada image`. */
function methodsOf(load: () => Promise<ContentService>): readonly ServiceMethod<CoreContext>[] {
  return [
    contentCall.handle(async (order, { signal }) => (await load()).control.call(order, signal)),
    contentStream.handle(async function* (order, { signal }) {
      yield* (await load()).control.stream(order, signal);
    }),
  ];
}

/** The node's blobs, images and registry. They are loaded at start only if configured or stored, and otherwise on first use. */
export class NodeContent implements ServiceInstance<CoreContext>, AsyncDisposable {
  readonly offers: readonly ServiceOffer[];
  readonly methods: readonly ServiceMethod<CoreContext>[] = methodsOf(() => this.#load());
  readonly #config: ContentOptions;
  readonly #options = Promise.withResolvers<ContentServiceOptions>();
  #service: Promise<ContentService> | undefined;
  #unregister: (() => void) | undefined;
  #isStopped = false;

  constructor(config: ContentOptions) {
    this.#config = config;
    const url = async (): Promise<string> => (await this.#load()).registries.loopbackUrl();
    this.offers = [
      registryKey.offer({ addresses: config.registry ?? [], url }),
      backupContentKey.offer(async () => (await this.#load()).content.held),
    ];
  }

  /** Stores values above 1 MiB as blobs. */
  wrapCatalog<T extends Catalog>(catalog: T, which: "local" | "shared"): T {
    const wrap = which === "local" ? withLargeValues : withLargeWrites;
    return wrap(catalog, async () => (await this.#load()).content.values);
  }

  valueBytes(value: Uint8Array): number {
    return valueBytes(value);
  }

  start(context: CoreContext): this {
    const options = { ...context, config: this.#config, directory: join(context.directory, "content") };
    this.#options.resolve(options);
    this.#unregister = options.transport.handle(contentProtocol, {
      onRequest: async (payload, call) => (await this.#load()).handler.onRequest(payload, call),
      onStream: async (stream, call) => (await this.#load()).handler.onStream(stream, call),
    });
    if ((options.config.registry ?? []).length === 0 && !existsSync(options.directory)) return this;
    this.#load().catch((error: unknown) => options.logger.error("failed to open the content store", { error }));
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    this.#unregister?.();
    await (await this.#service?.catch(ignore("the failure to open was logged")))?.close();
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
