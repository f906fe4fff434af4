import type { ResourceSelector } from "../objects/resource.ts";
import type { FaceFileFormat } from "./face-files.ts";
import type { FaceKinds, FaceKindsContext } from "./face-kinds.ts";
import type { ObjectCatalog } from "./objects.ts";
import type { ServedFace, ServedFaceContext, ServedFaceSettings } from "./served-face.ts";

/**
 * All that a face adds to a node. Making one is cheap and starts nothing: each function imports its part when that part has work.
 *
 * Hosts copy plugins, as in `{ ...plugin, serve: undefined }`, so the functions must not use `this`. After a rejection they are called again.
 */
export interface FacePlugin {
  /** The name in the served face's manifest, and in the annotation `revoada.dev/worker` of its pods. */
  readonly name: string;
  /** The package that it comes from, for the node's status. */
  readonly package?: string | undefined;
  /** The protocol of the declared {@link FaceKind} that it serves. */
  readonly protocol?: string | undefined;
  /** The controller starts once an object matches one of these. */
  readonly triggers?: readonly ResourceSelector[] | undefined;
  /** Loads the API; absent where the face is not served. Rejects with `FABRIC_INVALID_VALUE` for invalid settings. */
  readonly serve?: (() => Promise<ServedFace>) | undefined;
  /** Loads the controller, on the master that runs the controllers and on the nodes that may take over. */
  readonly controller?: (() => Promise<FaceControllerModule>) | undefined;
  /** Loads a `FaceWorkerModule` of `@revoada/workload`, which has the types of pods, once a pod on this node names the face. */
  readonly worker?: (() => Promise<{ podWorker(context: object): object }>) | undefined;
  /** Loads an `AdmissionModule` of `@revoada/workload`, on the master that runs the controllers, once a policy or webhook may match one of their writes. */
  readonly admission?: (() => Promise<{ writeReviewer(context: FaceControllerContext): object }>) | undefined;
  readonly boot?: FaceBootFiles | undefined;
  /** Its file formats. Commands make the plugin without settings, for these and for `kinds`. */
  readonly files?: readonly FaceFileFormat[];
  readonly kinds?: {
    /** The API group of all of them. A face without one, such as Kubernetes, has the first claim on a kind's name, and reviews all other groups. */
    readonly group?: string;
    load(context: FaceKindsContext): Promise<FaceKinds>;
  };
  /**
   * Lets another thread make the same plugin, with `(await import(module)).facePlugin(settings)`. `module` is a file URL.
   * A plugin without it runs in the caller's thread.
   */
  readonly source?: { readonly module: string; readonly settings: ServedFaceSettings } | undefined;
}

/** The `./plugin` export of a face package. */
export interface FacePluginModule {
  facePlugin(settings: ServedFaceSettings): FacePlugin | Promise<FacePlugin>;
}

/** The dependencies of a face's controller. */
export interface FaceControllerContext extends Pick<
  ServedFaceContext,
  "nodes" | "agents" | "access" | "clock" | "random" | "logger"
> {
  /** Writes are fenced: they fail once another master may have taken over. */
  readonly objects: ObjectCatalog;
  /** Aborts when the controller must stop. */
  readonly signal: AbortSignal;
}

/** The controller of a face. */
export interface FaceControllerModule {
  /** Starts the controller on one master. After a rejection, `signal` aborts and the start is retried with back-off. */
  start(context: FaceControllerContext): Promise<AsyncDisposable | void>;
}

/** Files in a node's `manifests` directory that become static pods, which run without a quorum. */
export interface FaceBootFiles {
  /** Matches their paths, relative to that directory. */
  readonly pattern: RegExp;
  load(): Promise<{
    /** Makes Kubernetes Pods of all matching files. If it throws, the previous pods stay. */
    podsOfFiles(files: readonly { readonly path: string; readonly text: string }[]): {
      readonly pods: readonly object[];
      readonly warnings: readonly string[];
    };
  }>;
}
