/** A pod's host name, `/etc/hosts` and `resolv.conf`. */
import { isIP } from "node:net";
import { isResolverWord } from "@revoada/utils";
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

/** Public resolvers that filter nothing, and a resolver's own address: they answer as the cluster's DNS does. */
const plainNameServer =
  /^(1\.1\.1\.1|1\.0\.0\.1|2606:4700:4700::1(11|00)1|8\.8\.8\.8|8\.8\.4\.4|2001:4860:4860::88(88|44)|9\.9\.9\.10|149\.112\.112\.10|127\..*|::1)$/;

/** Only a project's single service can have its own servers: the cluster's DNS alone knows the other services. */
function nameServersOf(project: Project, service: Service): readonly string[] {
  const { fields } = service;
  const servers = fields.texts("dns");
  if (servers.length > 0 && project.services.size > 1 && !usesHostNetwork(service)) {
    const own = servers.find((server) => !plainNameServer.test(server));
    const reason = "only the cluster's DNS knows the other services";
    if (own === undefined) fields.warn("dns", `has no effect: ${reason}`);
    else
      fields.refuse(
        "dns",
        `${own} would not be asked, as ${reason}. Remove dns. To have all pods ask it, put "forward . ${own}" into the key dns.override of the ConfigMap coredns-custom in kube-system`,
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
