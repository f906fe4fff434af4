import { createHash } from "node:crypto";
import { realpathSync, statSync } from "node:fs";
import { chmod, chown, mkdir } from "node:fs/promises";
import { join, normalize } from "node:path";
import type { PodRuntime, MountedVolume, RunMount } from "@revoada/fabric";
import { ignore, messageOf } from "@revoada/utils";
import { isMemoryMount, removeTree } from "@revoada/utils/runtime";
import { askedPointOf } from "../../contract/history-viewer.ts";
import { isProvisioned, mountOptionsOf, type PersistentVolume } from "../../contract/local-volume.ts";
import type { PodSources } from "../../core/agent/environment.ts";
import { mustExist } from "../../core/agent/docker-options.ts";
import { isUnresolved, type PodFacts, type Unresolved } from "../../core/agent/fields.ts";
import { belongsInMemory, memoryVolumeBytes, soleUserOf } from "../../core/agent/memory-volumes.ts";
import { type VolumeFile, volumeFiles } from "../../core/agent/volume-files.ts";
import { keepInMemory } from "../../faces/memory-directory.ts";
import { claimNameOf } from "../../core/engine/pod-claims.ts";
import type { PodDirectory } from "../../faces/worker.ts";
import { containersOf } from "../../helpers/pods.ts";
import type { Container } from "../../types/container.ts";
import type { Pod } from "../../types/pod.ts";
import type { Volume } from "../../types/volume.ts";
import { writeFilesAtomically } from "./atomic-files.ts";
import { hostPathSource, statOrUndefined } from "./host-path.ts";
import type { PluginVolumes, TokenIssuer } from "./plugin-volumes.ts";
import { resolveSubPath, subPathOf } from "./sub-path.ts";
import { whyNoPoint } from "./viewed-point.ts";

export interface VolumeDependencies {
  readonly directory: string;
  /** Resolves with the directory of a PersistentVolumeClaim, or undefined if the claim does not exist. `create` makes a directory that the pod can write to. `onVolume` takes the PersistentVolume that the claim already has. */
  readonly claimDirectory: (
    namespace: string,
    name: string,
    create?: (path: string) => Promise<unknown>,
    onVolume?: (volume: PersistentVolume) => void,
  ) => Promise<string | Unresolved | undefined>;
  readonly issueToken: TokenIssuer | undefined;
}

/** Where a volume of a pod shows the PersistentVolumeClaim `name`. */
export interface MountedClaim {
  readonly volume: string;
  readonly name: string;
  readonly path: string;
  readonly isExternal: boolean;
  readonly usage?: MountedVolume["usage"];
}

type Source = Omit<RunMount, "path">;

const volumeName = /^[\w-]+$/;

const unresolved = (error: unknown): Unresolved => ({ problem: messageOf(error) });

function setUpFailure(volume: string, { problem }: Unresolved): Unresolved {
  return { problem: `MountVolume.SetUp failed for volume "${volume}" : ${problem}` };
}

/** The programs that use a pod's volumes. */
export interface VolumeUsers {
  readonly runtime: PodRuntime | undefined;
  readonly isRunning: () => boolean;
  /** True if another pod of this node has the claim mounted. */
  readonly isShared?: (claim: string) => boolean;
  readonly external?: PluginVolumes;
}

/** The volumes of one pod as directories of the node. */
export class PodVolumes {
  readonly #dependencies: VolumeDependencies;
  readonly #directory: string;
  readonly #isIsolated: boolean;
  readonly #sources = new Map<string, Source>();
  readonly #users: VolumeUsers | undefined;
  /** By name, why a volume that belongs in memory is not. */
  readonly #onDisk = new Map<string, string>();
  #hasTokens = false;

  /** `isIsolated`: the pod runs images. Missing host paths are created only then, because a process could use this to write as the daemon. */
  constructor(directory: string, isIsolated: boolean, dependencies: VolumeDependencies, users?: VolumeUsers) {
    this.#users = users;
    this.#directory = directory;
    this.#isIsolated = isIsolated;
    this.#dependencies = dependencies;
  }

  /** True if a volume holds a token, which must be renewed before it expires. */
  get hasTokens(): boolean {
    return this.#hasTokens;
  }

