/** Runs policies and webhooks on the writes of controllers, on the master that runs them. It needs no API server. */
import type { FaceControllerContext, ResourceRef, Revision } from "@revoada/fabric";
import {
  type ControllerWrite,
  withoutNulls,
  type WriteOutcome,
  type WriteReviewer,
  type WriteStep,
} from "@revoada/workload/internal/controller";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { at, copy, equal, type KubeObject, mapAt, textAt, typed } from "../api/object.ts";
import { invalidObject, StatusError } from "../api/status.ts";
import { Cluster } from "../cluster.ts";
import { controllerUser } from "../controllers/system-user.ts";
import { inStoredVersion } from "../kinds/conversion.ts";
import type { Kind } from "../kinds/kind.ts";
import { changeErrors, objectErrors } from "../validate/rules.ts";
import { completed, schemaErrors } from "../write/kind-schemas.ts";
import { attemptOf, metered } from "../write/metered.ts";
import { restrictToSubresource } from "../write/subresources.ts";
import type { WriteTarget } from "../write/target.ts";
import type { Admission } from "./admission.ts";
import { OutageExemptions } from "./outage-exemptions.ts";
import { controllerAdmission } from "./rules.ts";
import { isWebhookOutage, type WebhookDependencies } from "./webhooks.ts";

/** How long a review waits for its caches to show what the controller has seen. */
const syncMs = 10_000;

const options = { isDryRun: false };

/** Starts its informers with the first review. */
export function writeReviewer(context: FaceControllerContext): WriteReviewer {
  return reviewerWith(context);
}

/** Calls no webhook. One admits every write unchanged, unless `whyDown` has a reason for its `clientConfig`. */
export function dryRunReviewer(
  context: FaceControllerContext,
  whyDown: (clientConfig: unknown) => string | undefined,
): WriteReviewer {
  return reviewerWith(context, async (config, sent) => {
    const reason = whyDown(config);
    if (reason !== undefined) throw new Error(reason);
    return { response: { uid: textAt(sent, "request", "uid"), allowed: true } };
  });
}

function reviewerWith(context: FaceControllerContext, call?: WebhookDependencies["call"]): WriteReviewer {
  let reviewer: Promise<Reviewer> | undefined;
  return {
    async review(write) {
      reviewer ??= Cluster.observe(context).then((cluster) => new Reviewer(cluster, context, call));
      try {
        return await (await reviewer).review(write);
      } catch (error) {
        if (error instanceof StatusError) return { refusal: error.message, isOutage: isWebhookOutage(error) };
        throw error;
      }
    },
  };
}

function bindingOf(pod: KubeObject): Parameters<Admission["reviewCreation"]>[1] {
  const target = { kind: "Node", name: textAt(pod, "spec", "nodeName") };
  return { apiVersion: "v1", kind: "Binding", metadata: { uid: pod.metadata.uid }, target };
}

/** Takes back what no mutation may change. */
function withFixedFields({ kind, user }: WriteTarget, mutated: KubeObject, submitted: KubeObject): KubeObject {
  const { name, namespace, uid, creationTimestamp, deletionTimestamp, deletionGracePeriodSeconds, generation } =
    submitted.metadata;
  const fixed = { name, namespace, uid, creationTimestamp, deletionTimestamp, deletionGracePeriodSeconds, generation };
  const next: KubeObject = { ...mutated, metadata: { ...mutated.metadata, ...fixed } as KubeObject["metadata"] };
  // A Deployment finds its ReplicaSet by the template, and would create new ones without end.
  if (kind.kind === "ReplicaSet" && user.name.endsWith(":deployment-controller"))
    next["spec"] = { ...mapAt(next, "spec"), template: at(submitted, "spec", "template") };
  return copy(next);
}

class Reviewer {
  readonly #cluster: Cluster;
  readonly #admission: Admission;
  readonly #exemptions: OutageExemptions;
  readonly #signal: AbortSignal;

  constructor(cluster: Cluster, context: FaceControllerContext, call: WebhookDependencies["call"]) {
    this.#cluster = cluster;
    this.#admission = controllerAdmission(cluster, context, call);
    this.#exemptions = new OutageExemptions(cluster, context.clock);
    this.#signal = context.signal;
  }

