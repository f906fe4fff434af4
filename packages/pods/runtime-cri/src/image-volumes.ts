import { mkdir, readdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { PodRuntimeError, type RunImageMount, type RunMount } from "@revoada/fabric";
import { unlessMissing } from "@revoada/utils";
import { shortenLayerPaths } from "./core/layer-paths.ts";
import type { Image, SnapshotMount } from "./core/messages.ts";
import { type CriClient, ignoreNotFound } from "./cri/client.ts";
import type { Images } from "./images.ts";
import { runMountTool, unstageMounts } from "./staged-mounts.ts";

/** An image volume whose image is present. */
export interface PulledMount extends RunImageMount {
  readonly pulled: Image;
}

/**
 * A pod's image volumes on containerd, whose CRI mounts images only since release 2.1. Each is a read-only view of the image's snapshot, which keeps
 * its content until the pod is removed. It is mounted on the node only while a container starts.
 */
export class ImageVolumes {
  readonly #client: CriClient;
  readonly #images: Images;
  readonly #keyPrefix: string;
  /** Has a file for each view, so that a later process can remove it. */
  readonly #records: string;
  readonly #stage: string;

  constructor(
    client: CriClient,
    images: Images,
    pod: { readonly key: string; readonly directory: string; readonly stage: string },
  ) {
    this.#client = client;
    this.#images = images;
    this.#keyPrefix = `revoada-${pod.key}-`;
    this.#records = join(pod.directory, "image-volumes");
    this.#stage = `${pod.stage}.images`;
  }

  /** Mounts the volumes on the node until {@link unstage}. */
  async stage(
    mounts: readonly Pick<PulledMount, "volume" | "pulled" | "path" | "subPath">[],
  ): Promise<readonly RunMount[]> {
    if (mounts.length === 0) return [];
    const volumes = new Map(mounts.map(({ volume, pulled }) => [volume, pulled]));
    await this.unstage();
    await mkdir(this.#stage, { recursive: true });
    // A runtime that does not see this process's mounts fails on these loops. It would otherwise create empty directories.
    for (const volume of volumes.keys()) await symlink(volume, join(this.#stage, volume));
    await runMountTool("mount", ["-t", "tmpfs", "-o", "mode=700", "tmpfs", this.#stage]);
    for (const [volume, image] of volumes) {
      const target = join(this.#stage, volume);
      await mkdir(target);
      for (const { type, source, options } of await this.#view(volume, image)) {
        const { directory, shortened } = shortenLayerPaths(options);
        await runMountTool("mount", ["-t", type, "-o", ["ro", ...shortened].join(","), source, target], directory);
      }
    }
    return mounts.map(({ volume, path, subPath }) => {
      const within = join(this.#stage, volume);
      return { source: join(within, subPath), path, readOnly: true, isOfHost: true, ...(subPath && { within }) };
    });
  }

  /** Mounts a container's own image in place of what is staged, and resolves with its root. */
  async stageRoot(pulled: Image): Promise<string> {
    // No volume of a pod has a dot in its name.
    const volume = `image.${pulled.id.replace(/^.*:/, "")}`;
    await this.stage([{ volume, pulled, path: "/", subPath: "" }]);
    return join(this.#stage, volume);
  }

  unstage(): Promise<void> {
    return unstageMounts(this.#stage);
  }

  async remove(): Promise<void> {
    await this.unstage();
    for (const volume of (await readdir(this.#records).catch(unlessMissing)) ?? [])
      await this.#client.call("Remove", await this.#snapshot(volume)).catch(ignoreNotFound);
  }

  async #view(volume: string, { id }: Image): Promise<readonly SnapshotMount[]> {
    const snapshot = await this.#snapshot(volume);
    const existing = await this.#client.call("Mounts", snapshot).catch(ignoreNotFound);
    if (existing !== undefined) return existing.items;
    const { info } = await this.#client.call("ImageStatus", { image: { image: id }, verbose: true });
    const { chainID: parent } = JSON.parse(info["info"] ?? "{}") as { chainID?: string };
    if (parent === undefined)
      throw new PodRuntimeError(
        "RUNTIME_UNSUPPORTED",
        `containerd reports no snapshot for the image of volume "${volume}"`,
      );
    await mkdir(this.#records, { recursive: true });
    await writeFile(join(this.#records, volume), "");
    // Without this label, containerd collects a snapshot that no container refers to.
    const labels = { "containerd.io/gc.root": new Date().toISOString() };
    return (await this.#client.call("View", { ...snapshot, parent, labels })).items;
  }

  /** The image directory is named after the plugin, such as `io.containerd.snapshotter.v1.overlayfs`. */
  async #snapshot(volume: string): Promise<{ readonly snapshotter: string; readonly key: string }> {
    const snapshotter = /\.snapshotter\.v1\.([^/]+)$/.exec((await this.#images.directory()) ?? "")?.[1] ?? "overlayfs";
    return { snapshotter, key: this.#keyPrefix + volume };
  }
}
