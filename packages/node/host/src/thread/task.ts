import { once } from "node:events";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import type {
  Catalog,
  FabricStrategy,
  FaceEndpoint,
  FaceNode,
  FacePlugin,
  Leases,
  PrivateCatalog,
  ServedFaceContext,
  ServedFaceManifest,
} from "@revoada/fabric";
import { keySpace } from "@revoada/fabric/key-space";
import { objectCatalog, privateCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import { loadController, loadFace } from "../faces/checked-face.ts";
import { lazyReviewer } from "./lazy-reviewer.ts";
import { SharedCodec } from "./shared-codec.ts";

const sharedBytes = 16 * 1024 * 1024;
/** One for all built-in tasks of this thread. */
const sharedCodec = new SharedCodec(storedObjectCodec(defaultFormats()), sharedBytes);

/** Work whose cost users control: a served face, the controller of a face, or the built-in controllers with the scheduler. */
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
  /** `plugin` reviews the controllers' writes. */
  | { readonly kind: "workloads"; readonly plugin?: Plugin | undefined; readonly eventKeepMs?: number | undefined };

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
  const { catalog, askSpace, leases, strategy, onFace, auditLog, ...context } = services;
  const { access, nodes, random, signal } = context;
  const formats = defaultFormats();
  const codec = isBuiltIn(task) ? sharedCodec : storedObjectCodec(formats);
  const objects = objectCatalog(catalog, codec);
  if (task.kind === "workloads") {
    const { workloadDuty } = await import("@revoada/workload");
    return workloadDuty({
      ...{ codec, random, leases },
      reviewer: lazyReviewer(task.plugin, { ...context, objects }),
      eventKeepMs: task.eventKeepMs,
      nodes: () => nodes,
      placement: () => strategy().placement,
      sessions: () => strategy().sessions,
      certificateAuthority: () => access.certificateAuthority(),
      onAuthorityChange: (listener) => access.onChange?.(listener) ?? (() => undefined),
    }).start(services);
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