  /** Rejects with a StatusError for a refusal. */
  async review(write: ControllerWrite): Promise<WriteOutcome> {
    const { registry } = this.#cluster;
    const ref = refOf(write.object);
    await this.#cluster.synced(
      write.revisions ?? new Map(),
      AbortSignal.any([this.#signal, AbortSignal.timeout(syncMs)]),
    );
    const kind = registry.ofObject(write.object) ?? registry.stored(ref);
    // No rule can match a kind that the API does not serve.
    if (kind === undefined) return {};
    const revision = (write.previous?.revision ?? 0) as Revision;
    const wanted = this.#present(kind, write.object, revision);
    let previous = write.previous && this.#present(kind, write.previous.object, revision);
    let object = wanted;
    for (const step of write.steps) {
      const result = await this.#request(step, this.#target(write, kind, ref, step), object, previous);
      if (result === undefined) continue;
      // The next step is that of the status, which this one has left as it was.
      object = step.subresource === "status" ? result : copy({ ...result, status: wanted["status"] });
      previous = result;
    }
    if (equal(object, wanted)) return {};
    delete object.metadata.resourceVersion;
    return { mutated: withoutNulls(typed(inStoredVersion(object))) };
  }

  #present(kind: Kind, object: KubernetesObject, revision: Revision): KubeObject {
    const stored = { ref: refOf(object), value: valueOf(object), revision, createRevision: revision };
    const presented = copy(completed(kind, copy(this.#cluster.store.present(kind, stored))));
    if (revision === 0) delete presented.metadata.resourceVersion;
    return presented;
  }

  #target(write: ControllerWrite, kind: Kind, { namespace = "", name }: ResourceRef, step: WriteStep): WriteTarget {
    return attemptOf<WriteTarget>({
      kind,
      namespace,
      name,
      subresource: step.subresource,
      user: write.user ?? controllerUser(write.account),
      signal: this.#signal,
      warn: () => undefined,
      isNameGenerated: write.isNameGenerated === true,
      ignoresOutage: (webhook) => this.#exemptions.isExempt(webhook, write, this.#signal),
    });
  }

  /** Resolves with the object that the request would store; undefined if it takes no mutations. */
  async #request(
    { operation, subresource }: WriteStep,
    target: WriteTarget,
    object: KubeObject,
    previous: KubeObject | undefined,
  ): Promise<KubeObject | undefined> {
    if (subresource === "binding") {
      await this.#admission.reviewCreation(target, bindingOf(object), false);
      return undefined;
    }
    if (operation === "DELETE") {
      const background = { ...target, options: { propagationPolicy: "Background" } };
      await this.#admission.review({ target: background, operation, previous: object, ...options });
      return undefined;
    }
    // A controller may change metadata along with the status, and the request is to show all of that.
    const submitted =
      previous === undefined || subresource === "status" || subresource === "scale"
        ? object
        : restrictToSubresource(target.kind, subresource, copy(object), previous);
    const mutated = await this.#admission.mutate(target, copy(submitted), previous, options);
    const next = equal(mutated, submitted) ? submitted : checkedMutation(target, mutated, submitted, previous);
    await this.#admission.validate(target, next, previous, options);
    return next;
  }
}

/** Keeps the part of a mutation that the request may make. Throws if the result is invalid. */
function checkedMutation(
  target: WriteTarget,
  mutated: KubeObject,
  submitted: KubeObject,
  previous: KubeObject | undefined,
): KubeObject {
  const { kind, subresource, name } = target;
  const own =
    subresource === "status"
      ? { ...submitted, status: mutated["status"] }
      : { ...mutated, status: submitted["status"] };
  const next = withFixedFields(target, own, submitted);
  const errors = metered(target, () => [
    ...(previous === undefined ? objectErrors(kind, next, submitted) : changeErrors(kind, subresource, next, previous)),
    ...schemaErrors(kind, next, previous),
  ]);
  if (errors.length > 0) throw invalidObject(kind.group, kind.kind, name, errors);
  return next;
}
