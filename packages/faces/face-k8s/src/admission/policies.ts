import type { ResourceRef } from "@revoada/fabric";
import { type LabelSelector, matchesLabels } from "@revoada/workload/objects";
import { equal, isMap, type Json, jsonValue, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";
import { forbiddenStatus, StatusError } from "../api/status.ts";
import { jsonPatch } from "../api/patch-json.ts";
import { policyCompiler as compiler } from "../schema/cel/mutations.ts";
import { type Kind, resourceName } from "../kinds/kind.ts";
import { ruleValue } from "../schema/cel/rule-values.ts";
import { describeFailure } from "../schema/index.ts";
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

export interface PolicyDependencies extends ClusterFacts {
  /** Pairs of a policy and a binding to it. */
  readonly bound: (type: "mutating" | "validating") => readonly (readonly [KubeObject, KubeObject])[];
  /** Merges an apply configuration into an object, without changing its managed fields. */
  readonly merge: (kind: Kind, object: KubeObject, configuration: Json) => KubeObject;
  /** Reads parameter objects: one by name, or all of a namespace. */
  readonly parameters: (
    kind: { readonly apiVersion: string; readonly kind: string },
    from: Partial<Pick<ResourceRef, "namespace" | "name">>,
    signal: AbortSignal,
  ) => Promise<readonly KubeObject[]>;
}

type Values = Readonly<Record<string, unknown>>;

const statusCodes: Readonly<Record<string, number>> = {
  Forbidden: 403,
  Invalid: 422,
  RequestEntityTooLarge: 413,
  Unauthorized: 401,
};

/** Evaluates a policy's variables. A variable that fails is omitted. */
function variablesOf(policy: KubeObject, values: Values): Json {
  const variables: Json = {};
  for (const variable of listAt(policy, "spec", "variables")) {
    try {
      const value = compiler.compile(textAt(variable, "expression")).evaluate({ ...values, variables });
      variables[textAt(variable, "name")] = value;
    } catch {
      // Only expressions that use the variable fail.
    }
  }
  return variables;
}

function messageOf(validation: unknown, values: Values): string {
  const expression = textAt(validation, "messageExpression");
  if (expression !== "") {
    try {
      const text = compiler.compile(expression).evaluate(values);
      if (typeof text === "string" && text.trim() !== "") return text;
    } catch {
      // Falls back to the static message.
    }
  }
  return textAt(validation, "message") || `failed expression: ${textAt(validation, "expression")}`;
}

interface Failure {
  readonly text: string;
  readonly reason: string;
  /** Denies regardless of the binding's actions, because the policy is misconfigured. */
  readonly isFinal?: boolean;
  /** The index of the validation. */
  readonly index?: number;
}

/** Adds a policy's annotations to the audit event. One that has no value, or fails, is left out. */
function annotate(policy: KubeObject, values: Values, { target }: AdmissionRequest): void {
  for (const annotation of listAt(policy, "spec", "auditAnnotations")) {
    try {
      const value = compiler.compile(textAt(annotation, "valueExpression")).evaluate(values);
      if (typeof value === "string" && value !== "")
        target.annotate?.(`${policy.metadata.name}/${textAt(annotation, "key")}`, value);
    } catch {
      // An annotation decides nothing.
    }
  }
}

/** Evaluates a policy's validations. Evaluation errors count as failures unless `failurePolicy` is `Ignore`. */
function failuresOf(policy: KubeObject, given: Values, request: AdmissionRequest): readonly Failure[] {
  const ignoresErrors = textAt(policy, "spec", "failurePolicy") === "Ignore";
  const failed = (text: string): readonly Failure[] => (ignoresErrors ? [] : [{ text, reason: "Invalid" }]);
  try {
    if (!meetsConditions(listAt(policy, "spec", "matchConditions"), compiler, given)) return [];
  } catch (error) {
    return failed(describeFailure(error));
  }
  const values = { ...given, variables: variablesOf(policy, given) };
  annotate(policy, values, request);
  return listAt(policy, "spec", "validations").flatMap((validation, index) => {
    const expression = textAt(validation, "expression");
    try {
      if (compiler.compile(expression).evaluate(values) === true) return [];
    } catch (error) {
      return failed(`expression '${expression}' resulted in error: ${describeFailure(error)}`);
    }
    return [{ text: messageOf(validation, values), reason: textAt(validation, "reason") || "Invalid", index }];
  });
}

/** Evaluates bound MutatingAdmissionPolicies and ValidatingAdmissionPolicies. */
export class AdmissionPolicies implements AdmissionPlugin {
  readonly #dependencies: PolicyDependencies;

  constructor(parts: PolicyDependencies) {
    this.#dependencies = parts;
  }

  async validate(request: AdmissionRequest): Promise<void> {
    // Exempt, so that a broken policy can always be repaired.
    if (request.target.kind.group === "admissionregistration.k8s.io") return;
    let refusal: StatusError | undefined;
    const audited: Json[] = [];
    for (const [policy, binding] of this.#dependencies.bound("validating")) {
      for (const failure of await this.#evaluate(policy, binding, request)) {
        const refused = act(policy, binding, request, failure);
        refusal ??= refused;
        const validationActions = listAt(binding, "spec", "validationActions");
        if (!validationActions.includes("Audit")) continue;
        const names = { policy: policy.metadata.name, binding: binding.metadata.name };
        audited.push({ message: failure.text, ...names, expressionIndex: failure.index ?? 0, validationActions });
      }
    }
    if (audited.length > 0)
      request.target.annotate?.("validation.policy.admission.k8s.io/validation_failure", JSON.stringify(audited));
    if (refusal !== undefined) throw refusal;
  }

  async mutate(request: AdmissionRequest & { readonly object: KubeObject }): Promise<KubeObject> {
    let { object } = request;
    if (request.target.kind.group === "admissionregistration.k8s.io") return object;
    const bound = this.#dependencies.bound("mutating");
    let lastChange = 0;
    for (const [index, [policy, binding]] of bound.entries()) {
      const next = await this.#mutate(policy, binding, { ...request, object });
      if (!equal(next, object)) lastChange = index;
      object = next;
    }
    for (const [policy, binding] of bound.slice(0, lastChange))
      if (textAt(policy, "spec", "reinvocationPolicy") === "IfNeeded")
        object = await this.#mutate(policy, binding, { ...request, object });
    return object;
  }

  async #mutate(
    policy: KubeObject,
    binding: KubeObject,
    request: AdmissionRequest & { readonly object: KubeObject },
  ): Promise<KubeObject> {
    const kind = this.#match(policy, binding, request);
    if (kind === undefined) return request.object;
    try {
      let object = (await matchedObjects(request, kind, this.#dependencies)).object as KubeObject;
      for (const given of await this.#values(policy, binding, request, kind))
        object = metered(request.target, () => this.#mutated(policy, kind, object, given));
      return await unmatchedObject(request, object, this.#dependencies);
    } catch (error) {
      if (textAt(policy, "spec", "failurePolicy") === "Ignore") return request.object;
      const text = `policy '${policy.metadata.name}' with binding '${binding.metadata.name}' denied request: ${describeFailure(error)}`;
      throw denial(request, text, "Invalid");
    }
  }

  #mutated(policy: KubeObject, kind: Kind, original: KubeObject, given: Values): KubeObject {
    let object = original;
    if (!meetsConditions(listAt(policy, "spec", "matchConditions"), compiler, given)) return object;
    for (const mutation of listAt(policy, "spec", "mutations")) {
      const isPatch = textAt(mutation, "patchType") === "JSONPatch";
      const values = { ...given, object: ruleValue(undefined, object) };
      const expression = compiler.compile(textAt(mutation, isPatch ? "jsonPatch" : "applyConfiguration", "expression"));
      const result = jsonValue(expression.evaluate({ ...values, variables: variablesOf(policy, values) }));
      object = isPatch ? patchIfTestsPass(object, result) : this.#dependencies.merge(kind, object, result as Json);
    }
    return object;
  }

  #match(policy: KubeObject, binding: KubeObject, request: AdmissionRequest): Kind | undefined {
    return (
      this.#kindOf(mapAt(binding, "spec", "matchResources"), request) &&
      this.#kindOf(mapAt(policy, "spec", "matchConstraints"), request)
    );
  }

  #kindOf(constraints: unknown, request: AdmissionRequest): Kind | undefined {
    const excluded = listAt(constraints, "excludeResourceRules");
    if (excluded.length > 0 && matchedKind(excluded, {}, request, this.#dependencies) !== undefined) return undefined;
    const rules = listAt(constraints, "resourceRules");
    const any = { operations: ["*"], apiGroups: ["*"], apiVersions: ["*"], resources: ["*/*"] };
    return matchedKind(rules.length === 0 ? [any] : rules, constraints, request, this.#dependencies);
  }

  async #evaluate(policy: KubeObject, binding: KubeObject, request: AdmissionRequest): Promise<readonly Failure[]> {
    const kind = this.#match(policy, binding, request);
    if (kind === undefined) return [];
    try {
      return (await this.#values(policy, binding, request, kind)).flatMap((values) =>
        metered(request.target, () => failuresOf(policy, values, request)),
      );
    } catch (error) {
      if (textAt(policy, "spec", "failurePolicy") === "Ignore") return [];
      return [{ text: `failed to configure binding: ${describeFailure(error)}`, reason: "Invalid", isFinal: true }];
    }
  }

  /** The CEL variables for each evaluation of a policy: one per parameter object. */
  async #values(
    policy: KubeObject,
    binding: KubeObject,
    request: AdmissionRequest,
    kind: Kind,
  ): Promise<readonly Values[]> {
    const { target } = request;
    const values = {
      ...(await matchedObjects(request, kind, this.#dependencies)),
      request: describeRequest(request, kind, this.#dependencies.newUid()),
      namespaceObject: (kind.isNamespaced ? this.#dependencies.namespace(target.namespace) : undefined) ?? null,
    };
    const authorizer = this.#dependencies.authorizer(target);
    const parameters = await this.#parameters(policy, binding, target);
    return parameters.map((params) => ({
      ...(metered(target, () => ruleValue(undefined, { ...values, params })) as Values),
      authorizer,
    }));
  }

  /** The binding's parameter objects; `[null]` if the policy takes none. */
  async #parameters(
    policy: KubeObject,
    binding: KubeObject,
    { namespace, signal }: AdmissionRequest["target"],
  ): Promise<readonly unknown[]> {
    const type = mapAt(policy, "spec", "paramKind");
    const reference = mapAt(binding, "spec", "paramRef");
    if (textAt(type, "kind") === "" || Object.keys(reference).length === 0) return [null];
    const name = textAt(reference, "name");
    const from = { namespace: textAt(reference, "namespace") || namespace, ...(name === "" ? {} : { name }) };
    const kind = { apiVersion: textAt(type, "apiVersion"), kind: textAt(type, "kind") };
    const found = await this.#dependencies.parameters(kind, from, signal);
    const selector = reference["selector"];
    const selected = found.filter(
      ({ metadata }) => !isMap(selector) || matchesLabels(selector as LabelSelector, metadata.labels),
    );
    if (selected.length > 0 || textAt(reference, "parameterNotFoundAction") === "Allow") return selected;
    throw new Error("no params found for policy binding with `Deny` parameterNotFoundAction");
  }
}

/** Applies the binding's `validationActions`: adds a warning, or returns the denial. */
function act(
  policy: KubeObject,
  binding: KubeObject,
  request: AdmissionRequest,
  failure: Failure,
): StatusError | undefined {
  const actions = listAt(binding, "spec", "validationActions");
  const who = `ValidatingAdmissionPolicy '${policy.metadata.name}' with binding '${binding.metadata.name}'`;
  if (actions.includes("Warn")) request.target.warn(`Validation failed for ${who}: ${failure.text}`);
  if (!actions.includes("Deny") && failure.isFinal !== true) return undefined;
  return denial(request, `${who} denied request: ${failure.text}`, failure.reason);
}

function denial({ target }: AdmissionRequest, text: string, reason: string): StatusError {
  const { message, details } = forbiddenStatus(resourceName(target.kind), target.name, text, [{ message: text }]);
  return new StatusError(statusCodes[reason] ?? 422, reason, message, details);
}

/** A failed `test` operation makes a policy's patch a no-op. */
function patchIfTestsPass(object: KubeObject, patch: unknown): KubeObject {
  try {
    return jsonPatch(object, patch) as KubeObject;
  } catch (error) {
    if (error instanceof StatusError && typeof error.cause === "string" && error.cause.startsWith("testing value"))
      return object;
    throw error;
  }
}
