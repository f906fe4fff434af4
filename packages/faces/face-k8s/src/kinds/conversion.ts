import { stringifyJson } from "@revoada/utils";
import { at, copy, isMap, type Json, type KubeObject, listAt, textAt } from "../api/object.ts";
import { apiVersionOf, type Kind } from "./kind.ts";

/** Converts an object without changing the original. */
type Convert = (object: KubeObject) => KubeObject;

/** Fields of events by their names in `v1` and in `events.k8s.io/v1`. */
const eventFields: readonly (readonly [string, string])[] = [
  ["involvedObject", "regarding"],
  ["message", "note"],
  ["reportingComponent", "reportingController"],
  ["source", "deprecatedSource"],
  ["firstTimestamp", "deprecatedFirstTimestamp"],
  ["lastTimestamp", "deprecatedLastTimestamp"],
  ["count", "deprecatedCount"],
];

function renamed(object: KubeObject, names: ReadonlyMap<string, string>): KubeObject {
  const entries = Object.entries(object).map(([key, value]) => [names.get(key) ?? key, value]);
  return Object.fromEntries(entries) as KubeObject;
}

const coreNames = new Map(eventFields.map(([core, own]) => [own, core]));
const ownNames = new Map(eventFields);

/** The time of an event that was written without `eventTime`, in that field's format. */
function impliedEventTime(event: KubeObject): string {
  const time = textAt(event, "firstTimestamp") || textAt(event, "metadata", "creationTimestamp");
  return (time || "1970-01-01T00:00:00Z").replace(/(:\d\d)Z$/, "$1.000000Z");
}

/** The schema requires `eventTime`, and a generated client cannot read a list in which one event has none. */
function toEventsV1(event: KubeObject): KubeObject {
  return { ...renamed(event, ownNames), eventTime: event["eventTime"] ?? impliedEventTime(event) };
}

/** An event with a time of its own also has an action, so the implied time is recognized and not stored. */
function toCoreEvent(given: KubeObject): KubeObject {
  const event = renamed(given, coreNames);
  const { eventTime, ...withoutTime } = event;
  return eventTime === impliedEventTime(event) && textAt(event, "action") === "" ? withoutTime : event;
}

const annotations = {
  metrics: "autoscaling.alpha.kubernetes.io/metrics",
  conditions: "autoscaling.alpha.kubernetes.io/conditions",
  behavior: "autoscaling.alpha.kubernetes.io/behavior",
  currentMetrics: "autoscaling.alpha.kubernetes.io/current-metrics",
} as const;

/** `autoscaling/v1` supports the CPU metric only. */
function isCpuShare(metric: unknown): boolean {
  return textAt(metric, "type") === "Resource" && textAt(metric, "resource", "name") === "cpu";
}

function parsed(text: string | undefined): unknown {
  try {
    return text === undefined ? undefined : (JSON.parse(text) as unknown);
  } catch {
    return undefined;
  }
}

/** Adds annotations; an undefined value removes one. */
function annotated(object: KubeObject, added: Readonly<Record<string, string | undefined>>): KubeObject["metadata"] {
  const { annotations: own, ...metadata } = object.metadata;
  const all = Object.entries({ ...own, ...added }).filter(([, value]) => value !== undefined);
  return {
    ...metadata,
    ...(all.length === 0 ? {} : { annotations: Object.fromEntries(all) as Record<string, string> }),
  };
}

const text = (value: unknown): string | undefined =>
  value === undefined || (Array.isArray(value) && value.length === 0) ? undefined : stringifyJson(value);

/** Fields that v1 lacks are kept in annotations, so that a round trip is lossless. */
function toAutoscalerV1(object: KubeObject): KubeObject {
  const { metrics, behavior, ...spec } = { ...(object["spec"] as Json | undefined) };
  const { conditions, currentMetrics, ...status } = { ...(object["status"] as Json | undefined) };
  const isShare = (metric: unknown): boolean =>
    isCpuShare(metric) && at(metric, "resource", "target", "averageUtilization") !== undefined;
  const share = listAt({ metrics }, "metrics").find(isShare);
  const others = listAt({ metrics }, "metrics").filter((metric) => metric !== share);
  const current = at(listAt({ currentMetrics }, "currentMetrics").find(isCpuShare), "resource", "current");
  const usage = at(current, "averageUtilization");
  return {
    ...object,
    metadata: annotated(object, {
      [annotations.metrics]: text(others),
      [annotations.behavior]: text(behavior),
      [annotations.conditions]: text(conditions),
      [annotations.currentMetrics]: text(currentMetrics),
    }),
    spec: {
      ...spec,
      ...(share === undefined
        ? {}
        : { targetCPUUtilizationPercentage: at(share, "resource", "target", "averageUtilization") }),
    },
    status: { ...status, ...(usage === undefined ? {} : { currentCPUUtilizationPercentage: usage }) },
  };
}

const defaultShare = 80;

function toAutoscalerV2(object: KubeObject): KubeObject {
  const { targetCPUUtilizationPercentage, ...spec } = { ...(object["spec"] as Json | undefined) };
  const { currentCPUUtilizationPercentage: _, ...status } = { ...(object["status"] as Json | undefined) };
  const kept = (name: keyof typeof annotations): unknown => parsed(object.metadata.annotations?.[annotations[name]]);
  const others = kept("metrics");
  const metrics = Array.isArray(others) ? others.filter(isMap) : [];
  const share = targetCPUUtilizationPercentage ?? (metrics.length === 0 ? defaultShare : undefined);
  const cpu = { name: "cpu", target: { type: "Utilization", averageUtilization: share } };
  const behavior = kept("behavior");
  const conditions = kept("conditions");
  const currentMetrics = kept("currentMetrics");
  return {
    ...object,
    metadata: annotated(object, Object.fromEntries(Object.values(annotations).map((name) => [name, undefined]))),
    spec: {
      ...spec,
      metrics: [...metrics, ...(share === undefined ? [] : [{ type: "Resource", resource: cpu }])],
      ...(isMap(behavior) ? { behavior } : {}),
    },
    status: {
      ...status,
      ...(Array.isArray(conditions) ? { conditions } : {}),
      ...(Array.isArray(currentMetrics) ? { currentMetrics } : {}),
    },
  };
}

/** Conversions between served versions and the storage version. */
const conversions: Readonly<
  Record<string, { readonly stored: string; readonly toStored: Convert; readonly from: Convert }>
> = {
  "events.k8s.io/v1 Event": {
    stored: "v1",
    toStored: toCoreEvent,
    from: toEventsV1,
  },
  "autoscaling/v1 HorizontalPodAutoscaler": {
    stored: "autoscaling/v2",
    toStored: toAutoscalerV2,
    from: toAutoscalerV1,
  },
};

/** Converts to the storage version, which controllers and other faces read. */
export function inStoredVersion(object: KubeObject): KubeObject {
  const conversion = conversions[`${object.apiVersion ?? ""} ${object.kind ?? ""}`];
  return conversion === undefined ? object : { ...conversion.toStored(copy(object)), apiVersion: conversion.stored };
}

/** Converts to the version of `kind`. For custom resources only `apiVersion` changes. */
export function inVersion(kind: Kind, object: KubeObject): KubeObject {
  const apiVersion = apiVersionOf(kind);
  if (object.apiVersion === apiVersion) return object;
  const stored = inStoredVersion(object);
  const conversion = conversions[`${apiVersion} ${kind.kind}`];
  return { ...(conversion === undefined ? stored : conversion.from(stored)), apiVersion };
}