  /** Names the volumes that should be in memory and are on disk. */
  get notes(): readonly string[] {
    return [...Map.groupBy(this.#onDisk, ([, reason]) => reason)].map(
      ([reason, volumes]) => `volumes on disk, because ${reason}: ${volumes.map(([name]) => name).join(", ")}`,
    );
  }

  /** Creates the volumes or updates their files. Resolves with the first problem. */
  async update(facts: PodFacts, sources: PodSources): Promise<Unresolved | undefined> {
    const external = this.#users?.external;
    const mounted: Volume[] = [];
    for (const volume of facts.pod.spec.volumes ?? []) {
      const { name, hostPath, emptyDir } = volume;
      if (this.#isSkipped(facts.pod, name)) continue;
      if (!volumeName.test(name)) return setUpFailure(name, { problem: "the name must be a DNS label" });
      const isExternal = await external?.has(facts.pod, volume).catch(unresolved);
      if (typeof isExternal === "object") return setUpFailure(name, isExternal);
      if (isExternal === true) {
        mounted.push(volume);
        continue;
      }
      const claimName = claimNameOf(facts.pod, volume);
      if (claimName !== undefined) {
        const failure = await this.#setUpClaim(facts.pod, volume, claimName);
        if (failure !== undefined) return setUpFailure(name, failure);
        continue;
      }
      const source = await this.#sourceOf(volume, facts, sources);
      if (isUnresolved(source)) return setUpFailure(name, source);
      const readOnly = (hostPath ?? emptyDir) === undefined;
      this.#sources.set(name, {
        source,
        readOnly,
        isOfHost: hostPath !== undefined,
        ...(emptyDir && { belongsTo: "pod" }),
      });
    }
    // These come last, so that a failing driver does not keep tokens and files from being renewed.
    for (const volume of mounted) {
      const source = await (external as PluginVolumes).mount(facts.pod, volume).catch(unresolved);
      if (isUnresolved(source)) return setUpFailure(volume.name, source);
      this.#sources.set(volume.name, source.belongsTo === undefined ? source : this.#asOwn(facts.pod, volume, source));
    }
    return undefined;
  }

