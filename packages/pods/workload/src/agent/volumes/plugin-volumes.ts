import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { MountedVolume, ObjectCatalog, ObjectValue, RunMount, VolumePlugin, VolumeRequest } from "@revoada/fabric";
import { KeyedMutex, unlessMissing } from "@revoada/utils";
import { uniqueVolumeName } from "../../contract/external-volume.ts";
import { mountOptionsOf } from "../../contract/local-volume.ts";
import { workerAnnotation } from "../../contract/pod-marks.ts";
import { standbyProvisioner } from "../../contract/standby-volume.ts";
import { claimNameOf } from "../../core/engine/pod-claims.ts";
import { objectOf } from "../../helpers/objects.ts";
import type { Pod } from "../../types/pod.ts";
import type { PersistentVolume } from "../../types/storage.ts";
import type { PersistentVolumeClaim, Volume } from "../../types/volume.ts";
import { bindSubPath, runHelper } from "./external-paths.ts";
import { viewedPoint } from "./viewed-point.ts";
import type { VolumePlugins } from "./volume-plugins.ts";

export type TokenIssuer = (
  pod: Pod,
  request: { readonly audience?: string; readonly expirationSeconds?: number },
) => Promise<string>;

export interface PluginDependencies {
  readonly plugins: VolumePlugins;
  readonly objects: Pick<ObjectCatalog, "get">;
  readonly bootId: string;
  readonly issueToken: TokenIssuer | undefined;
  readonly isRunning: () => boolean;
  /** Ends the wait for a step that begins now. */
  readonly signal: () => AbortSignal;
}

type Resolved = Pick<VolumeRequest, "source" | "persistent"> & {
  readonly plugin: VolumePlugin;
  readonly uniqueName?: string | undefined;
};

const ended = new Error("the pod has ended");
const fileName = /^[\w-][\w.-]*$/;

/** The volumes of one pod that plugins mount. Nothing here touches a mount: see `VolumeMounter`. */
export class PluginVolumes {
  /** How often the plugins want to be called. */
  refreshMs: number = Number.POSITIVE_INFINITY;
  readonly #directory: string;
  readonly #dependencies: PluginDependencies;
  /** By volume. The binding of a claim in use does not change. */
  readonly #resolved = new Map<string, Resolved | undefined>();
  readonly #usages = new Map<string, MountedVolume["usage"]>();
  /** The roots of the volumes in which containers may use setuid bits and devices. */
  readonly #permissive = new Set<string>();
  readonly #mutex = new KeyedMutex();
  readonly #ended = new AbortController();

  constructor(directory: string, dependencies: PluginDependencies) {
    this.#directory = directory;
    this.#dependencies = dependencies;
  }

  /** True if a plugin mounts this volume. Also prepares the host path of a driver. */
  async has(pod: Pod, volume: Volume): Promise<boolean> {
    if (!this.#resolved.has(volume.name)) await this.#resolve(pod, volume);
    return this.#resolved.get(volume.name) !== undefined;
  }

  /** Mounts a volume for which {@link has} was true. */
  mount(pod: Pod, volume: Volume): Promise<Omit<RunMount, "path">> {
    return this.#inTurn((signal) => this.#mount(pod, volume, signal));
  }

  /** Undefined unless the plugin of a mounted volume measures it. */
  usageOf(volume: string): MountedVolume["usage"] {
    return this.#usages.get(volume);
  }

  /** `key` tells the mounts of a pod apart. */
  subPath(
    { metadata: { uid = "" } }: Pod,
    key: string,
    root: string,
    subPath: string,
    { mode, isIsolated }: { readonly mode: number | undefined; readonly isIsolated: boolean },
  ): Promise<string> {
    const directory = join(this.#dependencies.plugins.subPathDirectory(uid), encodeURIComponent(key));
    // Outside a container, a file from another node would give its program the rights of this machine's root.
    const allowsSpecialFiles = isIsolated && this.#permissive.has(root);
    return this.#inTurn((signal) => bindSubPath(root, subPath, directory, signal, { mode, allowsSpecialFiles }));
  }

  /** Applies the pod's `fsGroup` to a local volume, as it is applied to those of plugins. */
  applyGroup(pod: Pod, name: string, root: string): Promise<void> {
    return this.#inTurn((signal) => this.#own(pod, name, root, signal));
  }

  /** Unmounts for good. The pod's programs must have ended. */
  unmount(uid: string): Promise<void> {
    this.#ended.abort(ended);
    return this.#mutex.run("", () => this.#dependencies.plugins.unmount(uid));
  }

  /** The programs of a face start side by side, but a plugin's calls for one pod must not overlap. */
  #inTurn<Result>(step: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const signal = AbortSignal.any([this.#dependencies.signal(), this.#ended.signal]);
    return this.#mutex.run("", () => (signal.aborted ? Promise.reject(ended) : step(signal)));
  }

  async #mount(pod: Pod, volume: Volume, signal: AbortSignal): Promise<Omit<RunMount, "path">> {
    const { plugins, issueToken, isRunning } = this.#dependencies;
    const { name, persistentVolumeClaim: claim } = volume;
    if (!(await this.has(pod, volume))) throw new Error("its persistentvolume is gone");
    const { plugin, uniqueName, ...resolved } = this.#resolved.get(name) as Resolved;
    const { uid = "", namespace = "default" } = pod.metadata;
    if (!fileName.test(uid)) throw new Error(`the pod's uid "${uid}" is invalid`);
    const isStandby = plugin.kind === "flexVolume" && resolved.source["driver"] === standbyProvisioner;
    const historyPoint = resolved.persistent && viewedPoint(pod, resolved.persistent.claimName, isStandby);
    const mounter = await plugins.open(plugin);
    if (uniqueName !== undefined && historyPoint === undefined) await this.#acquire(uid, uniqueName, signal);
    // A pod may name one claim twice, and a plugin may mount it once.
    const isWritten =
      claim === undefined ||
      pod.spec.volumes?.some(
        ({ persistentVolumeClaim: other }) => other?.claimName === claim.claimName && other.readOnly !== true,
      ) === true;
    const readOnly = !isWritten || resolved.source["readOnly"] === true;
    const request: VolumeRequest = {
      ...{ ...resolved, name, readOnly, historyPoint },
      pod: {
        ...{ uid, namespace, name: pod.metadata.name, isRunning: isRunning() },
        serviceAccount: pod.spec.serviceAccountName || "default",
        fsGroup: pod.spec.securityContext?.fsGroup,
      },
      ...(issueToken && { issueToken: (wanted) => issueToken(pod, wanted) }),
    };
    const mounted = await mounter.mount(request, { signal }).catch((error: unknown) => {
      // Somebody may correct the mount options.
      this.#resolved.delete(name);
      throw error;
    });
    this.#usages.set(name, mounted.usage);
    if (mounted.allowsSpecialFiles === true && !readOnly) this.#permissive.add(mounted.path);
    this.refreshMs = Math.min(this.refreshMs, mounted.refreshMs ?? Number.POSITIVE_INFINITY);
    const isDevice = resolved.persistent?.isBlock === true;
    if (mounted.needsOwnership === true && !readOnly && !isDevice) await this.#own(pod, name, mounted.path, signal);
    // Pods of other namespaces and machines may use a network file system.
    const isExclusive =
      plugin.kind !== "nfs" && resolved.persistent?.accessModes.some((mode) => mode.endsWith("Many")) === false;
    return {
      source: mounted.path,
      readOnly: readOnly || claim?.readOnly === true,
      isOfHost: false,
      isExternal: true,
      ...(isDevice && { isDevice }),
      ...(isExclusive && !isDevice && !readOnly && { belongsTo: "namespace" }),
    };
  }

