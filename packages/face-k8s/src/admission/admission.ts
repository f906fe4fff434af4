import type { ResourceRef } from "@revoada/fabric";
import type { KubeObject } from "../api/object.ts";
import type { WriteOptions } from "../api/options.ts";
import type { Kind } from "../kinds/kind.ts";
import type { WriteTarget } from "../write/writer.ts";

/** A write that is about to happen. */
export interface AdmissionRequest {
  readonly target: WriteTarget;
  readonly operation: "CREATE" | "UPDATE" | "DELETE" | "CONNECT";
  /** Absent for a deletion. */
  readonly object?: KubeObject;
  /** Absent for a creation. */
  readonly previous?: KubeObject;
  readonly isDryRun: boolean;
}

/** An object that is written together with another one, or goes with it. */
export interface Companion {
  readonly kind: Kind;
  readonly ref: ResourceRef;
  /** Absent where it is to go. Otherwise there must be none yet. */
  readonly object?: KubeObject;
}

/** One rule of the cluster for what is written. */
export interface AdmissionRule {
  /** Changes an object that belongs to the caller, or resolves with another one. */
  mutate?(request: AdmissionRequest & { readonly object: KubeObject }): Promise<KubeObject | void> | KubeObject | void;
  /** Rejects with what the client is told. */
  validate?(request: AdmissionRequest): Promise<void> | void;
  /** What has to be written in the same transaction. */
  alongside?(request: AdmissionRequest): readonly Companion[];
}

/** What the cluster has to say about writes besides the rules of each kind. Rules are asked in their order. */
export class Admission {
  readonly #rules: readonly AdmissionRule[];

  constructor(rules: readonly AdmissionRule[]) {
    this.#rules = rules;
  }

  async mutate(
    target: WriteTarget,
    object: KubeObject,
    previous: KubeObject | undefined,
    { isDryRun }: Pick<WriteOptions, "isDryRun">,
  ): Promise<KubeObject> {
    let next = object;
    for (const rule of this.#rules) {
      if (rule.mutate === undefined) continue;
      const changed = await rule.mutate({ ...requestOf(target, next, previous, isDryRun), object: next });
      if (changed !== undefined) next = changed;
    }
    return next;
  }

  async validate(
    target: WriteTarget,
    object: KubeObject,
    previous: KubeObject | undefined,
    { isDryRun }: Pick<WriteOptions, "isDryRun">,
  ): Promise<void> {
    await this.review(requestOf(target, object, previous, isDryRun));
  }

  /** What has to be written, or to go, together with a change. `object` is absent for a deletion. */
  alongside(
    target: WriteTarget,
    object: KubeObject | undefined,
    previous: KubeObject | undefined,
  ): readonly Companion[] {
    const request: AdmissionRequest =
      object === undefined
        ? { target, operation: "DELETE", isDryRun: false, ...(previous === undefined ? {} : { previous }) }
        : requestOf(target, object, previous, false);
    return this.#rules.flatMap((rule) => rule.alongside?.(request) ?? []);
  }

  /** Runs the validating plugins. Deletions, evictions and connections have no other phase. */
  async review(request: AdmissionRequest): Promise<void> {
    for (const rule of this.#rules) await rule.validate?.(request);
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
