import { InvalidValueError, type PlainValue, type ResourceDocument, type ResourceRef } from "@revoada/fabric";
import { describeValue } from "@revoada/fabric/internal";
import { parseResourceRef } from "@revoada/fabric/objects";
import { isPlainObject, PlainFault } from "./plain.ts";

type Fields = Readonly<Record<string, PlainValue>>;

const apiVersionPattern = /^(?:[^/]+\/)?[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;

/** The field names of a reference's parts, for error messages. */
type PartNames = Readonly<Record<"group" | "kind" | "name" | "namespace", string>>;

const plainNames: PartNames = { group: "group", kind: "kind", name: "name", namespace: "namespace" };
const kubernetesNames: PartNames = {
  group: "apiVersion",
  kind: "kind",
  name: "metadata.name",
  namespace: "metadata.namespace",
};

/** True if a value has an `apiVersion`. */
export function isKubernetesShape(value: PlainValue): value is Fields {
  return isPlainObject(value) && Object.hasOwn(value, "apiVersion");
}

/**
 * The resources of a document: itself, or the items of a `List` of Kubernetes, as `kubectl get -o yaml` writes it. Throws {@link PlainFault}, naming
 * the resource as far as it is known.
 */
export function resourcesOf(value: PlainValue): readonly ResourceDocument[] {
  const items = itemsOf(value);
  if (items === undefined) return [{ ref: resourceOf(value), value }];
  return items.flatMap((item, index) => {
    try {
      return resourcesOf(item);
    } catch (error) {
      if (error instanceof PlainFault) throw new PlainFault(`items[${index}]: ${error.message}`);
      throw error;
    }
  });
}

/** The items of a list. Those of a typed list (`ConfigMapList`) inherit its `apiVersion` and kind. */
function itemsOf(value: PlainValue): readonly PlainValue[] | undefined {
  if (!isPlainObject(value)) return undefined;
  const { apiVersion, kind, items, metadata } = value as Fields;
  if (typeof kind !== "string" || !kind.endsWith("List")) return undefined;
  // kubectl needs neither `apiVersion` nor `items` in a `List`. With a name at the top it is a resource of that kind.
  const isBare = kind === "List" && !Object.hasOwn(value, "name");
  if (!isKubernetesShape(value) && !isBare) return undefined;
  const isNamed = isPlainObject(metadata) && Boolean(metadata["name"]);
  if (!Array.isArray(items)) return isNamed || !(items === null || (isBare && items === undefined)) ? undefined : [];
  const itemKind = kind.slice(0, -"List".length);
  if (itemKind === "") return items as readonly PlainValue[];
  return (items as readonly PlainValue[]).map((item) =>
    isPlainObject(item) && !Object.hasOwn(item, "kind")
      ? { apiVersion: apiVersion as string, kind: itemKind, ...item }
      : item,
  );
}

/**
 * The resource that a document is about: `apiVersion`, `kind` and `metadata` as in Kubernetes, else `group`, `kind`, `name` and `namespace` at the top.
 * Throws {@link PlainFault}, naming the resource as far as it is known.
 */
export function resourceOf(value: PlainValue): ResourceRef {
  if (!isPlainObject(value)) throw new PlainFault(`expected a map with kind and name, got ${describeValue(value)}`);
  try {
    return isKubernetesShape(value) ? kubernetesRef(value) : plainRef(value);
  } catch (error) {
    if (error instanceof PlainFault) throw new PlainFault(`${labelOf(value)}${error.message}`);
    throw error;
  }
}

function plainRef(value: Fields): ResourceRef {
  if (isPlainObject(value["metadata"]) && !Object.hasOwn(value, "name")) throw new PlainFault("apiVersion is missing");
  return checkedRef(value, plainNames);
}

function kubernetesRef(value: Fields): ResourceRef {
  const { apiVersion, kind } = value;
  const metadata = value["metadata"] ?? {};
  if (!isPlainObject(metadata)) throw new PlainFault(`metadata: expected a map, got ${describeValue(metadata)}`);
  const { name, namespace, labels, annotations } = metadata;
  const ref = checkedRef({ group: groupOf(apiVersion), kind, name, namespace }, kubernetesNames);
  checkTexts(labels, "metadata.labels");
  checkTexts(annotations, "metadata.annotations");
  return ref;
}

function groupOf(apiVersion: PlainValue | undefined): string {
  if (typeof apiVersion === "string" && apiVersionPattern.test(apiVersion))
    return apiVersion.slice(0, Math.max(0, apiVersion.indexOf("/")));
  throw new PlainFault(`apiVersion: expected "version" or "group/version", got ${describeValue(apiVersion)}`);
}

/** Kubernetes has text only in labels and annotations: `yes` and `1` need quotes there. */
function checkTexts(value: PlainValue | undefined, path: string): void {
  if (value === undefined || value === null) return;
  if (!isPlainObject(value)) throw new PlainFault(`${path}: expected a map, got ${describeValue(value)}`);
  const [key, item] = Object.entries(value).find(([, one]) => typeof one !== "string" && one !== null) ?? [];
  if (key !== undefined)
    throw new PlainFault(
      `${path}: expected text for ${describeValue(key)}, got ${describeValue(item)}; put it in quotes`,
    );
}

function checkedRef(parts: Readonly<Record<string, PlainValue | undefined>>, names: PartNames): ResourceRef {
  // YAML's `namespace:` without a value is null and means none.
  const { group, kind, name, namespace } = parts;
  if (kind === undefined || kind === null) throw new PlainFault(`${names.kind} is missing`);
  if (name === undefined || name === null) throw new PlainFault(`${names.name} is missing`);
  try {
    return parseResourceRef({ group: group ?? undefined, kind, name, namespace: namespace ?? undefined }, "");
  } catch (error) {
    if (!(error instanceof InvalidValueError)) throw error;
    const part = error.path.slice(1);
    const named = Object.hasOwn(names, part) ? names[part as keyof PartNames] : part;
    const hint = typeof error.value === "number" || typeof error.value === "boolean" ? "; put it in quotes" : "";
    throw new PlainFault(`${named}: expected ${error.expected}, got ${describeValue(error.value)}${hint}`);
  }
}

/** Kind and name of a rejected document, for error messages. */
function labelOf(value: Fields): string {
  const metadata = isPlainObject(value["metadata"]) ? value["metadata"] : {};
  const words = [value["kind"], metadata["name"] ?? value["name"]].filter(
    (word): word is string => typeof word === "string" && word.length <= 253,
  );
  return words.length === 0 ? "" : `${words.join(" ")}: `;
}
