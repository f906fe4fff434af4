import { at, isMap, type Json, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";
import { revisionOfVersion } from "../api/resource-version.ts";
import type { CustomKind, Kind, PrinterColumn, ScalePaths, Subresource } from "./kind.ts";

/** Holds a definition until its objects are gone. */
export const cleanupFinalizer = "customresourcecleanup.apiextensions.k8s.io";

/** As discovery lists them for custom resources. */
const verbs = ["delete", "deletecollection", "get", "list", "patch", "create", "update", "watch"];
const partVerbs = ["get", "patch", "update"];

function subresourcesOf(version: unknown): readonly Subresource[] {
  const scale = { name: "scale", verbs: partVerbs, type: { group: "autoscaling", version: "v1", kind: "Scale" } };
  return [
    ...(isMap(at(version, "subresources", "status")) ? [{ name: "status", verbs: partVerbs }] : []),
    ...(isMap(at(version, "subresources", "scale")) ? [scale] : []),
  ];
}

function customOf(definition: KubeObject, version: Json, storageVersion: string): CustomKind {
  const scale = at(version, "subresources", "scale");
  return {
    definition: definition.metadata.name ?? "",
    storageVersion,
    revision: revisionOfVersion(definition.metadata.resourceVersion),
    conversionWebhook:
      at(definition, "spec", "conversion", "strategy") === "Webhook"
        ? at(definition, "spec", "conversion", "webhook", "clientConfig")
        : undefined,
    columns: listAt(version, "additionalPrinterColumns") as readonly PrinterColumn[],
    ...(isMap(scale) ? { scale: scale as unknown as ScalePaths } : {}),
    selectableFields: listAt(version, "selectableFields").map((field) => textAt(field, "jsonPath")),
    schema: mapAt(version, "schema", "openAPIV3Schema"),
    schemas: new Map(
      listAt(definition, "spec", "versions").map((one) => [
        `${textAt(definition, "spec", "group")}/${textAt(one, "name")}`,
        mapAt(one, "schema", "openAPIV3Schema"),
      ]),
    ),
  };
}

function warningOf(group: string, kind: string, version: Json): Pick<Kind, "warning"> {
  if (version["deprecated"] !== true) return {};
  const text = `${group}/${textAt(version, "name")} ${kind} is deprecated`;
  return { warning: textAt(version, "deprecationWarning") || text };
}

/** True if a definition's names have been accepted. */
export function isEstablished(definition: KubeObject): boolean {
  return listAt(definition, "status", "conditions").some(
    (condition) => textAt(condition, "type") === "Established" && textAt(condition, "status") === "True",
  );
}

/** One kind for each served version of a definition. */
export function customKinds(definition: KubeObject): readonly Kind[] {
  const spec = definition["spec"];
  const names = mapAt(definition, "status", "acceptedNames");
  const group = textAt(spec, "group");
  const kind = textAt(names, "kind");
  const versions = listAt(spec, "versions").filter(isMap);
  const stored = versions.find((version) => version["storage"] === true);
  return versions
    .filter((version) => version["served"] === true)
    .map((version) => ({
      group,
      version: textAt(version, "name"),
      kind,
      type: "",
      plural: textAt(names, "plural"),
      singular: textAt(names, "singular"),
      listKind: textAt(names, "listKind"),
      isNamespaced: textAt(spec, "scope") === "Namespaced",
      shortNames: listAt(names, "shortNames").map(String),
      categories: listAt(names, "categories").map(String),
      verbs,
      subresources: subresourcesOf(version),
      storageGroup: group,
      ...warningOf(group, kind, version),
      custom: customOf(definition, version, textAt(stored, "name")),
    }));
}
