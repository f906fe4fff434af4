/**
 * Writes `src/schema/tables/*.ts` from the Go types of Kubernetes' API. FOLDER has the modules `api`, `apimachinery` and `apiextensions-api` of a release:
 *
 *     node packages/faces/face-k8s/tools/generate-tables.ts FOLDER 1.38
 *
 * The tables hold names, numbers, types and markers and none of the documentation. Their format is described in
 * `src/schema/type-table.ts`. The second argument is the version of the API, written into the tables.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { type GoField, type GoPackage, GoSourceReader, type GoType } from "./go-types.ts";

/** The packages read, by the short name that the tables use for them. */
const packages: Readonly<Record<string, string>> = {
  "meta.v1": "apimachinery/pkg/apis/meta/v1",
  "core.v1": "api/core/v1",
  "admissionregistration.v1": "api/admissionregistration/v1",
  "apps.v1": "api/apps/v1",
  "authentication.v1": "api/authentication/v1",
  "authorization.v1": "api/authorization/v1",
  "autoscaling.v1": "api/autoscaling/v1",
  "autoscaling.v2": "api/autoscaling/v2",
  "batch.v1": "api/batch/v1",
  "certificates.v1": "api/certificates/v1",
  "coordination.v1": "api/coordination/v1",
  "discovery.v1": "api/discovery/v1",
  "events.v1": "api/events/v1",
  "flowcontrol.v1": "api/flowcontrol/v1",
  "networking.v1": "api/networking/v1",
  "node.v1": "api/node/v1",
  "policy.v1": "api/policy/v1",
  "rbac.v1": "api/rbac/v1",
  "resource.v1": "api/resource/v1",
  "scheduling.v1": "api/scheduling/v1",
  "storage.v1": "api/storage/v1",
  "apiextensions.v1": "apiextensions-api/pkg/apis/apiextensions/v1",
};

/** Types with custom JSON forms, which the schema code handles itself. */
const builtIn: Readonly<Record<string, string>> = {
  "k8s.io/apimachinery/pkg/api/resource.Quantity": "Quantity",
  "k8s.io/apimachinery/pkg/util/intstr.IntOrString": "IntOrString",
  "k8s.io/apimachinery/pkg/runtime.RawExtension": "RawExtension",
  "k8s.io/apimachinery/pkg/runtime.Object": "RawExtension",
  "k8s.io/apimachinery/pkg/types.UID": "string",
  "k8s.io/apimachinery/pkg/types.NodeName": "string",
  "meta.v1.Time": "Time",
  "meta.v1.MicroTime": "MicroTime",
  "meta.v1.Duration": "Duration",
  "meta.v1.FieldsV1": "FieldsV1",
  "apiextensions.v1.JSON": "JSON",
  "apiextensions.v1.JSONSchemaPropsOrArray": "JSONSchemaPropsOrArray",
  "apiextensions.v1.JSONSchemaPropsOrBool": "JSONSchemaPropsOrBool",
  "apiextensions.v1.JSONSchemaPropsOrStringArray": "JSONSchemaPropsOrStringArray",
};

const scalars = new Set(["string", "bool", "int32", "int64", "int", "float64", "byte"]);
const nonMessages = new Set(["string", "bool", "int32", "int64", "float64", "bytes"]);

/** Types that appear in no body. */
const leftOut = new Set(["InternalEvent", "TypeMeta", "Timestamp", "Patch"]);

/** Fields that Kubernetes has removed, by their type. Stored objects may have them, and must stay whole and editable. */
const retiredFields: Readonly<Record<string, string>> = {
  "core.v1.PodStatus": "nodeAllocatableResourceClaimStatuses 21 []NodeAllocatableResourceClaimStatus atomic",
  "resource.v1.Device": "nodeAllocatableResourceMappings 13 {}NodeAllocatableResourceMapping",
};

