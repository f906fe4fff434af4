/** Reads objects that no API may have validated, and makes the service's own. */
import { randomUUID } from "node:crypto";
import type { ObjectValue, ResourceRef } from "@revoada/fabric";
import { isRecord } from "@revoada/utils";
import { managerLabel, ownName } from "../conventions.ts";

function valueAt(value: unknown, path: readonly string[]): unknown {
  return path.reduce((parent, name) => (isRecord(parent) ? parent[name] : undefined), value);
}

export function textAt(value: unknown, ...path: readonly string[]): string {
  const found = valueAt(value, path);
  return typeof found === "string" ? found : "";
}

export function listAt(value: unknown, ...path: readonly string[]): readonly unknown[] {
  const found = valueAt(value, path);
  return Array.isArray(found) ? found : [];
}

export function mapAt(value: unknown, ...path: readonly string[]): ObjectValue {
  const found = valueAt(value, path);
  return isRecord(found) ? (found as ObjectValue) : {};
}

export function annotationsOf(object: ObjectValue | undefined): ObjectValue {
  return mapAt(object, "metadata", "annotations");
}

export function withAnnotations(object: ObjectValue, annotations: ObjectValue): ObjectValue {
  return { ...object, metadata: { ...mapAt(object, "metadata"), annotations } };
}

export function formatTime(atMs: number): string {
  return new Date(atMs).toISOString().replace(/\.\d+/, "");
}

/** An object with the metadata that the Kubernetes API would give it. */
export function newObject(
  { group, kind, namespace = "", name }: ResourceRef,
  nowMs: number,
  body: ObjectValue,
): ObjectValue {
  const labels = { ...mapAt(body, "metadata", "labels"), [managerLabel]: ownName };
  return {
    apiVersion: group === undefined ? "v1" : `${group}/v1`,
    kind,
    ...body,
    metadata: {
      ...mapAt(body, "metadata"),
      name,
      namespace,
      labels,
      uid: randomUUID(),
      creationTimestamp: formatTime(nowMs),
    },
  };
}
