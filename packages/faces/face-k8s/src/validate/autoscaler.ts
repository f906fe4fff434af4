import { compareQuantities } from "../schema/index.ts";
import { forbidden, invalid, required, unsupported, type FieldError } from "../api/field-error.ts";
import { at, isMap, type KubeObject, listAt, mapAt, textAt, scalarText } from "../api/object.ts";
import { checkLabelName, checkPathSegment } from "../api/names.ts";
import { type FieldErrors, invalidEach, requiredName, validAmount } from "./checks.ts";
import { containerResourceErrors } from "./resources.ts";

/** Validates an object reference. A scale target requires an API group, unless it is the one scalable kind of the core group. */
function referenceErrors(path: string, reference: unknown, isMeasured: boolean): FieldErrors {
  const version = textAt(reference, "apiVersion");
  return [
    ...["kind", "name"].flatMap((field) =>
      requiredName(`${path}.${field}`, textAt(reference, field), checkPathSegment),
    ),
    ...(!isMeasured && !version.includes("/") && textAt(reference, "kind") !== "ReplicationController"
      ? [invalid(`${path}.apiVersion`, version, "apiVersion must specify API group")]
      : []),
  ];
}

function targetErrors(path: string, target: unknown): FieldErrors {
  const type = textAt(target, "type");
  const errors: FieldError[] = type === "" ? [required(`${path}.type`, "must specify a metric target type")] : [];
  if (!["Utilization", "Value", "AverageValue"].includes(type))
    errors.push(invalid(`${path}.type`, type, "must be either Utilization, Value, or AverageValue"));
  for (const field of ["value", "averageValue"]) {
    const amount = at(target, field);
    if (amount !== undefined && compareQuantities(scalarText(amount), "0") <= 0)
      errors.push(invalid(`${path}.${field}`, amount, "must be positive"));
  }
  const utilization = at(target, "averageUtilization");
  if (typeof utilization === "number" && utilization < 1)
    errors.push(invalid(`${path}.averageUtilization`, utilization, "must be greater than 0"));
  return errors;
}

function metricNameErrors(path: string, source: unknown): FieldErrors {
  const name = textAt(source, "metric", "name");
  return requiredName(`${path}.metric.name`, name, checkPathSegment, "must specify a metric name");
}

/** Validates a resource metric. */
function usageErrors(path: string, source: unknown, isContainer: boolean): FieldErrors {
  const name = textAt(source, "name");
  const container = textAt(source, "container");
  const target = at(source, "target");
  const utilization = at(target, "averageUtilization");
  const amount = at(target, "averageValue");
  const errors: FieldError[] = name === "" ? [required(`${path}.name`, "must specify a resource name")] : [];
  if (isContainer && name !== "") errors.push(...containerResourceErrors(`${path}.name`, name));
  if (isContainer && container === "") errors.push(required(`${path}.container`, "must specify a container"));
  if (container !== "") errors.push(...invalidEach(`${path}.container`, container, checkLabelName(container)));
  errors.push(...targetErrors(`${path}.target`, target));
  if (utilization === undefined && amount === undefined) {
    const text = "must set either a target raw value or a target utilization";
    errors.push(required(`${path}.target.averageUtilization`, text));
  }
  if (utilization !== undefined && amount !== undefined) {
    const text = "may not set both a target raw value and a target utilization";
    errors.push(forbidden(`${path}.target.averageValue`, text));
  }
  return errors;
}

function sourceErrors(path: string, field: string, source: unknown): FieldErrors {
  if (field === "resource" || field === "containerResource")
    return usageErrors(path, source, field === "containerResource");
  const value = at(source, "target", "value");
  const average = at(source, "target", "averageValue");
  const errors: FieldError[] =
    field === "object" ? [...referenceErrors(`${path}.describedObject`, at(source, "describedObject"), true)] : [];
  errors.push(...metricNameErrors(path, source), ...targetErrors(`${path}.target`, at(source, "target")));
  const own = `${path}.target.averageValue`;
  if (field === "pods" && average === undefined)
    errors.push(required(own, "must specify a positive target averageValue"));
  if (field === "object" && value === undefined && average === undefined)
    errors.push(required(own, "must set either a target value or averageValue"));
  if (field === "external" && value === undefined && average === undefined)
    errors.push(required(own, "must set either a target value for metric or a per-pod target"));
  if (field === "external" && value !== undefined && average !== undefined) {
    const text = "may not set both a target value for metric and a per-pod target";
    errors.push(forbidden(`${path}.target.value`, text));
  }
  return errors;
}

