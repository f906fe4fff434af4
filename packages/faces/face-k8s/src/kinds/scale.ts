import { formatSelector } from "@revoada/workload/internal/objects";
import { invalid } from "../api/field-error.ts";
import { at, copy, isMap, type Json, type KubeObject, mapAt, scalarText } from "../api/object.ts";
import { badRequest, invalidObject } from "../api/status.ts";
import { apiVersionOf, type Kind } from "./kind.ts";

/** The paths of a kind's replica counts and selector. */
function pathsOf(kind: Kind): {
  readonly spec: readonly string[];
  readonly status: readonly string[];
  readonly selector?: readonly string[];
} {
  const scale = kind.custom?.scale;
  const path = (text: string): readonly string[] => text.split(".").filter((part) => part !== "");
  if (scale === undefined) return { spec: ["spec", "replicas"], status: ["status", "replicas"] };
  return {
    spec: path(scale.specReplicasPath),
    status: path(scale.statusReplicasPath),
    ...(scale.labelSelectorPath === undefined ? {} : { selector: path(scale.labelSelectorPath) }),
  };
}

function selectorOf(kind: Kind, object: KubeObject): string {
  const { selector } = pathsOf(kind);
  if (selector !== undefined) return scalarText(at(object, ...selector), "");
  if (kind.custom !== undefined) return "";
  const own = mapAt(object, "spec", "selector");
  return formatSelector(kind.kind === "ReplicationController" ? { matchLabels: own } : own);
}

export function scaleOf(kind: Kind, object: KubeObject): KubeObject {
  const { spec, status } = pathsOf(kind);
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata;
  const wanted = Number(at(object, ...spec) ?? 0);
  const selector = selectorOf(kind, object);
  return {
    kind: "Scale",
    apiVersion: "autoscaling/v1",
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp } as KubeObject["metadata"],
    spec: wanted === 0 ? {} : { replicas: wanted },
    status: { replicas: Number(at(object, ...status) ?? 0), ...(selector === "" ? {} : { selector }) },
  };
}

function setAt(object: Json, path: readonly string[], value: unknown): void {
  let current = object;
  for (const key of path.slice(0, -1)) {
    if (!isMap(current[key])) current[key] = {};
    current = current[key] as Json;
  }
  current[path.at(-1) as string] = value;
}

/** Applies a Scale to a copy of its object. */
export function scaled(kind: Kind, current: KubeObject, scale: unknown): KubeObject {
  const replicas = at(scale, "spec", "replicas") ?? 0;
  const name = current.metadata.name ?? "";
  if (typeof replicas !== "number" || !Number.isInteger(replicas))
    throw badRequest(`Scale in version "v1" cannot be handled as a Scale: spec.replicas is not an integer`);
  if (replicas < 0) {
    const fault = invalid("spec.replicas", replicas, "must be greater than or equal to 0");
    throw invalidObject("autoscaling", "Scale", name, [fault]);
  }
  const next = copy(current);
  setAt(next, pathsOf(kind).spec, replicas);
  next.metadata = { ...next.metadata, name: scalarText(at(scale, "metadata", "name"), name) };
  const version = at(scale, "metadata", "resourceVersion");
  if (typeof version === "string" && version !== "") next.metadata.resourceVersion = version;
  else delete next.metadata.resourceVersion;
  if (kind.custom !== undefined && next.metadata.resourceVersion === undefined)
    next.metadata.resourceVersion = current.metadata.resourceVersion as string;
  return next;
}

/** The configuration of an object that an applied Scale stands for. */
export function scaleConfiguration(kind: Kind, current: KubeObject, scale: unknown): KubeObject {
  const { name = "", namespace, resourceVersion } = scaled(kind, current, scale).metadata;
  const metadata = { name, ...(namespace && { namespace }), ...(resourceVersion && { resourceVersion }) };
  const configuration = { apiVersion: apiVersionOf(kind), kind: kind.kind, metadata };
  setAt(configuration, pathsOf(kind).spec, at(scale, "spec", "replicas"));
  return configuration;
}
