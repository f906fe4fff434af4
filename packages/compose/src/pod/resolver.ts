/** A pod's host name, `/etc/hosts` and `resolv.conf`. */
import { isIP } from "node:net";
import { isResolverWord } from "@revoada/fabric/util";
import type { PodSpec } from "@revoada/workload/objects";
import { compact } from "../compact.ts";
import type { Fields } from "../fields.ts";
import { isDomain } from "../names.ts";
import { type Project, replicasOf, type Service, usesHostNetwork } from "../project.ts";

/** A pod has no domain name of its own, so that goes into a host name that is not a full one already. */
function fullNameOf({ fields, objectName }: Service): string | undefined {
  const hostname = fields.text("hostname");
  const domain = fields.text("domainname");
  if (!domain || `.${hostname ?? ""}`.toLowerCase().endsWith(`.${domain.toLowerCase()}`)) return hostname;
  return `${hostname || objectName}.${domain}`;
}

function hostnameOf(service: Service): Partial<PodSpec> | undefined {
  const { fields } = service;
  const written = fullNameOf(service);
  if (usesHostNetwork(service))
    return written ? fields.warn("hostname", "has no effect in the host's network") : undefined;
  if (!written) return replicasOf(service) > 1 ? undefined : { hostname: service.objectName };
  const name = written.toLowerCase().replaceAll("_", "-");
  if (!isDomain(name) || name.length > 64) return fields.refuse("hostname", `"${written}" is no valid host name`);
  if (name !== written) fields.warn("hostname", `becomes ${name} inside the container`);
  return name.includes(".") ? { hostnameOverride: name } : { hostname: name };
}

function hostAliasesOf(fields: Fields): PodSpec["hostAliases"] {
  const namesByAddress = new Map<string, readonly string[]>();
  for (const entry of fields.texts("extra_hosts").toSorted()) {
    const [, name = "", ip = ""] = /^([^=:]+)[=:]\[?([^\]]*)\]?$/.exec(entry.toLowerCase()) ?? [];
    // `hostGatewayOf` leaves that address to the node.
    if (ip === "host-gateway" && isDomain(name)) continue;
    if (isIP(ip) === 0 || !isDomain(name)) fields.refuse("extra_hosts", `expected HOST=ADDRESS, got "${entry}"`);
    else namesByAddress.set(ip, [...(namesByAddress.get(ip) ?? []), name]);
  }
  return Array.from(namesByAddress, ([ip, hostnames]) => ({ ip, hostnames }));
}

function nameServersOf(project: Project, service: Service): readonly string[] {
  const { fields } = service;
  const servers = fields.texts("dns");
  if (servers.length > 0 && project.services.size > 1 && !usesHostNetwork(service)) {
    fields.warn(
      "dns",
      "has no effect: only the cluster's DNS knows the other services. Add a forward to coredns-custom",
    );
    return [];
  }
  if (servers.some((server) => isIP(server) === 0))
    fields.refuse("dns", `expected addresses, got ${servers.join(", ")}`);
  if (servers.length > 3) fields.warn("dns", "only the first three servers are used");
  return servers.slice(0, 3);
}

/** The entries of a key that goes into `resolv.conf`. */
function wordsOf(fields: Fields, key: "dns_search" | "dns_opt"): readonly string[] {
  return fields.texts(key).filter((text) => {
    if (!isResolverWord(text))
      fields.refuse(
        key,
        `${JSON.stringify(text)} has white space, a control character, # or ;. Give each entry by itself`,
      );
    return isResolverWord(text);
  });
}

export function resolverOf(project: Project, service: Service): Partial<PodSpec> {
  const { fields } = service;
  const nameservers = nameServersOf(project, service);
  const searches = wordsOf(fields, "dns_search").filter((domain) => {
    const isValid = domain === "." || isDomain(domain.replace(/\.$/, ""));
    if (!isValid) fields.warn("dns_search", `"${domain}" has no effect: expected a domain in lower case`);
    return isValid;
  });
  const options = wordsOf(fields, "dns_opt").map((option) => {
    const [name, value] = option.split(":");
    return compact({ name, value });
  });
  return {
    ...hostnameOf(service),
    ...compact({
      hostAliases: hostAliasesOf(fields),
      dnsPolicy: nameservers.length > 0 ? "None" : undefined,
      dnsConfig: compact({ nameservers, searches, options }),
    }),
  };
}
