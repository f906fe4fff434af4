import type { FaceFactory } from "@revoada/fabric";
import { disposeAll, ignore } from "@revoada/utils";
import type { ClusterDeclaration } from "./declaration.ts";
import { ClusterAlreadyStartedError, ClusterNotStartedError, UnknownFaceError } from "./errors.ts";
import { ClusterOperations } from "./operations.ts";
import type { ClusterLayers } from "./parts.ts";
import { RunningCluster } from "./running.ts";

/**
 * Runs a declaration over the layers that it is given, on one node.
 *
 * Start and shutdown may alternate any number of times. The layers come up in order and the face last; the face goes down first. A
 * start that fails gives back what it had taken.
 */
export class ClusterMember extends ClusterOperations implements AsyncDisposable {
  #declaration: ClusterDeclaration;
  readonly #layers: ClusterLayers;
  #running: RunningCluster | undefined;
  #stack: AsyncDisposableStack | undefined;
  #starting: Promise<void> | undefined;
  #stopping: Promise<void> | undefined;

  constructor(declaration: ClusterDeclaration, layers: ClusterLayers) {
    super();
    this.#declaration = declaration;
    this.#layers = layers;
  }

  get declaration(): ClusterDeclaration {
    return this.#running?.activeDeclaration.current ?? this.#declaration;
  }

  isRunning(): boolean {
    return this.#running !== undefined;
  }

  /**
   * Starts all layers and then the face, after a pending shutdown. Rejects with `CLUSTER_ALREADY_STARTED`, `FACE_UNKNOWN_PROTOCOL`, or the error of a
   * layer; nothing is left running then.
   */
  async start(): Promise<void> {
    if (this.#running !== undefined || this.#starting !== undefined) throw new ClusterAlreadyStartedError(this.id());
    const { protocol } = this.declaration.face.kind;
    const factory = this.#layers.faces.find((face) => face.protocol === protocol);
    if (factory === undefined)
      throw new UnknownFaceError(
        protocol,
        this.#layers.faces.map((face) => face.protocol),
      );
    this.#starting = this.#start(factory).finally(() => {
      this.#starting = undefined;
    });
    await this.#starting;
  }

  async #start(factory: FaceFactory): Promise<void> {
    await this.#stopping?.catch(ignore("its caller gets the error"));
    const stack = new AsyncDisposableStack();
    try {
      this.#running = await RunningCluster.start(this.declaration, this.#layers, factory, stack);
      this.#stack = stack;
    } catch (error) {
      // Report the original error rather than a cleanup failure.
      await disposeAll(stack).catch(ignore("the original error is thrown"));
      throw error;
    }
  }

  /** Stops the face and then the layers. Rejects with `CLUSTER_NOT_STARTED`. The node keeps its seat. */
  async shutdown(): Promise<void> {
    const stack = this.#stack;
    if (this.#running === undefined || stack === undefined) throw new ClusterNotStartedError(this.id());
    this.#declaration = this.declaration;
    this.#running = undefined;
    this.#stack = undefined;
    this.#stopping = disposeAll(stack).finally(() => {
      this.#stopping = undefined;
    });
    await this.#stopping;
  }

  /** Safe at any time: waits for a pending start or shutdown, and leaves nothing running. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#starting?.catch(ignore("its caller gets the error"));
    if (this.#running !== undefined) await this.shutdown();
    else await this.#stopping;
  }

  running(): RunningCluster {
    if (this.#running === undefined) throw new ClusterNotStartedError(this.id());
    return this.#running;
  }
}
