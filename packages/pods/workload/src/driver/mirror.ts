import type {
  CatalogEntry,
  CatalogEvent,
  CatalogObject,
  Logger,
  ObjectCatalog,
  ObjectChange,
  ResourceRef,
  Revision,
} from "@revoada/fabric";
import { resourceKey } from "@revoada/fabric/objects";
import { equalBytes } from "@revoada/utils";
import { parsePatience } from "../contract/patience.ts";
import { type NodeSession, parseClaim, parseSession, subjectOfKey } from "../contract/session.ts";
import { mobilityTasks } from "../core/controllers/nodes/patience.ts";
import type { ClusterState } from "../core/engine/cluster-state.ts";
import type { Known } from "../core/engine/cluster-view.ts";
import type { Engine, Staged } from "../core/engine/engine.ts";
import { readObject } from "../core/engine/indexed.ts";
import { definesKinds } from "../core/engine/known-kinds.ts";
import type { Indexed } from "../core/engine/object-index.ts";
import { isPassive, isPassiveKind } from "../core/engine/passive.ts";
import { scheduling } from "../core/engine/triggers.ts";
import { nodeVolumeTasks } from "../core/storage/attachment-tasks.ts";
import { invalidObjectEvent } from "../faces/invalid-objects.ts";
import { objectOf, refText, refTo } from "../helpers/objects.ts";
import type { ObjectMeta } from "../types/meta.ts";
import { activationKey, mayHaveDormant } from "./activation.ts";

/** Objects of a terminating namespace that are loaded at a time. */
const namespacePage = 200;

/** An owner reference with an invalid name refers to no object. */
async function readOwner(objects: ObjectCatalog, ref: ResourceRef): Promise<CatalogObject | undefined> {
  try {
    resourceKey(ref);
  } catch {
    return undefined;
  }
  return objects.get(ref, { consistency: "linearizable" });
}

function kindOfKey(key: Uint8Array): string | undefined {
  return new TextDecoder().decode(key).split("/", 1)[0];
}

/** Applies catalog changes to the controllers' view. */
export class Mirror {
  /** The revision of the last object change from the watch. */
  watchedRevision = 0;
  readonly #state: ClusterState;
  readonly #engine: Engine;
  readonly #logger: Logger;
  #mayBeDormant: boolean;
  #hasSeenDormant = false;
  /** The revisions of this driver's deletions that the watch has not delivered yet. */
  readonly #deleted = new Map<string, Revision>();
  /** Passive objects that may own an indexed object. */
  readonly #wantedOwners = new Map<string, ResourceRef>();
  readonly #changedNamespaces = new Set<string>();
  /** Where the list of each partly loaded namespace continues. */
  readonly #cursors = new Map<string, { readonly after?: ResourceRef }>();

  constructor(state: ClusterState, engine: Engine, logger: Logger, mayBeDormant: boolean) {
    this.#state = state;
    this.#engine = engine;
    this.#logger = logger;
    this.#mayBeDormant = mayBeDormant;
  }

  put(source: CatalogObject): void {
    const { ref } = source;
    if (ref.kind === "Namespace") this.#changedNamespaces.add(ref.name);
    if (definesKinds(ref)) this.#define(source);
    if (!this.#staysUnindexed(source)) this.#index(source);
  }

  /** True if no controller needs this object in the current state. */
  ignores(source: CatalogObject): boolean {
    return !definesKinds(source.ref) && this.#staysUnindexed(source);
  }

  #staysUnindexed(source: CatalogObject): boolean {
    const { ref } = source;
    const { index, loadedNamespaces } = this.#state;
    return isPassive(source) && index.get(ref) === undefined && !loadedNamespaces.has(ref.namespace ?? "");
  }

