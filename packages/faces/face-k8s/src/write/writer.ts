import type { Clock, ClusterOverview, Random, ResourceRef, Revision } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { backupNotice } from "@revoada/workload/internal/agent";
import type { Authorizer } from "@revoada/workload/internal/controller";
import { timestamp } from "@revoada/workload/internal/objects";
import { invalid } from "../api/field-error.ts";
import { copy, type KubeObject } from "../api/object.ts";
import type { DeleteOptions, WriteOptions } from "../api/options.ts";
import { revisionOfVersion } from "../api/resource-version.ts";
import { alreadyExists, badRequest, conflict, invalidObject, notFound, StatusError } from "../api/status.ts";
import { requirePermission } from "../access/permission.ts";
import type { Admission } from "../admission/admission.ts";
import type { NodePorts } from "../admission/node-ports.ts";
import type { Quotas } from "../admission/quotas.ts";
import { behaviourOf } from "../kinds/behaviours.ts";
import { type Kind, refOf, resourceName } from "../kinds/kind.ts";
import type { Found, Store, StoreWrite } from "../store/store.ts";
import type { FieldErrors } from "../validate/checks.ts";
import { maySetMaxLoss, maxLossWarnings } from "../validate/max-loss.ts";
import { changeErrors, objectErrors, warningsOf } from "../validate/rules.ts";
import { ConflictRetries, type IsCurrent, maxAttempts } from "./conflict-retries.ts";
import { completed, normalized, sameButTimes, schemaErrors, track, withDefaults } from "./kind-schemas.ts";
import { attemptOf, metered } from "./metered.ts";
import { fencedWrite } from "./project-fence.ts";
import { randomName, randomUid } from "./random-names.ts";
import { type Commit, commitWithShared } from "./shared-state.ts";
import { isStatus, restrictToSubresource } from "./subresources.ts";
import { generationOf, initialize, keepSystemFields } from "./system-fields.ts";
import { isReleased, startDeletion } from "./deletion.ts";
import type { WriteTarget } from "./target.ts";

export interface Written {
  readonly object: KubeObject;
  readonly isNew: boolean;
}

/** Computes the updated object. Must not mutate `current`. */
export type Change = (current: KubeObject) => KubeObject | Promise<KubeObject>;

/** With `isApply`, the managed fields are already up to date. */
type TrackedOptions = WriteOptions & { readonly isApply?: boolean };

const maxNameAttempts = 8;

/**
 * The write path of all kinds: defaulting, field tracking, admission, validation and a compare-and-swap. A write that
 * changes nothing keeps the resource version.
 */
export class Writer {
  readonly #store: Store;
  readonly #admission: Admission;
  readonly #quotas: Quotas;
  readonly #nodePorts: NodePorts;
  readonly #retries: ConflictRetries;
  readonly #authorizer: Authorizer;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #overview: ClusterOverview | undefined;

  constructor(parts: {
    readonly store: Store;
    readonly admission: Admission;
    readonly quotas: Quotas;
    readonly nodePorts: NodePorts;
    readonly authorizer: Authorizer;
    readonly clock: Clock;
    readonly random: Random;
    readonly overview?: ClusterOverview | undefined;
  }) {
    this.#store = parts.store;
    this.#retries = new ConflictRetries(parts.store, parts.clock);
    this.#admission = parts.admission;
    this.#quotas = parts.quotas;
    this.#nodePorts = parts.nodePorts;
    this.#authorizer = parts.authorizer;
    this.#clock = parts.clock;
    this.#random = parts.random;
    this.#overview = parts.overview;
  }

