import { isIP } from "node:net";
import { duplicate, forbidden, invalid, required, unsupported, type FieldError } from "../api/field-error.ts";
import { at, isMap, type KubeObject, listAt, textAt, scalarText } from "../api/object.ts";
import { checkLabelName, checkQualifiedName, checkSubdomainName } from "../api/names.ts";
import {
  absentOrOneOf,
  type FieldErrors,
  invalidEach,
  oneOf,
  optionalName,
  requiredName,
  validAddress,
  validLabels,
  validNetwork,
  validPort,
} from "./checks.ts";
import { protocols, validTargetPort } from "./ports.ts";

const types = ["ClusterIP", "ExternalName", "LoadBalancer", "NodePort"];

function isHeadless(service: KubeObject): boolean {
  return textAt(service, "spec", "clusterIP") === "None";
}

function portErrors(ports: readonly unknown[]): FieldErrors {
  const names = new Set<string>();
  return ports.flatMap((port, index) => {
    const path = `spec.ports[${index}]`;
    const name = textAt(port, "name");
    const application = textAt(port, "appProtocol");
    const errors: FieldError[] = [];
    if (name === "" && ports.length > 1) errors.push(required(`${path}.name`));
    if (name !== "") {
      errors.push(...invalidEach(`${path}.name`, name, checkLabelName(name)));
      if (names.has(name)) errors.push(duplicate(`${path}.name`, name));
      names.add(name);
    }
    const number = at(port, "port") ?? 0;
    return [
      ...errors,
      ...validPort(`${path}.port`, number),
      ...oneOf(`${path}.protocol`, at(port, "protocol"), protocols),
      ...validTargetPort(`${path}.targetPort`, at(port, "targetPort") ?? number),
      ...optionalName(`${path}.appProtocol`, application, checkQualifiedName),
    ];
  });
}

/** Finds duplicate ports and node ports. */
function repeatedPortErrors(ports: readonly unknown[]): FieldErrors {
  const seen = new Set<string>();
  const nodePorts = new Set<string>();
  return ports.flatMap((port, index) => {
    const path = `spec.ports[${index}]`;
    const protocol = textAt(port, "protocol");
    const number = at(port, "port") ?? 0;
    const nodePort = at(port, "nodePort") ?? 0;
    const errors: FieldError[] = [];
    if (nodePort !== 0 && nodePorts.has(`${protocol} ${scalarText(nodePort)}`))
      errors.push(duplicate(`${path}.nodePort`, nodePort));
    if (seen.has(`${protocol} ${scalarText(number)}`))
      errors.push(
        duplicate(path, { Name: "", Protocol: protocol, AppProtocol: null, Port: number, TargetPort: 0, NodePort: 0 }),
      );
    nodePorts.add(`${protocol} ${scalarText(nodePort)}`);
    seen.add(`${protocol} ${scalarText(number)}`);
    return errors;
  });
}

function externalNameErrors(spec: unknown): FieldErrors {
  const target = textAt(spec, "externalName").replace(/\.$/, "");
  const address = textAt(spec, "clusterIP");
  return [
    ...(address === "" || address === "None"
      ? []
      : [forbidden("spec.clusterIPs", "may not be set for ExternalName services")]),
    ...["ipFamilies", "ipFamilyPolicy"].flatMap((field) =>
      at(spec, field) === undefined ? [] : [forbidden(`spec.${field}`, "may not be set for ExternalName services")],
    ),
    ...requiredName("spec.externalName", target, checkSubdomainName),
  ];
}

function affinityErrors(spec: unknown): FieldErrors {
  const config = at(spec, "sessionAffinityConfig");
  const seconds = at(config, "clientIP", "timeoutSeconds");
  const affinity = at(spec, "sessionAffinity");
  const errors: FieldError[] = [...oneOf("spec.sessionAffinity", affinity, ["ClientIP", "None"])];
  if (affinity === "None" && isMap(config))
    errors.push(forbidden("spec.sessionAffinityConfig", "must not be set when session affinity is None"));
  if (affinity === "ClientIP" && typeof seconds === "number" && (seconds <= 0 || seconds > 86_400)) {
    const path = "spec.sessionAffinityConfig.clientIP.timeoutSeconds";
    errors.push(invalid(path, seconds, "must be greater than 0 and less than 86400"));
  }
  return errors;
}

const specialRanges: readonly (readonly [RegExp, string])[] = [
  [/^(127\.|::1$)/, "may not be in the loopback range (127.0.0.0/8, ::1/128)"],
  [/^(169\.254\.|fe[89ab][0-9a-f]:)/i, "may not be in the link-local range (169.254.0.0/16, fe80::/10)"],
  [/^(224\.0\.0\.|ff02:)/i, "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)"],
];

/** Validates a Service's IP addresses. */
function addressErrors(service: KubeObject): FieldErrors {
  const spec = service["spec"];
  const own = listAt(spec, "clusterIPs").length > 0 ? listAt(spec, "clusterIPs") : [textAt(spec, "clusterIP")];
  return [
    ...own.flatMap((address, index) =>
      address === "" || (address === "None" && index === 0) ? [] : validAddress(`spec.clusterIPs[${index}]`, address),
    ),
    ...listAt(spec, "ipFamilies").flatMap((family, index) =>
      family === "IPv4" || family === "IPv6"
        ? []
        : [unsupported(`spec.ipFamilies[${index}]`, family, ["IPv4", "IPv6"])],
    ),
    ...oneOf(
      "spec.ipFamilyPolicy",
      at(spec, "ipFamilyPolicy"),
      ["PreferDualStack", "RequireDualStack", "SingleStack"],
      true,
    ),
    ...listAt(spec, "externalIPs").flatMap((address, index) => {
      const path = `spec.externalIPs[${index}]`;
      const text = String(address);
      if (isIP(text) === 0) return validAddress(path, address);
      if (text === "0.0.0.0" || text === "::") return [invalid(path, text, `may not be unspecified (${text})`)];
      return specialRanges.filter(([range]) => range.test(text)).map(([, why]) => invalid(path, text, why));
    }),
  ];
}

