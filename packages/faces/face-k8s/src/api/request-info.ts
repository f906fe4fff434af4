import type { ResourceAttributes } from "@revoada/workload/internal/controller";
import { parseFieldSelector } from "./field-selector.ts";

/** A resource request, parsed from method, path and query. */
export interface ResourceRequest extends ResourceAttributes {
  readonly version: string;
  /** The path segments after the subresource, for proxying. */
  readonly rest: readonly string[];
  /** True if the path names one object; a field selector may name one too. */
  readonly isItem: boolean;
}

/** A request for anything else: discovery, health, metrics. */
export interface PathRequest {
  readonly type: "path";
  readonly verb: string;
  readonly path: string;
}

export type RequestInfo = ResourceRequest | PathRequest;

const verbs: Readonly<Record<string, string>> = {
  POST: "create",
  GET: "get",
  HEAD: "get",
  PUT: "update",
  PATCH: "patch",
  DELETE: "delete",
};

const namespaceSubresources = new Set(["status", "finalize"]);

/** True if a query parameter is given and is neither `false` nor `0`, as Kubernetes reads booleans. */
export function flag(query: URLSearchParams, name: string): boolean {
  const value = query.get(name);
  return value !== null && value.toLowerCase() !== "false" && value !== "0";
}

/** Decodes a path. Undefined for encoded slashes, dot segments, empty segments and invalid escapes. */
export function pathSegments(path: string): readonly string[] | undefined {
  const segments: string[] = [];
  for (const part of path.split("/").slice(1)) {
    let segment: string;
    try {
      segment = part.includes("%") ? decodeURIComponent(part) : part;
    } catch {
      return undefined;
    }
    if (segment.includes("/") || segment === "." || segment === "..") return undefined;
    segments.push(segment);
  }
  if (segments.at(-1) === "") segments.pop();
  // The path after `proxy` belongs to the backend.
  const empty = segments.indexOf("");
  return empty < 0 || (segments[6] === "proxy" && empty > 6) ? segments : undefined;
}

/** The name that a field selector pins with `metadata.name=x`. */
function selectedName(query: URLSearchParams): string {
  try {
    // Authorization must read the selector exactly as the list does.
    return parseFieldSelector(query.get("fieldSelector") ?? "", () => String).exact.get("metadata.name") ?? "";
  } catch {
    return "";
  }
}

function resourceRequest(
  method: string,
  group: string,
  version: string,
  parts: readonly string[],
  query: URLSearchParams,
): ResourceRequest {
  const isOldWatch = parts[0] === "watch" && method === "GET";
  let rest = isOldWatch ? parts.slice(1) : parts;
  let namespace = "";
  if (rest[0] === "namespaces" && rest.length > 1) {
    namespace = rest[1] as string;
    if (rest.length > 2 && !namespaceSubresources.has(rest[2] as string)) rest = rest.slice(2);
  }
  const [resource = "", item = "", subresource = ""] = rest;
  let verb = isOldWatch ? "watch" : (verbs[method] ?? method.toLowerCase());
  let name = item;
  if (name === "" && verb === "get") verb = flag(query, "watch") ? "watch" : "list";
  if (name === "" && verb === "delete") verb = "deletecollection";
  if (name === "" && (verb === "list" || verb === "watch")) name = selectedName(query);
  const isItem = item !== "";
  return {
    type: "resource",
    verb,
    group,
    version,
    resource,
    subresource,
    namespace,
    name,
    rest: rest.slice(3),
    isItem,
  };
}

/** Classifies a request. `segments` come from {@link pathSegments}. */
export function requestInfo(method: string, segments: readonly string[], query: URLSearchParams): RequestInfo {
  const [root, ...parts] = segments;
  if (root === "api" && parts.length > 1) return resourceRequest(method, "", parts[0] as string, parts.slice(1), query);
  if (root === "apis" && parts.length > 2)
    return resourceRequest(method, parts[0] as string, parts[1] as string, parts.slice(2), query);
  // The verb of a non-resource request is its HTTP method.
  return { type: "path", verb: method.toLowerCase(), path: `/${segments.join("/")}` };
}
