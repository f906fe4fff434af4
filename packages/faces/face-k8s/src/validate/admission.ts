/** Validates webhook configurations, admission policies and APIServices. */
import { messageOf } from "@revoada/utils";
import { duplicate, type FieldError, forbidden, invalid, required, tooMany, unsupported } from "../api/field-error.ts";
import { checkDns1035Name, checkPathSegment, checkQualifiedName, checkSubdomainName } from "../api/names.ts";
import { at, isMap, type KubeObject, listAt, textAt } from "../api/object.ts";
import { policyCompiler } from "../schema/cel/mutations.ts";
import { ExpressionCompiler } from "../schema/index.ts";
import {
  absentOrOneOf,
  type FieldErrors,
  invalidEach,
  numberOf,
  oneOf,
  repeatsIn,
  requiredName,
  validPort,
  validSelector,
} from "./checks.ts";

const anyOperation = "*";
const operations = [anyOperation, "CONNECT", "CREATE", "DELETE", "UPDATE"];
const scopes = ["*", "Cluster", "Namespaced"];
const failurePolicies = ["Fail", "Ignore"];
const matchPolicies = ["Equivalent", "Exact"];
const reviewVersions = ["v1", "v1beta1"];

const requestNames = ["object", "oldObject", "request", "authorizer", "namespaceObject", "variables"];
const compiler = new ExpressionCompiler(requestNames);
const compilerWithParams = new ExpressionCompiler([...requestNames, "params"]);
const webhookCompiler = new ExpressionCompiler(["object", "oldObject", "request", "authorizer"]);

function expressionErrors(path: string, text: string, own: ExpressionCompiler): FieldErrors {
  try {
    own.compile(text);
    return [];
  } catch (error) {
    return [invalid(path, text, `compilation failed: ${messageOf(error)}`)];
  }
}

/** `*` must be the only entry. */
function aloneErrors(path: string, values: readonly unknown[], what: string): FieldErrors {
  return values.length > 1 && values.includes("*")
    ? [invalid(path, values, `if '*' is present, must not specify other ${what}`)]
    : [];
}

function resourceErrors(path: string, resources: readonly unknown[]): FieldErrors {
  if (resources.length === 0) return [required(path)];
  const errors: FieldError[] = [];
  const covered = new Set<string>();
  const parts = new Set<string>();
  for (const [index, one] of resources.entries()) {
    const text = String(one);
    const place = `${path}[${index}]`;
    if (text === "") errors.push(required(place));
    const slash = text.indexOf("/");
    if (slash < 0) continue;
    const resource = text.slice(0, slash);
    const part = text.slice(slash + 1);
    if (covered.has(resource))
      errors.push(invalid(place, text, `if '${resource}/*' is present, must not specify ${text}`));
    if (parts.has(part)) errors.push(invalid(place, text, `if '*/${part}' is present, must not specify ${text}`));
    if (part === "*") covered.add(resource);
    if (resource === "*") parts.add(part);
  }
  if (resources.length > 1 && resources.includes("*/*"))
    errors.push(invalid(path, resources, "if '*/*' is present, must not specify other resources"));
  if (resources.includes("*") && resources.some((one) => one !== "*" && one !== "" && !String(one).includes("/")))
    errors.push(invalid(path, resources, "if '*' is present, must not specify other resources without subresources"));
  return errors;
}

function ruleErrors(path: string, rule: unknown): FieldErrors {
  const wanted = listAt(rule, "operations");
  const groups = listAt(rule, "apiGroups");
  const versions = listAt(rule, "apiVersions");
  const names = listAt(rule, "resourceNames");
  const repeats = repeatsIn(names);
  return [
    ...names.flatMap((name, index) => [
      ...invalidEach(`${path}.resourceNames[${index}]`, name, checkPathSegment(String(name))),
      ...(repeats.has(index) ? [duplicate(`${path}.resourceNames[${index}]`, name)] : []),
    ]),
    ...(wanted.length === 0 ? [required(`${path}.operations`)] : []),
    ...aloneErrors(`${path}.operations`, wanted, "operations"),
    ...wanted.flatMap((operation, index) => oneOf(`${path}.operations[${index}]`, operation, operations)),
    ...(groups.length === 0 ? [required(`${path}.apiGroups`)] : []),
    ...aloneErrors(`${path}.apiGroups`, groups, "API groups"),
    ...(versions.length === 0 ? [required(`${path}.apiVersions`)] : []),
    ...aloneErrors(`${path}.apiVersions`, versions, "API versions"),
    ...versions.flatMap((version, index) => (version === "" ? [required(`${path}.apiVersions[${index}]`)] : [])),
    ...resourceErrors(`${path}.resources`, listAt(rule, "resources")),
    ...absentOrOneOf(`${path}.scope`, at(rule, "scope"), scopes),
  ];
}

