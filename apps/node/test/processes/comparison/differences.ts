/** Compares what two clusters have and answer, apart from what differs between any two clusters. */
import type { Answer } from "./sides.ts";

/** A subject, such as `Pod shop/gated`, and a field of it if both have the subject. */
export interface Difference {
  readonly where: string;
  readonly ours: unknown;
  readonly theirs: unknown;
}

/** Values by dotted path. */
type Fields = ReadonlyMap<string, unknown>;

const ownerOf = ({ metadata }: any) => metadata.ownerReferences?.find(({ controller }: any) => controller);

const kindsWithGeneratedNames = new Set(["ControllerRevision", "EndpointSlice", "Pod", "ReplicaSet"]);

/** Replaces a generated name by its owner's. Every owner of the comparison has one such object of a kind. */
function stableName(object: any, all: readonly any[]): string {
  const { kind, metadata, spec } = object;
  if (kind === "IPAddress") return `of-${spec.parentRef.name}`;
  const uid = kindsWithGeneratedNames.has(kind) ? ownerOf(object)?.uid : undefined;
  const owner = uid === undefined ? undefined : all.find((other) => other.metadata.uid === uid);
  return owner === undefined ? metadata.name : `${stableName(owner, all)}-*`;
}

const masks: readonly (readonly [RegExp, string])[] = [
  [/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g, "TIME"],
  [/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, "UID"],
  [/[\da-f]{64}/g, "DIGEST"],
  [/\b10\.(96|244)\.\d+\.\d+/g, "10.$1.*"],
  [/^web-\w+-$/g, "web-*-"],
  [/kube-api-access-\w+/g, "kube-api-access-*"],
  [/-----BEGIN CERTIFICATE-----.*/gs, "CERTIFICATE"],
];

/** Only the presence of these is compared. */
const arbitraryField =
  /(resourceVersion|pod-template-hash|controller-revision-hash|controller\.kubernetes\.io\/hash|\.message|^data\.(token|ca\.crt)|^status\.(nodeInfo\.\w+|capacity\..*|allocatable\..*))$/;

/** The order of conditions means nothing. */
const keyOf = (path: string, item: any, index: string) => (path.endsWith("conditions") ? item.type : index);

function fieldsOf(object: unknown, names: ReadonlyMap<string, string> = new Map()): Fields {
  const fields = new Map<string, unknown>();
  const mask = (text: string) => masks.reduce((masked, one) => masked.replaceAll(...one), names.get(text) ?? text);
  const visit = (path: string, value: unknown): void => {
    // Clients read null, an empty list and an empty text as they read an absent field.
    if (value === null || value === "" || path === "metadata.managedFields") return;
    if (typeof value !== "object") {
      const masked = typeof value === "string" ? mask(value) : value;
      return void fields.set(path, arbitraryField.test(path) ? "*" : masked);
    }
    const entries = Object.entries(value);
    if (entries.length === 0 && !Array.isArray(value)) fields.set(path, "{}");
    for (const [key, item] of entries)
      visit(path === "" ? key : `${path}.${Array.isArray(value) ? keyOf(path, item, key) : key}`, item);
  };
  visit("", object);
  return fields;
}

/** A role is compared by what it allows, however its rules are grouped. */
function withPermissions({ rules, ...role }: any): object {
  const permissions = (rules ?? []).flatMap((rule: any) => {
    const { verbs, apiGroups = [], resources = [], resourceNames = [""], nonResourceURLs = [] } = rule;
    const named = resources.flatMap((resource: string) => resourceNames.map((name: string) => `${resource} ${name}`));
    const targets = apiGroups.flatMap((group: string) => named.map((one: string) => `${group || "core"}/${one}`));
    return [...targets, ...nonResourceURLs].flatMap((target) => verbs.map((verb: string) => `${verb} ${target}`));
  });
  return { ...role, allows: Object.fromEntries(permissions.map((one: string) => [one.trim(), true])) };
}

