import { parseCronSchedule } from "@revoada/workload/internal/objects";
import { duplicate, invalid, required, tooMany, unsupported, type FieldError } from "../api/field-error.ts";
import { at, copy, isMap, type Json, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";
import { checkQualifiedName } from "../api/names.ts";
import {
  absentOrOneOf,
  type FieldErrors,
  invalidEach,
  notNegative,
  oneOf,
  repeatsIn,
  unchanged,
  validSelector,
} from "./checks.ts";
import { templateErrors } from "./pod.ts";
import { matchErrors } from "./workloads.ts";

const counts = [
  "parallelism",
  "completions",
  "activeDeadlineSeconds",
  "backoffLimit",
  "ttlSecondsAfterFinished",
  "backoffLimitPerIndex",
  "maxFailedIndexes",
];

function valid(values: readonly string[]): string {
  return `valid values: [${values.map((value) => JSON.stringify(value)).join(" ")}]`;
}

function choice(path: string, value: string, values: readonly string[]): FieldErrors {
  if (value === "") return [required(path, valid(values))];
  return values.includes(value) ? [] : [unsupported(path, value, values)];
}

function exitCodeErrors(path: string, pattern: unknown, containers: readonly string[]): FieldErrors {
  const operator = textAt(pattern, "operator");
  const name = at(pattern, "containerName");
  const values = listAt(pattern, "values") as readonly number[];
  const errors: FieldError[] = [...choice(`${path}.operator`, operator, ["In", "NotIn"])];
  if (typeof name === "string" && !containers.includes(name)) {
    const text = "must be one of the container or initContainer names in the pod template";
    errors.push(invalid(`${path}.containerName`, name, text));
  }
  if (values.length === 0) errors.push(invalid(`${path}.values`, values, "at least one value is required"));
  if (values.length > 255) errors.push(tooMany(`${path}.values`, values.length, 255));
  const repeats = repeatsIn(values);
  for (const [index, value] of values.entries()) {
    const own = `${path}.values[${index}]`;
    if (operator === "In" && value === 0) errors.push(invalid(own, value, "must not be 0 for the In operator"));
    if (repeats.has(index)) errors.push(duplicate(own, value));
  }
  const isOrdered = values.every((value, index) => index === 0 || (values[index - 1] as number) <= value);
  return isOrdered ? errors : [...errors, invalid(`${path}.values`, values, "must be ordered")];
}

/** Validates the handling of pod failures. */
function failureErrors(path: string, spec: unknown): FieldErrors {
  const rules = listAt(spec, "podFailurePolicy", "rules");
  const podSpec = at(spec, "template", "spec");
  const containers = [...listAt(podSpec, "containers"), ...listAt(podSpec, "initContainers")].map((one) =>
    textAt(one, "name"),
  );
  const errors = rules.flatMap((rule, index) => {
    const own = `${path}.rules[${index}]`;
    const action = textAt(rule, "action");
    const codes = at(rule, "onExitCodes");
    const conditions = listAt(rule, "onPodConditions");
    const found: FieldError[] = [...choice(`${own}.action`, action, ["Count", "FailIndex", "FailJob", "Ignore"])];
    if (action === "FailIndex" && at(spec, "backoffLimitPerIndex") === undefined)
      found.push(invalid(`${own}.action`, action, "requires the backoffLimitPerIndex to be set"));
    if (isMap(codes)) found.push(...exitCodeErrors(`${own}.onExitCodes`, codes, containers));
    for (const [place, condition] of conditions.entries()) {
      const type = textAt(condition, "type");
      const where = `${own}.onPodConditions[${place}]`;
      found.push(
        ...invalidEach(`${where}.type`, type, checkQualifiedName(type)),
        ...choice(`${where}.status`, textAt(condition, "status"), ["False", "True", "Unknown"]),
      );
    }
    const has = isMap(codes) && conditions.length > 0;
    const text = has
      ? "specifying both OnExitCodes and OnPodConditions is not supported"
      : "specifying one of OnExitCodes and OnPodConditions is required";
    if (has || (!isMap(codes) && conditions.length === 0))
      found.push({ path: own, fault: "invalid", text: `Invalid value: ${text}` });
    return found;
  });
  return rules.length > 20 ? [tooMany(`${path}.rules`, rules.length, 20), ...errors] : errors;
}

function modeErrors(path: string, spec: unknown): FieldErrors {
  const mode = at(spec, "completionMode");
  const errors: FieldError[] = [...absentOrOneOf(`${path}.completionMode`, mode, ["NonIndexed", "Indexed"])];
  const isIndexed = mode === "Indexed";
  const completions = at(spec, "completions");
  const failed = at(spec, "maxFailedIndexes");
  if (isIndexed && completions === undefined)
    errors.push(required(`${path}.completions`, "when completion mode is Indexed"));
  const parallelism = at(spec, "parallelism");
  if (isIndexed && typeof parallelism === "number" && parallelism > 100_000) {
    const text = "must be less than or equal to 100000 when completion mode is Indexed";
    errors.push(invalid(`${path}.parallelism`, parallelism, text));
  }
  if (isIndexed && typeof failed === "number" && typeof completions === "number" && failed > completions)
    errors.push(invalid(`${path}.maxFailedIndexes`, failed, "must be less than or equal to completions"));
  if (isIndexed) return errors;
  for (const field of ["backoffLimitPerIndex", "maxFailedIndexes"])
    if (at(spec, field) !== undefined)
      errors.push(invalid(`${path}.${field}`, at(spec, field), "requires indexed completion mode"));
  if (isMap(at(spec, "successPolicy")))
    errors.push(invalid(`${path}.successPolicy`, at(spec, "successPolicy"), "requires indexed completion mode"));
  return errors;
}

function jobSpecErrors(path: string, spec: unknown): FieldErrors {
  const hasPolicy = isMap(at(spec, "podFailurePolicy"));
  const policy = textAt(spec, "template", "spec", "restartPolicy");
  const where = `${path}.template.spec.restartPolicy`;
  const replacement = hasPolicy ? ["Failed"] : ["Failed", "TerminatingOrFailed"];
  const errors: FieldError[] = [
    ...counts.flatMap((field) => notNegative(`${path}.${field}`, at(spec, field))),
    ...modeErrors(path, spec),
    ...(hasPolicy ? failureErrors(`${path}.podFailurePolicy`, spec) : []),
    ...absentOrOneOf(`${path}.podReplacementPolicy`, at(spec, "podReplacementPolicy"), replacement),
    ...templateErrors(`${path}.template`, at(spec, "template")),
  ];
  // The default restart policy, `Always`, is invalid for Jobs.
  if (policy === "Always" || policy === "") errors.push(required(where, 'valid values: "OnFailure", "Never"'));
  else if (policy !== "OnFailure" && policy !== "Never")
    errors.push(unsupported(where, policy, ["OnFailure", "Never"]));
  else if (hasPolicy && policy !== "Never")
    errors.push(invalid(where, policy, 'only "Never" is supported when podFailurePolicy is specified'));
  return errors;
}

export function jobErrors(job: KubeObject): FieldErrors {
  const { spec } = job;
  const selector = at(spec, "selector");
  // A Job from another face has no selector until its controller generates one.
  const isGeneratedLater = selector === undefined && at(spec, "manualSelector") !== true;
  if (isGeneratedLater) return jobSpecErrors("spec", spec);
  return [
    ...jobSpecErrors("spec", spec),
    ...(selector === undefined ? [required("spec.selector")] : validSelector("spec.selector", selector)),
    ...matchErrors("spec.template", selector, at(spec, "template")),
  ];
}

/** Removes the scheduling fields, which are mutable until the Job starts. */
function withoutPlacement(template: unknown): Json {
  const rest = copy(mapAt(template));
  const spec = mapAt(rest, "spec");
  for (const field of ["nodeSelector", "tolerations", "schedulingGates"]) delete spec[field];
  delete mapAt(spec, "affinity")["nodeAffinity"];
  if (Object.keys(mapAt(spec, "affinity")).length === 0) delete spec["affinity"];
  delete rest["metadata"];
  return rest;
}

export function jobUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const now = next["spec"];
  const before = previous["spec"];
  const isWaiting = at(before, "suspend") === true && textAt(previous, "status", "startTime") === "";
  const part = (spec: unknown): unknown => (isWaiting ? withoutPlacement(at(spec, "template")) : at(spec, "template"));
  const isIndexed = textAt(now, "completionMode") === "Indexed";
  const completions = at(now, "completions");
  const parallelism = at(now, "parallelism");
  const isAlone = isIndexed && completions !== at(before, "completions") && completions !== parallelism;
  const fixed = ["completionMode", "podFailurePolicy", "backoffLimitPerIndex", "managedBy", "successPolicy"];
  return [
    ...(isIndexed ? [] : unchanged("spec.completions", completions, at(before, "completions"))),
    ...(isAlone
      ? [invalid("spec.completions", completions, "can only be modified in tandem with spec.parallelism")]
      : []),
    ...unchanged("spec.selector", at(now, "selector"), at(before, "selector")),
    ...unchanged("spec.template", part(now), part(before)),
    ...fixed.flatMap((field) => unchanged(`spec.${field}`, at(now, field), at(before, field))),
  ];
}

