import { FabricError, type ResourceSelector } from "@revoada/fabric";
import type { ApiClient } from "./api-client.ts";
import { at, listAt, textAt } from "./json.ts";

/** One version of a kind that an API serves. */
export interface ServedKind {
  readonly group: string;
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
  readonly isNamespaced: boolean;
}

type Wanted = ResourceSelector & { readonly apiVersion?: string };

const accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";

/** The kinds of a remote cluster. They are read again when one is missing. */
export class ServedKinds {
  readonly #client: ApiClient;
  /** Preferred versions come first. */
  #kinds: readonly ServedKind[] = [];

  constructor(client: ApiClient) {
    this.#client = client;
  }

  async find(wanted: Wanted, signal: AbortSignal | undefined): Promise<ServedKind | undefined> {
    return this.#match(wanted) ?? (await this.refresh(wanted, signal));
  }

  /** Like `find`, without the cache. */
  async refresh(wanted: Wanted, signal: AbortSignal | undefined): Promise<ServedKind | undefined> {
    const lists = await Promise.all(["/api", "/apis"].map((path) => this.#client.call(path, { accept, signal })));
    if (lists.some((list) => at(list, "kind") !== "APIGroupDiscoveryList"))
      throw unsupported("the server has no aggregated discovery");
    this.#kinds = lists.flatMap((list) => listAt(list, "items")).flatMap(kindsOfGroup);
    return this.#match(wanted);
  }

  #match({ group, kind, apiVersion }: Wanted): ServedKind | undefined {
    if (kind === undefined) throw unsupported("a remote cluster lists and watches one kind: give the selector a kind");
    const found = this.#kinds.filter(
      (one) =>
        one.kind === kind && one.group === (group ?? one.group) && one.apiVersion === (apiVersion ?? one.apiVersion),
    );
    const groups = [...new Set(found.map((one) => one.group))];
    if (groups.length > 1)
      throw unsupported(`${kind} is in the groups ${JSON.stringify(groups)}: give the selector one`);
    return found[0];
  }
}

function kindsOfGroup(entry: unknown): readonly ServedKind[] {
  const group = textAt(entry, "metadata", "name");
  return listAt(entry, "versions").flatMap((version) =>
    listAt(version, "resources").map((resource) => ({
      group,
      apiVersion: `${group && `${group}/`}${textAt(version, "version")}`,
      kind: textAt(resource, "responseKind", "kind"),
      plural: textAt(resource, "resource"),
      isNamespaced: at(resource, "scope") === "Namespaced",
    })),
  );
}

/** The path of a collection, or with `name` of an object. */
export function pathOf(kind: ServedKind, namespace: string | undefined, name?: string): string {
  const scope = kind.isNamespaced && namespace ? `/namespaces/${encodeURIComponent(namespace)}` : "";
  const object = name === undefined ? "" : `/${encodeURIComponent(name)}`;
  return `/${kind.group === "" ? "api" : "apis"}/${kind.apiVersion}${scope}/${kind.plural}${object}`;
}

/** The error for what the Kubernetes API cannot do. */
export function unsupported(message: string): FabricError {
  return new FabricError("FEDERATION_UNSUPPORTED", message);
}
