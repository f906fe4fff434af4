import type { CatalogObject, ObjectCatalog } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { EventWriter } from "../agent/event-writer.ts";
import { faultOf } from "../core/engine/check-object.ts";
import { isActiveKind } from "../contract/active-kinds.ts";
import { withoutNulls } from "../core/engine/shape.ts";
import { derivedUid, uidOf } from "../driver/derived-uid.ts";
import type { EventRecord } from "../events/event-record.ts";
import { objectOf, refText } from "../helpers/objects.ts";
import type { TaskContext } from "../helpers/retry.ts";
import type { KubernetesObject } from "../types/meta.ts";

/** `kubectl describe` finds events by uid. */
function shownUid(source: CatalogObject): string {
  try {
    return uidOf(source);
  } catch {
    return derivedUid(source);
  }
}

/** The event about an object that is skipped. It relies on nothing in the object. */
export function invalidObjectEvent(source: CatalogObject, message: string, component: string): EventRecord {
  const about = objectOf({ ref: source.ref, value: { metadata: { uid: shownUid(source) } } });
  return { about, type: "Warning", reason: "InvalidObject", message, component };
}

/** False if reading `value` throws. */
export function isDecodable(object: CatalogObject): boolean {
  try {
    return object.value !== undefined;
  } catch {
    return false;
  }
}

/** Why a stored object cannot be used: it cannot be decoded, the controllers skip it, or `check` names a fault or throws. */
export function storedFault(
  object: CatalogObject,
  check?: (object: CatalogObject) => string | undefined,
): string | undefined {
  try {
    return faultOf(object.ref, object.value) ?? check?.(object);
  } catch (error) {
    return messageOf(error);
  }
}

/**
 * Reports the stored objects that a component skips, in the log and with an `InvalidObject` event. Anything can be in the catalog: it may have been
 * written by another release or without a face.
 *
 * @example
 * ```ts
 * const invalid = new InvalidObjects(context, "lamp-controller");
 * const informer = new Informer(context, [{ group: "example.dev" }], undefined, (one) => invalid.accepts(one, lampFault));
 * ```
 */
export class InvalidObjects {
  readonly #context: TaskContext;
  readonly #component: string;
  readonly #events: EventWriter;
  readonly #reported = new Set<string>();

  constructor(context: TaskContext & { readonly objects: Pick<ObjectCatalog, "get" | "write"> }, component: string) {
    this.#context = context;
    this.#component = component;
    this.#events = new EventWriter(context.objects, context.clock, context.logger);
    context.signal.addEventListener("abort", () => this.#events.close(), { once: true });
  }

  /** Reports an object that has a {@link storedFault}, and returns false for it. */
  accepts(object: CatalogObject, check?: (object: CatalogObject) => string | undefined): boolean {
    const fault = storedFault(object, check);
    // The controllers report their own kinds.
    if (fault !== undefined && !isActiveKind(object.ref)) this.report(object, fault);
    return fault === undefined;
  }

  /** Reports each revision of an object once. */
  report(object: CatalogObject, fault: string): void {
    const key = `${refText(object.ref)}@${object.revision}`;
    if (this.#reported.has(key)) return;
    if (this.#reported.size >= 10_000) this.#reported.clear();
    this.#reported.add(key);
    this.#context.logger.warn("ignoring an invalid object", { object: refText(object.ref), fault });
    this.#events.record(invalidObjectEvent(object, fault, this.#component));
  }
}

/** Like `objectOf`, for an object without a {@link storedFault}. Drops the null fields of Kubernetes' own kinds, as an API server would have. */
export function usableObject<Type extends KubernetesObject>(source: CatalogObject): Type {
  const object = objectOf<Type>(source);
  return isActiveKind(source.ref) ? withoutNulls(object) : { ...object, metadata: withoutNulls(object.metadata) };
}