/** The types of those fields, by their package. */
const retiredTypes: Readonly<Record<string, readonly string[]>> = {
  "core.v1": [
    "NodeAllocatableResourceClaimStatus",
    " resourceClaimName 1 string required",
    " containers 2 []string set",
    " resources 3 {}Quantity required",
  ],
  "resource.v1": ["NodeAllocatableResourceMapping", " capacityKey 1 *string", " allocationMultiplier 2 *Quantity"],
};

/** Lists that Kubernetes has made optional. They stay required, and so are served empty: clients that were generated earlier refuse their absence. */
const formerlyRequired = new Set([
  "authorization.v1.NonResourceRule.verbs",
  "authorization.v1.ResourceRule.verbs",
  "authorization.v1.SubjectRulesReviewStatus.nonResourceRules",
  "authorization.v1.SubjectRulesReviewStatus.resourceRules",
  "batch.v1.PodFailurePolicy.rules",
  "storage.v1.CSINodeSpec.drivers",
]);

function readPackage(root: string, folder: string): GoPackage {
  const reader = new GoSourceReader();
  for (const file of readdirSync(join(root, folder)).toSorted()) {
    if (!file.endsWith(".go") || file.endsWith("_test.go") || file.startsWith("zz_") || file.includes("generated"))
      continue;
    reader.read(readFileSync(join(root, folder, file), "utf8"));
  }
  return reader.result();
}

class TableWriter {
  readonly #packages: ReadonlyMap<string, GoPackage>;
  readonly #name: string;
  readonly #package: GoPackage;

  constructor(all: ReadonlyMap<string, GoPackage>, name: string) {
    const own = all.get(name);
    if (own === undefined) throw new Error(`no package ${name}`);
    this.#packages = all;
    this.#name = name;
    this.#package = own;
  }

