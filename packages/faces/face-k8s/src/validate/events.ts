import { invalid, required, type FieldError } from "../api/field-error.ts";
import { type KubeObject, textAt } from "../api/object.ts";
import { checkQualifiedName, checkSubdomainName } from "../api/names.ts";
import { inStoredVersion } from "../kinds/conversion.ts";
import { type FieldErrors, invalidEach, oneOf, unchanged } from "./checks.ts";

/** The length limits for events with `eventTime`. */
const texts: readonly (readonly [string, number])[] = [
  ["reportingInstance", 128],
  ["action", 128],
  ["reason", 128],
];

/** An event must be in the namespace of its object. */
export function eventErrors(given: KubeObject): FieldErrors {
  const event = inStoredVersion(given);
  const { namespace = "" } = event.metadata;
  const about = textAt(event, "involvedObject", "namespace");
  const isPrecise = textAt(event, "eventTime") !== "";
  const homes = isPrecise ? ["default", "kube-system"] : ["default"];
  const isHome = about === "" ? homes.includes(namespace) : isPrecise || about === namespace;
  const errors: FieldError[] = isHome
    ? []
    : [invalid("involvedObject.namespace", about, "does not match event.namespace")];
  if (!isPrecise) return errors;
  const reporter = textAt(event, "reportingComponent");
  if (reporter === "") errors.push(required("reportingController"));
  errors.push(...invalidEach("reportingController", reporter, checkQualifiedName(reporter)));
  for (const [field, max] of texts) {
    const text = textAt(event, field);
    if (text === "") errors.push(required(field));
    if (text.length > max) errors.push(invalid(field, "", `can have at most ${max} characters`));
  }
  if (textAt(event, "message").length > 1024) errors.push(invalid("message", "", "can have at most 1024 characters"));
  return errors;
}

/** `events.k8s.io` is stricter than the core group. */
export function newEventErrors(event: KubeObject): FieldErrors {
  if (event.apiVersion === "v1") return [];
  const { name = "" } = event.metadata;
  return [
    ...invalidEach("metadata.name", name, checkSubdomainName(name)),
    ...(textAt(event, "eventTime") === "" ? [required("eventTime")] : []),
    ...oneOf("type", event["type"], ["Normal", "Warning"]),
  ];
}

const immutableFields = [
  "regarding",
  "related",
  "reason",
  "type",
  "action",
  "eventTime",
  "reportingController",
  "reportingInstance",
  "deprecatedCount",
  "deprecatedFirstTimestamp",
  "deprecatedLastTimestamp",
  "deprecatedSource",
];

/** In `events.k8s.io`, only an event's `series` and metadata can change. So can its `note`, as in Kubernetes 1.20 and in our earlier releases. */
export function eventUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  if (next.apiVersion === "v1") return [];
  return immutableFields.flatMap((field) => unchanged(field, next[field] || undefined, previous[field] || undefined));
}
