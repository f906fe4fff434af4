import { isIP, BlockList } from "node:net";
import { forbidden, invalid, required, tooLong, unsupported, type FieldError } from "../api/field-error.ts";
import { at, isMap, type KubeObject, listAt, textAt } from "../api/object.ts";
import { checkLabelName, checkPathSegment, checkSubdomainName, checkWildcardName } from "../api/names.ts";
import {
  absentOrOneOf,
  type FieldErrors,
  invalidEach,
  oneOf,
  optionalName,
  requiredName,
  validNetwork,
  validPort,
  validSelector,
} from "./checks.ts";
import { portNameTexts, validTargetPort } from "./ports.ts";

function backendErrors(path: string, backend: unknown): FieldErrors {
  const service = at(backend, "service");
  const resource = at(backend, "resource");
  if (isMap(service) && isMap(resource)) return [invalid(path, "", "cannot set both resource and service backends")];
  if (isMap(resource)) return referenceErrors(`${path}.resource`, resource);
  if (!isMap(service)) return [invalid(path, "", "resource or service backend is required")];
  const name = textAt(service, "name");
  const portName = textAt(service, "port", "name");
  const number = at(service, "port", "number") ?? 0;
  const errors: FieldError[] = [...requiredName(`${path}.service.name`, name, checkLabelName)];
  if (portName !== "" && number !== 0) errors.push(invalid(path, "", "cannot set both port name & port number"));
  else if (portName !== "") errors.push(...invalidEach(`${path}.service.port.name`, portName, portNameTexts(portName)));
  else if (number !== 0) errors.push(...validPort(`${path}.service.port.number`, number));
  else errors.push(required(path, "port name or number is required"));
  return errors;
}

/** A reference to an object of any kind. */
function referenceErrors(path: string, reference: unknown): FieldErrors {
  const group = textAt(reference, "apiGroup");
  return [
    ...optionalName(`${path}.apiGroup`, group, checkSubdomainName),
    ...["kind", "name"].flatMap((field) =>
      requiredName(`${path}.${field}`, textAt(reference, field), checkPathSegment),
    ),
  ];
}

function pathErrors(path: string, rule: unknown): FieldErrors {
  const place = textAt(rule, "path");
  const type = textAt(rule, "pathType");
  if (type === "") return [required(`${path}.pathType`, "pathType must be specified")];
  const errors: FieldError[] = [];
  const isFree = type === "ImplementationSpecific";
  if (!isFree && type !== "Exact" && type !== "Prefix")
    errors.push(unsupported(`${path}.pathType`, type, ["Exact", "ImplementationSpecific", "Prefix"]));
  else if (!place.startsWith("/") && !(isFree && place === ""))
    errors.push(invalid(`${path}.path`, place, "must be an absolute path"));
  if (type === "Exact" || type === "Prefix") {
    for (const part of ["//", "/./", "/../", "%2f", "%2F"])
      if (place.includes(part)) errors.push(invalid(`${path}.path`, place, `must not contain '${part}'`));
    for (const end of ["/..", "/."])
      if (place.endsWith(end)) errors.push(invalid(`${path}.path`, place, `cannot end with '${end}'`));
  }
  return [...errors, ...backendErrors(`${path}.backend`, at(rule, "backend"))];
}

function hostErrors(path: string, host: string): FieldErrors {
  return [
    ...(isIP(host) > 0 ? [invalid(path, host, "must be a DNS name, not an IP address")] : []),
    ...invalidEach(path, host, host.includes("*") ? checkWildcardName(host) : checkSubdomainName(host)),
  ];
}

function ruleErrors(path: string, rule: unknown): FieldErrors {
  const host = textAt(rule, "host");
  const http = at(rule, "http");
  const paths = listAt(http, "paths");
  return [
    ...(host === "" ? [] : hostErrors(`${path}.host`, host)),
    ...(isMap(http) && paths.length === 0 ? [required(`${path}.http.paths`)] : []),
    ...paths.flatMap((one, index) => pathErrors(`${path}.http.paths[${index}]`, one)),
  ];
}

function certificateErrors(path: string, entry: unknown): FieldErrors {
  const name = textAt(entry, "secretName");
  return [
    ...listAt(entry, "hosts").flatMap((given, index) => {
      const host = String(given);
      const texts = host.includes("*") ? checkWildcardName(host) : checkSubdomainName(host);
      return invalidEach(`${path}.hosts[${index}]`, host, texts);
    }),
    ...optionalName(`${path}.secretName`, name, checkSubdomainName),
  ];
}

const classAnnotation = "kubernetes.io/ingress.class";

export function ingressErrors(ingress: KubeObject): FieldErrors {
  const spec = ingress["spec"];
  const rules = listAt(spec, "rules");
  const backend = at(spec, "defaultBackend");
  const name = textAt(spec, "ingressClassName");
  const annotated = ingress.metadata.annotations?.[classAnnotation];
  return [
    ...(rules.length === 0 && backend === undefined
      ? [invalid("spec", at(spec, "rules"), "either `defaultBackend` or `rules` must be specified")]
      : []),
    ...(backend === undefined ? [] : backendErrors("spec.defaultBackend", backend)),
    ...rules.flatMap((rule, index) => ruleErrors(`spec.rules[${index}]`, rule)),
    ...listAt(spec, "tls").flatMap((entry, index) => certificateErrors(`spec.tls[${index}]`, entry)),
    ...optionalName("spec.ingressClassName", name, checkSubdomainName),
    ...(annotated !== undefined && name !== "" && annotated !== name
      ? [invalid(`annotations.${classAnnotation}`, annotated, "must match `ingressClassName` when both are specified")]
      : []),
  ];
}

