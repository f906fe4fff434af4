import { isPodReady, type Pod } from "@revoada/workload/objects";
import { pause } from "../host.ts";
import type { ApiClient } from "../k8s/api-client.ts";

type ServedPod = Pod & { readonly metadata: { readonly resourceVersion: string } };

/** How long a wait may last without any change of a pod. */
const timeoutMs = 60_000;

/** Follows all pods through the Kubernetes API, until the client is closed. */
export class PodCounts {
  /** The node of each bound pod, by the pod's name. */
  readonly bound: Map<string, string> = new Map();
  readonly ready: Set<string> = new Set();
  /** How many pods have been bound, including those that are gone. */
  bindings = 0;
  #failure: unknown;
  #changedMs = 0;

  constructor(api: ApiClient) {
    this.#follow(api).catch((error: unknown) => (this.#failure = error));
  }

  /** Resolves with the time at which the condition holds. */
  async when(what: string, holds: () => boolean): Promise<number> {
    for (this.#changedMs = performance.now(); !holds(); await pause(10)) {
      if (this.#failure === undefined && performance.now() < this.#changedMs + timeoutMs) continue;
      const counts = `${this.bound.size} pods are bound, ${this.ready.size} ready`;
      throw new Error(`gave up waiting for ${what}: ${counts}`, { cause: this.#failure });
    }
    return performance.now();
  }

  async #follow(api: ApiClient): Promise<void> {
    // A server ends a watch that falls behind.
    for (let version = "0"; ;) {
      for await (const { type, object } of api.watch<ServedPod>(`/api/v1/pods?watch=true&resourceVersion=${version}`)) {
        const { name, deletionTimestamp, resourceVersion } = object.metadata;
        this.#changedMs = performance.now();
        version = resourceVersion;
        if (object.spec.nodeName !== undefined && !this.bound.has(name)) this.bindings += 1;
        if (type === "DELETED") this.bound.delete(name);
        else if (object.spec.nodeName !== undefined) this.bound.set(name, object.spec.nodeName);
        if (type !== "DELETED" && deletionTimestamp === undefined && isPodReady(object)) this.ready.add(name);
        else this.ready.delete(name);
      }
    }
  }
}
