/**
 * Checks what decides over writes: webhooks and policies.
 */
import { duplicate, type FieldError, forbidden, invalid, required, tooMany, unsupported } from "../api/field-error.ts";
import { checkDns1035Name, checkPathSegment, checkQualifiedName, checkSubdomainName } from "../api/names.ts";
import { at, isMap, type KubeObject, listAt, textAt } from "../api/object.ts";
import { policyCompiler } from "../schema/cel/mutations.ts";
import { ExpressionCompiler } from "../schema/index.ts";
import { type Faults, invalidEach, numberOf, oneOf, validPort, validSelector } from "./faults.ts";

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

function expressionFaults(path: string, text: string, own: ExpressionCompiler): Faults {
  try {
    own.compile(text);
    return [];
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    return [invalid(path, text, `compilation failed: ${reason}`)];
  }
}

/** `*` stands alone. */
function aloneFaults(path: string, values: readonly unknown[], what: string): Faults {
  return values.length > 1 && values.includes("*")
    ? [invalid(path, values, `if '*' is present, must not specify other ${what}`)]
    : [];
}

function resourceFaults(path: string, resources: readonly unknown[]): Faults {
  if (resources.length === 0) return [required(path)];
  const faults: FieldError[] = [];
  const [covered, parts] = [new Set<string>(), new Set<string>()];
  for (const [index, one] of resources.entries()) {
    const text = String(one);
    const place = `${path}[${index}]`;
    if (text === "") faults.push(required(place));
    const slash = text.indexOf("/");
    if (slash < 0) continue;
    const [resource, part] = [text.slice(0, slash), text.slice(slash + 1)];
    if (covered.has(resource))
      faults.push(invalid(place, text, `if '${resource}/*' is present, must not specify ${text}`));
    if (parts.has(part)) faults.push(invalid(place, text, `if '*/${part}' is present, must not specify ${text}`));
    if (part === "*") covered.add(resource);
    if (resource === "*") parts.add(part);
  }
  if (resources.length > 1 && resources.includes("*/*"))
    faults.push(invalid(path, resources, "if '*/*' is present, must not specify other resources"));
  if (resources.includes("*") && resources.some((one) => one !== "*" && one !== "" && !String(one).includes("/")))
    faults.push(invalid(path, resources, "if '*' is present, must not specify other resources without subresources"));
  return faults;
}

function ruleFaults(path: string, rule: unknown): Faults {
  const [wanted, groups, versions] = ["operations", "apiGroups", "apiVersions"].map((field) => listAt(rule, field)) as [
    readonly unknown[],
    readonly unknown[],
    readonly unknown[],
  ];
  const names = listAt(rule, "resourceNames");
  return [
    ...names.flatMap((name, index) => [
      ...invalidEach(`${path}.resourceNames[${index}]`, name, checkPathSegment(String(name))),
      ...(names.indexOf(name) < index ? [duplicate(`${path}.resourceNames[${index}]`, name)] : []),
    ]),
    ...(wanted.length === 0 ? [required(`${path}.operations`)] : []),
    ...aloneFaults(`${path}.operations`, wanted, "operations"),
    ...wanted.flatMap((operation, index) => oneOf(`${path}.operations[${index}]`, operation, operations)),
    ...(groups.length === 0 ? [required(`${path}.apiGroups`)] : []),
    ...aloneFaults(`${path}.apiGroups`, groups, "API groups"),
    ...(versions.length === 0 ? [required(`${path}.apiVersions`)] : []),
    ...aloneFaults(`${path}.apiVersions`, versions, "API versions"),
    ...versions.flatMap((version, index) => (version === "" ? [required(`${path}.apiVersions[${index}]`)] : [])),
    ...resourceFaults(`${path}.resources`, listAt(rule, "resources")),
    ...oneOf(`${path}.scope`, at(rule, "scope"), scopes, true),
  ];
}

