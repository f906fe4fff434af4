import { matchesLabels } from "@revoada/workload/objects";
import { forbidden, invalid, required, unsupported, type FieldError } from "../api/field-error.ts";
import { at, isMap, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";
import { checkLabelName } from "../api/names.ts";
import { claimSpecErrors } from "./claims.ts";
import {
  type FieldErrors,
  internalForm,
  isEmptySelector,
  notNegative,
  numberOf,
  oneOf,
  optionalName,
  unchanged,
  validIntOrPercent,
  validSelector,
} from "./checks.ts";
import { lastingTemplateErrors } from "./pod.ts";

/** The selector must match the template, or the controller would create pods without end. */
export function matchErrors(path: string, selector: unknown, template: unknown): FieldErrors {
  const labels = at(template, "metadata", "labels");
  const isMatched = isMap(selector) && matchesLabels(selector, (labels ?? {}) as Record<string, string>);
  return isMatched ? [] : [invalid(`${path}.metadata.labels`, labels, "`selector` does not match template `labels`")];
}

function selectorErrors(selector: unknown, owner: string): FieldErrors {
  if (!isMap(selector)) return [required("spec.selector")];
  const empty = isEmptySelector(selector)
    ? [invalid("spec.selector", selector, `empty selector is invalid for ${owner}`)]
    : [];
  return [...validSelector("spec.selector", selector), ...empty];
}

/** Validates selector and template. */
function podsErrors(spec: unknown, owner: string, kind: string): FieldErrors {
  const selector = at(spec, "selector");
  const template = at(spec, "template");
  return [
    ...selectorErrors(selector, owner),
    ...matchErrors("spec.template", selector, template),
    ...lastingTemplateErrors("spec.template", template, kind),
  ];
}

const strategyForm = (strategy: unknown, fields: readonly string[]): unknown =>
  internalForm(strategy, ["Type", "RollingUpdate"], { RollingUpdate: fields });

function strategyErrors(strategy: unknown): FieldErrors {
  const path = "spec.strategy";
  const rolling = at(strategy, "rollingUpdate");
  const surge = at(rolling, "maxSurge");
  const unavailable = at(rolling, "maxUnavailable");
  switch (textAt(strategy, "type")) {
    case "Recreate":
      return isMap(rolling)
        ? [forbidden(`${path}.rollingUpdate`, "may not be specified when strategy `type` is 'Recreate'")]
        : [];
    case "RollingUpdate":
      return [
        ...validIntOrPercent(`${path}.rollingUpdate.maxUnavailable`, unavailable, true),
        ...validIntOrPercent(`${path}.rollingUpdate.maxSurge`, surge),
        ...(numberOf(surge) === 0 && numberOf(unavailable) === 0
          ? [invalid(`${path}.rollingUpdate.maxUnavailable`, unavailable, "may not be 0 when `maxSurge` is 0")]
          : []),
      ];
    default:
      return [unsupported(path, strategyForm(strategy, ["MaxUnavailable", "MaxSurge"]), ["Recreate", "RollingUpdate"])];
  }
}

export function deploymentErrors(deployment: KubeObject): FieldErrors {
  const spec = deployment["spec"];
  const ready = at(spec, "minReadySeconds") ?? 0;
  const deadline = at(spec, "progressDeadlineSeconds");
  const isTooShort = typeof deadline === "number" && deadline <= Number(ready);
  return [
    ...notNegative("spec.replicas", at(spec, "replicas")),
    ...podsErrors(spec, "deployment", "ReplicaSet"),
    ...strategyErrors(at(spec, "strategy")),
    ...notNegative("spec.minReadySeconds", ready),
    ...notNegative("spec.revisionHistoryLimit", at(spec, "revisionHistoryLimit")),
    ...notNegative("spec.progressDeadlineSeconds", deadline),
    ...(isTooShort ? [invalid("spec.progressDeadlineSeconds", deadline, "must be greater than minReadySeconds")] : []),
  ];
}

export function replicaSetErrors(replicaSet: KubeObject): FieldErrors {
  const spec = replicaSet["spec"];
  return [
    ...notNegative("spec.replicas", at(spec, "replicas")),
    ...notNegative("spec.minReadySeconds", at(spec, "minReadySeconds")),
    ...podsErrors(spec, "deployment", "ReplicaSet"),
  ];
}

export function replicationControllerErrors(controller: KubeObject): FieldErrors {
  const spec = controller["spec"];
  const selector = mapAt(spec, "selector");
  const template = at(spec, "template");
  const isEmpty = Object.keys(selector).length === 0;
  return [
    ...notNegative("spec.minReadySeconds", at(spec, "minReadySeconds")),
    ...(isEmpty ? [required("spec.selector")] : []),
    ...notNegative("spec.replicas", at(spec, "replicas")),
    ...(isEmpty ? [] : matchErrors("spec.template", { matchLabels: selector }, template)),
    ...(isMap(template)
      ? lastingTemplateErrors("spec.template", template, "ReplicationController")
      : [required("spec.template")]),
  ];
}

function daemonStrategyErrors(strategy: unknown): FieldErrors {
  const path = "spec.updateStrategy";
  const rolling = at(strategy, "rollingUpdate");
  const type = textAt(strategy, "type");
  if (type === "OnDelete") return [];
  if (type !== "RollingUpdate")
    return [unsupported(path, strategyForm(strategy, ["MaxUnavailable", "MaxSurge"]), ["RollingUpdate", "OnDelete"])];
  if (!isMap(rolling)) return [required(`${path}.rollingUpdate`)];
  const surge = rolling["maxSurge"];
  const unavailable = rolling["maxUnavailable"];
  const errors: FieldError[] = [
    ...validIntOrPercent(`${path}.rollingUpdate.maxUnavailable`, unavailable, true),
    ...validIntOrPercent(`${path}.rollingUpdate.maxSurge`, surge, true),
  ];
  const hasSurge = numberOf(surge) !== 0;
  const hasUnavailable = numberOf(unavailable) !== 0;
  if (hasSurge && hasUnavailable)
    errors.push(invalid(`${path}.rollingUpdate.maxSurge`, surge, "may not be set when maxUnavailable is non-zero"));
  if (!hasSurge && !hasUnavailable)
    errors.push(required(`${path}.rollingUpdate.maxUnavailable`, "cannot be 0 when maxSurge is 0"));
  return errors;
}

export function daemonSetErrors(daemonSet: KubeObject): FieldErrors {
  const spec = daemonSet["spec"];
  return [
    ...podsErrors(spec, "daemonset", "DaemonSet"),
    ...notNegative("spec.minReadySeconds", at(spec, "minReadySeconds")),
    ...daemonStrategyErrors(at(spec, "updateStrategy")),
    ...notNegative("spec.revisionHistoryLimit", at(spec, "revisionHistoryLimit")),
  ];
}

function setStrategyErrors(strategy: unknown): FieldErrors {
  const path = "spec.updateStrategy";
  const rolling = at(strategy, "rollingUpdate");
  const form = ["Partition", "MaxUnavailable"];
  switch (textAt(strategy, "type")) {
    case "":
      return [required(path)];
    case "OnDelete": {
      const text = "only allowed for updateStrategy 'RollingUpdate'";
      return isMap(rolling) ? [invalid(`${path}.rollingUpdate`, internalForm(rolling, form), text)] : [];
    }
    case "RollingUpdate": {
      const unavailable = at(rolling, "maxUnavailable");
      return [
        ...notNegative(`${path}.rollingUpdate.partition`, at(rolling, "partition")),
        ...validIntOrPercent(`${path}.rollingUpdate.maxUnavailable`, unavailable, true),
        ...(unavailable !== undefined && numberOf(unavailable) === 0
          ? [invalid(`${path}.rollingUpdate.maxUnavailable`, unavailable, "cannot be 0")]
          : []),
      ];
    }
    default:
      return [invalid(path, strategyForm(strategy, form), "must be 'RollingUpdate' or 'OnDelete'")];
  }
}

/** A StatefulSet's template with the claim volumes and names that its pods get. */
function completedTemplate(spec: unknown): unknown {
  const template = mapAt(spec, "template");
  const podSpec = mapAt(template, "spec");
  const claimed = listAt(spec, "volumeClaimTemplates").map((claim) => textAt(claim, "metadata", "name"));
  const taken = new Set(claimed);
  const volumes = [
    ...claimed.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
    ...listAt(podSpec, "volumes").filter((volume) => !taken.has(textAt(volume, "name"))),
  ];
  return { ...template, spec: { ...podSpec, volumes, hostname: undefined, subdomain: undefined } };
}

export function statefulSetErrors(statefulSet: KubeObject): FieldErrors {
  const spec = statefulSet["spec"];
  const management = textAt(spec, "podManagementPolicy");
  const service = textAt(spec, "serviceName");
  const isKnown = management === "OrderedReady" || management === "Parallel";
  const retention = at(spec, "persistentVolumeClaimRetentionPolicy");
  return [
    ...(management === "" ? [required("spec.podManagementPolicy")] : []),
    ...(management === "" || isKnown
      ? []
      : [invalid("spec.podManagementPolicy", management, "must be 'OrderedReady' or 'Parallel'")]),
    ...setStrategyErrors(at(spec, "updateStrategy")),
    ...["whenDeleted", "whenScaled"].flatMap((field) =>
      oneOf(`spec.persistentVolumeClaimRetentionPolicy.${field}`, at(retention, field), ["Retain", "Delete"], true),
    ),
    ...listAt(spec, "volumeClaimTemplates").flatMap((claim, index) =>
      claimSpecErrors(`spec.volumeClaimTemplates[${index}].spec`, at(claim, "spec")),
    ),
    ...notNegative("spec.replicas", at(spec, "replicas")),
    ...notNegative("spec.minReadySeconds", at(spec, "minReadySeconds")),
    ...notNegative("spec.ordinals.start", at(spec, "ordinals", "start")),
    ...optionalName("spec.serviceName", service, checkLabelName),
    ...podsErrors({ ...mapAt(spec), template: completedTemplate(spec) }, "statefulset", "StatefulSet"),
  ];
}

const changeableOfSets = [
  "replicas",
  "ordinals",
  "template",
  "updateStrategy",
  "revisionHistoryLimit",
  "persistentVolumeClaimRetentionPolicy",
  "minReadySeconds",
];

export function statefulSetUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const rest = (object: KubeObject): object =>
    Object.fromEntries(Object.entries(mapAt(object, "spec")).filter(([key]) => !changeableOfSets.includes(key)));
  const names =
    "'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds'";
  return unchanged("", rest(next), rest(previous)).map(() =>
    forbidden("spec", `updates to statefulset spec for fields other than ${names} are forbidden`),
  );
}