export function ingressWarnings(ingress: KubeObject): readonly string[] {
  if (ingress.metadata.annotations?.[classAnnotation] === undefined) return [];
  return [`annotation "${classAnnotation}" is deprecated, please use 'spec.ingressClassName' instead`];
}

export function ingressClassErrors(ingressClass: KubeObject): FieldErrors {
  const controller = textAt(ingressClass, "spec", "controller");
  const parameters = at(ingressClass, "spec", "parameters");
  const [host = "", ...rest] = controller.split("/");
  const path = "spec.controller";
  const errors: FieldError[] = [];
  if (controller === "") errors.push(required(path));
  else if (host === "" || rest.join("/") === "")
    errors.push(invalid(path, controller, 'must be a domain-prefixed path (such as "acme.io/foo")'));
  else errors.push(...invalidEach(path, host, checkSubdomainName(host)));
  if (controller.length > 250) errors.push(tooLong(path, 250));
  if (!isMap(parameters)) return errors;
  const scope = textAt(parameters, "scope");
  const namespace = textAt(parameters, "namespace");
  const own = "spec.parameters";
  errors.push(...referenceErrors(own, parameters), ...oneOf(`${own}.scope`, scope, ["Cluster", "Namespace"]));
  if (scope === "Namespace" && namespace === "")
    errors.push(required(`${own}.namespace`, "`parameters.scope` is set to 'Namespace'"));
  if (scope === "Cluster" && namespace !== "")
    errors.push(forbidden(`${own}.namespace`, "`parameters.scope` is set to 'Cluster'"));
  return errors;
}

function policyPortErrors(path: string, port: unknown): FieldErrors {
  const number = at(port, "port");
  const end = at(port, "endPort");
  const errors: FieldError[] = [...absentOrOneOf(`${path}.protocol`, at(port, "protocol"), ["TCP", "UDP", "SCTP"])];
  if (number !== undefined) errors.push(...validTargetPort(`${path}.port`, number));
  if (typeof end !== "number") return errors;
  const why =
    number === undefined
      ? "may not be specified when `port` is not specified"
      : typeof number === "string"
        ? "may not be specified when `port` is non-numeric"
        : end < Number(number)
          ? "must be greater than or equal to `port`"
          : undefined;
  if (why !== undefined) errors.push(invalid(`${path}.endPort`, end, why));
  return typeof number === "number" ? [...errors, ...validPort(`${path}.endPort`, end)] : errors;
}

/** True if the second network lies within the first and is smaller. */
function isWithin(network: string, part: string): boolean {
  const [address = "", prefix = ""] = network.split("/");
  const [inner = "", innerPrefix = ""] = part.split("/");
  const family = isIP(address);
  if (family !== isIP(inner) || Number(prefix) >= Number(innerPrefix)) return false;
  const members = new BlockList();
  members.addSubnet(address, Number(prefix), family === 4 ? "ipv4" : "ipv6");
  return members.check(inner, family === 4 ? "ipv4" : "ipv6");
}

function blockErrors(path: string, block: unknown): FieldErrors {
  const network = textAt(block, "cidr");
  if (network === "") return [required(`${path}.cidr`)];
  const errors = validNetwork(`${path}.cidr`, network);
  if (errors.length > 0) return errors;
  return listAt(block, "except").flatMap((part, index) => {
    const own = `${path}.except[${index}]`;
    const found = validNetwork(own, part);
    if (found.length > 0) return found;
    return isWithin(network, String(part)) ? [] : [invalid(own, part, "must be a strict subset of `cidr`")];
  });
}

function peerErrors(path: string, peer: unknown): FieldErrors {
  const given = ["podSelector", "namespaceSelector", "ipBlock"].filter((field) => isMap(at(peer, field)));
  return [
    ...validSelector(`${path}.podSelector`, at(peer, "podSelector")),
    ...validSelector(`${path}.namespaceSelector`, at(peer, "namespaceSelector")),
    ...(given.includes("ipBlock") ? blockErrors(`${path}.ipBlock`, at(peer, "ipBlock")) : []),
    ...(given.length === 0 ? [required(path, "must specify a peer")] : []),
    ...(given.length > 1 && given.includes("ipBlock")
      ? [forbidden(path, "may not specify both ipBlock and another peer")]
      : []),
  ];
}

export function networkPolicyErrors(policy: KubeObject): FieldErrors {
  const spec = policy["spec"];
  const types = listAt(spec, "policyTypes");
  const rules = (direction: string, peers: string): FieldErrors =>
    listAt(spec, direction).flatMap((rule, index) => {
      const path = `spec.${direction}[${index}]`;
      return [
        ...listAt(rule, "ports").flatMap((port, place) => policyPortErrors(`${path}.ports[${place}]`, port)),
        ...listAt(rule, peers).flatMap((peer, place) => peerErrors(`${path}.${peers}[${place}]`, peer)),
      ];
    });
  return [
    ...validSelector("spec.podSelector", at(spec, "podSelector")),
    ...rules("ingress", "from"),
    ...rules("egress", "to"),
    ...(types.length > 2
      ? [invalid("spec.policyTypes", types, "may not specify more than two policyTypes")]
      : types.flatMap((type, index) => oneOf(`spec.policyTypes[${index}]`, type, ["Ingress", "Egress"]))),
  ];
}