function conditionFaults(path: string, conditions: readonly unknown[], own: ExpressionCompiler): Faults {
  const names = conditions.map((condition) => textAt(condition, "name"));
  return [
    ...(conditions.length > 64 ? [tooMany(path, conditions.length, 64)] : []),
    ...conditions.flatMap((condition, index) => {
      const place = `${path}[${index}]`;
      const expression = textAt(condition, "expression").trim();
      const name = names[index] as string;
      return [
        ...(expression === ""
          ? [required(`${place}.expression`)]
          : expressionFaults(`${place}.expression`, expression, own)),
        ...(name === "" ? [required(`${place}.name`)] : invalidEach(`${place}.name`, name, checkQualifiedName(name))),
        ...(name !== "" && names.indexOf(name) < index ? [duplicate(`${place}.name`, name)] : []),
      ];
    }),
  ];
}

function urlFaults(path: string, text: string): Faults {
  const form = "; desired format: https://host[/path]";
  if (!URL.canParse(text)) return [required(path, `url must be a valid URL: parse ${JSON.stringify(text)}${form}`)];
  const url = new URL(text);
  const faults: FieldError[] = [];
  const scheme = url.protocol.slice(0, -1);
  if (scheme !== "https") faults.push(invalid(path, scheme, `'https' is the only allowed URL scheme${form}`));
  if (url.host === "") faults.push(invalid(path, "", `host must be specified${form}`));
  if (url.username !== "") faults.push(invalid(path, url.username, "user information is not permitted in the URL"));
  if (url.hash !== "") faults.push(invalid(path, url.hash.slice(1), "fragments are not permitted in the URL"));
  if (url.search !== "")
    faults.push(invalid(path, url.search.slice(1), "query parameters are not permitted in the URL"));
  return faults;
}

