/** Gives pods the files of a point. Such a pod is no user of the pool, so it neither opens a term nor keeps one from closing. */
import type { MountedVolume, VolumeRequest } from "@revoada/fabric";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { ignore } from "@revoada/utils";
import type { VolumeHistories } from "../history.ts";

type View = Awaited<ReturnType<VolumeHistories["open"]>>;

export class PointMounts {
  readonly #open: VolumeHistories["open"];
  /** By the pod's uid, then by claim and point. Like the pool's views, they do not outlast the daemon. */
  readonly #views = new Map<string, Map<string, View>>();

  constructor(open: VolumeHistories["open"]) {
    this.#open = open;
  }

  pods(): readonly string[] {
    return [...this.#views.keys()];
  }

  async mount(
    { pod, persistent, readOnly }: VolumeRequest,
    point: number,
    signal: AbortSignal,
  ): Promise<MountedVolume> {
    if (persistent === undefined || !readOnly)
      throw new VolumeError("VOLUME_REFUSED", "a point of a history needs a read-only claim");
    const key = `${persistent.claimName} ${point}`;
    const views = this.#views.get(pod.uid) ?? new Map<string, View>();
    if (pod.isRunning && !views.has(key))
      throw new VolumeError(
        "VOLUME_REFUSED",
        `its containers do not have the files of point ${point}. Create the pod again`,
      );
    // The pod's namespace, so that nobody names the claim of another.
    const view =
      views.get(key) ?? (await this.#open({ namespace: pod.namespace, name: persistent.claimName }, point, signal));
    this.#views.set(pod.uid, views.set(key, view));
    return { path: view.path };
  }

  async unmount(podUid: string): Promise<void> {
    const views = this.#views.get(podUid) ?? new Map<string, View>();
    this.#views.delete(podUid);
    for (const view of views.values())
      await Promise.resolve(view[Symbol.asyncDispose]()).catch(
        ignore("it has given way, or its primary has ended and deletes it"),
      );
  }
}
