import { createHash } from "node:crypto";
import { mediaRanges, negotiate, notAcceptable } from "../api/accept.ts";
import type { Json } from "../api/object.ts";
import type { Exchange } from "../http/exchange.ts";
import { apiVersionOf, type Kind, type Subresource } from "../kinds/kind.ts";
import type { Group, KindRegistry } from "../kinds/registry.ts";

const aggregatedType = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";

/** True if the client prefers aggregated discovery. */
function wantsAggregated(accept: string): boolean {
  for (const { type, parameters } of mediaRanges(accept)) {
    const isJson = type === "application/json";
    if (parameters.get("as") === "APIGroupDiscoveryList") {
      if (isJson && parameters.get("g") === "apidiscovery.k8s.io" && parameters.get("v") === "v2") return true;
    } else if (!parameters.has("as") && (isJson || type === "*/*")) return false;
  }
  return false;
}

/** A subresource's group and version, if they differ from its resource's. */
function foreignType(kind: Kind, subresource: Subresource): { readonly group: string; readonly version: string } {
  const { type } = subresource;
  if (type === undefined || (type.group === kind.group && type.version === kind.version))
    return { group: "", version: "" };
  return type;
}

function subresourceEntry(kind: Kind, subresource: Subresource): Json {
  const { group, version } = foreignType(kind, subresource);
  return {
    name: `${kind.plural}/${subresource.name}`,
    singularName: "",
    namespaced: kind.isNamespaced,
    ...(version === "" ? {} : { group, version }),
    kind: subresource.type?.kind ?? kind.kind,
    verbs: subresource.verbs,
  };
}

function resourceEntries(kind: Kind): readonly Json[] {
  return [
    {
      name: kind.plural,
      singularName: kind.singular,
      namespaced: kind.isNamespaced,
      kind: kind.kind,
      verbs: kind.verbs,
      ...(kind.shortNames.length === 0 ? {} : { shortNames: kind.shortNames }),
      ...(kind.categories.length === 0 ? {} : { categories: kind.categories }),
    },
    ...kind.subresources.map((one) => subresourceEntry(kind, one)),
  ];
}

function resourceList(kinds: readonly Kind[], groupVersion: string): Json {
  return {
    kind: "APIResourceList",
    ...(groupVersion === "v1" ? {} : { apiVersion: "v1" }),
    groupVersion,
    resources: kinds.flatMap(resourceEntries),
  };
}

function versionsOf(group: Group): readonly Json[] {
  return group.versions.map(({ version }) => ({
    groupVersion: apiVersionOf({ group: group.name, version }),
    version,
  }));
}

function groupEntry(group: Group): Json {
  const versions = versionsOf(group);
  return { name: group.name, versions, preferredVersion: versions[0] };
}

function aggregatedResource(kind: Kind): Json {
  const { group, version } = kind.custom === undefined ? { group: "", version: "" } : kind;
  const subresources = kind.subresources.map((one) => ({
    subresource: one.name,
    responseKind:
      one.type === undefined ? { group, version, kind: kind.kind } : { ...foreignType(kind, one), kind: one.type.kind },
    verbs: one.verbs,
  }));
  return {
    resource: kind.plural,
    responseKind: { group, version, kind: kind.kind },
    scope: kind.isNamespaced ? "Namespaced" : "Cluster",
    singularResource: kind.singular,
    verbs: kind.verbs,
    ...(kind.shortNames.length === 0 ? {} : { shortNames: kind.shortNames }),
    ...(kind.categories.length === 0 ? {} : { categories: kind.categories }),
    ...(subresources.length === 0 ? {} : { subresources }),
  };
}

function aggregated(groups: readonly Group[]): Json {
  return {
    kind: "APIGroupDiscoveryList",
    apiVersion: "apidiscovery.k8s.io/v2",
    metadata: {},
    items: groups.map((group) => ({
      metadata: { ...(group.name === "" ? {} : { name: group.name }), creationTimestamp: null },
      versions: group.versions.map(({ version, kinds }) => ({
        version,
        resources: kinds.map(aggregatedResource),
        freshness: "Current",
      })),
    })),
  };
}

/** Serves legacy and aggregated discovery. */
export class Discovery {
  readonly #registry: Pick<KindRegistry, "groups" | "generation">;
  readonly #address: () => string;
  readonly #texts = new Map<string, { readonly text: string; readonly tag: string }>();
  #generation = -1;

  /** `address` returns the advertised host and port. */
  constructor(registry: Pick<KindRegistry, "groups" | "generation">, address: () => string) {
    this.#registry = registry;
    this.#address = address;
  }

  /** Handles `/api`, `/apis` and their groups. Returns false for an unknown path. */
  serve(exchange: Exchange, segments: readonly string[]): boolean {
    const [root, group, version, ...rest] = segments;
    if (rest.length > 0 || (root !== "api" && root !== "apis")) return false;
    if (group === undefined) {
      this.#root(exchange, root);
      return true;
    }
    const document = root === "api" ? this.#coreVersion(group, version) : this.#group(group, version);
    if (document === undefined) return false;
    exchange.send(200, document, negotiate(exchange.header("accept")));
    return true;
  }

  #root(exchange: Exchange, root: "api" | "apis"): void {
    const accept = exchange.header("accept") ?? "";
    exchange.setHeader("vary", "Accept");
    if (wantsAggregated(accept)) {
      const groups = this.#registry.groups.filter(({ name }) => (root === "api") === (name === ""));
      const { text, tag } = this.#text(root, () => aggregated(groups));
      exchange.setHeader("etag", tag);
      if (exchange.header("if-none-match") === tag) exchange.sendText(304, "");
      else exchange.sendText(200, text, aggregatedType);
      return;
    }
    const format = negotiate(accept);
    if (format.as !== undefined) throw notAcceptable();
    const document = root === "api" ? this.#versions() : this.#groups();
    exchange.send(200, document, format);
  }

  #versions(): Json {
    const serverAddressByClientCIDRs = [{ clientCIDR: "0.0.0.0/0", serverAddress: this.#address() }];
    return { kind: "APIVersions", versions: ["v1"], serverAddressByClientCIDRs };
  }

  #groups(): Json {
    const groups = this.#registry.groups.filter(({ name }) => name !== "");
    return { kind: "APIGroupList", apiVersion: "v1", groups: groups.map(groupEntry) };
  }

  #coreVersion(version: string, more: string | undefined): Json | undefined {
    const found = this.#registry.groups
      .find(({ name }) => name === "")
      ?.versions.find((one) => one.version === version);
    return found === undefined || more !== undefined ? undefined : resourceList(found.kinds, version);
  }

  #group(name: string, version: string | undefined): Json | undefined {
    const group = name === "" ? undefined : this.#registry.groups.find((candidate) => candidate.name === name);
    if (group === undefined) return undefined;
    if (version === undefined) return { kind: "APIGroup", apiVersion: "v1", ...groupEntry(group) };
    const found = group.versions.find((one) => one.version === version);
    return found === undefined ? undefined : resourceList(found.kinds, `${name}/${version}`);
  }

  #text(name: string, make: () => Json): { readonly text: string; readonly tag: string } {
    if (this.#generation !== this.#registry.generation) {
      this.#texts.clear();
      this.#generation = this.#registry.generation;
    }
    let known = this.#texts.get(name);
    if (known === undefined) {
      const text = JSON.stringify(make());
      known = { text, tag: `"${createHash("sha512").update(text).digest("hex").toUpperCase()}"` };
      this.#texts.set(name, known);
    }
    return known;
  }
}
