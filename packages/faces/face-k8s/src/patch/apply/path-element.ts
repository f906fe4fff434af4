import { readJson, spend } from "@revoada/format";
import { stringifyJson } from "@revoada/utils";
import { isMap, type Json } from "../../api/object.ts";
import { PatchInvalidError } from "../errors.ts";
import type { PathElement } from "./field-set.ts";
import type { MergeShape } from "./merge-shape.ts";

/** JSON with Go's HTML escaping. */
function goJson(value: unknown): string {
  return stringifyJson(value).replaceAll(
    /[<>&\u2028\u2029]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** The path element of a map field. */
export function fieldElement(name: string): PathElement {
  return `f:${name}`;
}

/** The path element of a list item. Throws if the item has none of its keys. */
export function itemElement(shape: MergeShape & { readonly kind: "list" }, item: unknown): PathElement {
  const { keys, keyDefaults } = shape;
  spend(20 + keys.length);
  if (keys.length === 0) {
    if (item === null || typeof item === "object")
      throw new PatchInvalidError("associative list without keys has an element that's a map type", 500);
    return `v:${goJson(item)}`;
  }
  if (!isMap(item)) {
    throw new PatchInvalidError("associative list with keys may not have non-map elements", 500);
  }
  const values: Json = {};
  for (const key of keys) {
    const value = item[key] ?? keyDefaults[key];
    if (value !== undefined) values[key] = value;
  }
  if (Object.keys(values).length > 0) return `k:${goJson(values)}`;
  const shown = keys.map((key) => JSON.stringify(key)).join(" ");
  throw new PatchInvalidError(
    `associative list with keys has an element that omits all key fields [${shown}] (and doesn't have default values for any key fields)`,
    500,
  );
}

/** A path as messages name it: `.spec.template.spec.containers[name="web"].image`. */
export function showPath(path: readonly PathElement[]): string {
  return path
    .map((element) => {
      const rest = element.slice(2);
      if (element.startsWith("f:")) return `.${rest}`;
      if (element.startsWith("v:")) return `[=${rest}]`;
      if (!element.startsWith("k:")) return `[${rest}]`;
      const keys = Object.entries(readJson(rest) as Json);
      return `[${keys.map(([key, value]) => `${key}=${stringifyJson(value)}`).join(",")}]`;
    })
    .join("");
}