  /** Loads the passive objects that controllers now need: owners, and the content of terminating namespaces. Must precede each pass. */
  async loadPassive(objects: ObjectCatalog): Promise<void> {
    const { index, loadedNamespaces } = this.#state;
    for (const name of this.#changedNamespaces) {
      const ref = { kind: "Namespace", name };
      if (index.get(ref)?.object.metadata.deletionTimestamp === undefined) {
        loadedNamespaces.delete(name);
        this.#cursors.delete(name);
      } else if (!loadedNamespaces.has(name)) {
        loadedNamespaces.set(name, "partly");
        this.#cursors.set(name, {});
      }
    }
    this.#changedNamespaces.clear();
    for (const name of this.#cursors.keys()) await this.#loadContent(objects, name);
    for (const ref of this.#wantedOwners.values()) {
      const owner = index.get(ref) === undefined ? await readOwner(objects, ref) : undefined;
      if (owner !== undefined) this.#index(owner);
    }
    this.#wantedOwners.clear();
  }

  /** Loads pages until the namespace controller has enough to delete, so that a large namespace need not fit into memory. */
  async #loadContent(objects: ObjectCatalog, name: string): Promise<void> {
    const { index, loadedNamespaces } = this.#state;
    const undeleted = (): number =>
      index
        .inNamespace(name)
        .filter(({ object }) => object.metadata.deletionTimestamp === undefined)
        .take(namespacePage)
        .toArray().length;
    while (this.#cursors.has(name) && undeleted() < namespacePage) {
      const options = { ...this.#cursors.get(name), limit: namespacePage, maxBytes: 2_097_152, count: false };
      const { items, next } = await objects.list({ namespace: name }, options);
      for (const item of items) if (isPassive(item)) this.#index(item);
      this.#engine.add({ controller: "namespace", ref: { kind: "Namespace", name } });
      if (next === undefined) this.#cursors.delete(name);
      else this.#cursors.set(name, { after: next });
    }
    if (!this.#cursors.has(name)) loadedNamespaces.set(name, "fully");
  }

  /** Keeps a summary of a definition, whose schemas are too large for the index. */
  #define(source: CatalogObject): void {
    const { index, kinds } = this.#state;
    try {
      if (!kinds.define(objectOf(source))) return;
      for (const { ref } of index.ofKind("PodDisruptionBudget", "policy"))
        this.#engine.add({ controller: "disruption-budget", ref });
    } catch (error) {
      this.#logger.warn("ignoring an invalid object", { object: refText(source.ref), fault: String(error) });
    }
  }

  #wantOwners({ ownerReferences = [], namespace }: ObjectMeta): void {
    for (const owner of ownerReferences) {
      if (this.#state.index.withUid(owner.uid) !== undefined) continue;
      const candidates = [refTo(owner, owner.name, namespace), refTo(owner, owner.name, undefined)];
      for (const ref of candidates.filter(isPassiveKind)) this.#wantedOwners.set(refText(ref), ref);
    }
  }

  #index(source: CatalogObject): void {
    const { ref, revision } = source;
    const text = refText(ref);
    const known = this.#state.index.get(ref);
    if (revision <= (known?.revision ?? 0) || revision <= (this.#deleted.get(text) ?? 0)) return;
    const read = readObject(source, this.#mayBeDormant);
    const { item } = read;
    if (item.ignored === "dormant") this.#hasSeenDormant = true;
    if (known === undefined) this.#state.kinds.addStored(ref);
    const isComplete = item.object.metadata.uid !== undefined;
    if (isComplete) this.#state.overwritten.delete(text);
    else if (known?.object.metadata.uid !== undefined) this.#state.overwritten.set(text, known.object);
    const fault = this.#observe(item) ?? read.fault;
    if (fault === undefined) return this.#wantOwners(item.object.metadata);
    this.#logger.warn("ignoring an invalid object", { object: text, fault });
    this.#engine.report(invalidObjectEvent(source, fault, "controllers"));
  }

  /** Returns the fault of an object that passed the check of its shape and still cannot be indexed. Thrown, it would restart all controllers forever. */
  #observe(item: Indexed): string | undefined {
    try {
      this.#engine.observe(item.ref, item);
      return undefined;
    } catch (error) {
      this.#engine.observe(item.ref, { ...item, ignored: "invalid" });
      return String(error);
    }
  }

  change(change: ObjectChange): void {
    this.watchedRevision = change.type === "put" ? change.object.revision : change.revision;
    if (change.type === "put") return this.put(change.object);
    const { ref, revision } = change;
    if (ref.kind === "Namespace") this.#changedNamespaces.add(ref.name);
    const text = refText(ref);
    if (revision >= (this.#deleted.get(text) ?? 0)) this.#deleted.delete(text);
    if (revision <= (this.#state.index.get(ref)?.revision ?? 0)) return;
    this.#state.overwritten.delete(text);
    this.#engine.observe(ref, undefined);
  }

  /** Records deletions, so that older watch events do not resurrect the objects. */
  wrote({ writes }: Staged, revision: Revision): void {
    for (const { ref, object } of writes) if (object === undefined) this.#deleted.set(refText(ref), revision);
  }

  key(event: CatalogEvent): void {
    if (event.type === "delete") this.#deleteKey(event.key, event.modRevision);
    else if (equalBytes(event.entry.key, activationKey)) this.#putActivation(event.entry);
    else this.putKey(event.entry);
  }

  /** Controllers that start before the founder has marked its cluster as new take the first objects for dormant. Throws if they must be listed again. */
  #putActivation(entry: CatalogEntry): void {
    this.#mayBeDormant = mayHaveDormant(entry);
    if (this.#hasSeenDormant && !this.#mayBeDormant) throw new Error("the cluster is new, so no object is dormant");
  }

  /** Applies a session, claim or patience key. */
  putKey({ key, value, modRevision: revision }: CatalogEntry): void {
    const { claims, patience } = this.#state;
    const kind = kindOfKey(key);
    const subject = subjectOfKey(key);
    try {
      if (kind === "session") this.#setSession(subject, { value: parseSession(value), revision });
      else if (kind === "patience") {
        patience.set(subject, { value: parsePatience(value), revision });
        this.#engine.add({ controller: "lost-pods", ref: { kind: "Node", name: subject } });
      } else if (kind === "claim" && revision > (claims.get(subject)?.revision ?? 0)) {
        claims.set(subject, { value: parseClaim(value), revision });
      }
    } catch (error) {
      this.#logger.error("ignoring an invalid private key", { kind, subject, error });
    }
  }

  #deleteKey(key: Uint8Array, revision: Revision): void {
    const { claims, patience } = this.#state;
    const kind = kindOfKey(key);
    const subject = subjectOfKey(key);
    if (kind === "session") this.#setSession(subject, undefined);
    else if (kind === "patience") {
      patience.delete(subject);
      this.#engine.add({ controller: "lost-pods", ref: { kind: "Node", name: subject } });
    } else if (revision > (claims.get(subject)?.revision ?? 0)) {
      claims.delete(subject);
      this.#engine.add(scheduling);
    }
  }

  #setSession(name: string, session: Known<NodeSession> | undefined): void {
    const { sessions, sessionlessSinceMs } = this.#state;
    const isOld = [sessions.get(name), session].some((one) => one !== undefined && one.value.version === undefined);
    if (session === undefined) sessions.delete(name);
    else sessions.set(name, session);
    sessionlessSinceMs.delete(name);
    this.#engine.add({ controller: "lost-pods", ref: { kind: "Node", name } });
    this.#engine.add({ controller: "node", ref: { kind: "Node", name } });
    for (const task of nodeVolumeTasks(this.#state, name)) this.#engine.add(task);
    // A mount without a grant holds a volume only while its node has a session.
    if (session === undefined) this.#engine.add(scheduling);
    if (isOld) for (const task of mobilityTasks(this.#state)) this.#engine.add(task);
  }
}
