import type { Event } from "../types/core.ts";
import type { KubernetesObject } from "../types/meta.ts";
import { hash32 } from "../helpers/canonical.ts";
import { referenceTo } from "../helpers/objects.ts";
import { timestamp } from "../helpers/time.ts";

/** An event to record about an object. */
export interface EventRecord {
  readonly about: KubernetesObject;
  readonly type: "Normal" | "Warning";
  /** One word in CamelCase, such as `FailedScheduling`. */
  readonly reason: string;
  readonly message: string;
  /** The source, such as `agent` or `deployment-controller`. */
  readonly component: string;
  /** The node that it happened on. */
  readonly host?: string;
  /** The affected field, such as `spec.containers{web}`. */
  readonly fieldPath?: string;
}

/** Kubernetes' limit for event messages. */
const maxMessageLength = 1024;

/** A deterministic 64-bit hash. */
function hashText(text: string): string {
  return [hash32(text), hash32(text, 0x9747b28c)].map((part) => part.toString(16).padStart(8, "0")).join("");
}

/** The name of the Event object. Identical records get the same name, so repeats are counted. */
export function eventName(record: EventRecord): string {
  const { about, type, reason, message, component, host = "", fieldPath = "" } = record;
  const { uid = "", name } = about.metadata;
  const text = [about.kind, uid, type, reason, message, component, host, fieldPath].join("\u0000");
  return `${name.slice(0, 200).replace(/[^A-Za-z0-9]+$/, "")}.${hashText(text)}`;
}

/** The namespace that events about an object are kept in: its own, or `default`. */
export function eventNamespace(about: KubernetesObject): string {
  return about.metadata.namespace ?? "default";
}

/**
 * The event's object after it happened once more. `current`: the object under {@link eventName}, where there is one.
 *
 * @example
 * ```ts
 * const ref = { kind: "Event", namespace: eventNamespace(record.about), name: eventName(record) };
 * await updateObject(objects, ref, (current) =>
 *   valueOf(countedEvent(current === undefined ? undefined : objectOf<Event>(current), record, clock.wallMs())));
 * ```
 */
export function countedEvent(current: Event | undefined, record: EventRecord, wallMs: number): Event {
  const now = timestamp(wallMs);
  const { about, type, reason, component, host, fieldPath } = record;
  return {
    apiVersion: "v1",
    kind: "Event",
    metadata: current?.metadata ?? {
      name: eventName(record),
      namespace: eventNamespace(about),
      creationTimestamp: now,
    },
    involvedObject: { ...referenceTo(about), ...(fieldPath === undefined ? {} : { fieldPath }) },
    type,
    reason,
    message: record.message.slice(0, maxMessageLength),
    count: (current?.count ?? 0) + 1,
    firstTimestamp: current?.firstTimestamp ?? now,
    lastTimestamp: now,
    source: { component, ...(host === undefined ? {} : { host }) },
    reportingComponent: component,
    reportingInstance: host ?? "",
  };
}
