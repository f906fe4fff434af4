import { isFabricError, type Logger } from "@revoada/fabric";
import { readJson } from "@revoada/format";
import { messageOf } from "@revoada/utils";
import { equal, isMap, type Json, type KubeObject, listAt, mapAt, numberAt, textAt } from "../api/object.ts";
import { jsonPatch } from "../api/patch-json.ts";
import { badRequest, internalError, StatusError } from "../api/status.ts";
import { callWebhook, type ServiceResolver } from "../http/backend.ts";
import { ruleValue } from "../schema/cel/rule-values.ts";
import { ExpressionCompiler } from "../schema/index.ts";
import { metered } from "../write/metered.ts";
import type { AdmissionRequest, AdmissionPlugin } from "./admission.ts";
import {
  type ClusterFacts,
  describeRequest,
  matchedKind,
  matchedObjects,
  meetsConditions,
  unmatchedObject,
} from "./matching.ts";

export interface WebhookDependencies extends ClusterFacts {
  /** The cluster's `MutatingWebhookConfiguration` or `ValidatingWebhookConfiguration` objects. */
  readonly mutating: () => Iterable<KubeObject>;
  readonly validating: () => Iterable<KubeObject>;
  readonly resolveService: ServiceResolver;
  readonly call?: typeof callWebhook | undefined;
  readonly logger: Logger;
}

const defaultSeconds = 10;
/** How the refusal by a webhook that is down begins, as in Kubernetes. */
export const failedCallText = "failed calling webhook";
const conditionCompiler = new ExpressionCompiler(["object", "oldObject", "request", "authorizer"]);

/** True if a webhook has refused a request by being down. */
export function isWebhookOutage({ message }: StatusError): boolean {
  return message.startsWith(internalError(failedCallText).message);
}

/** Webhook configurations are exempt, so that a broken webhook can always be repaired. */
function isExempt({ target }: AdmissionRequest): boolean {
  return target.kind.group === "admissionregistration.k8s.io";
}

function reviewVersion(webhook: unknown): string {
  return `admission.k8s.io/${listAt(webhook, "admissionReviewVersions").includes("v1") ? "v1" : "v1beta1"}`;
}

function denial(name: string, response: unknown): StatusError {
  const status = mapAt(response, "status");
  const why = textAt(status, "message") || textAt(status, "reason");
  const text = `admission webhook ${JSON.stringify(name)} denied the request${why === "" ? " without explanation" : `: ${why}`}`;
  const code = numberAt(status, ["code"]);
  const details = isMap(status["details"]) ? status["details"] : undefined;
  return new StatusError(code >= 400 && code < 600 ? code : 400, textAt(status, "reason"), text, details);
}

function webhooksOf(configurations: Iterable<KubeObject>): readonly unknown[] {
  const sorted = [...configurations].toSorted((one, other) =>
    (one.metadata.name ?? "") < (other.metadata.name ?? "") ? -1 : 1,
  );
  return sorted.flatMap((configuration) => listAt(configuration, "webhooks"));
}

/** Calls admission webhooks: mutating ones in sequence, validating ones in parallel. */
export class Webhooks implements AdmissionPlugin {
  readonly #dependencies: WebhookDependencies;

  constructor(parts: WebhookDependencies) {
    this.#dependencies = parts;
  }