function conditionErrors(path: string, conditions: readonly unknown[], own: ExpressionCompiler): FieldErrors {
  const names = conditions.map((condition) => textAt(condition, "name"));
  const repeats = repeatsIn(names);
  return [
    ...(conditions.length > 64 ? [tooMany(path, conditions.length, 64)] : []),
    ...conditions.flatMap((condition, index) => {
      const place = `${path}[${index}]`;
      const expression = textAt(condition, "expression").trim();
      const name = names[index] as string;
      return [
        ...(expression === ""
          ? [required(`${place}.expression`)]
          : expressionErrors(`${place}.expression`, expression, own)),
        ...requiredName(`${place}.name`, name, checkQualifiedName),
        ...(name !== "" && repeats.has(index) ? [duplicate(`${place}.name`, name)] : []),
      ];
    }),
  ];
}

function urlErrors(path: string, text: string): FieldErrors {
  const form = "; desired format: https://host[/path]";
  if (!URL.canParse(text)) return [required(path, `url must be a valid URL: parse ${JSON.stringify(text)}${form}`)];
  const url = new URL(text);
  const errors: FieldError[] = [];
  const scheme = url.protocol.slice(0, -1);
  if (scheme !== "https") errors.push(invalid(path, scheme, `'https' is the only allowed URL scheme${form}`));
  if (url.host === "") errors.push(invalid(path, "", `host must be specified${form}`));
  if (url.username !== "") errors.push(invalid(path, url.username, "user information is not permitted in the URL"));
  if (url.hash !== "") errors.push(invalid(path, url.hash.slice(1), "fragments are not permitted in the URL"));
  if (url.search !== "")
    errors.push(invalid(path, url.search.slice(1), "query parameters are not permitted in the URL"));
  return errors;
}

function servicePathErrors(path: string, text: string): FieldErrors {
  if (text === "" || text === "/") return [];
  if (!text.startsWith("/")) return [invalid(path, text, "must start with a '/'")];
  const steps = text
    .slice(1)
    .replace(/(?<=.)\/$/, "")
    .split("/");
  return steps.flatMap((step, index) =>
    step === ""
      ? [invalid(path, text, `segment[${index}] may not be empty`)]
      : checkSubdomainName(step).map((fault) => invalid(path, text, `segment[${index}]: ${fault}`)),
  );
}

/** Validates a `clientConfig`. */
function webhookClientErrors(path: string, client: unknown): FieldErrors {
  const url = at(client, "url");
  const service = at(client, "service");
  if ((url === undefined) === (service === undefined))
    return [required(path, "exactly one of url or service is required")];
  if (url !== undefined) return urlErrors(`${path}.url`, textAt(client, "url"));
  const place = `${path}.service`;
  return [
    ...(textAt(service, "name") === "" ? [required(`${place}.name`, "service name is required")] : []),
    ...(textAt(service, "namespace") === "" ? [required(`${place}.namespace`, "service namespace is required")] : []),
    ...validPort(`${place}.port`, at(service, "port")).map(({ text }) => ({
      path: `${place}.port`,
      fault: "invalid" as const,
      text: text.replace(": must", ": port is not valid: must"),
    })),
    ...servicePathErrors(`${place}.path`, textAt(service, "path")),
  ];
}

function webhookNameErrors(path: string, name: string): FieldErrors {
  if (name === "") return [required(path)];
  const errors = checkSubdomainName(name);
  if (errors.length > 0) return [invalid(path, name, errors.join(","))];
  return name.split(".").length < 3
    ? [invalid(path, name, "should be a domain with at least three segments separated by dots")]
    : [];
}

function versionErrors(path: string, versions: readonly unknown[]): FieldErrors {
  if (versions.length === 0) return [required(path, `must specify one of ${reviewVersions.join(", ")}`)];
  const repeats = repeatsIn(versions);
  const errors = versions.flatMap((version, index) =>
    repeats.has(index)
      ? [invalid(`${path}[${index}]`, version, "duplicate version")]
      : invalidEach(`${path}[${index}]`, version, checkDns1035Name(String(version))),
  );
  const isKnown = versions.some((version) => reviewVersions.includes(String(version)));
  return isKnown
    ? errors
    : [...errors, invalid(path, versions, `must include at least one of ${reviewVersions.join(", ")}`)];
}

