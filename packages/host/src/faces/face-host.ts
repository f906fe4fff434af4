import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import {
  isFabricError,
  privateCatalog,
  type FaceEndpoint,
  type FacePlugin,
  type ObjectCatalog,
  type PrivateCatalog,
  type ServedFace,
  type ServedFaceContext,
  type StartedFace,
} from "@revoada/fabric";

/** The back-off of failed starts. */
const [firstRetryMs, maxRetryMs] = [500, 30_000];
const startWaitMs = 10_000;

/** A face's entry in `revoada status`. */
export interface FaceReport {
  readonly package: string;
  readonly name?: string;
  readonly api?: string;
  readonly state: "starting" | "serving" | "loaded" | "failed";
  readonly endpoints: readonly string[];
  /** The cause of the last failed start. */
  readonly error?: string;
}

/** The part of the context that all faces share. */
export type FaceHostOptions = Omit<ServedFaceContext, "keys" | "node"> & {
  readonly node: Omit<ServedFaceContext["node"], "directory">;
  readonly catalog: PrivateCatalog;
  /** Faces keep files in directories below this one. */
  readonly directory: string;
  /** Called with the first endpoint of a face that is served now. */
  readonly onServing: (face: string, endpoint: string) => void;
};

/** Serves the configured faces. A failed start is reported in the status and retried; it never stops the node. */
export class FaceHost implements AsyncDisposable {
  readonly #faces: readonly HostedFace[];

  private constructor(faces: readonly HostedFace[]) {
    this.#faces = faces;
  }

  /** Plugins that neither serve nor name a package have no entry in the status. */
  static start(plugins: readonly FacePlugin[], options: FaceHostOptions): FaceHost {
    const listed = plugins.filter((plugin) => (plugin.serve ?? plugin.package) !== undefined);
    const faces = listed.map((plugin) => new HostedFace(plugin, options));
    for (const face of faces) face.start();
    return new FaceHost(faces);
  }

  reports(): readonly FaceReport[] {
    return this.#faces.map((face) => face.report());
  }

  /** The report of the face of a name, once its first start has succeeded or failed, or after ten seconds. Undefined if it is not configured. */
  async awaitStart(name: string): Promise<FaceReport | undefined> {
    return this.#faces.find((face) => face.plugin.name === name)?.awaitStart();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#faces.map((face) => face.stop()));
  }
}

class HostedFace {
  readonly plugin: FacePlugin;
  readonly #options: FaceHostOptions;
  readonly #abort = new AbortController();
  #face: ServedFace | undefined;
  #started: StartedFace | undefined;
  #error: string | undefined;
  #attempt: Promise<void> = Promise.resolve();
  #cancelRetry: () => void = () => undefined;

  constructor(plugin: FacePlugin, options: FaceHostOptions) {
    this.plugin = plugin;
    this.#options = options;
  }

  start(retryMs = firstRetryMs): void {
    this.#attempt = this.#serve().catch((error: unknown) => {
      if (this.#abort.signal.aborted) return;
      const message = error instanceof Error ? error.message : String(error);
      // Logs each cause once, so that a face waiting for a quorum does not flood the log.
      if (message !== this.#error)
        this.#options.logger.warn("failed to start face; retrying", {
          face: this.plugin.package ?? this.plugin.name,
          code: isFabricError(error) ? error.code : undefined,
          error: message,
        });
      this.#error = message;
      this.#cancelRetry = this.#options.clock.schedule(retryMs, () => this.start(Math.min(2 * retryMs, maxRetryMs)));
    });
  }

  async #serve(): Promise<void> {
    this.#face ??= await this.plugin.serve?.();
    if (this.#face === undefined) return;
    const { manifest } = this.#face;
    const { directory: root, catalog, node, logger, onServing, ...context } = this.#options;
    const directory = join(root, manifest.name);
    await mkdir(directory, { recursive: true, mode: 0o700 });
    const started = await this.#face.start({
      ...context,
      objects: this.#reportingRefusals(context.objects),
      node: { ...node, directory },
      keys: privateCatalog(catalog, `face.${manifest.name}`),
      logger: logger.child({ face: manifest.name }),
      signal: AbortSignal.any([context.signal, this.#abort.signal]),
    });
    if (this.#abort.signal.aborted) return started[Symbol.asyncDispose]();
    this.#started = started;
    this.#error = undefined;
    const [first] = started.endpoints;
    if (first !== undefined) onServing(manifest.name, show(first));
    logger.info("serving a face", { face: manifest.name, api: manifest.api, endpoints: started.endpoints.map(show) });
  }

  /** A face retries its first list for good. On a restricted node it would seem to be starting, with no reason. */
  #reportingRefusals(objects: ObjectCatalog): ObjectCatalog {
    return {
      revision: () => objects.revision(),
      get: (...call) => objects.get(...call),
      write: (...call) => objects.write(...call),
      watch: (...call) => objects.watch(...call),
      list: (...call) =>
        objects.list(...call).catch((error: unknown) => {
          if (isFabricError(error, "CLUSTER_NODE_RESTRICTED")) this.#error = error.message;
          throw error;
        }),
    };
  }

  report(): FaceReport {
    const { name } = this.plugin;
    return {
      package: this.plugin.package ?? name,
      name,
      ...(this.#face === undefined ? {} : { name: this.#face.manifest.name, api: this.#face.manifest.api }),
      state: this.#state(),
      endpoints: this.#started?.endpoints.map(show) ?? [],
      ...(this.#error === undefined ? {} : { error: this.#error }),
    };
  }

  async awaitStart(): Promise<FaceReport> {
    if (this.#state() === "starting") {
      const deadline = Promise.withResolvers<void>();
      const cancel = this.#options.clock.schedule(startWaitMs, deadline.resolve);
      await Promise.race([this.#attempt, deadline.promise]).finally(cancel);
    }
    return this.report();
  }

  #state(): FaceReport["state"] {
    if (this.#started !== undefined) return "serving";
    if (this.plugin.serve === undefined) return "loaded";
    return this.#error === undefined ? "starting" : "failed";
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    this.#cancelRetry();
    await this.#attempt;
    await this.#started?.[Symbol.asyncDispose]();
  }
}

function show(endpoint: FaceEndpoint): string {
  return endpoint.type === "tcp" ? endpoint.url : endpoint.path;
}
