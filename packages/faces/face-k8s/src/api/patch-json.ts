import { spend } from "@revoada/format";
import { stringifyJson } from "@revoada/utils";
import { checkDepth } from "../write/body.ts";
import { copy, equal, isMap, type Json } from "./object.ts";
import { badRequest, StatusError } from "./status.ts";

/** Applies a merge patch (RFC 7396): null removes, maps are merged, everything else is replaced. */
export function mergePatch(target: unknown, patch: unknown): unknown {
  if (!isMap(patch)) return patch;
  const result: Json = isMap(target) ? { ...target } : {};
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else if (key !== "__proto__") result[key] = mergePatch(result[key], value);
  }
  return result;
}

const maxOperations = 10_000;
/** Repeated `copy` operations grow a document exponentially. */
const maxCopiedBytes = 3 * 1024 * 1024;

/** The error for a well-formed patch that cannot be applied. */
function rejected(cause: string): StatusError {
  const text = "the server rejected our request due to an error in our request";
  return new StatusError(422, "Invalid", text, {}, { cause });
}

function segmentsOf(pointer: unknown): readonly string[] {
  if (typeof pointer !== "string" || (pointer !== "" && !pointer.startsWith("/")))
    throw rejected(`${stringifyJson(pointer)} is not a JSON pointer`);
  return pointer
    .split("/")
    .slice(1)
    .map((part) => part.replaceAll("~1", "/").replaceAll("~0", "~"));
}

function indexIn(list: readonly unknown[], segment: string, isInsert: boolean): number {
  const last = isInsert ? list.length : list.length - 1;
  if (segment === "-" && isInsert) return list.length;
  const index = /^(0|-?[1-9]\d*)$/.test(segment) ? Number(segment) : Number.NaN;
  // As in Kubernetes, -1 is the last item.
  const found = index < 0 ? last + 1 + index : index;
  if (Number.isNaN(found) || found < 0 || found > last)
    throw rejected(`${segment} is no index of ${list.length} items`);
  return found;
}

function read(document: unknown, path: readonly string[]): unknown {
  let current = document;
  for (const segment of path) {
    if (Array.isArray(current)) current = current[indexIn(current, segment, false)];
    else if (isMap(current) && Object.hasOwn(current, segment)) current = current[segment];
    else throw rejected(`there is no ${path.join("/")}`);
  }
  return current;
}

/** As in Kubernetes, a missing field of an existing map tests as null. */
function readOrNull(document: unknown, path: readonly string[]): unknown {
  const parent = read(document, path.slice(0, -1));
  const key = path.at(-1);
  return key !== undefined && isMap(parent) && !Object.hasOwn(parent, key) ? null : read(document, path);
}

function change(
  document: unknown,
  path: readonly string[],
  how: "add" | "remove" | "replace",
  value?: unknown,
): unknown {
  const key = path.at(-1);
  if (key === undefined) return how === "remove" ? undefined : value;
  const parent = read(document, path.slice(0, -1));
  if (Array.isArray(parent)) {
    const index = indexIn(parent, key, how === "add");
    if (how !== "replace") spend((parent.length - index) / 16);
    if (how === "add") parent.splice(index, 0, value);
    else if (how === "remove") parent.splice(index, 1);
    else parent[index] = value;
  } else if (isMap(parent)) {
    // Unlike RFC 6902, Kubernetes lets `replace` set a missing field. Clients rely on that, because empty fields are omitted.
    if (how === "remove" && !Object.hasOwn(parent, key)) throw rejected(`there is no ${path.join("/")}`);
    if (how === "remove") delete parent[key];
    else Object.defineProperty(parent, key, { value, writable: true, enumerable: true, configurable: true });
  } else throw rejected(`${path.join("/")} is neither in a map nor in a list`);
  return document;
}

function perform(document: unknown, operation: Json): unknown {
  const path = segmentsOf(operation["path"]);
  switch (operation["op"]) {
    case "add":
    case "replace":
      return change(document, path, operation["op"], copy(operation["value"] ?? null));
    case "remove":
      return change(document, path, "remove");
    case "move": {
      const from = segmentsOf(operation["from"]);
      const value = read(document, from);
      return change(change(document, from, "remove"), path, "add", value);
    }
    case "copy":
      return change(document, path, "add", copy(read(document, segmentsOf(operation["from"]))));
    case "test":
      if (equal(readOrNull(document, path), operation["value"] ?? null)) return document;
      throw rejected(`testing value ${path.join("/")} failed`);
    default:
      throw rejected(`unexpected kind ${stringifyJson(operation["op"])}`);
  }
}

/** Applies a JSON patch (RFC 6902) to a copy. Throws a 400 if it is malformed and a 422 if it cannot be applied. */
export function jsonPatch(target: unknown, patch: unknown): unknown {
  if (!Array.isArray(patch) || !patch.every(isMap))
    throw badRequest("error decoding patch: json: cannot unmarshal object into Go value of type jsonpatch.Patch");
  if (patch.length > maxOperations)
    throw new StatusError(
      413,
      "RequestEntityTooLarge",
      `Request entity too large: The allowed maximum operations in a JSON patch is ${maxOperations}, got ${patch.length}`,
    );
  let document = copy(target);
  let copiedBytes = 0;
  for (const operation of patch) {
    if (operation["op"] === "copy") {
      const source = read(document, segmentsOf(operation["from"]));
      checkDepth(source);
      copiedBytes += stringifyJson(source ?? null).length;
    }
    if (copiedBytes > maxCopiedBytes) throw rejected(`copy operations add more than ${maxCopiedBytes} bytes`);
    document = perform(document, operation);
  }
  if (!isMap(document)) throw rejected("the result is not an object");
  // Each operation can nest the result of the one before.
  checkDepth(document);
  return document;
}
