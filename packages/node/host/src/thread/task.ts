import { once } from "node:events";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import type {
  Catalog,
  FabricStrategy,
  FaceControllerContext,
  FaceEndpoint,
  FaceNode,
  FacePlugin,
  Leases,
  PrivateCatalog,
  ServedFaceContext,
  ServedFaceManifest,
} from "@revoada/fabric";
import { keySpace } from "@revoada/fabric/key-space";
import { objectCatalog, type ObjectCodec, privateCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import { loadController, loadFace } from "../faces/checked-face.ts";
import { SharedCodec } from "./shared-codec.ts";

const sharedBytes = 16 * 1024 * 1024;
/** One for all built-in tasks of this thread. */
const sharedCodec = new SharedCodec(storedObjectCodec(defaultFormats()), sharedBytes);

/** Work whose cost users control: a served face, the controller of a face, or the work of a service. */
export type Task<Plugin = FacePlugin> =
  /** The face gets a directory below `node.directory`. */
  | {
      readonly kind: "face";
      readonly plugin: Plugin;
      readonly node: FaceNode;
      readonly isAudited?: boolean;
      readonly memoryBytes?: number;
    }
  | { readonly kind: "controller"; readonly plugin: Plugin }
  | (ServiceTask & { readonly kind: "service"; readonly plugin?: Plugin | undefined; readonly settings?: unknown });

/** Work of a service that can run in a thread. */
export interface ServiceTask {
  /** Its name in reports of restarts. */
  readonly name: string;
  /** The URL of a {@link ServiceTaskModule}. */
  readonly module: string;
}

/** The module of a {@link ServiceTask}. */
export interface ServiceTaskModule {
  startTask(parts: ServiceTaskParts): Promise<AsyncDisposable>;
}

/** What the work of a service starts with, in whichever thread it runs. */
export interface ServiceTaskParts {
  readonly services: TaskServices;
  readonly codec: ObjectCodec;
  /** A copy of the task's settings. */
  readonly settings: unknown;
  /** The face that the task was given, and the context for its parts. */
  readonly plugin: FacePlugin | undefined;
  readonly pluginContext: FaceControllerContext;
}

/** What a task uses of its node. */
export interface TaskServices extends Omit<ServedFaceContext, "node" | "objects" | "keys" | "space" | "formats"> {
  /** For controllers, its writes carry the fence of their duty. */
  readonly catalog: PrivateCatalog;
  readonly askSpace?: Catalog["askSpace"];
  readonly leases: Pick<Leases, "list">;
  readonly strategy: () => FabricStrategy;
  /** Only the node's own thread records gaps. */
  readonly auditLog?: { append(entry: string): void; gap?(cause: string): void } | undefined;
  /** Called when a face is loaded, and with its endpoints when it is served. */
  readonly onFace?: (manifest: ServedFaceManifest, endpoints?: readonly FaceEndpoint[]) => void;
}

/** Runs a task in this thread until the signal aborts. Rejects if it fails to start. */
export async function runTask(task: Task, services: TaskServices): Promise<void> {
  const attempt = new AbortController();
  const signal = AbortSignal.any([services.signal, attempt.signal]);
  try {
    const started = await start(task, { ...services, signal });
    if (!signal.aborted) await once(signal, "abort");
    await started?.[Symbol.asyncDispose]();
  } finally {
    attempt.abort();
  }
}

/** Shared values are frozen, and the plugins of others may rely on changing what they read. One without `source` may wrap a built-in one. */
function isBuiltIn({ plugin }: Task): boolean {
  return plugin === undefined || (plugin.source !== undefined && plugin.package?.startsWith("@revoada/") === true);
}

async function start(task: Task, services: TaskServices): Promise<AsyncDisposable | void> {
  const { catalog, askSpace, leases: _leases, strategy: _strategy, onFace, auditLog, ...context } = services;
  const { signal } = context;
  const formats = defaultFormats();
  const codec = isBuiltIn(task) ? sharedCodec : storedObjectCodec(formats);
  const objects = objectCatalog(catalog, codec);
  if (task.kind === "service") {
    const module = (await import(task.module)) as ServiceTaskModule;
    const { settings, plugin } = task;
    return module.startTask({ services, codec, settings, plugin, pluginContext: { ...context, objects } });
  }
  if (task.kind === "controller") {
    const controller = await loadController(task.plugin);
    signal.throwIfAborted();
    return controller?.start({ ...context, objects });
  }
  const face = await loadFace(task.plugin);
  const { manifest } = face;
  onFace?.(manifest);
  const node = { ...task.node, directory: join(task.node.directory, manifest.name) };
  const keys = privateCatalog(catalog, `face.${manifest.name}`);
  const space = keySpace({ askSpace }, `face.${manifest.name}`, context.clock);
  const auditing = task.isAudited === true ? await import("../audit/audited-face.ts") : undefined;
  await mkdir(node.directory, { recursive: true, mode: 0o700 });
  signal.throwIfAborted();
  const own = { ...context, node, objects, keys, space, formats, memoryBytes: task.memoryBytes };
  const started = await (auditing?.startAudited(face, own, (entry) => auditLog?.append(entry)) ?? face.start(own));
  if (!signal.aborted) onFace?.(manifest, started.endpoints);
  return started;
}
