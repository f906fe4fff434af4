import { duplicate, forbidden, invalid, required, unsupported, type FieldError } from "../api/field-error.ts";
import { at, isMap, listAt, mapAt, textAt } from "../api/object.ts";
import { checkLabelName, checkLabelValue, checkQualifiedName, checkSubdomainName } from "../api/names.ts";
import { absentOrOneOf, type FieldErrors, invalidEach, oneOf, validSelector } from "./checks.ts";

const taintEffects = ["NoSchedule", "PreferNoSchedule", "NoExecute"];

export function tolerationErrors(path: string, tolerations: readonly unknown[]): FieldErrors {
  return tolerations.flatMap((toleration, index) => {
    const own = `${path}[${index}]`;
    const key = textAt(toleration, "key");
    const operator = textAt(toleration, "operator");
    const value = textAt(toleration, "value");
    const effect = textAt(toleration, "effect");
    const errors: FieldError[] = key === "" ? [] : [...invalidEach(`${own}.key`, key, checkQualifiedName(key))];
    if (key === "" && operator !== "Exists") {
      const text = 'operator must be Exists when `key` is empty, which means "match all values and all keys"';
      errors.push(invalid(`${own}.operator`, operator, text));
    }
    if (at(toleration, "tolerationSeconds") !== undefined && effect !== "NoExecute")
      errors.push(invalid(`${own}.effect`, effect, "effect must be 'NoExecute' when `tolerationSeconds` is set"));
    if (operator === "" || operator === "Equal") {
      const texts = checkLabelValue(value);
      if (texts.length > 0) errors.push(invalid(`${own}.operator`, value, texts.join(";")));
    } else if (operator !== "Exists") errors.push(unsupported(`${own}.operator`, operator, ["Equal", "Exists"]));
    else if (value !== "")
      errors.push(invalid(`${own}.operator`, value, "value must be empty when `operator` is 'Exists'"));
    return [...errors, ...oneOf(`${own}.effect`, effect, taintEffects, true)];
  });
}

export function taintErrors(path: string, taints: readonly unknown[]): FieldErrors {
  const seen = new Set<string>();
  return taints.flatMap((taint, index) => {
    const own = `${path}[${index}]`;
    const key = textAt(taint, "key");
    const value = textAt(taint, "value");
    const effect = textAt(taint, "effect");
    const texts = checkLabelValue(value);
    const errors: FieldError[] = [
      ...invalidEach(`${own}.key`, key, checkQualifiedName(key)),
      ...(texts.length > 0 ? [invalid(`${own}.value`, value, texts.join(";"))] : []),
      ...oneOf(`${own}.effect`, effect, taintEffects),
    ];
    const name = `${effect} ${key}`;
    if (seen.has(name)) {
      const { text } = duplicate(own, { Key: key, Value: value, Effect: effect, TimeAdded: null });
      errors.push({ path: own, fault: "duplicate", text: `${text}: taints must be unique by key and effect pair` });
    }
    seen.add(name);
    return errors;
  });
}