  async mutate(request: AdmissionRequest & { readonly object: KubeObject }): Promise<KubeObject> {
    if (isExempt(request)) return request.object;
    let { object } = request;
    const webhooks = webhooksOf(this.#dependencies.mutating());
    let lastChange = 0;
    for (const [index, webhook] of webhooks.entries()) {
      const next = await this.#change(webhook, { ...request, object });
      if (next === undefined) continue;
      object = next;
      lastChange = index;
    }
    // Reinvokes the webhooks that ran before the last change.
    for (const webhook of webhooks.slice(0, lastChange))
      if (textAt(webhook, "reinvocationPolicy") === "IfNeeded")
        object = (await this.#change(webhook, { ...request, object })) ?? object;
    return object;
  }

  async validate(request: AdmissionRequest): Promise<void> {
    if (isExempt(request)) return;
    // Mutating webhooks also see the requests that store no object, such as deletions and evictions, and can deny them.
    const { operation, target } = request;
    const isUnmutated = operation === "CREATE" ? target.subresource !== "" : operation !== "UPDATE";
    const webhooks = [
      ...(isUnmutated ? webhooksOf(this.#dependencies.mutating()) : []),
      ...webhooksOf(this.#dependencies.validating()),
    ];
    if (webhooks.length === 0) return;
    const outcomes = await Promise.allSettled(webhooks.map((webhook) => this.#call(webhook, request)));
    for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
  }

  /** Returns the patched object; undefined if the webhook sent no patch. */
  async #change(
    webhook: unknown,
    request: AdmissionRequest & { readonly object: KubeObject },
  ): Promise<KubeObject | undefined> {
    // As in Kubernetes, a new object has no identity yet. Some webhooks recognize a creation by that.
    const { uid: _, creationTimestamp: __, ...metadata } = request.object.metadata;
    const { name = "" } = metadata;
    const hidesName = request.target.isNameGenerated === true && name === request.target.name;
    if (hidesName) delete metadata.name;
    const object = request.operation === "CREATE" ? { ...request.object, metadata } : request.object;
    const target = hidesName ? { ...request.target, name: "" } : request.target;
    const asked = await this.#call(webhook, { ...request, target, object });
    const patch = textAt(asked?.response, "patch");
    if (asked === undefined || patch === "") return undefined;
    try {
      // Go encodes a list that was never appended to as null.
      const operations = readJson(Buffer.from(patch, "base64").toString()) ?? [];
      if (equal(operations, [])) return undefined;
      const changed = jsonPatch(asked.object, operations) as KubeObject;
      if (hidesName && !changed.metadata.name) changed.metadata = { ...changed.metadata, name };
      return await unmatchedObject(request, changed, this.#dependencies);
    } catch (error) {
      throw internalError(messageOf(error), error);
    }
  }

  /**
   * Calls one webhook and throws if it denies. Undefined if it does not match, or if it failed with `failurePolicy:
   * Ignore`.
   */
  async #call(
    webhook: unknown,
    request: AdmissionRequest,
  ): Promise<{ readonly response: Json; readonly object: KubeObject | null } | undefined> {
    const { target, isDryRun } = request;
    const kind = matchedKind(listAt(webhook, "rules"), webhook, request, this.#dependencies);
    if (kind === undefined) return undefined;
    const name = textAt(webhook, "name");
    const { object, oldObject } = await matchedObjects(request, kind, this.#dependencies);
    const description = describeRequest(request, kind, this.#dependencies.newUid());
    let response: Json;
    try {
      const values = { object, oldObject, request: description };
      const conditions = listAt(webhook, "matchConditions");
      const given = (): Json => ({
        ...(ruleValue(undefined, values) as Json),
        authorizer: this.#dependencies.authorizer(target),
      });
      if (conditions.length > 0 && !metered(target, () => meetsConditions(conditions, conditionCompiler, given())))
        return undefined;
      if (isDryRun && !["None", "NoneOnDryRun"].includes(textAt(webhook, "sideEffects")))
        throw badRequest(`admission webhook ${JSON.stringify(name)} does not support dry run`);
      const sent = {
        apiVersion: reviewVersion(webhook),
        kind: "AdmissionReview",
        request: { ...description, object, oldObject },
      };
      const { call = callWebhook } = this.#dependencies;
      const received = await call(mapAt(webhook, "clientConfig"), sent, {
        resolveService: this.#dependencies.resolveService,
        timeoutMs: numberAt(webhook, ["timeoutSeconds"], defaultSeconds) * 1000,
        signal: target.signal,
      });
      response = mapAt(received, "response");
      if (response["uid"] !== description["uid"]) throw new Error("expected response.uid to be that of the request");
    } catch (error) {
      if (error instanceof StatusError || isFabricError(error, "FORMAT_BUDGET_EXCEEDED")) throw error;
      const text = `${failedCallText} ${JSON.stringify(name)}: ${messageOf(error)}`;
      const isIgnored =
        textAt(webhook, "failurePolicy") === "Ignore" || (await target.ignoresOutage?.(webhook)) === true;
      if (!isIgnored) throw internalError(text, error);
      this.#dependencies.logger.warn("ignoring a failed webhook", { webhook: name, error: text });
      return undefined;
    }
    for (const warning of listAt(response, "warnings")) target.warn(String(warning));
    for (const [key, value] of Object.entries(mapAt(response, "auditAnnotations")))
      if (typeof value === "string") target.annotate?.(`${name}/${key}`, value);
    if (response["allowed"] !== true) throw denial(name, response);
    return { response, object };
  }
}