function webhookErrors(path: string, webhook: unknown): FieldErrors {
  const effects = ["None", "NoneOnDryRun"];
  const seconds = at(webhook, "timeoutSeconds");
  const sideEffects = at(webhook, "sideEffects");
  return [
    ...webhookNameErrors(`${path}.name`, textAt(webhook, "name")),
    ...listAt(webhook, "rules").flatMap((rule, index) => ruleErrors(`${path}.rules[${index}]`, rule)),
    ...absentOrOneOf(`${path}.failurePolicy`, at(webhook, "failurePolicy"), failurePolicies),
    ...absentOrOneOf(`${path}.matchPolicy`, at(webhook, "matchPolicy"), matchPolicies),
    ...(sideEffects === undefined
      ? [required(`${path}.sideEffects`, `must specify one of ${effects.join(", ")}`)]
      : effects.includes(sideEffects as string)
        ? []
        : [unsupported(`${path}.sideEffects`, sideEffects, effects)]),
    ...(seconds !== undefined && (numberOf(seconds) > 30 || numberOf(seconds) < 1)
      ? [invalid(`${path}.timeoutSeconds`, seconds, "the timeout value must be between 1 and 30 seconds")]
      : []),
    ...validSelector(`${path}.namespaceSelector`, at(webhook, "namespaceSelector")),
    ...validSelector(`${path}.objectSelector`, at(webhook, "objectSelector")),
    ...absentOrOneOf(`${path}.reinvocationPolicy`, at(webhook, "reinvocationPolicy"), ["IfNeeded", "Never"]),
    ...webhookClientErrors(`${path}.clientConfig`, at(webhook, "clientConfig")),
    ...conditionErrors(`${path}.matchConditions`, listAt(webhook, "matchConditions"), webhookCompiler),
    ...versionErrors(`${path}.admissionReviewVersions`, listAt(webhook, "admissionReviewVersions")),
  ];
}

/** Validates a ValidatingWebhookConfiguration or a MutatingWebhookConfiguration. */
export function webhookConfigurationErrors(configuration: KubeObject): FieldErrors {
  const webhooks = listAt(configuration, "webhooks");
  const names = webhooks.map((webhook) => textAt(webhook, "name"));
  const repeats = repeatsIn(names);
  return webhooks.flatMap((webhook, index) => {
    const path = `webhooks[${index}]`;
    const name = names[index] as string;
    const isTaken = name !== "" && repeats.has(index);
    return [...webhookErrors(path, webhook), ...(isTaken ? [duplicate(`${path}.name`, name)] : [])];
  });
}

function paramKindErrors(path: string, type: unknown): FieldErrors {
  if (!isMap(type)) return [];
  const apiVersion = textAt(type, "apiVersion");
  const kind = textAt(type, "kind");
  const errors: FieldError[] = [];
  const [version = "", group = "", ...rest] = apiVersion.split("/").toReversed();
  if (apiVersion === "") errors.push(required(`${path}.apiVersion`));
  else if (rest.length > 0)
    errors.push(invalid(`${path}.apiVersion`, apiVersion, `unexpected GroupVersion string: ${apiVersion}`));
  else {
    const groupErrors = group === "" ? [] : checkSubdomainName(group);
    if (groupErrors.length > 0) errors.push(invalid(`${path}.apiVersion`, group, groupErrors.join(",")));
    const versionTexts = checkDns1035Name(version);
    if (version === "") errors.push(invalid(`${path}.apiVersion`, apiVersion, "version must be specified"));
    else if (versionTexts.length > 0) errors.push(invalid(`${path}.apiVersion`, version, versionTexts.join(",")));
  }
  const kindErrors = checkDns1035Name(kind.toLowerCase());
  if (kind === "") errors.push(required(`${path}.kind`));
  else if (kindErrors.length > 0) {
    const detail = `may have mixed case, but should otherwise match: ${kindErrors.join(",")}`;
    errors.push(invalid(`${path}.kind`, kind, detail));
  }
  return errors;
}

