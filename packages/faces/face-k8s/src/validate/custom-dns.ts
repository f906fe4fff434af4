/** The ConfigMaps by which CoreDNS is configured elsewhere. Cluster DNS reads one of them. */
import { customDnsRef } from "@revoada/fabric/internal";
import { type CustomDns, readCustomDns } from "@revoada/format/corefile";
import { fieldError } from "../api/field-error.ts";
import { type KubeObject, mapAt } from "../api/object.ts";
import type { FieldErrors } from "./checks.ts";

const { name: customName, namespace: systemNamespace } = customDnsRef;
/** `kube-dns` is that of CoreDNS' predecessor, with `stubDomains`. */
const unreadNames = new Set<string | undefined>(["coredns", "kube-dns"]);

function customDnsOf(configMap: KubeObject): CustomDns | undefined {
  const { name, namespace } = configMap.metadata;
  return name === customName && namespace === systemNamespace ? readCustomDns(mapAt(configMap, "data")) : undefined;
}

export function customDnsErrors(configMap: KubeObject): FieldErrors {
  const { errors = [], refusals = [] } = customDnsOf(configMap) ?? {};
  return [...errors, ...refusals].map(({ key, text }) =>
    fieldError(`data[${key}]`, "invalid", `Invalid value: ${text}`),
  );
}

export function customDnsWarnings(configMap: KubeObject): readonly string[] {
  const { name, namespace } = configMap.metadata;
  if (namespace === systemNamespace && unreadNames.has(name))
    return [
      `the ConfigMap ${name} has no effect on cluster DNS, which is built in: put hosts, rewrites and stub domains into ${customName}`,
    ];
  if (name === customName && namespace !== systemNamespace)
    return [`cluster DNS reads the ConfigMap ${customName} only in the namespace ${systemNamespace}`];
  const custom = customDnsOf(configMap);
  if (custom === undefined) return [];
  return [
    ...custom.warnings.map(({ key, text }) => `data[${key}]: ${text}`),
    ...Object.keys(mapAt(configMap, "binaryData")).map(
      (key) => `binaryData[${key}]: cluster DNS reads only data: save the file as UTF-8`,
    ),
  ];
}