/** The events that the given objects always cause. Others depend on who wins a race, such as `NoPods` of a new disruption budget. */
const certainEvent = new RegExp(
  [
    "^(BackoffLimitExceeded|Completed|Created|ErrImageNeverPull|Noted|Pulled|ScalingReplicaSet|Scheduled|Started) ",
    "^(SuccessfulCreate|Suspended) ",
    "^Failed failing-(config|image)$",
    "^FailedMount failing-volume$",
    "^FailedScheduling failing-placement$",
    "^ProvisioningFailed failing-claim$",
    "^WaitForFirstConsumer waiting$",
  ].join("|"),
);

/** Events are compared by object, reason, type and source. */
function eventSubject(event: any, names: ReadonlyMap<string, string>): readonly [string, Fields] | undefined {
  const { apiVersion, involvedObject, reason, type, source } = event;
  if (apiVersion !== "v1" || !certainEvent.test(`${reason} ${involvedObject.name}`)) return undefined;
  const { kind, name, fieldPath = "" } = involvedObject;
  const subject = `Event ${reason} of ${kind} ${names.get(name) ?? name} ${fieldPath}`.trim();
  return [subject, fieldsOf({ type, component: source.component ?? event.reportingComponent })];
}

function subjectsOf(objects: readonly any[]): ReadonlyMap<string, Fields> {
  const names = new Map<string, string>();
  for (const object of objects) {
    const name = stableName(object, objects);
    if (name !== object.metadata.name && object.kind !== "IPAddress") names.set(object.metadata.name, name);
  }
  const subjects = new Map<string, Fields>();
  for (const object of objects) {
    const { apiVersion, kind, metadata } = object;
    if (kind === "Event") {
      const subject = eventSubject(object, names);
      if (subject !== undefined) subjects.set(...subject);
      continue;
    }
    const version = apiVersion === "autoscaling/v1" ? "V1" : "";
    const place = [metadata.namespace, stableName(object, objects)].filter(Boolean).join("/");
    subjects.set(
      `${kind}${version} ${place}`,
      fieldsOf(kind.endsWith("Role") ? withPermissions(object) : object, names),
    );
  }
  return subjects;
}

const keysOfBoth = (one: Fields, other: Fields) => new Set([...one.keys(), ...other.keys()]);

function compare(ours: ReadonlyMap<string, Fields>, theirs: ReadonlyMap<string, Fields>): readonly Difference[] {
  return [...keysOfBoth(ours, theirs)].toSorted().flatMap((subject): readonly Difference[] => {
    const own = ours.get(subject);
    const other = theirs.get(subject);
    if (own === undefined || other === undefined)
      return [{ where: `${own === undefined ? "missing" : "extra"} ${subject}`, ours: !!own, theirs: !!other }];
    return [...keysOfBoth(own, other)]
      .filter((path) => own.get(path) !== other.get(path))
      .map((path) => ({ where: `${subject}: ${path}`, ours: own.get(path), theirs: other.get(path) }));
  });
}

/** Compares all objects of two clusters. */
export function objectDifferences(ours: readonly any[], theirs: readonly any[]): readonly Difference[] {
  return compare(subjectsOf(ours), subjectsOf(theirs));
}

function verdictsOf(answers: ReadonlyMap<string, Answer>): ReadonlyMap<string, Fields> {
  // Clients treat both alike. Kubernetes answers 422 if the result of a patch cannot be decoded, and 400 if a body cannot.
  const verdictOf = ({ status }: Answer): Fields => new Map([["status", status === 400 ? 422 : status]]);
  return new Map([...answers].map(([request, answer]) => [request, verdictOf(answer)]));
}

/** Compares the answers to the same requests. */
export function answerDifferences(
  ours: ReadonlyMap<string, Answer>,
  theirs: ReadonlyMap<string, Answer>,
): readonly Difference[] {
  return compare(verdictsOf(ours), verdictsOf(theirs));
}
