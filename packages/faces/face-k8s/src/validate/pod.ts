import { isResolverWord } from "@revoada/utils";
import { duplicate, forbidden, invalid, required, unsupported, type FieldError } from "../api/field-error.ts";
import { at, isMap, isNumeric, type KubeObject, listAt, textAt } from "../api/object.ts";
import { checkLabelName, checkQualifiedName, checkSubdomainName, type NameCheck } from "../api/names.ts";
import { containerErrors, ephemeralContainerErrors, initContainerErrors, type PodContext } from "./container.ts";
import {
  absentOrOneOf,
  type FieldErrors,
  internalForm,
  invalidEach,
  oneOf,
  optionalName,
  validAddress,
  validLabels,
} from "./checks.ts";
import { annotationErrors } from "./metadata.ts";
import { hostNetworkErrors } from "./ports.ts";
import { amountErrors, containerResourceErrors } from "./resources.ts";
import { affinityErrors, spreadErrors, tolerationErrors } from "./scheduling.ts";
import { unsupportedFieldErrors } from "./ineffective-fields.ts";
import { podSecurityErrors } from "./security.ts";
import { checkVolumes } from "./volumes.ts";

const dnsPolicies = ["ClusterFirstWithHostNet", "ClusterFirst", "Default", "None"];

/** Kubernetes takes any text, and writes it into `resolv.conf` as it is. */
function resolverOptionErrors(path: string, option: unknown): FieldErrors {
  if (textAt(option, "name") === "") return [required(path, "must not be empty")];
  return ["name", "value"]
    .filter((field) => !isResolverWord(textAt(option, field)))
    .map((field) =>
      invalid(`${path}.${field}`, at(option, field), "must not contain white space, control characters, '#' or ';'"),
    );
}

function dnsErrors(path: string, spec: unknown): FieldErrors {
  const own = `${path}.dnsConfig`;
  const config = at(spec, "dnsConfig");
  const servers = listAt(config, "nameservers");
  const searches = listAt(config, "searches");
  if (textAt(spec, "dnsPolicy") === "None") {
    if (!isMap(config)) return [required(own, "must provide `dnsConfig` when `dnsPolicy` is None")];
    if (servers.length === 0)
      return [required(`${own}.nameservers`, "must provide at least one DNS nameserver when `dnsPolicy` is None")];
  }
  return [
    ...(servers.length > 3 ? [invalid(`${own}.nameservers`, servers, "must not have more than 3 nameservers")] : []),
    ...servers.flatMap((server, index) => validAddress(`${own}.nameservers[${index}]`, server)),
    ...(searches.length > 32 ? [invalid(`${own}.searches`, searches, "must not have more than 32 search paths")] : []),
    ...searches.flatMap((search, index) => {
      const name = String(search).replace(/\.$/, "");
      return name === ""
        ? []
        : invalidEach(`${own}.searches[${index}]`, name, checkSubdomainName(name.replaceAll("_", "-")));
    }),
    ...listAt(config, "options").flatMap((option, index) => resolverOptionErrors(`${own}.options[${index}]`, option)),
  ];
}

function gateErrors(path: string, spec: unknown): FieldErrors {
  const seen = new Set<string>();
  return [
    ...listAt(spec, "readinessGates").flatMap((gate, index) => {
      const type = textAt(gate, "conditionType");
      return invalidEach(`${path}.readinessGates[${index}].conditionType`, type, checkQualifiedName(type));
    }),
    ...listAt(spec, "schedulingGates").flatMap((gate, index) => {
      const own = `${path}.schedulingGates[${index}]`;
      const name = textAt(gate, "name");
      const isTwice = seen.has(name);
      seen.add(name);
      return [...invalidEach(own, name, checkQualifiedName(name)), ...(isTwice ? [duplicate(own, name)] : [])];
    }),
  ];
}

function claimErrors(path: string, claims: readonly unknown[]): FieldErrors {
  const seen = new Set<string>();
  return claims.flatMap((claim, index) => {
    const own = `${path}[${index}]`;
    const name = textAt(claim, "name");
    const sources = ["resourceClaimName", "resourceClaimTemplateName"];
    const given = sources.filter((source) => textAt(claim, source) !== "");
    const errors: FieldError[] = [];
    if (name === "") errors.push(required(`${own}.name`));
    else if (seen.has(name)) errors.push(duplicate(`${own}.name`, name));
    else errors.push(...invalidEach(`${own}.name`, name, checkLabelName(name)));
    seen.add(name);
    const shown = { Name: name, ...internalForm(claim, ["ResourceClaimName", "ResourceClaimTemplateName"]) };
    if (given.length > 1)
      errors.push(
        invalid(own, shown, "at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified"),
      );
    if (given.length === 0)
      errors.push(invalid(own, shown, "must specify one of: `resourceClaimName`, `resourceClaimTemplateName`"));
    return errors;
  });
}

/** Pod fields that hold names. */
const names: readonly (readonly [string, NameCheck])[] = [
  ["serviceAccountName", checkSubdomainName],
  ["nodeName", checkSubdomainName],
  ["hostname", checkLabelName],
  ["hostnameOverride", checkSubdomainName],
  ["subdomain", checkLabelName],
  ["priorityClassName", checkSubdomainName],
  ["runtimeClassName", checkSubdomainName],
];

function aliasErrors(path: string, aliases: readonly unknown[]): FieldErrors {
  return aliases.flatMap((alias, index) => [
    ...validAddress(`${path}[${index}].ip`, textAt(alias, "ip")),
    ...listAt(alias, "hostnames").flatMap((name, place) =>
      invalidEach(`${path}[${index}].hostnames[${place}]`, name, checkSubdomainName(String(name))),
    ),
  ]);
}