const metricTypes = ["ContainerResource", "External", "Object", "Pods", "Resource"];
const metricFields = ["object", "external", "pods", "resource", "containerResource"];

function metricErrors(path: string, metric: unknown): FieldErrors {
  const type = textAt(metric, "type");
  const expected = `${type.charAt(0).toLowerCase()}${type.slice(1)}`;
  const given = metricFields.filter((field) => isMap(at(metric, field)));
  const [first] = given;
  const isKnown = metricTypes.includes(type);
  return [
    ...(type === "" ? [required(`${path}.type`, "must specify a metric source type")] : []),
    ...(isKnown ? [] : [unsupported(`${path}.type`, type, metricTypes)]),
    ...(first === undefined ? [] : sourceErrors(`${path}.${first}`, first, at(metric, first))),
    ...(isKnown && !given.includes(expected)
      ? [required(`${path}.${expected}`, "must populate information for the given metric source")]
      : []),
    ...(given.length > 1
      ? given
          .filter((field) => field !== expected)
          .map((field) => forbidden(`${path}.${field}`, "must populate the given metric source only"))
      : []),
  ];
}

function rulesErrors(path: string, rules: unknown): FieldErrors {
  if (!isMap(rules)) return [];
  const seconds = rules["stabilizationWindowSeconds"];
  const select = rules["selectPolicy"];
  const policies = listAt(rules, "policies");
  const own = `${path}.stabilizationWindowSeconds`;
  const errors: FieldError[] = [];
  if (typeof seconds === "number" && seconds < 0)
    errors.push(invalid(own, seconds, "must be greater than or equal to zero"));
  if (typeof seconds === "number" && seconds > 3600)
    errors.push(invalid(own, seconds, "must be less than or equal to 3600"));
  if (select !== undefined && !["Max", "Min", "Disabled"].includes(select as string))
    errors.push(unsupported(`${path}.selectPolicy`, select, ["Disabled", "Max", "Min"]));
  if (policies.length === 0) errors.push(required(`${path}.policies`, "must specify at least one Policy"));
  for (const [index, policy] of policies.entries()) {
    const place = `${path}.policies[${index}]`;
    const type = textAt(policy, "type");
    const value = Number(at(policy, "value") ?? 0);
    const period = Number(at(policy, "periodSeconds") ?? 0);
    if (type !== "Pods" && type !== "Percent") errors.push(unsupported(`${place}.type`, type, ["Percent", "Pods"]));
    if (value <= 0) errors.push(invalid(`${place}.value`, value, "must be greater than zero"));
    if (period <= 0) errors.push(invalid(`${place}.periodSeconds`, period, "must be greater than zero"));
    if (period > 1800) errors.push(invalid(`${place}.periodSeconds`, period, "must be less than or equal to 1800"));
  }
  return [...errors, ...validAmount(`${path}.tolerance`, rules["tolerance"])];
}

export function autoscalerErrors(autoscaler: KubeObject): FieldErrors {
  const spec = mapAt(autoscaler, "spec");
  const min = Number(spec["minReplicas"] ?? 1);
  const max = Number(spec["maxReplicas"] ?? 0);
  const errors: FieldError[] = [];
  if (min < 1) errors.push(invalid("spec.minReplicas", min, "must be greater than or equal to 1"));
  if (max === 0) errors.push(required("spec.maxReplicas", "must be set and greater than 0"));
  if (max < 0) errors.push(invalid("spec.maxReplicas", max, "must be greater than or equal to 1"));
  if (max < min) errors.push(invalid("spec.maxReplicas", max, "must be greater than or equal to `minReplicas`"));
  return [
    ...errors,
    ...referenceErrors("spec.scaleTargetRef", spec["scaleTargetRef"], false),
    ...listAt(spec, "metrics").flatMap((metric, index) => metricErrors(`spec.metrics[${index}]`, metric)),
    ...rulesErrors("spec.behavior.scaleUp", at(spec, "behavior", "scaleUp")),
    ...rulesErrors("spec.behavior.scaleDown", at(spec, "behavior", "scaleDown")),
  ];
}
