import {
  type FaceEndpoint,
  type FaceNode,
  type FacePlugin,
  isFabricError,
  type LogFields,
  type PrivateCatalog,
  type ServedFaceManifest,
} from "@revoada/fabric";
import { isDefect, messageOf, sleep, waitAtMost } from "@revoada/utils";
import type { TaskRunner } from "../thread/task-runner.ts";
import type { TaskServices } from "../thread/task.ts";
import { FaceFailures, isCausedBy } from "./face-failures.ts";

/** The back-off after failures. It begins anew once a face has run for `stableMs`. */
const firstRetryMs = 500;
const maxRetryMs = 30_000;
const stableMs = 60_000;
/** Other nodes may join at any time, and the face should be served soon after. */
const maxFormingRetryMs = 4_000;
/** With these a start only waits for the cluster: for more nodes, for a leader, or for a master that has the keys. */
const waitingCodes = [
  "CATALOG_READ_ONLY",
  "RAFT_NO_QUORUM",
  "RAFT_LAGGING",
  "RAFT_NOT_LEADER",
  "RAFT_OUTCOME_UNKNOWN",
  "ACCESS_NOT_HELD",
];
const startWaitMs = 10_000;

/** A face's entry in `revoada status`. */
export interface FaceReport {
  readonly package: string;
  readonly name?: string;
  readonly api?: string;
  readonly state: "starting" | "serving" | "loaded" | "failed";
  readonly endpoints: readonly string[];
  /** Why it is not served. */
  readonly error?: string;
  /** What `health` says of a face that has failed, or was restarted a short time ago. */
  readonly problem?: string;
}

/** What all faces of a node share. */
export interface FaceHostOptions extends Omit<TaskServices, "onFace"> {
  /** Faces keep files in directories below its `directory`. */
  readonly node: FaceNode;
  readonly tasks: TaskRunner;
  /** Called with the first endpoint of a face that is served now. */
  readonly onServing: (face: string, endpoint: string) => void;
}

/** Serves the configured faces. One that fails is reported in the status and started again; it never stops the node. */
export class FaceHost implements AsyncDisposable {
  readonly #faces: readonly HostedFace[];

  private constructor(faces: readonly HostedFace[]) {
    this.#faces = faces;
  }

  /** Plugins that neither serve nor name a package have no entry in the status. */
  static start(plugins: readonly FacePlugin[], options: FaceHostOptions): FaceHost {
    const listed = plugins.filter((plugin) => (plugin.serve ?? plugin.package) !== undefined);
    return new FaceHost(listed.map((plugin) => new HostedFace(plugin, options)));
  }

  reports(): readonly FaceReport[] {
    return this.#faces.map((face) => face.report());
  }

  /** The report of the face of a name, once its start has succeeded or failed, or after ten seconds. One that waits for the cluster tries at once. Undefined if it is not configured. */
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
  /** The end of the present start, or of the next one. */
  #outcome = Promise.withResolvers<void>();
  /** Ends the pause before the next start. */
  #pause = new AbortController();
  readonly #life: Promise<void>;
  #manifest: ServedFaceManifest | undefined;
  /** Present while it is served. */
  #endpoints: readonly string[] | undefined;
  #lastPort: string | undefined;
  readonly #failures: FaceFailures;
  /** The message of the latest error since it was last served. */
  #error: string | undefined;
  /** Its last start was refused because the cluster is forming or has no leader, which is no failure of the face. */
  #awaitsCluster = false;

  constructor(plugin: FacePlugin, options: FaceHostOptions) {
    this.plugin = plugin;
    this.#options = options;
    this.#failures = new FaceFailures(options.clock);
    this.#life = this.#keepServing();
  }

