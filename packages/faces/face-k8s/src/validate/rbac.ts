import { forbidden, invalid, required, unsupported, type FieldError } from "../api/field-error.ts";
import { at, type KubeObject, listAt, textAt } from "../api/object.ts";
import { checkPathSegment, checkSubdomainName } from "../api/names.ts";
import { type FieldErrors, internalForm, invalidEach, requiredName, unchanged } from "./checks.ts";

const rbac = "rbac.authorization.k8s.io";

function ruleErrors(path: string, rule: unknown, isNamespaced: boolean): FieldErrors {
  const errors: FieldError[] = [];
  if (listAt(rule, "verbs").length === 0)
    errors.push(required(`${path}.verbs`, "verbs must contain at least one value"));
  const [paths, groups, resources] = ["nonResourceURLs", "apiGroups", "resources"].map((field) =>
    listAt(rule, field),
  ) as [readonly unknown[], readonly unknown[], readonly unknown[]];
  if (paths.length > 0) {
    if (isNamespaced)
      errors.push(invalid(`${path}.nonResourceURLs`, paths, "namespaced rules cannot apply to non-resource URLs"));
    if (groups.length + resources.length + listAt(rule, "resourceNames").length > 0)
      errors.push(
        invalid(`${path}.nonResourceURLs`, paths, "rules cannot apply to both regular resources and non-resource URLs"),
      );
    return errors;
  }
  if (groups.length === 0)
    errors.push(required(`${path}.apiGroups`, "resource rules must supply at least one api group"));
  if (resources.length === 0)
    errors.push(required(`${path}.resources`, "resource rules must supply at least one resource"));
  return errors;
}

/** Validates a Role or a ClusterRole. */
export function roleErrors(role: KubeObject): FieldErrors {
  return listAt(role, "rules").flatMap((rule, index) => ruleErrors(`rules[${index}]`, rule, role["kind"] === "Role"));
}

function subjectErrors(path: string, subject: unknown, isNamespaced: boolean): FieldErrors {
  const name = textAt(subject, "name");
  const group = textAt(subject, "apiGroup");
  const kind = textAt(subject, "kind");
  const errors: FieldError[] = name === "" ? [required(`${path}.name`)] : [];
  if (kind === "ServiceAccount") {
    if (name !== "") errors.push(...invalidEach(`${path}.name`, name, checkSubdomainName(name)));
    if (group !== "") errors.push(unsupported(`${path}.apiGroup`, group, [""]));
    if (!isNamespaced && textAt(subject, "namespace") === "") errors.push(required(`${path}.namespace`));
  } else if (kind === "User" || kind === "Group") {
    if (name === "") errors.push(invalid(`${path}.name`, name, `${kind.toLowerCase()} name cannot be empty`));
    if (group !== rbac) errors.push(unsupported(`${path}.apiGroup`, group, [rbac]));
  } else errors.push(unsupported(`${path}.kind`, kind, ["ServiceAccount", "User", "Group"]));
  return errors;
}

/** Validates a RoleBinding or a ClusterRoleBinding. */
export function bindingErrors(binding: KubeObject): FieldErrors {
  const isNamespaced = binding["kind"] === "RoleBinding";
  const role = at(binding, "roleRef");
  const kinds = isNamespaced ? ["Role", "ClusterRole"] : ["ClusterRole"];
  const errors: FieldError[] = [];
  if (textAt(role, "apiGroup") !== rbac) errors.push(unsupported("roleRef.apiGroup", textAt(role, "apiGroup"), [rbac]));
  if (!kinds.includes(textAt(role, "kind"))) errors.push(unsupported("roleRef.kind", textAt(role, "kind"), kinds));
  const name = textAt(role, "name");
  errors.push(...requiredName("roleRef.name", name, checkPathSegment));
  return [
    ...errors,
    ...listAt(binding, "subjects").flatMap((subject, index) =>
      subjectErrors(`subjects[${index}]`, subject, isNamespaced),
    ),
  ];
}

/** `roleRef` is immutable. */
export function bindingUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  return unchanged("roleRef", next["roleRef"], previous["roleRef"]).map(() =>
    invalid("roleRef", internalForm(next["roleRef"], ["APIGroup", "Kind", "Name"]), "cannot change roleRef"),
  );
}

/** Validates a CertificateSigningRequest. */
export function signingRequestErrors(request: KubeObject): FieldErrors {
  const spec = request["spec"];
  const errors: FieldError[] = [];
  if (textAt(spec, "signerName") === "") errors.push(required("spec.signerName"));
  if (listAt(spec, "usages").length === 0) errors.push(required("spec.usages"));
  if (!Buffer.from(textAt(spec, "request"), "base64").toString().includes("BEGIN CERTIFICATE REQUEST"))
    errors.push(invalid("spec.request", textAt(spec, "request"), "PEM block type must be CERTIFICATE REQUEST"));
  const seconds = at(spec, "expirationSeconds");
  if (typeof seconds === "number" && seconds < 600)
    errors.push(
      invalid("spec.expirationSeconds", seconds, "may not specify a duration less than 600 seconds (10 minutes)"),
    );
  return errors;
}

/** An approval, a denial or a failure is final. */
export function signingRequestStatusErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const path = "status.conditions";
  const has = (request: KubeObject, type: string): boolean =>
    listAt(request, "status", "conditions").some((condition) => textAt(condition, "type") === type);
  if (has(next, "Approved") && has(next, "Denied"))
    return [forbidden(path, "Approved and Denied conditions are mutually exclusive")];
  return ["Approved", "Denied", "Failed"]
    .filter((type) => has(previous, type) && !has(next, type))
    .map((type) => forbidden(path, `updates may not remove a condition of type "${type}"`));
}