function matchErrors(path: string, match: unknown): FieldErrors {
  if (!isMap(match)) return [];
  return [
    ...oneOf(`${path}.matchPolicy`, match["matchPolicy"], matchPolicies),
    ...validSelector(`${path}.namespaceSelector`, match["namespaceSelector"]),
    ...validSelector(`${path}.labelSelector`, match["objectSelector"]),
    ...["resourceRules", "excludeResourceRules"].flatMap((field) =>
      listAt(match, field).flatMap((rule, index) => ruleErrors(`${path}.${field}[${index}]`, rule)),
    ),
  ];
}

const reasons = ["Forbidden", "Invalid", "RequestEntityTooLarge", "Unauthorized"];

function validationErrors(path: string, validation: unknown, own: ExpressionCompiler): FieldErrors {
  const [expression, messageExpression, message] = ["expression", "messageExpression", "message"].map((field) =>
    textAt(validation, field),
  ) as [string, string, string];
  const errors: FieldError[] =
    expression.trim() === ""
      ? [required(`${path}.expression`, "expression is not specified")]
      : [...expressionErrors(`${path}.expression`, expression, own)];
  if (messageExpression !== "" && messageExpression.trim() === "")
    errors.push(invalid(`${path}.messageExpression`, messageExpression, "must be non-empty if specified"));
  else if (messageExpression !== "")
    errors.push(...expressionErrors(`${path}.messageExpression`, messageExpression, own));
  if (message !== "" && message.trim() === "")
    errors.push(invalid(`${path}.message`, message, "message must be non-empty if specified"));
  else if (/[\n\r]/.test(message.trim()))
    errors.push(invalid(`${path}.message`, message, "message must not contain line breaks"));
  return [...errors, ...absentOrOneOf(`${path}.reason`, at(validation, "reason"), reasons)];
}

function variableErrors(path: string, variables: readonly unknown[], own: ExpressionCompiler): FieldErrors {
  return variables.flatMap((variable, index) => {
    const place = `${path}[${index}]`;
    const name = textAt(variable, "name");
    const expression = textAt(variable, "expression");
    return [
      ...(name === ""
        ? [required(`${place}.name`, "name is not specified")]
        : /^[A-Za-z_]\w*$/.test(name)
          ? []
          : [invalid(`${place}.name`, name, "name is not a valid CEL identifier")]),
      ...(expression.trim() === ""
        ? [required(`${place}.expression`, "expression is not specified")]
        : expressionErrors(`${place}.expression`, expression, own)),
    ];
  });
}

function auditErrors(path: string, policy: KubeObject, own: ExpressionCompiler): FieldErrors {
  const annotations = listAt(policy, "spec", "auditAnnotations");
  const keys = annotations.map((annotation) => textAt(annotation, "key"));
  const repeats = repeatsIn(keys);
  return annotations.flatMap((annotation, index) => {
    const place = `${path}[${index}]`;
    const key = keys[index] as string;
    const full = `${policy.metadata.name ?? ""}/${key}`;
    const expression = textAt(annotation, "valueExpression").trim();
    return [
      ...invalidEach(`${place}.key`, full, checkQualifiedName(full)),
      ...(expression === ""
        ? [required(`${place}.valueExpression`, "valueExpression is not specified")]
        : expressionErrors(`${place}.valueExpression`, expression, own)),
      ...(repeats.has(index) ? [duplicate(`${place}.key`, key)] : []),
    ];
  });
}

function commonPolicyErrors(spec: unknown, own: ExpressionCompiler): FieldErrors {
  const constraints = at(spec, "matchConstraints");
  return [
    ...oneOf("spec.failurePolicy", at(spec, "failurePolicy"), failurePolicies),
    ...paramKindErrors("spec.paramKind", at(spec, "paramKind")),
    ...(isMap(constraints) ? matchErrors("spec.matchConstraints", constraints) : [required("spec.matchConstraints")]),
    ...(isMap(constraints) && listAt(constraints, "resourceRules").length === 0
      ? [required("spec.matchConstraints.resourceRules")]
      : []),
    ...conditionErrors("spec.matchConditions", listAt(spec, "matchConditions"), own),
    ...variableErrors("spec.variables", listAt(spec, "variables"), own),
  ];
}