function servicePathFaults(path: string, text: string): Faults {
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

/** Where a webhook is reached: under a URL or at a service. */
export function webhookClientFaults(path: string, client: unknown): Faults {
  const [url, service] = [at(client, "url"), at(client, "service")];
  if ((url === undefined) === (service === undefined))
    return [required(path, "exactly one of url or service is required")];
  if (url !== undefined) return urlFaults(`${path}.url`, textAt(client, "url"));
  const place = `${path}.service`;
  return [
    ...(textAt(service, "name") === "" ? [required(`${place}.name`, "service name is required")] : []),
    ...(textAt(service, "namespace") === "" ? [required(`${place}.namespace`, "service namespace is required")] : []),
    ...validPort(`${place}.port`, at(service, "port")).map(({ text }) => ({
      path: `${place}.port`,
      fault: "invalid" as const,
      text: text.replace(": must", ": port is not valid: must"),
    })),
    ...servicePathFaults(`${place}.path`, textAt(service, "path")),
  ];
}

function webhookNameFaults(path: string, name: string): Faults {
  if (name === "") return [required(path)];
  const faults = checkSubdomainName(name);
  if (faults.length > 0) return [invalid(path, name, faults.join(","))];
  return name.split(".").length < 3
    ? [invalid(path, name, "should be a domain with at least three segments separated by dots")]
    : [];
}

function versionFaults(path: string, versions: readonly unknown[]): Faults {
  if (versions.length === 0) return [required(path, `must specify one of ${reviewVersions.join(", ")}`)];
  const faults = versions.flatMap((version, index) =>
    versions.indexOf(version) < index
      ? [invalid(`${path}[${index}]`, version, "duplicate version")]
      : invalidEach(`${path}[${index}]`, version, checkDns1035Name(String(version))),
  );
  const isKnown = versions.some((version) => reviewVersions.includes(String(version)));
  return isKnown
    ? faults
    : [...faults, invalid(path, versions, `must include at least one of ${reviewVersions.join(", ")}`)];
}

function webhookFaults(path: string, webhook: unknown): Faults {
  const effects = ["None", "NoneOnDryRun"];
  const seconds = at(webhook, "timeoutSeconds");
  const sideEffects = at(webhook, "sideEffects");
  return [
    ...webhookNameFaults(`${path}.name`, textAt(webhook, "name")),
    ...listAt(webhook, "rules").flatMap((rule, index) => ruleFaults(`${path}.rules[${index}]`, rule)),
    ...oneOf(`${path}.failurePolicy`, at(webhook, "failurePolicy"), failurePolicies, true),
    ...oneOf(`${path}.matchPolicy`, at(webhook, "matchPolicy"), matchPolicies, true),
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
    ...oneOf(`${path}.reinvocationPolicy`, at(webhook, "reinvocationPolicy"), ["IfNeeded", "Never"], true),
    ...webhookClientFaults(`${path}.clientConfig`, at(webhook, "clientConfig")),
    ...conditionFaults(`${path}.matchConditions`, listAt(webhook, "matchConditions"), webhookCompiler),
    ...versionFaults(`${path}.admissionReviewVersions`, listAt(webhook, "admissionReviewVersions")),
  ];
}

/** Checks a ValidatingWebhookConfiguration or a MutatingWebhookConfiguration. */
export function webhookConfigurationFaults(configuration: KubeObject): Faults {
  const webhooks = listAt(configuration, "webhooks");
  const names = webhooks.map((webhook) => textAt(webhook, "name"));
  return webhooks.flatMap((webhook, index) => {
    const path = `webhooks[${index}]`;
    const name = names[index] as string;
    const isTaken = name !== "" && names.indexOf(name) < index;
    return [...webhookFaults(path, webhook), ...(isTaken ? [duplicate(`${path}.name`, name)] : [])];
  });
}

function paramKindFaults(path: string, type: unknown): Faults {
  if (!isMap(type)) return [];
  const [apiVersion, kind] = [textAt(type, "apiVersion"), textAt(type, "kind")];
  const faults: FieldError[] = [];
  const [version = "", group = "", ...rest] = apiVersion.split("/").toReversed();
  if (apiVersion === "") faults.push(required(`${path}.apiVersion`));
  else if (rest.length > 0)
    faults.push(invalid(`${path}.apiVersion`, apiVersion, `unexpected GroupVersion string: ${apiVersion}`));
  else {
    const groupFaults = group === "" ? [] : checkSubdomainName(group);
    if (groupFaults.length > 0) faults.push(invalid(`${path}.apiVersion`, group, groupFaults.join(",")));
    const versionTexts = checkDns1035Name(version);
    if (version === "") faults.push(invalid(`${path}.apiVersion`, apiVersion, "version must be specified"));
    else if (versionTexts.length > 0) faults.push(invalid(`${path}.apiVersion`, version, versionTexts.join(",")));
  }
  const kindFaults = checkDns1035Name(kind.toLowerCase());
  if (kind === "") faults.push(required(`${path}.kind`));
  else if (kindFaults.length > 0) {
    const detail = `may have mixed case, but should otherwise match: ${kindFaults.join(",")}`;
    faults.push(invalid(`${path}.kind`, kind, detail));
  }
  return faults;
}

function matchFaults(path: string, match: unknown): Faults {
  if (!isMap(match)) return [];
  return [
    ...oneOf(`${path}.matchPolicy`, match["matchPolicy"], matchPolicies),
    ...validSelector(`${path}.namespaceSelector`, match["namespaceSelector"]),
    ...validSelector(`${path}.labelSelector`, match["objectSelector"]),
    ...["resourceRules", "excludeResourceRules"].flatMap((field) =>
      listAt(match, field).flatMap((rule, index) => ruleFaults(`${path}.${field}[${index}]`, rule)),
    ),
  ];
}

const reasons = ["Forbidden", "Invalid", "RequestEntityTooLarge", "Unauthorized"];

function validationFaults(path: string, validation: unknown, own: ExpressionCompiler): Faults {
  const [expression, messageExpression, message] = ["expression", "messageExpression", "message"].map((field) =>
    textAt(validation, field),
  ) as [string, string, string];
  const faults: FieldError[] =
    expression.trim() === ""
      ? [required(`${path}.expression`, "expression is not specified")]
      : [...expressionFaults(`${path}.expression`, expression, own)];
  if (messageExpression !== "" && messageExpression.trim() === "")
    faults.push(invalid(`${path}.messageExpression`, messageExpression, "must be non-empty if specified"));
  else if (messageExpression !== "")
    faults.push(...expressionFaults(`${path}.messageExpression`, messageExpression, own));
  if (message !== "" && message.trim() === "")
    faults.push(invalid(`${path}.message`, message, "message must be non-empty if specified"));
  else if (/[\n\r]/.test(message.trim()))
    faults.push(invalid(`${path}.message`, message, "message must not contain line breaks"));
  return [...faults, ...oneOf(`${path}.reason`, at(validation, "reason"), reasons, true)];
}

function variableFaults(path: string, variables: readonly unknown[], own: ExpressionCompiler): Faults {
  return variables.flatMap((variable, index) => {
    const place = `${path}[${index}]`;
    const [name, expression] = [textAt(variable, "name"), textAt(variable, "expression")];
    return [
      ...(name === ""
        ? [required(`${place}.name`, "name is not specified")]
        : /^[A-Za-z_]\w*$/.test(name)
          ? []
          : [invalid(`${place}.name`, name, "name is not a valid CEL identifier")]),
      ...(expression.trim() === ""
        ? [required(`${place}.expression`, "expression is not specified")]
        : expressionFaults(`${place}.expression`, expression, own)),
    ];
  });
}

function auditFaults(path: string, policy: KubeObject, own: ExpressionCompiler): Faults {
  const annotations = listAt(policy, "spec", "auditAnnotations");
  const keys = annotations.map((annotation) => textAt(annotation, "key"));
  return annotations.flatMap((annotation, index) => {
    const place = `${path}[${index}]`;
    const key = keys[index] as string;
    const full = `${policy.metadata.name ?? ""}/${key}`;
    const expression = textAt(annotation, "valueExpression").trim();
    return [
      ...invalidEach(`${place}.key`, full, checkQualifiedName(full)),
      ...(expression === ""
        ? [required(`${place}.valueExpression`, "valueExpression is not specified")]
        : expressionFaults(`${place}.valueExpression`, expression, own)),
      ...(keys.indexOf(key) < index ? [duplicate(`${place}.key`, key)] : []),
    ];
  });
}

function commonPolicyFaults(spec: unknown, own: ExpressionCompiler): Faults {
  const constraints = at(spec, "matchConstraints");
  return [
    ...oneOf("spec.failurePolicy", at(spec, "failurePolicy"), failurePolicies),
    ...paramKindFaults("spec.paramKind", at(spec, "paramKind")),
    ...(isMap(constraints) ? matchFaults("spec.matchConstraints", constraints) : [required("spec.matchConstraints")]),
    ...(isMap(constraints) && listAt(constraints, "resourceRules").length === 0
      ? [required("spec.matchConstraints.resourceRules")]
      : []),
    ...conditionFaults("spec.matchConditions", listAt(spec, "matchConditions"), own),
    ...variableFaults("spec.variables", listAt(spec, "variables"), own),
  ];
}

/** Checks a MutatingAdmissionPolicy. */
export function mutatingPolicyFaults({ spec }: KubeObject): Faults {
  const mutations = listAt(spec, "mutations");
  return [
    ...commonPolicyFaults(spec, policyCompiler),
    ...(mutations.length === 0 ? [required("spec.mutations", "mutations must contain at least one item")] : []),
    ...mutations.flatMap((mutation, index) => {
      const path = `spec.mutations[${index}]`;
      const field = at(mutation, "patchType") === "JSONPatch" ? "jsonPatch" : "applyConfiguration";
      const expression = textAt(mutation, field, "expression");
      return [
        ...oneOf(`${path}.patchType`, at(mutation, "patchType"), ["ApplyConfiguration", "JSONPatch"]),
        ...(expression === ""
          ? [required(`${path}.${field}.expression`)]
          : expressionFaults(`${path}.${field}.expression`, expression, policyCompiler)),
      ];
    }),
  ];
}

/** Checks a ValidatingAdmissionPolicy. */
export function policyFaults(policy: KubeObject): Faults {
  const spec = at(policy, "spec");
  const own = isMap(at(spec, "paramKind")) ? compilerWithParams : compiler;
  const [validations, audits] = [listAt(spec, "validations"), listAt(spec, "auditAnnotations")];
  const missing = "validations or auditAnnotations must contain at least one item";
  return [
    ...commonPolicyFaults(spec, own),
    ...(validations.length + audits.length === 0
      ? [required("spec.validations", missing), required("spec.auditAnnotations", missing)]
      : validations.flatMap((validation, index) => validationFaults(`spec.validations[${index}]`, validation, own))),
    ...auditFaults("spec.auditAnnotations", policy, own),
  ];
}

/** Checks a ValidatingAdmissionPolicyBinding. */
export function policyBindingFaults(binding: KubeObject): Faults {
  const spec = at(binding, "spec");
  const name = textAt(spec, "policyName");
  const actions = listAt(spec, "validationActions");
  const path = "spec.validationActions";
  const faults: FieldError[] = actions.flatMap((action, index) => [
    ...oneOf(`${path}[${index}]`, action, ["Audit", "Deny", "Warn"]),
    ...(actions.indexOf(action) < index ? [duplicate(`${path}[${index}]`, action)] : []),
  ]);
  if (actions.includes("Deny") && actions.includes("Warn")) {
    const reason =
      "repeating the same validation failure information in the API response and headers serves no purpose";
    faults.push(invalid(path, actions, `must not contain both Deny and Warn (${reason})`));
  }
  if (actions.length === 0) faults.push(required(path, "at least one validation action is required"));
  const reference = at(spec, "paramRef");
  return [
    ...(name === "" ? [required("spec.policyName")] : invalidEach("spec.policyName", name, checkSubdomainName(name))),
    ...(isMap(reference) ? paramRefFaults("spec.paramRef", reference) : []),
    ...matchFaults("spec.matchResouces", at(spec, "matchResources")),
    ...faults,
  ];
}

function paramRefFaults(path: string, reference: Readonly<Record<string, unknown>>): Faults {
  const name = textAt(reference, "name");
  const { selector } = reference;
  const faults: FieldError[] = [...invalidEach(`${path}.name`, name, name === "" ? [] : checkPathSegment(name))];
  if (name !== "" && selector !== undefined) {
    const text = "name and selector are mutually exclusive";
    faults.push(forbidden(`${path}.name`, text), forbidden(`${path}.selector`, text));
  }
  if (name === "" && selector === undefined) faults.push(required(path, "one of name or selector must be specified"));
  return [
    ...faults,
    ...validSelector(`${path}.selector`, selector),
    ...oneOf(`${path}.parameterNotFoundAction`, reference["parameterNotFoundAction"], ["Allow", "Deny"]),
  ];
}

/** Checks an APIService. */
export function apiServiceFaults({ metadata, spec }: KubeObject): Faults {
  const expected = `${textAt(spec, "version")}.${textAt(spec, "group")}`;
  const faults: FieldError[] = [];
  if (metadata.name !== expected)
    faults.push(invalid("metadata.name", metadata.name, `must be spec.version+"."+spec.group: "${expected}"`));
  if (!isMap(at(spec, "service"))) return faults;
  for (const field of ["namespace", "name"])
    if (textAt(spec, "service", field) === "") faults.push(required(`spec.service.${field}`));
  if (at(spec, "insecureSkipTLSVerify") === true && textAt(spec, "caBundle") !== "")
    faults.push(invalid("spec.insecureSkipTLSVerify", true, "may not be true if caBundle is present"));
  return faults;
}
