import type { CatalogObject } from "@revoada/fabric";
import { type FaceControllerContext, Informer } from "@revoada/workload/controller";
import {
  admissionGroup,
  AdmissionRules,
  type ControllerWrite,
  storedFault,
  usableObject,
  type WriteReviewer,
} from "@revoada/workload/internal/controller";
import { type KubernetesObject, objectOf } from "@revoada/workload/objects";

/** An update of a subresource by one of the face's controllers. */
export interface ControllerUpdate<Type> {
  readonly account: string;
  /** The plural of the kind, and the subresource. */
  readonly resource: readonly [plural: string, subresource: string];
  readonly stored: CatalogObject;
  readonly next: Type;
}

/** Passes the updates of the controllers that run without an API server through policies and webhooks. */
export class ReviewedWrites {
  readonly #context: FaceControllerContext;
  readonly #configurations: Informer;
  #rules: AdmissionRules | undefined;
  /** Loaded by the first update that a rule may match, because it brings much of the API server with it. */
  #reviewer: WriteReviewer | undefined;

  constructor(context: FaceControllerContext) {
    this.#context = context;
    this.#configurations = new Informer(
      context,
      [{ group: admissionGroup }],
      undefined,
      (one) => storedFault(one) === undefined,
    );
    this.#configurations.onChange(() => (this.#rules = undefined));
  }

  /** True if the cluster has any policy or webhook. */
  async hasRules(): Promise<boolean> {
    return !(await this.#currentRules()).isEmpty;
  }

  onRulesChange(listener: () => void): void {
    this.#configurations.onChange(listener);
  }

  async #currentRules(): Promise<AdmissionRules> {
    await this.#configurations.synced();
    return (this.#rules ??= new AdmissionRules(this.#configurations.list().map((one) => usableObject(one))));
  }

  /** Resolves with the object to store, or with the message of a refusal. */
  async admit<Type extends KubernetesObject>(update: ControllerUpdate<Type>): Promise<Type | string> {
    const { account, resource, stored, next } = update;
    const [plural, subresource] = resource;
    const rules = await this.#currentRules();
    if (rules.isEmpty) return next;
    const configurations = this.#configurations.list();
    const write: ControllerWrite = {
      account,
      steps: [{ operation: "UPDATE", subresource }],
      object: next,
      previous: { object: objectOf(stored), revision: stored.revision },
      revisions: new Map(
        configurations
          .toSorted((one, other) => one.revision - other.revision)
          .map(({ ref, revision }) => [ref.kind, revision]),
      ),
    };
    if (!rules.mayMatch(write, plural, undefined)) return next;
    const { writeReviewer } = await import("../admission/write-reviewer.ts");
    const outcome = await (this.#reviewer ??= writeReviewer(this.#context)).review(write);
    return "refusal" in outcome ? outcome.refusal : ((outcome.mutated as Type | undefined) ?? next);
  }
}
