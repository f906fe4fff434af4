/** Builds the OpenAPI documents. */
import type { Json } from "../../api/object.ts";
import type { Kind } from "../../kinds/kind.ts";
import { type Dialect, ModelCollector } from "./models.ts";
import { PathWriter } from "./operations.ts";

/** Types that every group's document includes. */
const shared = ["DeleteOptions", "WatchEvent"];

/** The group, version and kind of each type, by which clients find its schema. */
function kindsByType(kinds: readonly Kind[]): ReadonlyMap<string, readonly Json[]> {
  const found = new Map<string, Json[]>();
  const add = (type: string, group: string, version: string, kind: string): void => {
    const entries = found.get(type) ?? [];
    if (!entries.some((entry) => entry["group"] === group && entry["version"] === version))
      entries.push({ group, kind, version });
    found.set(type, entries);
  };
  for (const { type, group, version, kind, listKind, subresources } of kinds) {
    if (type !== "") {
      const owner = type.slice(0, type.lastIndexOf("."));
      add(type, group, version, kind);
      add(`${owner}.${listKind}`, group, version, listKind);
    }
    for (const name of shared) add(`meta.v1.${name}`, group, version, name);
    for (const { type: other } of subresources)
      if (other !== undefined)
        add(
          `${other.group.split(".")[0] || "core"}.${other.version}.${other.kind}`,
          other.group,
          other.version,
          other.kind,
        );
  }
  add("meta.v1.Status", "", "v1", "Status");
  return found;
}

function collect(kinds: readonly Kind[], dialect: Dialect): { readonly paths: Json; readonly models: Json } {
  const collector = new ModelCollector(dialect, kindsByType(kinds));
  const writer = new PathWriter(collector, dialect);
  const paths: Json = {};
  for (const kind of kinds) Object.assign(paths, writer.paths(kind));
  return { paths, models: collector.models() };
}

const info = (version: string): Json => ({ title: "Kubernetes", version });

/** The document of the kinds of one group version, in version 3. */
export function openApiV3(kinds: readonly Kind[], version: string): Json {
  const { paths, models } = collect(kinds, "v3");
  return {
    openapi: "3.0.0",
    info: info(version),
    paths,
    components: {
      schemas: models,
      securitySchemes: { BearerToken: { type: "apiKey", in: "header", name: "authorization" } },
    },
  };
}

/** One document of all kinds in version 2, for kubectl before 1.28. */
export function openApiV2(kinds: readonly Kind[], version: string): Json {
  const { paths, models } = collect(kinds, "v2");
  return { swagger: "2.0", info: info(version), paths, definitions: models };
}