/** Validates a MutatingAdmissionPolicy. */
export function mutatingPolicyErrors({ spec }: KubeObject): FieldErrors {
  const mutations = listAt(spec, "mutations");
  return [
    ...commonPolicyErrors(spec, policyCompiler),
    ...(mutations.length === 0 ? [required("spec.mutations", "mutations must contain at least one item")] : []),
    ...mutations.flatMap((mutation, index) => {
      const path = `spec.mutations[${index}]`;
      const field = at(mutation, "patchType") === "JSONPatch" ? "jsonPatch" : "applyConfiguration";
      const expression = textAt(mutation, field, "expression");
      return [
        ...oneOf(`${path}.patchType`, at(mutation, "patchType"), ["ApplyConfiguration", "JSONPatch"]),
        ...(expression === ""
          ? [required(`${path}.${field}.expression`)]
          : expressionErrors(`${path}.${field}.expression`, expression, policyCompiler)),
      ];
    }),
  ];
}

/** Validates a ValidatingAdmissionPolicy. */
export function policyErrors(policy: KubeObject): FieldErrors {
  const spec = at(policy, "spec");
  const own = isMap(at(spec, "paramKind")) ? compilerWithParams : compiler;
  const validations = listAt(spec, "validations");
  const audits = listAt(spec, "auditAnnotations");
  const missing = "validations or auditAnnotations must contain at least one item";
  return [
    ...commonPolicyErrors(spec, own),
    ...(validations.length + audits.length === 0
      ? [required("spec.validations", missing), required("spec.auditAnnotations", missing)]
      : validations.flatMap((validation, index) => validationErrors(`spec.validations[${index}]`, validation, own))),
    ...auditErrors("spec.auditAnnotations", policy, own),
  ];
}

/** Validates a ValidatingAdmissionPolicyBinding. */
export function policyBindingErrors(binding: KubeObject): FieldErrors {
  const spec = at(binding, "spec");
  const name = textAt(spec, "policyName");
  const actions = listAt(spec, "validationActions");
  const path = "spec.validationActions";
  const repeats = repeatsIn(actions);
  const errors: FieldError[] = actions.flatMap((action, index) => [
    ...oneOf(`${path}[${index}]`, action, ["Audit", "Deny", "Warn"]),
    ...(repeats.has(index) ? [duplicate(`${path}[${index}]`, action)] : []),
  ]);
  if (actions.includes("Deny") && actions.includes("Warn")) {
    const reason =
      "repeating the same validation failure information in the API response and headers serves no purpose";
    errors.push(invalid(path, actions, `must not contain both Deny and Warn (${reason})`));
  }
  if (actions.length === 0) errors.push(required(path, "at least one validation action is required"));
  const reference = at(spec, "paramRef");
  return [
    ...requiredName("spec.policyName", name, checkSubdomainName),
    ...(isMap(reference) ? paramRefErrors("spec.paramRef", reference) : []),
    ...matchErrors("spec.matchResources", at(spec, "matchResources")),
    ...errors,
  ];
}

function paramRefErrors(path: string, reference: Readonly<Record<string, unknown>>): FieldErrors {
  const name = textAt(reference, "name");
  const { selector } = reference;
  const errors: FieldError[] = [...invalidEach(`${path}.name`, name, name === "" ? [] : checkPathSegment(name))];
  if (name !== "" && selector !== undefined) {
    const text = "name and selector are mutually exclusive";
    errors.push(forbidden(`${path}.name`, text), forbidden(`${path}.selector`, text));
  }
  if (name === "" && selector === undefined) errors.push(required(path, "one of name or selector must be specified"));
  return [
    ...errors,
    ...validSelector(`${path}.selector`, selector),
    ...oneOf(`${path}.parameterNotFoundAction`, reference["parameterNotFoundAction"], ["Allow", "Deny"]),
  ];
}

/** Validates an APIService. */
export function apiServiceErrors({ metadata, spec }: KubeObject): FieldErrors {
  const expected = `${textAt(spec, "version")}.${textAt(spec, "group")}`;
  const errors: FieldError[] = [];
  if (metadata.name !== expected)
    errors.push(invalid("metadata.name", metadata.name, `must be spec.version+"."+spec.group: "${expected}"`));
  if (!isMap(at(spec, "service"))) return errors;
  for (const field of ["namespace", "name"])
    if (textAt(spec, "service", field) === "") errors.push(required(`spec.service.${field}`));
  if (at(spec, "insecureSkipTLSVerify") === true && textAt(spec, "caBundle") !== "")
    errors.push(invalid("spec.insecureSkipTLSVerify", true, "may not be true if caBundle is present"));
  return errors;
}
