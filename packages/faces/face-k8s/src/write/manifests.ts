/** Makes of a manifest what `kubectl apply` and the API would, for `revoada apply` and the library, which need no server. */
import { randomUUID } from "node:crypto";
import { type FaceKindsContext, type PlainValue, type ResourceDocument, type ResourceRef } from "@revoada/fabric";
import { readJson } from "@revoada/format";
import { stringifyJson } from "@revoada/utils";
import { dormantAnnotation, timestamp } from "@revoada/workload/internal/objects";
import { setDefaultClass } from "../admission/default-class.ts";
import { at, copy, equal, isMap, type Json, jsonValue, type KubeObject, mapAt, sorted, textAt } from "../api/object.ts";
import { StatusError } from "../api/status.ts";
import { behaviourOf } from "../kinds/behaviours.ts";
import { inStoredVersion, inVersion } from "../kinds/conversion.ts";
import { apiVersionOf, type Kind, refOf } from "../kinds/kind.ts";
import { lastApplied } from "../patch/apply/apply.ts";
import { threeWayMerge } from "../patch/three-way-merge.ts";
import { objectErrors } from "../validate/rules.ts";
import { keepAddresses, keepKnownFields, withAssignedFields } from "./assigned-fields.ts";
import { completed, mergeShapeOf, normalized, schemaErrors, shapeObject, track } from "./kind-schemas.ts";
import { restrictToSubresource } from "./subresources.ts";
import { generationOf, initialize, keepSystemFields } from "./system-fields.ts";

/** Kubernetes' limit for all annotations of an object. */
const maxAnnotationBytes = 256 * 1024;
/** Records double the size of objects. Those of a larger apply might not fit into its transaction. */
const maxRecordedBytes = 1024 * 1024;
/** The catalog's limit for a value, less room for encryption and for what controllers add. */
const maxObjectBytes = 1024 * 1024 - 16 * 1024;

/** A manifest as it was written, and with its defaults. */
interface Manifest {
  readonly stated: KubeObject;
  readonly object: KubeObject;
}

/** Copies the fields at `paths` from `from` to `to`. */
function restore(to: unknown, from: unknown, paths: ReadonlySet<string>, path = ""): void {
  if (Array.isArray(from) && Array.isArray(to))
    for (const [index, item] of from.entries()) restore(to[index], item, paths, `${path}[${index}]`);
  if (!isMap(from) || !isMap(to)) return;
  for (const [key, value] of Object.entries(copy(from))) {
    const inner = path === "" ? key : `${path}.${key}`;
    if (paths.has(inner)) to[key] = value;
    else restore(to[key], value, paths, inner);
  }
}

/** A copy with defaults; undefined if the value has the wrong shape. Unlike in the API, unknown fields stay: programs may read them back. */
function shaped(kind: Kind, value: unknown): KubeObject | undefined {
  try {
    const { object, unknown } = shapeObject(kind, value);
    const result = copy(completed(kind, copy(object)));
    if (unknown.length > 0) restore(result, value, new Set(unknown));
    delete result.metadata.resourceVersion;
    return result;
  } catch (error) {
    if (error instanceof StatusError) return undefined;
    throw error;
  }
}

/** The manifest that kubectl or this module has last applied to an object. */
function recordOf(object: KubeObject | undefined): KubeObject | undefined {
  const text = object?.metadata.annotations?.[lastApplied];
  try {
    const record = text === undefined ? undefined : jsonValue(readJson(text));
    return isMap(record) ? (record as KubeObject) : undefined;
  } catch {
    // Anybody may write anything into an annotation.
    return undefined;
  }
}

function setAnnotation({ metadata }: KubeObject, key: string, value: string | undefined): void {
  const annotations = copy({ ...metadata.annotations, [key]: value }) as Record<string, string>;
  if (Object.keys(annotations).length > 0) metadata.annotations = annotations;
  else delete metadata.annotations;
}

