import type { CatalogObject, ObjectCatalog, ResourceRef } from "@revoada/fabric";
import { changedRef, Informer, objectOf, type Pod, referencedSources, type TaskContext } from "@revoada/workload";

const pods = { group: "", kind: "Pod" };

export interface SecretUsersOptions extends TaskContext {
  readonly objects: Pick<ObjectCatalog, "get" | "list" | "watch">;
}

/** Indexes pods by their node and Secrets until the signal aborts. A worker asks for every Secret that changes in a namespace that it watches. */
export class SecretUsers {
  readonly #options: SecretUsersOptions;
  readonly #informer: Informer;
  /** Pod names by `useKey`. */
  readonly #pods = new Map<string, Set<string>>();

  constructor(options: SecretUsersOptions) {
    this.#options = options;
    this.#informer = new Informer(options, [pods], usesOf);
    this.#informer.onChange((changes) => {
      for (const change of changes) {
        const { name } = changedRef(change);
        for (const key of usesOf(change.previous)) {
          this.#pods.get(key)?.delete(name);
          if (this.#pods.get(key)?.size === 0) this.#pods.delete(key);
        }
        if (change.type === "put")
          for (const key of usesOf(change.object)) this.#pods.set(key, (this.#pods.get(key) ?? new Set()).add(name));
      }
    });
  }

  /** True if a pod on the node refers to the Secret. The index only finds candidates: the stored pod decides. */
  async isUsedOn(node: string, { namespace = "", name: secret }: ResourceRef): Promise<boolean> {
    const { objects, signal } = this.#options;
    const { changedRevision } = await objects.list({ ...pods, namespace }, { limit: 1, count: false, signal });
    await this.#informer.synced(changedRevision);
    const key = useKey(node, namespace, secret);
    for (const name of [...(this.#pods.get(key) ?? [])]) {
      const pod = await objects.get({ kind: "Pod", name, ...(namespace !== "" && { namespace }) }, { signal });
      if (usesOf(pod).includes(key)) return true;
    }
    return false;
  }
}

function useKey(node: string, namespace: string, secret: string): string {
  return JSON.stringify([node, namespace, secret]);
}

function usesOf(object: CatalogObject | undefined): readonly string[] {
  if (object === undefined) return [];
  try {
    const pod = objectOf<Pod>(object);
    const { nodeName } = pod.spec;
    if (nodeName === undefined) return [];
    return [...referencedSources(pod).secrets].map((secret) => useKey(nodeName, object.ref.namespace ?? "", secret));
  } catch {
    // A malformed pod grants nothing.
    return [];
  }
}