function timeZoneErrors(zone: unknown): FieldErrors {
  const path = "spec.timeZone";
  if (typeof zone !== "string") return [];
  if (zone === "") return [invalid(path, zone, "timeZone must be nil or non-empty string")];
  if (zone.toLowerCase() === "local") {
    const text = "timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones";
    return [invalid(path, zone, text)];
  }
  try {
    new Intl.DateTimeFormat("en", { timeZone: zone }).format();
    return [];
  } catch {
    return [invalid(path, zone, `unknown time zone ${zone}`)];
  }
}

function scheduleErrors(schedule: string): FieldErrors {
  const path = "spec.schedule";
  if (schedule === "") return [required(path)];
  const parsed = parseCronSchedule(schedule.replace(/^(TZ|CRON_TZ)=\S+\s+/, ""));
  const zone = "cannot use TZ or CRON_TZ in schedule, use timeZone field instead";
  return [
    ...(typeof parsed === "string" ? [invalid(path, schedule, parsed)] : []),
    ...(schedule.includes("TZ") ? [invalid(path, schedule, zone)] : []),
  ];
}

export function cronJobErrors(cronJob: KubeObject): FieldErrors {
  const spec = cronJob["spec"];
  const name = cronJob.metadata.name ?? "";
  const template = at(spec, "jobTemplate", "spec");
  const path = "spec.jobTemplate.spec";
  const selector = at(template, "selector");
  return [
    ...scheduleErrors(textAt(spec, "schedule")),
    ...notNegative("spec.startingDeadlineSeconds", at(spec, "startingDeadlineSeconds")),
    ...timeZoneErrors(at(spec, "timeZone")),
    ...oneOf("spec.concurrencyPolicy", at(spec, "concurrencyPolicy"), ["Allow", "Forbid", "Replace"]),
    ...jobSpecErrors(path, template),
    ...(selector === undefined ? [] : [invalid(`${path}.selector`, selector, "`selector` will be auto-generated")]),
    ...(at(template, "manualSelector") === true ? [unsupported(`${path}.manualSelector`, true, ["nil", "false"])] : []),
    ...notNegative("spec.successfulJobsHistoryLimit", at(spec, "successfulJobsHistoryLimit")),
    ...notNegative("spec.failedJobsHistoryLimit", at(spec, "failedJobsHistoryLimit")),
    ...(name.length > 52 ? [invalid("metadata.name", name, "must be no more than 52 characters")] : []),
  ];
}