  async #acquire(uid: string, uniqueName: string, signal: AbortSignal): Promise<void> {
    const { plugins, isRunning } = this.#dependencies;
    const outcome = await plugins.uses.acquire(uid, uniqueName, signal);
    if (outcome === "waiting") throw new Error("waiting for the volume to be attached to this node");
    if (outcome === "granted") return;
    if (!isRunning()) await plugins.unmount(uid);
    throw new Error("the volume was detached from this node while it was mounted");
  }

  /** Once for each pod and boot: a program may tighten the modes afterwards, and expect them so at its restart. */
  async #own({ metadata, spec }: Pod, name: string, root: string, signal: AbortSignal): Promise<void> {
    const { bootId } = this.#dependencies;
    const { fsGroup: group, fsGroupChangePolicy } = spec.securityContext ?? {};
    const mark = join(this.#directory, `${name}.owned`);
    // The manifests of other faces have no `fsGroup`, and their processes are not root.
    if (group === undefined && metadata.annotations?.[workerAnnotation] === undefined) return;
    if ((await readFile(mark, "utf8").catch(unlessMissing)) === bootId) return;
    const trustsRoot = fsGroupChangePolicy === "OnRootMismatch";
    await runHelper(group === undefined ? { type: "open", root } : { type: "own", root, group, trustsRoot }, signal);
    await mkdir(this.#directory, { recursive: true });
    await writeFile(mark, bootId);
  }

  async #resolve(pod: Pod, volume: Volume): Promise<void> {
    const { objects, plugins } = this.#dependencies;
    if (volume.hostPath !== undefined) await plugins.prepareHostPath(volume.hostPath.path);
    const claimName = claimNameOf(pod, volume);
    if (claimName === undefined) return void this.#resolved.set(volume.name, this.#sourceIn(volume));
    const { namespace = "default" } = pod.metadata;
    const storedClaim = await objects.get({ kind: "PersistentVolumeClaim", namespace, name: claimName });
    const claim = storedClaim && objectOf<PersistentVolumeClaim>(storedClaim);
    const name = claim?.spec?.volumeName;
    const stored = name ? await objects.get({ kind: "PersistentVolume", name }) : undefined;
    if (stored === undefined) return;
    const bound = objectOf<PersistentVolume>(stored);
    const { spec = {} } = bound;
    const found = this.#sourceIn(spec);
    if (found !== undefined && (spec.claimRef?.uid ?? "") !== claim?.metadata.uid)
      throw new Error(`persistentvolumeclaim "${claimName}" is not bound to persistentvolume "${name}"`);
    const persistent = {
      ...{ name: stored.ref.name, claimName, isBlock: spec.volumeMode === "Block" },
      ...{ accessModes: spec.accessModes ?? [], mountOptions: mountOptionsOf(bound) },
    };
    this.#resolved.set(volume.name, found && { ...found, persistent, uniqueName: uniqueVolumeName(bound) });
  }

  #sourceIn(fields: object): Resolved | undefined {
    const plugin = this.#dependencies.plugins.find(fields);
    if (plugin !== undefined) return { plugin, source: Reflect.get(fields, plugin.kind) as ObjectValue };
    const missing = ["csi", "nfs", "flexVolume"].find((kind) => Reflect.get(fields, kind));
    if (missing === undefined) return undefined;
    throw new Error(`volumes of the kind ${missing} are not supported: this node has no plugin for them`);
  }
}
