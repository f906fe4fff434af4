import { allocateBytes, copyBytes, decodeUtf8, writeAscii } from "../util/bytes.ts";
import { compareBytes } from "../util/compare-bytes.ts";
import { InvalidValueError } from "../errors.ts";
import type { ResourceRef, ResourceSelector } from "./resource.ts";

const encoder = new TextEncoder();

/** Creates the check of one part of a reference. It remembers the last valid value, because each layer checks a reference again. */
function partCheck(field: string, pattern: RegExp, expected: string): (value: unknown, path: string) => string {
  let lastValid = "a";
  return (value, path) => {
    if (value === lastValid) return lastValid;
    if (typeof value !== "string" || !pattern.test(value) || value.includes(".."))
      throw new InvalidValueError(`${path}.${field}`, value, expected);
    lastValid = value;
    return value;
  };
}

const checkGroup = partCheck(
  "group",
  /^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/,
  "a DNS name of at most 253 characters",
);
const checkKind = partCheck(
  "kind",
  /^[A-Za-z](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?$/,
  "1 to 63 letters, digits and inner hyphens, a letter first",
);
const checkNamespace = partCheck(
  "namespace",
  /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/,
  "a DNS label of at most 63 characters",
);
const checkName = partCheck(
  "name",
  /^[A-Za-z0-9](?:[A-Za-z0-9._:@-]{0,251}[A-Za-z0-9])?$/,
  "1 to 253 of letters, digits, '.', '_', ':', '@' and '-', without '..'",
);

/**
 * Checks an untrusted reference, once and for all faces: lengths, alphabet, no `..`, no NUL, no separators.
 *
 * Group: a DNS name of at most 253 characters, absent or empty for the core group. Kind: 1–63 letters, digits and inner hyphens. Name: 1–253 of
 * letters, digits, `.`, `_`, `:`, `@`, `-`. Namespace: a DNS label, absent or empty for none. Throws `FABRIC_INVALID_VALUE`.
 */
export function parseResourceRef(value: unknown, path = "resource"): ResourceRef {
  if (typeof value !== "object" || value === null)
    throw new InvalidValueError(path, value, "an object with kind and name");
  const { group, kind, name, namespace } = value as Record<string, unknown>;
  const ref: { -readonly [Part in keyof ResourceRef]: ResourceRef[Part] } =
    group === undefined || group === ""
      ? { kind: checkKind(kind, path), name: checkName(name, path) }
      : { group: checkGroup(group, path), kind: checkKind(kind, path), name: checkName(name, path) };
  if (namespace !== undefined && namespace !== "") ref.namespace = checkNamespace(namespace, path);
  return ref;
}

/** Formats a reference in the command line's notation: `Deployment.apps shop/web`. */
export function formatResourceRef(ref: ResourceRef): string {
  const kind = ref.group === undefined ? ref.kind : `${ref.kind}.${ref.group}`;
  return `${kind} ${ref.namespace === undefined ? "" : `${ref.namespace}/`}${ref.name}`;
}

function pushPart(target: number[], part: string): void {
  const bytes = encoder.encode(part);
  target.push(bytes.length, ...bytes);
}

/** The catalog key of a resource: (group, kind, namespace, name), each as one length byte and its UTF-8 bytes. */
export function resourceKey(ref: ResourceRef): Uint8Array {
  const { group = "", kind, namespace = "", name } = parseResourceRef(ref);
  const key = allocateBytes(4 + group.length + kind.length + namespace.length + name.length);
  let at = 0;
  for (const part of [group, kind, namespace, name]) {
    key[at++] = part.length;
    // Valid parts are ASCII.
    at += writeAscii(part, key, at);
  }
  return key;
}

/** The resource that a catalog key names. Throws `FABRIC_INVALID_VALUE` for bytes that no {@link resourceKey} gives. */
export function resourceRefOfKey(key: Uint8Array): ResourceRef {
  const kindAt = 1 + (key[0] ?? 0);
  const namespaceAt = kindAt + 1 + (key[kindAt] ?? 0);
  const nameAt = namespaceAt + 1 + (key[namespaceAt] ?? 0);
  if (nameAt + 1 + (key[nameAt] ?? 0) !== key.length)
    throw new InvalidValueError("key", key, "four length-prefixed parts");
  const group = decodeUtf8(key, 1, kindAt);
  const kind = decodeUtf8(key, kindAt + 1, namespaceAt);
  const namespace = decodeUtf8(key, namespaceAt + 1, nameAt);
  return parseResourceRef({ group, kind, namespace, name: decodeUtf8(key, nameAt + 1, key.length) }, "key");
}

/** The resource for a catalog key; undefined for keys that are no resource, such as those of a plugin. */
export function findResourceRef(key: Uint8Array): ResourceRef | undefined {
  try {
    return resourceRefOfKey(key);
  } catch (error) {
    if (error instanceof InvalidValueError) return undefined;
    throw error;
  }
}

/**
 * The range of keys that hold everything a selector can match, `end` exclusive. A selector that leaves out an earlier part and
 * gives a later one still has to be matched one by one: see {@link matchesSelector}.
 */
export function resourceRange(selector: ResourceSelector): { readonly start: Uint8Array; readonly end: Uint8Array } {
  const prefix: number[] = [];
  for (const part of [selector.group, selector.kind, selector.namespace]) {
    if (part === undefined) break;
    pushPart(prefix, part);
  }
  const end = [...prefix];
  // A length byte never reaches 255 (names end at 253), so the prefix followed by 255 is above all that starts with it.
  end.push(255);
  return { start: prefix.length === 0 ? Uint8Array.of(0) : Uint8Array.from(prefix), end: Uint8Array.from(end) };
}

/** True if a selector matches this resource. */
export function matchesSelector(selector: ResourceSelector, ref: ResourceRef): boolean {
  return (
    (selector.group === undefined || selector.group === (ref.group ?? "")) &&
    (selector.kind === undefined || selector.kind === ref.kind) &&
    (selector.namespace === undefined || selector.namespace === (ref.namespace ?? ""))
  );
}

/** Like {@link matchesSelector}, but on catalog keys, which it does not decode. It may also accept keys that name no resource. */
export function resourceKeyMatcher(selector: ResourceSelector): (key: Uint8Array) => boolean {
  const { group, kind, namespace } = selector;
  return (key) => {
    const kindAt = 1 + (key[0] ?? 0);
    const namespaceAt = kindAt + 1 + (key[kindAt] ?? 0);
    return hasPart(key, namespaceAt, namespace) && hasPart(key, kindAt, kind) && hasPart(key, 0, group);
  };
}

/** Valid parts are ASCII. They are compared from the end, where generated names differ. */
function hasPart(key: Uint8Array, at: number, part: string | undefined): boolean {
  if (part === undefined) return true;
  if (key[at] !== part.length) return false;
  for (let index = part.length; index > 0; index--) if (key[at + index] !== part.charCodeAt(index - 1)) return false;
  return true;
}

/** The ends of the length-prefixed parts of a key, at most three: group, kind and namespace. */
function partEnds(key: Uint8Array): readonly number[] {
  const ends: number[] = [];
  for (let end = 0; ends.length < 3;) {
    end += 1 + (key[end] ?? 255);
    if (end > key.length) break;
    ends.push(end);
  }
  return ends;
}

/**
 * Every prefix of a key that a {@link resourceRange} may have: nothing, its group, its kind, its namespace. Keys that name no resource have fewer.
 *
 * @example
 * ```ts
 * resourcePrefixes(resourceKey({ kind: "Service", name: "web" })).length; // 4
 * ```
 */
export function resourcePrefixes(key: Uint8Array): readonly Uint8Array[] {
  return [0, ...partEnds(key)].map((end) => copyBytes(key, 0, end));
}

/**
 * Where a scan continues after a key that does not match: it skips groups, kinds and namespaces outside the selector. Undefined if no match can
 * follow.
 */
export function nextMatchingKey(selector: ResourceSelector, key: Uint8Array): Uint8Array | undefined {
  const ends = partEnds(key);
  const wanted = [selector.group, selector.kind, selector.namespace];
  let start = 0;
  /** After the last part that the selector leaves open: the scan continues with its next value. */
  let open: number | undefined;
  for (const [index, end] of ends.entries()) {
    const part = wanted[index];
    if (part === undefined) open = end;
    else {
      const bytes: number[] = [];
      pushPart(bytes, part);
      const order = compareBytes(new Uint8Array(bytes), key.subarray(start, end));
      if (order > 0) return Uint8Array.from([...key.subarray(0, start), ...bytes]);
      if (order < 0) return open === undefined ? undefined : Uint8Array.from([...key.subarray(0, open), 255]);
    }
    start = end;
  }
  return Uint8Array.from([...key, 0]);
}

/** Checks an untrusted selector. Throws `FABRIC_INVALID_VALUE`. */
export function parseResourceSelector(value: unknown, path = "selector"): ResourceSelector {
  if (typeof value !== "object" || value === null) throw new InvalidValueError(path, value, "an object");
  const { group, kind, namespace } = value as Record<string, unknown>;
  return {
    ...(group === undefined ? {} : { group: group === "" ? "" : checkGroup(group, path) }),
    ...(kind === undefined ? {} : { kind: checkKind(kind, path) }),
    ...(namespace === undefined ? {} : { namespace: namespace === "" ? "" : checkNamespace(namespace, path) }),
  };
}
