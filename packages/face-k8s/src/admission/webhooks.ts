import type { Logger } from "@revoada/fabric";
import { isMap, type Json, type KubeObject, listAt, mapAt, numberAt, textAt } from "../api/object.ts";
import { jsonPatch } from "../api/patch-json.ts";
import { badRequest, internalError, StatusError } from "../api/status.ts";
import { callWebhook, type ServiceDialer } from "../http/backend.ts";
import { ruleValue } from "../schema/cel/rule-values.ts";
import { ExpressionCompiler } from "../schema/index.ts";
import type { AdmissionRequest, AdmissionRule } from "./admission.ts";
import {
  type ClusterFacts,
  describeRequest,
  matchedKind,
  matchedObjects,
  meetsConditions,
  unmatchedObject,
} from "./matching.ts";

/** What webhooks are called with. */
export interface WebhookParts extends ClusterFacts {
  /** The cluster's `MutatingWebhookConfiguration` or `ValidatingWebhookConfiguration` objects. */
  readonly mutating: () => Iterable<KubeObject>;
  readonly validating: () => Iterable<KubeObject>;
  readonly dial: ServiceDialer;
  readonly logger: Logger;
}

const defaultSeconds = 10;
const conditionCompiler = new ExpressionCompiler(["object", "oldObject", "request", "authorizer"]);

/** Nobody could repair a webhook that had a say in its own configuration. */
function isExempt({ target }: AdmissionRequest): boolean {
  return target.kind.group === "admissionregistration.k8s.io";
}

function reviewVersion(webhook: unknown): string {
  return `admission.k8s.io/${listAt(webhook, "admissionReviewVersions").includes("v1") ? "v1" : "v1beta1"}`;
}

function denial(name: string, answer: unknown): StatusError {
  const status = mapAt(answer, "status");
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

/** Asks the webhooks that the cluster's configurations name: first those that change objects, one after another, then those that judge them, all at once. */
export class Webhooks implements AdmissionRule {
  readonly #parts: WebhookParts;

  constructor(parts: WebhookParts) {
    this.#parts = parts;
  }

  async mutate(request: AdmissionRequest & { readonly object: KubeObject }): Promise<KubeObject> {
    if (isExempt(request)) return request.object;
    let { object } = request;
    const webhooks = webhooksOf(this.#parts.mutating());
    let lastChange = 0;
    for (const [index, webhook] of webhooks.entries()) {
      const next = await this.#change(webhook, { ...request, object });
      if (next === undefined) continue;
      object = next;
      lastChange = index;
    }
    // Those before have not seen the last change.
    for (const webhook of webhooks.slice(0, lastChange))
      if (textAt(webhook, "reinvocationPolicy") === "IfNeeded")
        object = (await this.#change(webhook, { ...request, object })) ?? object;
    return object;
  }

  async validate(request: AdmissionRequest): Promise<void> {
    if (isExempt(request)) return;
    // Mutating webhooks see deletions and connections too, and can deny them.
    const isUnmutated = request.operation === "DELETE" || request.operation === "CONNECT";
    const webhooks = [
      ...(isUnmutated ? webhooksOf(this.#parts.mutating()) : []),
      ...webhooksOf(this.#parts.validating()),
    ];
    if (webhooks.length === 0) return;
    const outcomes = await Promise.allSettled(webhooks.map((webhook) => this.#ask(webhook, request)));
    for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
  }

  /** The object as a webhook wants it; undefined where it changes nothing. */
  async #change(
    webhook: unknown,
    request: AdmissionRequest & { readonly object: KubeObject },
  ): Promise<KubeObject | undefined> {
    const asked = await this.#ask(webhook, request);
    const patch = textAt(asked?.answer, "patch");
    if (asked === undefined || patch === "") return undefined;
    try {
      const changed = jsonPatch(asked.object, JSON.parse(Buffer.from(patch, "base64").toString())) as KubeObject;
      return await unmatchedObject(request, changed, this.#parts);
    } catch (error) {
      throw internalError(error instanceof Error ? error.message : String(error), error);
    }
  }

  /** The answer of a webhook that lets a request pass; undefined where it was not asked or could not be, and that does not matter. */
  async #ask(
    webhook: unknown,
    request: AdmissionRequest,
  ): Promise<{ readonly answer: Json; readonly object: KubeObject | null } | undefined> {
    const { target, isDryRun } = request;
    const kind = matchedKind(listAt(webhook, "rules"), webhook, request, this.#parts);
    if (kind === undefined) return undefined;
    const name = textAt(webhook, "name");
    const { object, oldObject } = await matchedObjects(request, kind, this.#parts);
    const description = describeRequest(request, kind, this.#parts.newUid());
    let answer: Json;
    try {
      const values = { object, oldObject, request: description };
      const conditions = listAt(webhook, "matchConditions");
      const given = { ...(ruleValue(undefined, values) as Json), authorizer: this.#parts.authorizer(target) };
      if (!meetsConditions(conditions, conditionCompiler, given)) return undefined;
      if (isDryRun && !["None", "NoneOnDryRun"].includes(textAt(webhook, "sideEffects")))
        throw badRequest(`admission webhook ${JSON.stringify(name)} does not support dry run`);
      const sent = {
        apiVersion: reviewVersion(webhook),
        kind: "AdmissionReview",
        request: { ...description, object, oldObject },
      };
      const received = await callWebhook(mapAt(webhook, "clientConfig"), sent, {
        dial: this.#parts.dial,
        timeoutMs: numberAt(webhook, ["timeoutSeconds"], defaultSeconds) * 1000,
        signal: target.signal,
      });
      answer = mapAt(received, "response");
      if (answer["uid"] !== description["uid"]) throw new Error("expected response.uid to be that of the request");
    } catch (error) {
      if (error instanceof StatusError) throw error;
      const text = `failed calling webhook ${JSON.stringify(name)}: ${error instanceof Error ? error.message : String(error)}`;
      if (textAt(webhook, "failurePolicy") !== "Ignore") throw internalError(text, error);
      this.#parts.logger.warn("a webhook was passed over", { webhook: name, error: text });
      return undefined;
    }
    for (const warning of listAt(answer, "warnings")) target.warn(String(warning));
    if (answer["allowed"] !== true) throw denial(name, answer);
    return { answer, object };
  }
}