function expressionErrors(path: string, expression: unknown, checksValues: boolean): FieldErrors {
  const key = textAt(expression, "key");
  const operator = textAt(expression, "operator");
  const values = listAt(expression, "values");
  const errors: FieldError[] = [];
  const own = `${path}.values`;
  if (operator === "In" || operator === "NotIn") {
    if (values.length === 0) errors.push(required(own, "must be specified when `operator` is 'In' or 'NotIn'"));
  } else if (operator === "Exists" || operator === "DoesNotExist") {
    if (values.length > 0)
      errors.push(forbidden(own, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'"));
  } else if (operator === "Gt" || operator === "Lt") {
    if (values.length !== 1)
      errors.push(required(own, "must be specified single value when `operator` is 'Lt' or 'Gt'"));
  } else errors.push(invalid(`${path}.operator`, operator, "not a valid selector operator"));
  errors.push(...invalidEach(`${path}.key`, key, checkQualifiedName(key)));
  if (!checksValues) return errors;
  return [
    ...errors,
    ...values.flatMap((value, index) => invalidEach(`${own}[${index}]`, value, checkLabelValue(String(value)))),
  ];
}

function fieldErrors(path: string, expression: unknown): FieldErrors {
  const key = textAt(expression, "key");
  const operator = textAt(expression, "operator");
  const values = listAt(expression, "values");
  const text = "must be only one value when `operator` is 'In' or 'NotIn' for node field selector";
  const isSet = operator === "In" || operator === "NotIn";
  return [
    ...(isSet
      ? values.length === 1
        ? []
        : [required(`${path}.values`, text)]
      : [invalid(`${path}.operator`, operator, "not a valid selector operator")]),
    ...(key === "metadata.name"
      ? values.flatMap((value, index) =>
          invalidEach(`${path}.values[${index}]`, value, checkSubdomainName(String(value))),
        )
      : [invalid(`${path}.key`, key, "not a valid field selector key")]),
  ];
}

function termErrors(path: string, term: unknown, checksValues: boolean): FieldErrors {
  return [
    ...listAt(term, "matchExpressions").flatMap((one, index) =>
      expressionErrors(`${path}.matchExpressions[${index}]`, one, checksValues),
    ),
    ...listAt(term, "matchFields").flatMap((one, index) => fieldErrors(`${path}.matchFields[${index}]`, one)),
  ];
}

function podTermErrors(path: string, term: unknown): FieldErrors {
  const key = textAt(term, "topologyKey");
  return [
    ...validSelector(`${path}.labelSelector`, at(term, "labelSelector")),
    ...validSelector(`${path}.namespaceSelector`, at(term, "namespaceSelector")),
    ...listAt(term, "namespaces").flatMap((name) =>
      invalidEach(`${path}.namespace`, name, checkLabelName(String(name))),
    ),
    ...(key === "" ? [required(`${path}.topologyKey`, "can not be empty")] : []),
    ...invalidEach(`${path}.topologyKey`, key, checkQualifiedName(key)),
  ];
}

const requiredTerms = "requiredDuringSchedulingIgnoredDuringExecution";
const preferredTerms = "preferredDuringSchedulingIgnoredDuringExecution";

function weightErrors(path: string, term: unknown): FieldErrors {
  const weight = Number(at(term, "weight") ?? 0);
  return weight >= 1 && weight <= 100 ? [] : [invalid(`${path}.weight`, weight, "must be in the range 1-100")];
}

export function nodeSelectorErrors(path: string, selector: unknown): FieldErrors {
  const terms = listAt(selector, "nodeSelectorTerms");
  if (terms.length === 0) return [required(`${path}.nodeSelectorTerms`, "must have at least one node selector term")];
  return terms.flatMap((term, index) => termErrors(`${path}.nodeSelectorTerms[${index}]`, term, true));
}

/** Validates node and pod affinity. */
export function affinityErrors(path: string, affinity: unknown): FieldErrors {
  const node = mapAt(affinity, "nodeAffinity");
  const errors: FieldError[] = [];
  if (isMap(node[requiredTerms]))
    errors.push(...nodeSelectorErrors(`${path}.nodeAffinity.${requiredTerms}`, node[requiredTerms]));
  for (const [index, term] of listAt(node, preferredTerms).entries()) {
    const own = `${path}.nodeAffinity.${preferredTerms}[${index}]`;
    errors.push(...weightErrors(own, term), ...termErrors(`${own}.preference`, at(term, "preference"), false));
  }
  for (const kind of ["podAffinity", "podAntiAffinity"]) {
    for (const [index, term] of listAt(affinity, kind, requiredTerms).entries())
      errors.push(...podTermErrors(`${path}.${kind}.${requiredTerms}[${index}]`, term));
    for (const [index, term] of listAt(affinity, kind, preferredTerms).entries()) {
      const own = `${path}.${kind}.${preferredTerms}[${index}]`;
      errors.push(...weightErrors(own, term), ...podTermErrors(`${own}.podAffinityTerm`, at(term, "podAffinityTerm")));
    }
  }
  return errors;
}

/** Validates topology spread constraints. */
export function spreadErrors(path: string, constraints: readonly unknown[]): FieldErrors {
  const keyOf = (one: unknown): string => `{${textAt(one, "topologyKey")}, ${textAt(one, "whenUnsatisfiable")}}`;
  const lastPlaces = new Map(constraints.map((constraint, index) => [keyOf(constraint), index]));
  return constraints.flatMap((constraint, index) => {
    const own = `${path}[${index}]`;
    const skew = Number(at(constraint, "maxSkew") ?? 0);
    const domains = at(constraint, "minDomains");
    const action = textAt(constraint, "whenUnsatisfiable");
    const errors: FieldError[] = skew <= 0 ? [invalid(`${own}.maxSkew`, skew, "must be greater than zero")] : [];
    if (textAt(constraint, "topologyKey") === "") errors.push(required(`${own}.topologyKey`, "can not be empty"));
    if (action !== "DoNotSchedule" && action !== "ScheduleAnyway")
      errors.push(unsupported(`${own}.whenUnsatisfiable`, action, ["DoNotSchedule", "ScheduleAnyway"]));
    if (lastPlaces.get(keyOf(constraint)) !== index)
      errors.push(duplicate(`${own}.{topologyKey, whenUnsatisfiable}`, keyOf(constraint)));
    if (typeof domains === "number" && domains <= 0)
      errors.push(invalid(`${own}.minDomains`, domains, "must be greater than zero"));
    if (domains !== undefined && action !== "DoNotSchedule") {
      const text = `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${action}`;
      errors.push(invalid(`${own}.minDomains`, domains, text));
    }
    for (const policy of ["nodeAffinityPolicy", "nodeTaintsPolicy"])
      errors.push(...absentOrOneOf(`${own}.${policy}`, at(constraint, policy), ["Honor", "Ignore"]));
    return [...errors, ...validSelector(`${own}.labelSelector`, at(constraint, "labelSelector"))];
  });
}