  /** The table's lines, types in alphabetical order. */
  lines(): readonly string[] {
    const lines: string[] = [];
    for (const type of [...this.#package.types.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
      if (leftOut.has(type.name) || `${this.#name}.${type.name}` in builtIn) continue;
      if (type.underlying !== undefined) lines.push(...this.#enum(type));
      else lines.push(...this.#struct(type));
    }
    return [...lines, ...(retiredTypes[this.#name] ?? [])];
  }

  #enum(type: GoType): readonly string[] {
    const values = this.#package.constants.get(type.name) ?? [];
    if (!type.markers.has("enum") || values.length === 0) return [];
    return [`${type.name} = ${[...new Set(values)].toSorted().join("|")}`];
  }

  #struct(type: GoType): readonly string[] {
    const fullName = `${this.#name}.${type.name}`;
    const fields = type.fields.flatMap((field) => {
      if (!formerlyRequired.has(`${fullName}.${field.json[0]}`)) return this.#field(field);
      return this.#field(field).map((line) => line.replace(" always", " required"));
    });
    if (retiredFields[fullName] !== undefined) fields.push(retiredFields[fullName]);
    const root = type.fields.some((field) => field.type.endsWith("TypeMeta")) ? " object" : "";
    const atomic = type.markers.get("structType")?.[0] === "atomic" ? " atomic" : "";
    return [`${type.name}${root}${atomic}`, ...fields.map((line) => ` ${line}`)];
  }

  #field(field: GoField): readonly string[] {
    if (field.type.endsWith("TypeMeta")) return [];
    const [name = "", ...options] = field.json;
    if (name === "-" || field.json.length === 0) return [];
    // As in encoding/json, an embedded struct without a name of its own appears in place.
    const inline = field.name === "" && name === "";
    const type = this.#resolve(field.type, this.#name);
    const number = field.protobuf[1] ?? "0";
    if (inline) return [`~ ${number} ${type}`];
    return [[name, number, type, ...this.#flags(field, type, options)].join(" ")];
  }

  #flags(field: GoField, type: string, options: readonly string[]): readonly string[] {
    const { markers } = field;
    const first = (name: string): string | undefined => markers.get(name)?.[0];
    const flags: string[] = [];
    const omitted = options.includes("omitempty") || options.includes("omitzero");
    const struct = !/^(?:[*[{]|items:)/.test(type) && !nonMessages.has(type) && !this.#isEnum(type);
    if (!omitted && !markers.has("optional")) flags.push("required");
    else if (!options.includes("omitzero") && (struct || !omitted)) flags.push("always");
    const keys = markers.get("listMapKey");
    const listType = first("listType");
    if (listType === "map" && keys !== undefined) flags.push(`map(${keys.join(",")})`);
    else if (listType !== undefined) flags.push(listType);
    if (first("structType") === "atomic" || first("mapType") === "atomic") flags.push("atomic");
    const strategies = first("patchStrategy")?.split(",") ?? [];
    if (strategies.includes("merge")) flags.push(`merge(${first("patchMergeKey") ?? ""})`);
    if (strategies.includes("retainKeys")) flags.push("retainKeys");
    const value = first("default");
    if (value !== undefined && !value.startsWith("ref(")) flags.push(`default=${value}`);
    return flags;
  }

  #isEnum(type: string): boolean {
    const [owner, name] = type.includes(".")
      ? [type.slice(0, type.lastIndexOf(".")), type.slice(type.lastIndexOf(".") + 1)]
      : [this.#name, type];
    return this.#packages.get(owner)?.types.get(name)?.underlying !== undefined;
  }

  /** Resolves a Go type that is used in package `owner`. */
  #resolve(type: string, owner: string): string {
    if (type === "[]byte") return "bytes";
    if (type.startsWith("*")) return `*${this.#resolve(type.slice(1), owner)}`;
    if (type.startsWith("[]")) return `[]${this.#resolve(type.slice(2), owner)}`;
    const map = /^map\[[\w.]+\](.+)$/.exec(type);
    if (map?.[1] !== undefined) return `{}${this.#resolve(map[1], owner)}`;
    if (scalars.has(type)) return type === "int" ? "int64" : type;
    return this.#named(type, owner);
  }

  #named(type: string, owner: string): string {
    const [alias, name] = type.includes(".") ? type.split(".") : [undefined, type];
    if (name === undefined) throw new Error(`no type ${type}`);
    const path = alias === undefined ? undefined : this.#packages.get(owner)?.imports.get(alias);
    if (alias !== undefined && path === undefined) throw new Error(`${owner}: no import ${alias}`);
    const home = path === undefined ? owner : Object.keys(packages).find((key) => `k8s.io/${packages[key]}` === path);
    const known = builtIn[`${home ?? path}.${name}`];
    if (known !== undefined) return known;
    if (home === undefined) throw new Error(`${owner}: the package of ${path}.${name} is not read`);
    const declared = this.#packages.get(home)?.types.get(name);
    if (declared === undefined) throw new Error(`${owner}: ${home} declares no ${name}`);
    const isEnum = declared.markers.has("enum") && this.#packages.get(home)?.constants.has(name) === true;
    if (declared.underlying !== undefined && !isEnum) {
      // A named list that may be null is a message of its own in protobuf.
      const resolved = this.#resolve(declared.underlying, home);
      return declared.markers.has("protobuf.nullable") ? `items:${resolved}` : resolved;
    }
    return home === this.#name ? name : `${home}.${name}`;
  }
}

function main(root: string | undefined, version: string | undefined): void {
  if (root === undefined || version === undefined) throw new Error("usage: generate-tables.ts FOLDER VERSION");
  const all = new Map(Object.entries(packages).map(([name, folder]) => [name, readPackage(root, folder)]));
  const target = join(import.meta.dirname, "../src/schema/tables");
  mkdirSync(target, { recursive: true });
  for (const name of all.keys()) {
    const [group = "", apiVersion = ""] = name.split(".");
    const text = [
      `/** The types of ${group}/${apiVersion} in Kubernetes ${version}; written by \`tools/generate-tables.ts\`, see NOTICE. */`,
      `export const ${group}${apiVersion.toUpperCase()}: string = String.raw\``,
      ...new TableWriter(all, name).lines(),
      "`;",
      "",
    ].join("\n");
    writeFileSync(join(target, `${group}-${apiVersion}.ts`), text);
  }
}

main(process.argv[2], process.argv[3]);