/** The text of the record, byte for byte as kubectl writes it, so that either finds the other's object unchanged. */
function recordText(stated: KubeObject): string {
  const { [lastApplied]: _, ...annotations } = mapAt(stated.metadata, "annotations");
  const text = stringifyJson(sorted({ ...stated, metadata: { ...stated.metadata, annotations } }));
  return `${text.replaceAll(/[<>&\u2028\u2029]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`)}\n`;
}

function isValid(kind: Kind, object: KubeObject, previous: KubeObject): boolean {
  return objectErrors(kind, object, previous).length === 0 && schemaErrors(kind, object, previous).length === 0;
}

/** The manifest with what others have added to `previous`; undefined if there is no record to tell what that is. */
function merged(kind: Kind, { stated, object }: Manifest, previous: KubeObject): KubeObject | undefined {
  const record = recordOf(previous);
  if (record?.apiVersion !== object.apiVersion) return undefined;
  const last = shaped(kind, record);
  if (last === undefined) return undefined;
  // The labels that an object has taken from its template stay when it gets some of its own.
  if (record?.metadata?.labels === undefined) delete last.metadata.labels;
  // `stringData` states keys of `data`.
  const own = kind.type === "core.v1.Secret" ? { ...stated, data: object["data"] } : stated;
  return shaped(kind, threeWayMerge(mergeShapeOf(kind), { stated: own, next: object, last, stored: previous }));
}

/** Does what an update through the API does. Changes `object`. */
function asUpdate(kind: Kind, object: KubeObject, previous: KubeObject): KubeObject {
  const given = restrictToSubresource(kind, "", object, previous);
  keepSystemFields(given, previous);
  const next = copy(withAssignedFields(kind, given, previous));
  behaviourOf(kind).prepareUpdate?.(next, previous);
  // Only an API server would notice that the last finalizer has gone, and finish the deletion.
  const { deletionTimestamp, finalizers } = previous.metadata;
  if (deletionTimestamp !== undefined && finalizers !== undefined) next.metadata.finalizers = finalizers;
  setAnnotation(next, dormantAnnotation, undefined);
  return normalized(kind, next);
}

/** An exported object states all of its fields, so one that it lacks was removed on purpose. Only the status and the system's metadata stay. */
function replaced(kind: Kind, object: KubeObject, previous: KubeObject): KubeObject {
  const next = copy(restrictToSubresource(kind, "", copy(object), previous));
  keepSystemFields(next, previous);
  // The API changes the finalizers of a Namespace only through a subresource.
  if (kind.type !== "core.v1.Namespace") behaviourOf(kind).prepareUpdate?.(next, previous);
  return normalized(kind, next);
}

function updated(kind: Kind, manifest: Manifest, previous: KubeObject): KubeObject {
  if (manifest.stated.metadata.uid !== undefined) return replaced(kind, manifest.object, previous);
  const kept = merged(kind, manifest, previous);
  const next = kept && asUpdate(kind, kept, previous);
  // The fields of others may contradict the new manifest, which has been reviewed without them.
  if (next !== undefined && (equal(next, previous) || isValid(kind, next, previous))) return next;
  const replacement = copy(manifest.object);
  keepKnownFields(replacement, previous);
  return asUpdate(kind, replacement, previous);
}

/** A pod that admission has refused is tried again by the next apply. */
function hasNeverRun(pod: KubeObject): boolean {
  return textAt(pod, "status", "phase") === "Failed" && at(pod, "status", "startTime") === undefined;
}

/**
 * The form of `next` for a write without a condition. The controllers give an object without a uid the identity, status and binding of
 * the version that it has overwritten, so a count or a binding that is newer than the read is not set back.
 */
function forAdoption(kind: Kind, next: KubeObject, manifest: () => KubeObject): KubeObject {
  if (/^core\.v1\.(Pod|PersistentVolume|PersistentVolumeClaim)$/.test(kind.type)) return manifest();
  if (kind.custom !== undefined || !["apps", "batch"].includes(kind.group)) return next;
  const { status: _status, ...rest } = next;
  const { uid: _uid, ...metadata } = next.metadata;
  return { ...rest, metadata };
}

/** Completes the manifests of one apply. */
export class Manifests {
  readonly #context: FaceKindsContext;
  readonly #areRecorded: boolean;
  readonly #classes = new Map<Kind, Promise<readonly KubeObject[]>>();

  constructor(context: FaceKindsContext) {
    this.#context = context;
    this.#areRecorded =
      Buffer.byteLength(stringifyJson(context.documents.map(({ value }) => value))) <= maxRecordedBytes;
  }

  /** See `FaceKinds.complete`. */
  async complete(
    kind: Kind,
    { ref: given, value }: ResourceDocument,
    current: (ref: ResourceRef) => Promise<ResourceDocument | undefined>,
    isConditional: boolean,
  ): Promise<ResourceDocument | undefined> {
    // An early release has stored it without a namespace, and `revoada apply` leaves it there.
    if (kind.isNamespaced && given.namespace === undefined) return undefined;
    const stated = { ...copy(value as KubeObject), apiVersion: apiVersionOf(kind) };
    if (!kind.isNamespaced) delete stated.metadata?.namespace;
    const object = shaped(kind, stated);
    if (object?.metadata.name !== given.name) return undefined;
    const ref = refOf(kind, given.namespace ?? "", given.name);
    const stored = await current(ref);
    const next = await this.#next(kind, { stated, object }, stored?.value as KubeObject | undefined);
    if (next === stored?.value) return stored;
    if (next === undefined) return undefined;
    const isAdopted = !isConditional && stored !== undefined && stated.metadata.uid === undefined;
    const result = isAdopted ? forAdoption(kind, next, () => this.#recorded(object, stated)) : next;
    return { ref, value: inStoredVersion(copy(result)) as PlainValue };
  }

  /** Resolves with `stored` itself if nothing changes. */
  async #next(kind: Kind, manifest: Manifest, stored: KubeObject | undefined): Promise<KubeObject | undefined> {
    const { stated, object } = manifest;
    const { uid } = object.metadata;
    // An object that was exported keeps its identity and status, so that its dependents and its volume still refer to it.
    if (uid !== undefined && uid !== at(stored, "metadata", "uid")) return stated;
    const isPod = kind.type === "core.v1.Pod";
    const previous = stored && shaped(kind, inVersion(kind, stored));
    if (stored !== undefined && previous === undefined) return undefined;
    if (stored === undefined || previous === undefined) {
      // The controllers admit a pod that has no uid, and give it one.
      return this.#recorded(isPod ? object : await this.#created(kind, manifest), stated);
    }
    const next = this.#recorded(updated(kind, manifest, previous), stated);
    // Without an API server, this is the only way to write the status of a custom resource.
    if (kind.custom !== undefined && stated["status"] !== undefined) next["status"] = object["status"];
    next.metadata.creationTimestamp ??= timestamp(Date.now());
    if (previous.metadata.managedFields !== undefined) next.metadata.managedFields = previous.metadata.managedFields;
    if (isPod && (hasNeverRun(previous) || !equal(next["spec"], previous["spec"])))
      return uid === undefined ? this.#recorded(object, stated) : stated;
    if (equal(next, previous)) return stored;
    if (behaviourOf(kind).hasGeneration === true)
      next.metadata.generation = generationOf({ kind, subresource: "" }, next, previous);
    const writer = { manager: "revoada", subresource: "", time: timestamp(Date.now()) };
    const result = previous.metadata.managedFields === undefined ? next : track(kind, previous, next, writer);
    // An earlier release has stored the template in another form. A change of the form alone would restart the pods.
    const template = at(stored, "spec", "template");
    if (template !== undefined && equal(at(next, "spec", "template"), at(previous, "spec", "template")))
      return { ...result, spec: { ...(result["spec"] as Json), template } };
    return result;
  }

  /** Does what a creation through the API does. */
  async #created(kind: Kind, { stated, object }: Manifest): Promise<KubeObject> {
    const next = copy(object);
    keepSystemFields(next, { metadata: { uid: randomUUID(), creationTimestamp: timestamp(Date.now()) } });
    await setDefaultClass(kind, next, (classes) => this.#classesOf(classes));
    if (kind.type === "core.v1.Service") keepAddresses(next, undefined);
    initialize(kind, next);
    if (kind.custom !== undefined && stated["status"] !== undefined) next["status"] = object["status"];
    return normalized(kind, next);
  }

  /** Sets the annotation from which the next apply, also one by kubectl, knows what has been removed from the manifest. */
  #recorded(next: KubeObject, stated: KubeObject): KubeObject {
    if (stated.metadata.uid !== undefined) return next;
    setAnnotation(next, lastApplied, this.#areRecorded ? recordText(stated) : undefined);
    const bytes = Buffer.byteLength(
      Object.entries(next.metadata.annotations ?? {})
        .flat()
        .join(""),
    );
    if (bytes > maxAnnotationBytes || Buffer.byteLength(stringifyJson(next)) > maxObjectBytes)
      setAnnotation(next, lastApplied, undefined);
    return next;
  }

  #classesOf(kind: Kind): Promise<readonly KubeObject[]> {
    const classes = this.#classes.get(kind) ?? this.#readClasses(kind);
    this.#classes.set(kind, classes);
    return classes;
  }

  /** The classes as they will be after this apply. */
  async #readClasses(kind: Kind): Promise<readonly KubeObject[]> {
    const { read, documents } = this.#context;
    const stored = await read({ group: kind.group, kind: kind.kind });
    const given = documents.filter(({ ref }) => ref.group === kind.group && ref.kind === kind.kind);
    const metadata = new Map<string, Json>();
    for (const { ref, value } of [...stored, ...given]) {
      const creationTimestamp =
        metadata.get(ref.name)?.["creationTimestamp"] ?? at(value, "metadata", "creationTimestamp");
      metadata.set(ref.name, {
        name: ref.name,
        annotations: mapAt(value, "metadata", "annotations"),
        creationTimestamp,
      });
    }
    return Array.from(metadata.values(), (one) => ({ metadata: one }));
  }
}
