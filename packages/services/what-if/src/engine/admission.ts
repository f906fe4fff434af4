import { fieldOf } from "@revoada/utils";
import {
  admissionGroup,
  type AdmissionModule,
  type ControllerWrite,
  type WriteOutcome,
  type WriteReviewer,
} from "@revoada/workload/internal/controller";
import type { Service } from "@revoada/workload/internal/objects";
import type { World } from "./world.ts";

/** Has the Kubernetes face review writes. Its policies run; a webhook is never called, and admits all while it has a ready pod. */
export class Admission {
  readonly #world: World;
  readonly #clientConfigs: readonly unknown[];
  readonly #hasPolicies: boolean;
  #reviewer: WriteReviewer | undefined;

  constructor(world: World) {
    const ofKind = (kind: string): readonly unknown[] =>
      ["Mutating", "Validating"].flatMap((type) =>
        Array.from(world.index.ofKind(type + kind, admissionGroup), ({ object }) => object),
      );
    this.#world = world;
    this.#clientConfigs = ofKind("WebhookConfiguration")
      .flatMap((one) => fieldOf(one, "webhooks") ?? [])
      .map((one) => fieldOf(one, "clientConfig"));
    this.#hasPolicies = ofKind("AdmissionPolicy").length > 0;
  }

  async review(write: ControllerWrite): Promise<WriteOutcome> {
    const { baseline, context, unknowns } = this.#world;
    if (this.#clientConfigs.length > 0) unknowns.assume("what the admission webhooks answer: none was called");
    const [outage] = this.#clientConfigs.flatMap((config) => this.#whyDown(config) ?? []);
    // Loading the face takes longer than all the rest.
    if (outage === undefined && !this.#hasPolicies) return {};
    if (this.#reviewer === undefined) {
      const module = (await baseline.faces.find(({ admission }) => admission)?.admission?.()) as
        | AdmissionModule
        | undefined;
      this.#reviewer = module?.dryRunReviewer?.(context, (config) => this.#whyDown(config));
    }
    return this.#reviewer?.review(write) ?? { refusal: outage ?? "this node has no face that runs admission policies" };
  }

  #whyDown(clientConfig: unknown): string | undefined {
    const target = fieldOf(clientConfig, "service");
    if (target === undefined) return undefined;
    const namespace = String(fieldOf(target, "namespace"));
    const name = String(fieldOf(target, "name"));
    const service = this.#world.index.usable<Service>({ kind: "Service", namespace, name });
    const isDown = service === undefined || this.#world.backendsOf(service)?.length === 0;
    return isDown ? `the Service ${namespace}/${name} would have no ready pod` : undefined;
  }
}