/** Validates fields that depend on the Service type. */
function typeErrors(service: KubeObject): FieldErrors {
  const spec = service["spec"];
  const type = textAt(spec, "type");
  const isBalanced = type === "LoadBalancer";
  const isExternal = isBalanced || type === "NodePort" || listAt(spec, "externalIPs").length > 0;
  const external = textAt(spec, "externalTrafficPolicy");
  const health = at(spec, "healthCheckNodePort") ?? 0;
  const only = "may only be used when `type` is 'LoadBalancer'";
  const errors: FieldError[] = [...oneOf("spec.type", type, types)];
  if (type === "ClusterIP")
    for (const [index, port] of listAt(spec, "ports").entries())
      if ((at(port, "nodePort") ?? 0) !== 0)
        errors.push(forbidden(`spec.ports[${index}].nodePort`, "may not be used when `type` is 'ClusterIP'"));
  const ranges = listAt(spec, "loadBalancerSourceRanges");
  if (ranges.length > 0 && !isBalanced) errors.push(forbidden("spec.LoadBalancerSourceRanges", only));
  for (const [index, range] of ranges.entries())
    errors.push(...validNetwork(`spec.LoadBalancerSourceRanges[${index}]`, String(range).trim()));
  for (const field of ["allocateLoadBalancerNodePorts", "loadBalancerClass"])
    if (at(spec, field) !== undefined && !isBalanced) errors.push(forbidden(`spec.${field}`, only));
  if (!isExternal && external !== "")
    errors.push(invalid("spec.externalTrafficPolicy", external, "may only be set for externally-accessible services"));
  if (isExternal) errors.push(...oneOf("spec.externalTrafficPolicy", external, ["Cluster", "Local"], true));
  if (health !== 0 && !(isBalanced && external === "Local")) {
    const text = "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'";
    errors.push(invalid("spec.healthCheckNodePort", health, text));
  }
  return errors;
}

export function serviceErrors(service: KubeObject): FieldErrors {
  const spec = service["spec"];
  const type = textAt(spec, "type");
  const ports = listAt(spec, "ports");
  const errors: FieldError[] = [];
  if (ports.length === 0 && type !== "ExternalName" && !isHeadless(service)) errors.push(required("spec.ports"));
  if ((type === "LoadBalancer" || type === "NodePort") && isHeadless(service))
    errors.push(invalid("spec.clusterIPs[0]", "None", `may not be set to 'None' for ${type} services`));
  return [
    ...errors,
    ...(type === "ExternalName" ? externalNameErrors(spec) : []),
    ...portErrors(ports),
    ...validLabels("spec.selector", at(spec, "selector")),
    ...affinityErrors(spec),
    ...(type === "ExternalName" ? [] : addressErrors(service)),
    ...typeErrors(service),
    ...repeatedPortErrors(ports),
    ...absentOrOneOf("spec.internalTrafficPolicy", at(spec, "internalTrafficPolicy"), ["Cluster", "Local"]),
    ...oneOf(
      "spec.trafficDistribution",
      at(spec, "trafficDistribution"),
      ["PreferClose", "PreferSameNode", "PreferSameZone"],
      true,
    ),
  ];
}

/** Refuses what needs IPv6, as a Kubernetes cluster without it does. A headless Service without a selector gets no address and may list any. */
export function ipFamilyErrors(service: KubeObject): FieldErrors {
  const spec = service["spec"];
  if (isHeadless(service) && at(spec, "selector") === undefined) return [];
  const singleStack = "this cluster is not configured for dual-stack services";
  const errors: FieldError[] = [];
  if (textAt(spec, "ipFamilyPolicy") === "RequireDualStack")
    errors.push(invalid("spec.ipFamilyPolicy", "RequireDualStack", singleStack));
  if (listAt(spec, "clusterIPs").length > 1)
    errors.push(invalid("spec.clusterIPs", at(spec, "clusterIPs"), singleStack));
  for (const [index, family] of listAt(spec, "ipFamilies").entries())
    if (family === "IPv6") errors.push(invalid(`spec.ipFamilies[${index}]`, family, "not configured on this cluster"));
  return errors;
}

export function balancerClassErrors(service: KubeObject): FieldErrors {
  return optionalName("spec.loadBalancerClass", textAt(service, "spec", "loadBalancerClass"), checkQualifiedName);
}

/** The cluster IP is immutable while the type needs one. */
export function serviceUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const now = next["spec"];
  const before = previous["spec"];
  const errors: FieldError[] = [];
  if (textAt(now, "type") !== "ExternalName" && textAt(before, "type") !== "ExternalName") {
    const address = textAt(now, "clusterIP");
    const old = textAt(before, "clusterIP");
    if (old !== "" && address === "")
      errors.push(invalid("spec.clusterIPs[0]", at(now, "clusterIPs"), "primary clusterIP can not be unset"));
    else if (old !== "" && address !== old)
      errors.push(invalid("spec.clusterIPs[0]", [address], "may not change once set"));
  }
  const balancer = at(now, "loadBalancerClass");
  const oldBalancer = at(before, "loadBalancerClass");
  const isBalanced = textAt(now, "type") === "LoadBalancer" && textAt(before, "type") === "LoadBalancer";
  if (isBalanced && balancer !== oldBalancer)
    errors.push(invalid("spec.loadBalancerClass", balancer, "may not change once set"));
  return errors;
}
