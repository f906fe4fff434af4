/**
 * The resources of Kubernetes' API as discovery lists them, read from their table.
 */
import type { Kind, TypeName } from "../kinds/kind.ts";
import { apiTypes } from "./api-types.ts";
import { resourceTable } from "./tables/resources.ts";

/** A subresource such as `pods/log`. */
export interface ApiSubresource extends TypeName {
  /** Without the resource: `log`. */
  readonly name: string;
  readonly verbs: readonly string[];
  /** The type of its body in the type tables: `autoscaling.v1.Scale`. */
  readonly type: string;
}

/** A resource with its discovery information. */
export interface ApiResource extends Omit<Kind, "listKind" | "storageGroup" | "subresources"> {
  readonly subresources: readonly ApiSubresource[];
}

const allVerbs = "create,delete,deletecollection,get,list,patch,update,watch";
const subresourceVerbs = "get,patch,update";

interface GroupVersion {
  readonly group: string;
  readonly version: string;
  readonly types: string;
}

interface Draft extends ApiResource {
  readonly subresources: ApiSubresource[];
}

function parseSubresource(name: string, kind: string, verbs: string | undefined, owner: GroupVersion): ApiSubresource {
  const parts = kind.split("/");
  const [group, version] = parts.length === 3 ? [parts[0] ?? "", parts[1] ?? ""] : [owner.group, owner.version];
  const own = parts.at(-1) ?? "";
  const types = parts.length === 3 ? `${group.split(".")[0]}.${version}` : owner.types;
  return { name, group, version, kind: own, type: `${types}.${own}`, verbs: (verbs ?? subresourceVerbs).split(",") };
}

function parseResources(table: string): readonly ApiResource[] {
  const resources: Draft[] = [];
  let owner: GroupVersion = { group: "", version: "", types: "" };
  for (const line of table.trim().split("\n")) {
    if (line.startsWith("/")) {
      const [path = "", types = ""] = line.split(" ");
      const [, group = "", version = ""] = path.split("/");
      owner = { group, version, types };
      continue;
    }
    const [name = "", kind = "", ...flags] = line.split(" ");
    const value = (flag: string): string | undefined =>
      flags.find((candidate) => candidate.startsWith(`${flag}=`))?.slice(flag.length + 1);
    const [plural = "", subresource] = name.split("/");
    if (subresource !== undefined) {
      resources.at(-1)?.subresources.push(parseSubresource(subresource, kind, value("verbs"), owner));
      continue;
    }
    resources.push({
      group: owner.group,
      version: owner.version,
      kind,
      plural,
      singular: kind.toLowerCase(),
      shortNames: value("short")?.split(",") ?? [],
      categories: value("category")?.split(",") ?? [],
      isNamespaced: flags.includes("ns"),
      verbs: (value("verbs") ?? allVerbs).split(","),
      subresources: [],
      type: `${owner.types}.${kind}`,
    });
  }
  return resources;
}

/** All resources, by preference of their groups. */
export const apiResources: readonly ApiResource[] = parseResources(resourceTable);

const packages = new Map(
  apiResources.map(({ group, version, type }) => [
    group === "" ? version : `${group}/${version}`,
    type.slice(0, type.lastIndexOf(".")),
  ]),
);

/** The table type of a kind, including non-resources such as `Scale` and `PodList`; undefined if it is unknown. */
export function typeOfKind(apiVersion: string, kind: string): string | undefined {
  const types = packages.get(apiVersion);
  if (types === undefined) return undefined;
  return [`${types}.${kind}`, `meta.v1.${kind}`].find((name) => apiTypes.has(name));
}