  async #warnOfMaxLoss(target: WriteTarget, object: KubeObject): Promise<void> {
    if (!maySetMaxLoss(target.kind, object)) return;
    for (const text of maxLossWarnings(object, (await this.#overview?.health())?.sessionTtlMs)) target.warn(text);
  }

  /** `revoada compose` asks for this before it deletes data. A node that cannot tell says nothing. */
  async #warnOfBackup(target: WriteTarget, { metadata }: KubeObject): Promise<void> {
    if (target.kind.group !== "" || target.kind.kind !== "PersistentVolumeClaim") return;
    const claims = await this.#overview?.claimBackups?.().catch(ignore("the client shows the backup as unknown"));
    const own = claims?.find(({ namespace, name }) => namespace === target.namespace && name === metadata.name);
    if (claims !== undefined) target.warn(backupNotice(own));
  }

  /** Creates an object. Rejects with a 409 if it exists. */
  async create(target: WriteTarget, given: KubeObject, options: TrackedOptions): Promise<Written> {
    const { kind } = target;
    const object = { ...given };
    if (given.metadata.resourceVersion)
      throw new StatusError(500, "", "resourceVersion should not be set on objects to be created");
    this.#fillMetadata(target, object);
    const generated = object.metadata.name === undefined || object.metadata.name === "";
    const base = object.metadata.generateName ?? "";
    for (let attempt = 1; ; attempt += 1) {
      if (generated && base !== "") object.metadata.name = randomName(base, this.#random);
      const name = object.metadata.name ?? "";
      const next = await this.#prepareNew(
        attemptOf({ ...target, name, isNameGenerated: generated && base !== "" }),
        copy(object),
        options,
      );
      const written = await this.#insert(target, next, options);
      if (written !== undefined) return written;
      if (generated && base !== "" && attempt < maxNameAttempts) continue;
      const existing = await this.#store.get(kind, target.namespace, name, { signal: target.signal });
      // A cluster IP or a node port was taken.
      if (existing === undefined && attempt < maxAttempts) continue;
      if (existing === undefined)
        throw conflict(resourceName(kind), name, "too many concurrent allocations; please try again");
      const isTerminating = existing.object.metadata.deletionTimestamp !== undefined;
      throw alreadyExists(resourceName(kind), name, isTerminating ? "object is being deleted: " : "");
    }
  }

  /** Updates an object. Rejects with a 404 if it does not exist. */
  update(target: WriteTarget, change: Change, options: WriteOptions): Promise<Written> {
    return this.#change(target, change, options);
  }

  /** Replaces an object, or creates it if its kind allows that. */
  put(target: WriteTarget, object: KubeObject, options: WriteOptions): Promise<Written> {
    const isNew = behaviourOf(target.kind).createsOnUpdate === true && !object.metadata.resourceVersion;
    return this.#change(target, () => object, options, isNew ? () => object : undefined);
  }

  /** Creates or updates an object by server-side apply. */
  apply(
    target: WriteTarget,
    apply: (current: KubeObject | undefined) => KubeObject,
    options: WriteOptions,
  ): Promise<Written> {
    return this.#change(target, apply, { ...options, isApply: true }, () => apply(undefined));
  }

  #change(target: WriteTarget, change: Change, options: TrackedOptions, create?: () => KubeObject): Promise<Written> {
    return this.#retries.run(target, async (found, isCurrent) => {
      const attempt = attemptOf(target);
      if (found === undefined) return this.#createMissing(attempt, create, options);
      const changed = await metered(attempt, () => change(found.object));
      const next = await this.#prepareChanged(attempt, changed, found, options);
      return this.#replace(target, next, found, options, isCurrent);
    });
  }

  /** Creates the target of an update. Resolves with undefined if it exists after all. */
  async #createMissing(
    target: WriteTarget,
    create: (() => KubeObject) | undefined,
    options: TrackedOptions,
  ): Promise<Written | undefined> {
    const { kind, namespace, name } = target;
    if (create === undefined || target.subresource !== "") throw notFound(resourceName(kind), name);
    requirePermission(this.#authorizer, target.user, {
      type: "resource",
      verb: "create",
      group: kind.group,
      resource: kind.plural,
      subresource: "",
      namespace,
      name,
    });
    const object = metered(target, create);
    checkName(target, object.metadata.name || name);
    const { resourceVersion: _, ...metadata } = object.metadata;
    return this.create(target, { ...object, metadata }, options).catch((error: unknown) => {
      if (error instanceof StatusError && error.reason === "AlreadyExists") return undefined;
      throw error;
    });
  }

  /** Admits `object` as if it were being created, and stores it in place of `found`. Resolves with false if `found` is outdated. */
  async admitStored(target: WriteTarget, object: KubeObject, found: Found, options: WriteOptions): Promise<boolean> {
    const admitted = await this.#prepareNew(attemptOf(target), object, options, found.object);
    return (
      (await this.#commit(target, { ref: found.ref, expect: found.revision, object: admitted }, found.object)) !==
      undefined
    );
  }

  /** Deletes an object, or marks it as terminating. `amend` changes it in the write that marks it. */
  delete(
    target: WriteTarget,
    options: DeleteOptions,
    amend: (terminating: KubeObject) => KubeObject = (terminating) => terminating,
  ): Promise<{ readonly object: KubeObject; readonly isGone: boolean; readonly revision?: number }> {
    const { kind, name } = target;
    let admittedNode: KubeObject | undefined;
    return this.#retries.run(target, async (found, isCurrent) => {
      // The node controller deletes the Node of a member that admission has removed, and may be first.
      if (found === undefined && admittedNode !== undefined) return { object: admittedNode, isGone: true };
      if (found === undefined) throw notFound(resourceName(kind), name);
      checkPreconditions(kind, name, found, options);
      // Admission removes a Node's member for good, before the compare could detect a stale copy.
      if (kind.kind === "Node" && !(await isCurrent())) return undefined;
      await this.#admission.review({
        target: withOptions(attemptOf(target), options),
        operation: "DELETE",
        previous: found.object,
        isDryRun: options.isDryRun,
      });
      if (kind.kind === "Node") admittedNode = found.object;
      const notice = options.propagationPolicy === undefined ? behaviourOf(kind).orphanWarning : undefined;
      if (notice !== undefined) target.warn(notice);
      if (options.isDryRun) await this.#warnOfBackup(target, found.object);
      const outcome = startDeletion(kind, found.object, options, this.#clock.wallMs());
      const isGone = outcome === "gone";
      const object = typeof outcome === "string" ? found.object : amend(outcome);
      if (options.isDryRun || outcome === "unchanged") return (await isCurrent()) ? { object, isGone } : undefined;
      const write = { ref: found.ref, expect: found.revision, ...(!isGone && { object }) };
      const revision = await this.#commit(target, write, found.object);
      return revision === undefined
        ? undefined
        : { object: isGone ? object : this.#withVersion(object, found.ref, revision), isGone, revision };
    });
  }

  #fillMetadata(target: WriteTarget, object: KubeObject): void {
    const { selfLink: _, ...metadata } = object.metadata;
    delete metadata.deletionTimestamp;
    delete metadata.deletionGracePeriodSeconds;
    checkNamespace(target, object);
    object.metadata = {
      ...metadata,
      ...(target.kind.isNamespaced ? { namespace: target.namespace } : {}),
      ...this.#newIdentity(),
    };
    if (!target.kind.isNamespaced) delete object.metadata.namespace;
    if (target.name !== "" && !object.metadata.name) object.metadata.name = target.name;
  }

  async #prepareNew(
    target: WriteTarget,
    object: KubeObject,
    options: TrackedOptions,
    stored?: KubeObject,
  ): Promise<KubeObject> {
    const { kind } = target;
    let next = metered(target, () => completed(kind, object));
    next = metered(target, () => this.#track(target, undefined, next, options));
    const submitted = next;
    next = await this.#admission.mutate(withOptions(target, options), submitted, undefined, options);
    if (next !== submitted) {
      checkNamespace(target, next);
      keepSystemFields(next, submitted);
    }
    initialize(kind, next);
    const errors = metered(target, () => [...objectErrors(kind, next, stored), ...schemaErrors(kind, next, undefined)]);
    if (errors.length > 0) throw invalidObject(kind.group, kind.kind, next.metadata.name ?? "", errors);
    for (const text of metered(target, () => warningsOf(kind, next))) target.warn(text);
    await this.#warnOfMaxLoss(target, next);
    await this.#admission.validate(withOptions(target, options), next, undefined, options);
    return normalized(kind, next);
  }

  async #insert(target: WriteTarget, next: KubeObject, options: WriteOptions): Promise<Written | undefined> {
    const { kind, namespace, signal } = target;
    const ref = refOf(kind, namespace, next.metadata.name as string);
    if (options.isDryRun) {
      if ((await this.#store.get(kind, namespace, ref.name, { signal })) !== undefined) return undefined;
      await this.#quotas.charge({ ...target, name: ref.name }, next, undefined, async () => this.#store.revision());
      return { object: await this.#store.asRead(kind, next), isNew: true };
    }
    const read = await this.#store.asRead(kind, next);
    const revision = await this.#commit({ ...target, name: ref.name }, { ref, expect: 0, object: next });
    return revision === undefined ? undefined : { object: this.#withVersion(read, ref, revision), isNew: true };
  }

  #checkIdentity(target: WriteTarget, given: KubeObject, found: Found): void {
    const { kind, name } = target;
    checkName(target, given.metadata.name ?? "");
    checkNamespace(target, given);
    const { uid = "" } = given.metadata;
    const actual = found.object.metadata.uid ?? "";
    if (uid !== "" && uid !== actual)
      throw conflict(
        resourceName(kind),
        name,
        `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${actual}`,
      );
    if (!given.metadata.resourceVersion && behaviourOf(kind).needsVersion === true)
      throw invalidObject(kind.group, kind.plural, name, [
        invalid("metadata.resourceVersion", 0, "must be specified for an update"),
      ]);
    const wanted = given.metadata.resourceVersion ?? "";
    if (!/^\d*$/.test(wanted))
      throw new StatusError(500, "", `strconv.ParseUint: parsing ${JSON.stringify(wanted)}: invalid syntax`);
    if (Number(wanted) !== 0 && revisionOfVersion(wanted) !== found.revision) throw conflict(resourceName(kind), name);
  }

  async #prepareChanged(
    target: WriteTarget,
    given: KubeObject,
    found: Found,
    options: TrackedOptions,
  ): Promise<KubeObject> {
    const { kind, subresource } = target;
    const behaviour = behaviourOf(kind);
    const previous = found.object;
    this.#checkIdentity(target, given, found);
    let next = metered(target, () => completed(kind, restrictToSubresource(kind, subresource, copy(given), previous)));
    keepSystemFields(next, previous);
    next = metered(target, () => this.#track(target, previous, next, options));
    next = await this.#admission.mutate(withOptions(target, options), next, previous, options);
    if (subresource === "") behaviour.prepareUpdate?.(next, previous);
    else if (isStatus(subresource)) behaviour.prepareStatus?.(next, previous, timestamp(this.#clock.wallMs()));
    if (behaviour.hasGeneration === true) next.metadata.generation = generationOf(target, next, previous);
    const errors = metered(target, () => [
      ...updateErrors(target, next, previous),
      ...schemaErrors(kind, next, previous),
    ]);
    if (errors.length > 0) throw invalidObject(kind.group, kind.kind, target.name, errors);
    if (subresource === "") for (const text of metered(target, () => warningsOf(kind, next))) target.warn(text);
    await this.#warnOfMaxLoss(target, next);
    await this.#admission.validate(withOptions(target, options), next, previous, options);
    return normalized(kind, next);
  }

  /** Resolves with undefined on a revision conflict. `isCurrent` is asked if nothing is written. */
  async #replace(
    target: WriteTarget,
    next: KubeObject,
    found: Found,
    options: WriteOptions,
    isCurrent: IsCurrent,
  ): Promise<Written | undefined> {
    const previous = found.object;
    const isFinished = isReleased(target.kind, next, previous);
    const read = await this.#store.asRead(target.kind, next);
    const settled = found.needsMigration !== true && sameButTimes(read, previous) ? previous : read;
    if (options.isDryRun) await this.#quotas.charge(target, next, previous, async () => this.#store.revision());
    if (options.isDryRun || (settled === previous && !isFinished))
      return (await isCurrent())
        ? { object: this.#withVersion(settled, found.ref, found.revision), isNew: false }
        : undefined;
    const write = { ref: found.ref, expect: found.revision, ...(isFinished ? {} : { object: next }) };
    const revision = await this.#commit(target, write, previous);
    if (revision === undefined) return undefined;
    return { object: this.#withVersion(read, found.ref, isFinished ? found.revision : revision), isNew: false };
  }

  /** Commits an object together with its companions, quota charges and node ports. */
  async #commit(target: WriteTarget, write: StoreWrite, previous?: KubeObject): Promise<Revision | undefined> {
    const { kind } = target;
    const stored =
      kind.custom && write.object
        ? { ...write, object: await this.#store.convert(kind, write.object, kind.custom.storageVersion) }
        : write;
    const companions = this.#admission.companions(target, write.object, previous).map(({ ref, object }): StoreWrite => {
      if (object === undefined) return { ref };
      const metadata = { ...object.metadata, ...this.#newIdentity() };
      return { ref, expect: 0, object: { ...object, metadata } };
    });
    const commit: Commit = (writes) =>
      previous === undefined
        ? commitWithShared(
            (freshness) => this.#admission.preconditions(target, freshness),
            (preconditions) => fencedWrite(this.#store, target, writes, preconditions),
          )
        : fencedWrite(this.#store, target, writes);
    return this.#quotas.charge(target, write.object, previous, (quotas) =>
      this.#nodePorts.reserve(target, write.object, previous, (ports) =>
        commit([stored, ...companions, ...quotas, ...ports]),
      ),
    );
  }

  #withVersion(object: KubeObject, ref: ResourceRef, revision: Revision): KubeObject {
    const resourceVersion = this.#store.versions.ofObject(revision, ref);
    return { ...object, metadata: { ...object.metadata, resourceVersion } };
  }

  #newIdentity(): Pick<KubeObject["metadata"], "uid" | "creationTimestamp"> {
    return { uid: randomUid(this.#random), creationTimestamp: timestamp(this.#clock.wallMs()) };
  }

  /** Updates the managed fields, unless an apply has done so. */
  #track(target: WriteTarget, previous: KubeObject | undefined, next: KubeObject, options: TrackedOptions): KubeObject {
    if (options.isApply === true) return next;
    return track(target.kind, previous, next, {
      manager: options.fieldManager,
      subresource: target.subresource,
      time: timestamp(this.#clock.wallMs()),
    });
  }
}

/** Ignores NotFound and Conflict. The concurrent change triggers the controller again. */
export async function ignoreGone(write: Promise<unknown>): Promise<void> {
  try {
    await write;
  } catch (error) {
    if (!(error instanceof StatusError && (error.httpStatus === 404 || error.httpStatus === 409))) throw error;
  }
}

function withOptions(target: WriteTarget, given: WriteOptions | DeleteOptions): WriteTarget {
  const dryRun = given.isDryRun ? { dryRun: ["All"] } : {};
  if ("fieldManager" in given)
    return {
      ...target,
      options: { ...dryRun, fieldManager: given.fieldManager, fieldValidation: given.fieldValidation },
    };
  const { isDryRun: _, gracePeriodSeconds, propagationPolicy, ...preconditions } = given;
  const hasPreconditions = Object.keys(preconditions).length > 0;
  const options = { ...dryRun, gracePeriodSeconds, propagationPolicy, ...(hasPreconditions && { preconditions }) };
  return { ...target, options: copy(options) };
}

function checkName({ name }: WriteTarget, given: string): void {
  if (given !== name)
    throw badRequest(`the name of the object (${given}) does not match the name on the URL (${name})`);
}

function checkNamespace({ kind, namespace }: WriteTarget, object: KubeObject): void {
  const own = object.metadata.namespace ?? "";
  if (kind.isNamespaced && own !== "" && own !== namespace)
    throw badRequest("the namespace of the provided object does not match the namespace sent on the request");
}

/** Earlier releases and the raw catalog store no defaults. The first update through the API adds them, which changes no immutable field. */
function updateErrors({ kind, subresource }: WriteTarget, next: KubeObject, previous: KubeObject): FieldErrors {
  const errors = changeErrors(kind, subresource, next, previous);
  if (errors.length === 0 || kind.custom !== undefined) return errors;
  try {
    return changeErrors(kind, subresource, next, withDefaults(kind, previous));
  } catch (error) {
    // The stored object has the wrong shape.
    if (error instanceof StatusError) return errors;
    throw error;
  }
}

function checkPreconditions(kind: Kind, name: string, { object, revision }: Found, options: DeleteOptions): void {
  const refuse = (what: string, wanted: string, actual: string, guess: string): StatusError => {
    const text = `the ${what} in the precondition (${wanted}) does not match the ${what} in record (${actual}). The object might have been ${guess}`;
    return conflict({ group: kind.group, resource: kind.kind }, name, text);
  };
  const uid = object.metadata.uid ?? "";
  if (options.uid !== undefined && options.uid !== uid)
    throw refuse("UID", options.uid, uid, "deleted and then recreated");
  if (options.resourceVersion !== undefined && revisionOfVersion(options.resourceVersion) !== revision)
    throw refuse("ResourceVersion", options.resourceVersion, object.metadata.resourceVersion ?? "", "modified");
}