  /** The pod's `emptyDir` volumes and writable local claims. */
  directoriesOf({ spec }: Pod): readonly PodDirectory[] {
    return (spec.volumes ?? []).flatMap(({ name: volume, emptyDir }): PodDirectory[] => {
      // `update` may be waiting for a quorum after a restart of the daemon.
      if (emptyDir !== undefined && volumeName.test(volume))
        return [{ volume, path: join(this.#directory, volume), isPersistent: false }];
      const found = this.#sources.get(volume);
      return found === undefined || found.readOnly || found.isOfHost || found.isExternal === true
        ? []
        : [{ volume, path: found.source, isPersistent: true }];
    });
  }

  /** The claims that are set up, except for block devices. */
  claimsOf(pod: Pod): readonly MountedClaim[] {
    return (pod.spec.volumes ?? []).flatMap((volume) => {
      const name = claimNameOf(pod, volume);
      const found = this.#sources.get(volume.name);
      if (name === undefined || found === undefined || found.isDevice === true) return [];
      const usage = this.#users?.external?.usageOf(volume.name);
      return { volume: volume.name, name, path: found.source, isExternal: found.isExternal === true, usage };
    });
  }

  /** `filled`: the mount paths that get files from the image. Their `subPath` is created as Docker creates a volume. */
  async mountsOf(
    pod: Pod,
    container: Container,
    environment: Readonly<Record<string, string>>,
    filled: readonly string[] = [],
  ): Promise<readonly RunMount[] | Unresolved> {
    const mounts: RunMount[] = [];
    for (const mount of container.volumeMounts ?? []) {
      if (this.#isSkipped(pod, mount.name)) continue;
      const volume = this.#sources.get(mount.name);
      if (volume === undefined) return { problem: `volume "${mount.name}" is not one of the pod's volumes` };
      const subPath = subPathOf(mount, environment);
      if (isUnresolved(subPath)) return subPath;
      if (volume.isDevice === true)
        return {
          problem: `volume "${mount.name}" has volumeMode Block: list it in volumeDevices, not in volumeMounts`,
        };
      const isFilled = filled.includes(mount.mountPath);
      // A local volume is read-only only through the container's mount, which a fill does not use.
      if (isFilled && volume.readOnly && volume.isExternal !== true)
        return { problem: `volume "${mount.name}" is read-only, and cannot get files from the image` };
      const mode = isFilled ? 0o755 : undefined;
      const part =
        subPath === "" ? volume : await this.#partOf(pod, `${container.name}.${mounts.length}`, volume, subPath, mode);
      if (isUnresolved(part)) return { problem: `subPath ${subPath} of volume "${mount.name}" ${part.problem}` };
      const path = normalize(mount.mountPath).replace(/(?<=.)\/$/, "");
      const readOnly = volume.readOnly || mount.readOnly === true;
      mounts.push({ ...part, path, readOnly });
    }
    for (const { name, devicePath } of container.volumeDevices ?? []) {
      const volume = this.#sources.get(name);
      if (volume?.isDevice !== true)
        return { problem: `volume "${name}" is in volumeDevices, which takes a CSI volume with volumeMode Block` };
      mounts.push({ ...volume, path: normalize(devicePath) });
    }
    return mounts;
  }

  async #partOf(pod: Pod, key: string, volume: Source, subPath: string, mode?: number): Promise<Source | Unresolved> {
    const external = this.#users?.external;
    if (volume.isExternal === true && external !== undefined)
      return external
        .subPath(pod, key, volume.source, subPath, { mode, isIsolated: this.#isIsolated })
        .then((source) => ({ ...volume, source }), unresolved);
    const within = realpathSync(volume.source);
    const source = resolveSubPath(within, subPath, volume.isOfHost && !this.#isIsolated, mode);
    return isUnresolved(source) ? source : { ...volume, source, within };
  }

  /** The runtime mounts images itself. Processes get the API token volume only on request: it needs a mount namespace, which not every host allows. */
  #isSkipped({ spec }: Pod, volume: string): boolean {
    const isImage = spec.volumes?.some(({ name, image }) => name === volume && image !== undefined) === true;
    if (isImage) return this.#users?.runtime?.manifest.imageMounts === true;
    return !this.#isIsolated && volume.startsWith("kube-api-access-") && spec.automountServiceAccountToken !== true;
  }

  async #setUpClaim(pod: Pod, volume: Volume, claimName: string): Promise<Unresolved | undefined> {
    if (askedPointOf(pod) !== undefined) return { problem: whyNoPoint(claimName) };
    const { namespace = "default" } = pod.metadata;
    const create = (path: string): Promise<string> => openDirectory(path, pod.spec.securityContext?.fsGroup);
    let bound: PersistentVolume | undefined;
    const path = await this.#dependencies.claimDirectory(namespace, claimName, create, (found) => (bound = found));
    if (path === undefined) return { problem: `persistentvolumeclaim "${claimName}" not found` };
    if (isUnresolved(path)) return path;
    const { hostPath, local, accessModes = [] } = bound?.spec ?? {};
    if (local === undefined && ["", "DirectoryOrCreate"].includes(hostPath?.type ?? "")) await create(path);
    const checked = hostPath && hostPathSource(hostPath, this.#isIsolated);
    if (isUnresolved(checked)) return checked;

    const isStarting = this.#users?.isRunning() !== true;
    const isShared = this.#users?.isShared?.(claimName) === true;
    // A pod with a `nodeName` has not been through the scheduler.
    if (isStarting && isShared && accessModes.includes("ReadWriteOncePod"))
      return { problem: `persistentvolumeclaim "${claimName}" is ReadWriteOncePod and used by another pod` };
    const options = bound === undefined ? [] : mountOptionsOf(bound).flatMap((one) => one.split(","));
    const readOnly = volume.persistentVolumeClaim?.readOnly === true || options.includes("ro");
    const source = { source: path, readOnly, isOfHost: false };
    // An operator's volume is a directory of the machine, which others may use.
    const isOwn = bound === undefined || isProvisioned(bound);
    this.#sources.set(volume.name, isOwn ? this.#asOwn(pod, volume, source) : source);
    if (bound !== undefined && isStarting && !isShared && !readOnly && needsGroup(pod, bound))
      await this.#users?.external?.applyGroup(pod, volume.name, path);
    return undefined;
  }

  /** Marks a claim of the pod's namespace. A reader, such as a backup job, leaves it to the pod that writes. */
  #asOwn(pod: Pod, volume: Volume, source: Source): Source {
    const isShared = this.#users?.isShared?.(claimNameOf(pod, volume) ?? "") === true;
    const isWritten = containersOf(pod).some(({ volumeMounts = [] }) =>
      volumeMounts.some(({ name, readOnly }) => name === volume.name && readOnly !== true),
    );
    return { ...source, belongsTo: isWritten && !source.readOnly && !isShared ? "pod" : "namespace" };
  }

  async #sourceOf(volume: Volume, facts: PodFacts, sources: PodSources): Promise<string | Unresolved> {
    const group = facts.pod.spec.securityContext?.fsGroup;
    if (volume.hostPath !== undefined)
      return hostPathSource(volume.hostPath, this.#isIsolated && !mustExist(facts.pod, volume.name));
    const directory = join(this.#directory, volume.name);
    if (volume.emptyDir !== undefined) {
      await openDirectory(directory, group);
      if (belongsInMemory(volume)) await this.#keepInMemory(volume, facts, directory);
      return directory;
    }
    const tokens = await this.#tokens(volume, facts.pod);
    const files = volumeFiles(volume, facts, sources, tokens);
    if (files === undefined) {
      const kind = Object.keys(volume).find((key) => key !== "name") ?? "nothing";
      return { problem: `volumes of the kind ${kind} are not supported` };
    }
    if (isUnresolved(files)) return files;
    if (belongsInMemory(volume)) await this.#keepInMemory(volume, facts, directory);
    await writeFilesAtomically(directory, withTokenRights(files, tokens, facts.pod), {
      version: digestOf(files),
      ...(group === undefined ? {} : { group }),
    });
    return directory;
  }

  async #keepInMemory(volume: Volume, facts: PodFacts, directory: string): Promise<void> {
    if (this.#onDisk.has(volume.name) && this.#users?.isRunning() === true) return;
    if (volume.emptyDir === undefined) {
      // Files of an older release. A running program has this very directory mounted, and would miss all updates.
      const isStale = statOrUndefined(directory) !== undefined && !isMemoryMount(directory);
      if (isStale && this.#users?.isRunning() === false) await removeTree(directory);
      await mkdir(directory, { recursive: true });
    }
    const isInUse = this.#users?.isRunning() === true && !isMemoryMount(directory) && volume.emptyDir !== undefined;
    const reason = isInUse
      ? "they were in use before the node could mount a tmpfs there"
      : await keepInMemory(this.#users?.runtime, directory, memoryVolumeBytes(volume, facts));
    if (reason === undefined) this.#onDisk.delete(volume.name);
    else this.#onDisk.set(volume.name, reason);
  }

  async #tokens(volume: Volume, pod: Pod): Promise<ReadonlyMap<string, string>> {
    const tokens = new Map<string, string>();
    for (const { serviceAccountToken } of volume.projected?.sources ?? []) {
      if (serviceAccountToken === undefined || this.#dependencies.issueToken === undefined) continue;
      this.#hasTokens = true;
      tokens.set(serviceAccountToken.path, await this.#dependencies.issueToken(pod, serviceAccountToken));
    }
    return tokens;
  }
}

/** As in kubelet, an `fsGroup` applies to `local` volumes and not to host paths. The files of a volume that was created with it inherit it. */
function needsGroup(pod: Pod, volume: PersistentVolume): boolean {
  const { fsGroup, fsGroupChangePolicy } = pod.spec.securityContext ?? {};
  const path = volume.spec?.local?.path;
  if (fsGroup === undefined || path === undefined) return false;
  return fsGroupChangePolicy === "Always" || !isProvisioned(volume) || statSync(path).gid !== fsGroup;
}

/** Deletes a pod's directory. Most pods have none, which is checked without a round trip to the thread pool. */
export async function removeDirectory(directory: string): Promise<void> {
  if (statOrUndefined(directory) !== undefined) await removeTree(directory);
}

/** A directory that every user of the pod can write to, as an `emptyDir` is. */
async function openDirectory(directory: string, group: number | undefined): Promise<string> {
  if (statOrUndefined(directory) !== undefined) return directory;
  await mkdir(directory, { recursive: true });
  await chmod(directory, group === undefined ? 0o777 : 0o2777);
  if (group !== undefined) await chown(directory, -1, group).catch(ignore("only root may give files away"));
  return directory;
}

/** As in kubelet, only the pod's user and `fsGroup` may read a token, where the pod names either. */
function withTokenRights(
  files: readonly VolumeFile[],
  tokens: ReadonlyMap<string, string>,
  pod: Pod,
): Parameters<typeof writeFilesAtomically>[1] {
  const owner = soleUserOf(pod);
  if (process.getuid?.() !== 0 || (owner ?? pod.spec.securityContext?.fsGroup) === undefined) return files;
  return files.map((file) =>
    tokens.has(file.path) ? { ...file, mode: 0o600, ...(owner === undefined ? {} : { owner }) } : file,
  );
}

function digestOf(files: readonly VolumeFile[]): string {
  const hash = createHash("sha256");
  for (const { path, bytes, mode } of files) hash.update(`${path}\0${mode}\0${bytes.length}\0`).update(bytes);
  return hash.digest("hex").slice(0, 16);
}