function otherErrors(path: string, spec: unknown): FieldErrors {
  const deadline = at(spec, "activeDeadlineSeconds");
  const isValid = !isNumeric(deadline) || (deadline >= 1 && deadline <= 2_147_483_647);
  const system = at(spec, "os");
  const overhead = at(spec, "overhead");
  return [
    ...names.flatMap(([field, check]) => optionalName(`${path}.${field}`, textAt(spec, field), check)),
    ...(isValid
      ? []
      : [invalid(`${path}.activeDeadlineSeconds`, deadline, "must be between 1 and 2147483647, inclusive")]),
    ...tolerationErrors(`${path}.tolerations`, listAt(spec, "tolerations")),
    ...aliasErrors(`${path}.hostAliases`, listAt(spec, "hostAliases")),
    ...absentOrOneOf(`${path}.preemptionPolicy`, at(spec, "preemptionPolicy"), ["PreemptLowerPriority", "Never"]),
    ...Object.entries(isMap(overhead) ? overhead : {}).flatMap(([name, amount]) => [
      ...containerResourceErrors(`${path}.overhead.limits[${name}]`, name),
      ...amountErrors(`${path}.overhead.limits[${name}]`, name, amount),
    ]),
    ...(isMap(system) && textAt(system, "name") === "" ? [required(`${path}.os.name`, "cannot be empty")] : []),
    ...oneOf(`${path}.os`, at(system, "name"), ["linux", "windows"], true),
  ];
}

/** The location of a pod spec. `podName` is absent for a template. */
interface PodPlace {
  readonly path: string;
  readonly podName?: string;
}

/** Validates the spec of a pod or template. */
function podSpecErrors({ path, podName }: PodPlace, spec: unknown): FieldErrors {
  const { byName, errors } = checkVolumes(`${path}.volumes`, listAt(spec, "volumes"), podName ?? "");
  const devices = listAt(spec, "resourceClaims");
  const parts: PodContext = {
    volumes: byName,
    claims: devices.map((claim) => textAt(claim, "name")).filter((name) => name !== ""),
    graceSeconds: Number(at(spec, "terminationGracePeriodSeconds") ?? 30),
    restartPolicy: textAt(spec, "restartPolicy"),
    sharesUsers: at(spec, "hostUsers") !== false,
    isTemplate: podName === undefined,
  };
  const taken = new Set<string>();
  const containers = listAt(spec, "containers");
  return [
    ...errors,
    ...claimErrors(`${path}.resourceClaims`, devices),
    ...containerErrors(`${path}.containers`, containers, parts, taken),
    ...initContainerErrors(`${path}.initContainers`, listAt(spec, "initContainers"), parts, taken),
    ...ephemeralContainerErrors(`${path}.ephemeralContainers`, listAt(spec, "ephemeralContainers"), parts, taken),
    ...(at(spec, "hostNetwork") === true ? hostNetworkErrors(`${path}.containers`, containers, parts.isTemplate) : []),
    ...oneOf(`${path}.restartPolicy`, at(spec, "restartPolicy"), ["Always", "OnFailure", "Never"]),
    ...oneOf(`${path}.dnsPolicy`, at(spec, "dnsPolicy"), dnsPolicies),
    ...validLabels(`${path}.nodeSelector`, at(spec, "nodeSelector")),
    ...podSecurityErrors(path, spec),
    ...absentOrOneOf(`${path}.podNetwork`, at(spec, "podNetwork"), ["Default", "Isolated"]),
    ...unsupportedFieldErrors(path, spec),
    ...affinityErrors(`${path}.affinity`, at(spec, "affinity")),
    ...dnsErrors(path, spec),
    ...gateErrors(path, spec),
    ...spreadErrors(`${path}.topologySpreadConstraints`, listAt(spec, "topologySpreadConstraints")),
    ...otherErrors(path, spec),
  ];
}

/** Validates a new pod. */
export function podErrors(pod: KubeObject): FieldErrors {
  const spec = pod["spec"];
  const errors: FieldError[] = [...podSpecErrors({ path: "spec", podName: pod.metadata.name ?? "" }, spec)];
  if (textAt(spec, "nodeName") !== "" && listAt(spec, "schedulingGates").length > 0)
    errors.push(forbidden("spec.nodeName", "cannot be set until all schedulingGates have been cleared"));
  return errors;
}

/** Validates a pod template. */
export function templateErrors(path: string, template: unknown): FieldErrors {
  const errors: FieldError[] = [
    ...validLabels(`${path}.labels`, at(template, "metadata", "labels")),
    ...annotationErrors(`${path}.annotations`, at(template, "metadata", "annotations")),
    ...podSpecErrors({ path: `${path}.spec` }, at(template, "spec")),
  ];
  if (listAt(template, "spec", "ephemeralContainers").length > 0)
    errors.push(forbidden(`${path}.spec.ephemeralContainers`, "ephemeral containers not allowed in pod template"));
  return errors;
}

/** Validates the template of a long-running workload. `owner` names its kind in messages. */
export function lastingTemplateErrors(path: string, template: unknown, owner: string): FieldErrors {
  const policy = textAt(template, "spec", "restartPolicy");
  const field = `${path}.spec.activeDeadlineSeconds`;
  return [
    ...templateErrors(path, template),
    ...(policy === "Always" || policy === "" ? [] : [unsupported(`${path}.spec.restartPolicy`, policy, ["Always"])]),
    ...(at(template, "spec", "activeDeadlineSeconds") === undefined
      ? []
      : [forbidden(field, `activeDeadlineSeconds in ${owner} is not Supported`)]),
  ];
}
