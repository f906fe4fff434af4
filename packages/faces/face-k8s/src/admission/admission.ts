import type { ResourceRef } from "@revoada/fabric";
import { refOf } from "@revoada/workload/internal/objects";
import { type Json, type KubeObject, mapAt, typed } from "../api/object.ts";
import type { WriteOptions } from "../api/options.ts";
import { revisionOfVersion } from "../api/resource-version.ts";
import type { Kind } from "../kinds/kind.ts";
import type { Freshness, Precondition } from "../store/store.ts";
import type { WriteTarget } from "../write/target.ts";

/** A request under admission. */
export interface AdmissionRequest {
  readonly target: WriteTarget;
  readonly operation: "CREATE" | "UPDATE" | "DELETE" | "CONNECT";
  /** Absent for a deletion. */
  readonly object?: KubeObject;
  /** Absent for a creation. */
  readonly previous?: KubeObject;
  readonly isDryRun: boolean;
}

/** An object that is created or deleted in the same transaction as another. */
export interface Companion {
  readonly kind: Kind;
  readonly ref: ResourceRef;
  /** Absent to delete. Otherwise the object must not exist yet. */
  readonly object?: KubeObject;
}

/** Reads a namespace or a definition. */
export type FindParent = (name: string, freshness: Freshness, signal: AbortSignal) => Promise<KubeObject | undefined>;

/** An admission plugin. */
export interface AdmissionPlugin {
  /** Mutates the object in place, or returns a replacement. */
  mutate?(request: AdmissionRequest & { readonly object: KubeObject }): Promise<KubeObject | void> | KubeObject | void;
  /** Throws a StatusError to deny the request. */
  validate?(request: AdmissionRequest): Promise<void> | void;
  /** Additional writes for the same transaction. */
  companions?(request: AdmissionRequest): readonly Companion[];
  /** A new object's namespace or definition, which must be unchanged at the commit. Throws if it is gone or terminating. */
  parent?(target: WriteTarget, freshness: Freshness): Promise<KubeObject | undefined> | undefined;
}

/** Runs admission plugins in order. */
export class Admission {
  readonly #rules: readonly AdmissionPlugin[];

  constructor(rules: readonly AdmissionPlugin[]) {
    this.#rules = rules;
  }

  async mutate(
    target: WriteTarget,
    object: KubeObject,
    previous: KubeObject | undefined,
    { isDryRun }: Pick<WriteOptions, "isDryRun">,
  ): Promise<KubeObject> {
    let request = { ...requestOf(target, object, previous, isDryRun), object };
    for (const rule of this.#rules) {
      if (rule.mutate === undefined) continue;
      const outcome = rule.mutate(request);
      const changed = outcome && (await outcome);
      if (changed !== undefined) request = { ...request, object: changed };
    }
    return request.object;
  }

  async validate(
    target: WriteTarget,
    object: KubeObject,
    previous: KubeObject | undefined,
    { isDryRun }: Pick<WriteOptions, "isDryRun">,
  ): Promise<void> {
    await this.review(requestOf(target, object, previous, isDryRun));
  }

  /** Collects the plugins' additional writes. `object` is absent for a deletion. */
  companions(
    target: WriteTarget,
    object: KubeObject | undefined,
    previous: KubeObject | undefined,
  ): readonly Companion[] {
    const request: AdmissionRequest =
      object === undefined
        ? { target, operation: "DELETE", isDryRun: false, ...(previous === undefined ? {} : { previous }) }
        : requestOf(target, object, previous, false);
    return this.#rules.flatMap((rule) => rule.companions?.(request) ?? []);
  }

  /** The conditions of a creation. Without them, it could commit after its namespace or definition was emptied, and outlive that. */
  async preconditions(target: WriteTarget, freshness: Freshness): Promise<readonly Precondition[]> {
    const conditions: Precondition[] = [];
    for (const rule of this.#rules) {
      const parent = rule.parent && (await rule.parent(target, freshness));
      if (parent === undefined) continue;
      const { name, resourceVersion } = parent.metadata;
      // Parents are cluster-scoped, whatever their stored metadata says.
      const ref = refOf(typed({ ...parent, metadata: { name: name ?? "" } }));
      conditions.push({ ref, revision: revisionOfVersion(resourceVersion) });
    }
    return conditions;
  }

  /** Reviews an object that is posted to a subresource and not stored, such as an Eviction. */
  reviewCreation(
    target: WriteTarget,
    body: Json & Pick<KubeObject, "apiVersion" | "kind">,
    isDryRun: boolean,
  ): Promise<void> {
    const metadata = { ...mapAt(body, "metadata"), name: target.name, namespace: target.namespace };
    return this.review({ target, operation: "CREATE", object: { ...body, metadata }, isDryRun });
  }

  /** Runs the validating plugins. Deletions and connections have no other phase. */
  async review(request: AdmissionRequest): Promise<void> {
    for (const rule of this.#rules) {
      const pending = rule.validate?.(request);
      if (pending !== undefined) await pending;
      // `failurePolicy: Ignore` must not let a request skip checks by using up its budget.
      request.target.budget?.spend(0);
    }
  }
}

function requestOf(
  target: WriteTarget,
  object: KubeObject,
  previous: KubeObject | undefined,
  isDryRun: boolean,
): AdmissionRequest {
  return previous === undefined
    ? { target, operation: "CREATE", object, isDryRun }
    : { target, operation: "UPDATE", object, previous, isDryRun };
}
