import type { CatalogObject, ObjectCatalog, ResourceRef } from "@revoada/fabric";
import { Informer, objectOf, type Pod, referencedSources, type TaskContext } from "@revoada/workload";

const pods = { group: "", kind: "Pod" };

export interface SecretUsersOptions extends TaskContext {
  readonly objects: Pick<ObjectCatalog, "get" | "list" | "watch">;
}

/** Indexes pods by their node and Secrets until the signal aborts. A worker asks for every Secret that changes in a namespace that it watches. */
export class SecretUsers {
  readonly #options: SecretUsersOptions;
  readonly #informer: Informer;
  readonly #podsByUse: (key: string) => readonly CatalogObject[];

  constructor(options: SecretUsersOptions) {
    this.#options = options;
    this.#informer = new Informer(options, [pods], usesOf);
    this.#podsByUse = this.#informer.groupBy(usesOf);
  }

  /** True if a pod on the node refers to the Secret. The index only finds candidates: the stored pod decides. */
  async isUsedOn(node: string, { namespace = "", name: secret }: ResourceRef): Promise<boolean> {
    const { objects, signal } = this.#options;
    const { changedRevision } = await objects.list({ ...pods, namespace }, { limit: 1, count: false, signal });
    await this.#informer.synced(changedRevision);
    const key = useKey(node, namespace, secret);
    for (const { ref } of this.#podsByUse(key)) {
      const pod = await objects.get(ref, { signal });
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