  async #keepServing(): Promise<void> {
    const { node, tasks, onServing: _onServing, ...shared } = this.#options;
    const { clock, logger } = shared;
    const signal = AbortSignal.any([shared.signal, this.#abort.signal]);
    const isAudited = shared.auditLog !== undefined;
    let retryMs = firstRetryMs;
    while (!signal.aborted && this.plugin.serve !== undefined) {
      const startedMs = clock.monotonicMs();
      const services: TaskServices = {
        ...shared,
        signal,
        catalog: this.#reportingRefusals(shared.catalog),
        logger: logger.child({ face: this.plugin.name }),
        onFace: (manifest, endpoints) => this.#onFace(manifest, endpoints),
      };
      try {
        await tasks.run({ kind: "face", plugin: onPort(this.plugin, this.#lastPort), node, isAudited }, services);
      } catch (error) {
        if (!signal.aborted) this.#onFailure(error);
      }
      if (clock.monotonicMs() - startedMs > stableMs) retryMs = firstRetryMs;
      await sleep(retryMs, { clock, signal: AbortSignal.any([signal, this.#pause.signal]) });
      this.#pause = new AbortController();
      retryMs = Math.min(2 * retryMs, this.#awaitsCluster ? maxFormingRetryMs : maxRetryMs);
    }
    this.#outcome.resolve();
  }

  #onOutcome(): void {
    this.#outcome.resolve();
    this.#outcome = Promise.withResolvers();
  }

  #onFace(manifest: ServedFaceManifest, served: readonly FaceEndpoint[] | undefined): void {
    this.#manifest = manifest;
    if (served === undefined) return;
    const endpoints = served.map((endpoint) => (endpoint.type === "tcp" ? endpoint.url : endpoint.path));
    this.#endpoints = endpoints;
    this.#lastPort = URL.parse(served.find((endpoint) => endpoint.type === "tcp")?.url ?? "")?.port;
    this.#error = undefined;
    this.#failures.onServed();
    if (endpoints[0] !== undefined) this.#options.onServing(manifest.name, endpoints[0]);
    this.#options.logger.info("serving a face", { face: manifest.name, api: manifest.api, endpoints });
    this.#onOutcome();
  }

  #onFailure(error: unknown): void {
    const message = messageOf(error);
    this.#awaitsCluster = isFabricError(error, ...waitingCodes);
    if (!this.#awaitsCluster) this.#failures.onFailure(error);
    if (this.#endpoints !== undefined && isFabricError(error, "FACE_THREAD_FAILED"))
      this.#options.auditLog?.gap?.("face-thread-failed");
    // Logs each cause once, so that a face waiting for a quorum does not flood the log.
    if (message !== this.#error && !isFabricError(error, "FACE_THREAD_FAILED"))
      this.#options.logger.warn("failed to start face; retrying", {
        face: this.plugin.package ?? this.plugin.name,
        code: isFabricError(error) ? error.code : undefined,
        error,
        ...(!this.#awaitsCluster && traceOf(error)),
      });
    if (isCausedBy(error, "EADDRINUSE")) this.#lastPort = undefined;
    this.#endpoints = undefined;
    this.#error = message;
    this.#onOutcome();
  }

  /** A face retries its first list for good. On a restricted node it would seem to be starting, with no reason. */
  #reportingRefusals(catalog: PrivateCatalog): PrivateCatalog {
    return {
      revision: () => catalog.revision(),
      get: (...call) => catalog.get(...call),
      txn: (...call) => catalog.txn(...call),
      watch: (...call) => catalog.watch(...call),
      range: (...call) =>
        catalog.range(...call).catch((error: unknown) => {
          if (isFabricError(error, "CLUSTER_NODE_RESTRICTED")) {
            this.#error = error.message;
            if (this.#endpoints === undefined) this.#failures.onFailure(error);
            this.#awaitsCluster = false;
          }
          throw error;
        }),
    };
  }

  report(): FaceReport {
    const { name } = this.plugin;
    const state = this.#state();
    const error = state === "failed" ? this.#failures.cause : this.#error;
    const problem = state === "failed" || state === "serving" ? this.#failures.problem(name) : undefined;
    return {
      package: this.plugin.package ?? name,
      name,
      ...(this.#manifest === undefined ? {} : { name: this.#manifest.name, api: this.#manifest.api }),
      state,
      endpoints: this.#endpoints ?? [],
      ...(error === undefined || state === "loaded" ? {} : { error }),
      ...(problem === undefined ? {} : { problem }),
    };
  }

  async awaitStart(): Promise<FaceReport> {
    if (this.#state() !== "starting") return this.report();
    // The cluster may have formed since the last attempt.
    if (this.#awaitsCluster) this.#pause.abort();
    await waitAtMost(startWaitMs, this.#outcome.promise, this.#options);
    return this.report();
  }

  #state(): FaceReport["state"] {
    if (this.plugin.serve === undefined) return "loaded";
    if (this.#endpoints !== undefined) return "serving";
    return this.#error === undefined || this.#awaitsCluster ? "starting" : "failed";
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    await this.#life;
  }
}

/** The log fields that show where a face has failed. For a package that cannot be loaded, that is in the cause. */
function traceOf(error: unknown): LogFields {
  const traced = isFabricError(error, "FACE_PACKAGE_INVALID") ? error.cause : error;
  return traced instanceof Error ? { stack: traced.stack, ...(isDefect(traced) && { defect: true }) } : {};
}

/** Replaces port 0 in the setting `listen`, because clients know the port that the face had before its restart. */
function onPort(plugin: FacePlugin, port: string | undefined): FacePlugin {
  const { source } = plugin;
  const listen = source?.settings["listen"];
  if (source === undefined || typeof listen !== "string" || !port) return plugin;
  const settings = { ...source.settings, listen: listen.replace(/:0$/, `:${port}`) };
  return { ...plugin, source: { ...source, settings } };
}
