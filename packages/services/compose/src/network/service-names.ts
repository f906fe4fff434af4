/** The names by which services reach each other, on any port. */
import {
  dnsAliasesAnnotation,
  type DnsScope,
  dnsScopesAnnotation,
  publishStartedAnnotation,
  type Service as KubernetesService,
} from "@revoada/workload/internal/objects";
import { isDomain, serviceLabel, serviceLabelValue } from "../names.ts";
import { labelsOf, metadataOf, podOwnerOf, type Project, type Service, usesHostNetwork } from "../project.ts";
import { networksOf } from "./networks.ts";

interface Name {
  readonly name: string;
  /** The service in whose pod the named one runs. */
  readonly owner: Service;
  /** The key of the only network that has the name. */
  readonly network?: string;
  /** The keys of the networks that lack the name. */
  readonly hiddenOn?: readonly string[];
  /** The only service that sees the name. */
  readonly linkedFrom?: Service;
}

function networksWithoutName({ fields }: Service): readonly string[] {
  return [...fields.named("networks")].flatMap(([key, one]) =>
    one.flag("use_service_name_alias") === false ? key : [],
  );
}

/** The services' own names come first. */
function readNames(project: Project): readonly Name[] {
  const names: Name[] = [];
  const add = (written: string, service: Service, path: string, limit: Partial<Name> = {}): void => {
    const name = written.toLowerCase();
    if (isDomain(name.replaceAll(/[_-]/g, "x"))) names.push({ name, owner: podOwnerOf(project, service), ...limit });
    else project.report.warn(path, `DNS cannot have the name "${written}"`);
  };
  const services = [...project.services.values()];
  for (const service of services)
    add(service.name, service, service.fields.path, { hiddenOn: networksWithoutName(service) });
  for (const service of services) {
    const { fields } = service;
    for (const name of fields.texts("container_name")) add(name, service, fields.at("container_name"));
    for (const [network, attachment] of fields.named("networks"))
      for (const name of attachment.texts("aliases")) add(name, service, attachment.at("aliases"), { network });
    for (const link of fields.texts("links")) {
      const [name = "", alias = name] = link.split(":");
      const linked = project.services.get(name);
      if (linked === undefined) fields.refuse("links", `there is no service ${name}`);
      else if (alias !== name || networksWithoutName(linked).length > 0)
        add(alias, linked, fields.at("links"), { linkedFrom: podOwnerOf(project, service) });
    }
  }
  for (const service of services.filter((one) => podOwnerOf(project, one) === one)) {
    const { fields, name } = service;
    for (const hostname of fields.texts("hostname")) add(hostname, service, fields.at("hostname"));
    const ofContainer = `${project.name}-${name}-1`;
    if (!fields.has("container_name") && ofContainer.length <= 63) add(ofContainer, service, fields.path);
  }
  return names;
}

/** The service in whose pod the one with this name or alias runs. */
export function serviceNamed(project: Project, name: string): Service | undefined {
  return readNames(project).find((one) => one.name === name)?.owner;
}

/** For pods outside the project's networks, to which a name means one service: the first that has it. */
function aliasesOf(owner: Service, names: readonly Name[]): readonly string[] {
  const holders = [...Map.groupBy(names, ({ name }) => name)];
  return holders.flatMap(([name, [first]]) => (first?.owner === owner && name !== owner.objectName ? name : []));
}

function scopesOf(project: Project, owner: Service, all: readonly Name[]): readonly DnsScope[] {
  const own = all.filter((one) => one.owner === owner);
  const networks = networksOf(project, owner);
  const ofNetworks = networks.map(({ key, name: network, label }) => {
    const names = own.filter(
      (one) => one.linkedFrom === undefined && (one.network ?? key) === key && !one.hiddenOn?.includes(key),
    );
    // The object's name is the pod's host name, which programs pass on to their peers.
    const hostName = networksWithoutName(owner).includes(key) ? [] : [owner.objectName];
    return {
      pods: `${label}=true`,
      network,
      names: [...new Set([...names.map(({ name }) => name), ...hostName])],
    };
  });
  const ofLinks = own.flatMap(({ name, linkedFrom }) => {
    if (linkedFrom === undefined) return [];
    const isReachable = networksOf(project, linkedFrom).some(({ label }) =>
      networks.some((one) => one.label === label),
    );
    return isReachable ? { pods: `${serviceLabel}=${serviceLabelValue(linkedFrom.name)}`, names: [name] } : [];
  });
  return [...ofNetworks, ...ofLinks];
}

export function namingServicesOf(project: Project, owners: readonly Service[]): readonly KubernetesService[] {
  const names = readNames(project).filter(({ owner }) => owners.includes(owner));
  return owners.map((owner) => {
    const aliases = aliasesOf(owner, names);
    const annotations = {
      [publishStartedAnnotation]: "true",
      ...(aliases.length > 0 && { [dnsAliasesAnnotation]: aliases.join(",") }),
      // No policy guards a service in the host's network, so all services may find it.
      ...(!usesHostNetwork(owner) && { [dnsScopesAnnotation]: JSON.stringify(scopesOf(project, owner, names)) }),
    };
    return {
      apiVersion: "v1",
      kind: "Service",
      metadata: { ...metadataOf(project, owner.objectName, owner), annotations },
      spec: { clusterIP: "None", selector: labelsOf(project, owner) },
    };
  });
}
