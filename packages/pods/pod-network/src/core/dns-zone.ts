import { isAddress } from "./ipv4.ts";
import type { Service } from "./services.ts";

export const clusterDomain = "cluster.local";

export type DnsRecord =
  | { readonly type: "A" | "AAAA" | "CNAME" | "PTR" | "TXT"; readonly data: string }
  | {
      readonly type: "SRV";
      readonly data: { readonly target: string; readonly port: number; readonly weight: number };
    };

export function isClusterName(name: string): boolean {
  return `.${name.toLowerCase()}`.endsWith(`.${clusterDomain}`);
}

export function reverseNameOf(address: string): string {
  return `${address.split(".").toReversed().join(".")}.in-addr.arpa`;
}

/** Undefined unless the name is in the reverse zone of IPv4. */
export function addressOfReverseName(name: string): string | undefined {
  if (!name.toLowerCase().endsWith(".in-addr.arpa")) return undefined;
  return name.split(".").slice(0, -2).toReversed().join(".");
}

/** The name that every pod has. */
export function podNameOf({ namespace, address }: Readonly<Record<"namespace" | "address", string>>): string {
  return `${address.replaceAll(".", "-")}.${namespace}.pod.${clusterDomain}`;
}

/** Configurations of nginx and others name the cluster's resolver this way. Without the Kubernetes API there is no such Service. */
const resolverName = `kube-dns.kube-system.svc.${clusterDomain}`;

/** The records of Kubernetes' DNS-based service discovery, schema 1.1.0. Those of a Service are built when they are first asked for. */
export class DnsZone {
  readonly #services: readonly Service[];
  readonly #byName: ReadonlyMap<string, readonly Service[]>;
  readonly #byAlias: ReadonlyMap<string, readonly { readonly service: Service }[]>;
  #byAddress: ReadonlyMap<string, readonly { readonly service: Service }[]> | undefined;
  readonly #loaded = new Set<Service>();
  readonly #records = new Map<string, Map<string, DnsRecord>>();

  constructor(services: readonly Service[], serverAddress: string) {
    this.#services = services;
    this.#byName = Map.groupBy(services, ({ name }) => name);
    this.#byAlias = Map.groupBy(services.flatMap(aliasesOf), ({ alias }) => alias);
    this.#addName(`pod.${clusterDomain}`);
    for (const namespace of new Set(services.map((service) => service.namespace)))
      this.#addName(`${namespace}.svc.${clusterDomain}`);
    this.#add(`dns-version.${clusterDomain}`, { type: "TXT", data: "1.1.0" });
    if (this.lookup(resolverName) === undefined) this.#addHost(resolverName, serverAddress);
  }

  /** All records of a name; undefined if the name does not exist. */
  lookup(name: string): readonly DnsRecord[] | undefined {
    const own = this.#lookupOwn(name);
    const aliased = this.#byAlias.get(name.toLowerCase());
    if (own !== undefined || aliased === undefined) return own;
    // The names above a dotted alias do not exist: an empty answer for them would end musl's search before the real domain.
    const records = aliased.flatMap(
      ({ service }) => this.#lookupOwn(`${service.name}.${service.namespace}.svc.${clusterDomain}`) ?? [],
    );
    return records.length === 0 ? undefined : records;
  }

  #lookupOwn(name: string): readonly DnsRecord[] | undefined {
    const address = /^([\d-]+)\.[^.]+\.pod\.cluster\.local$/i.exec(name)?.[1]?.replaceAll("-", ".");
    if (isAddress(address)) return [{ type: "A", data: address }];
    if (/^[^.]+\.pod\.cluster\.local$/i.test(name)) return [];
    for (const service of this.#ownersOf(name.toLowerCase())) {
      if (!this.#loaded.has(service)) this.#addService(service);
      this.#loaded.add(service);
    }
    const records = this.#records.get(name.toLowerCase());
    return records === undefined ? undefined : [...records.values()];
  }

  /** The Services that can have records under a name. */
  #ownersOf(name: string): readonly Service[] {
    const labels = name.split(".");
    if (name.endsWith(`.svc.${clusterDomain}`))
      return this.#byName.get(labels.at(-5) ?? "")?.filter(({ namespace }) => namespace === labels.at(-4)) ?? [];
    const reversed = addressOfReverseName(name);
    if (reversed === undefined) return [];
    this.#byAddress ??= Map.groupBy(this.#services.flatMap(hostsOf), ({ address }) => address);
    return this.#byAddress.get(reversed)?.map(({ service }) => service) ?? [];
  }

  #addService(service: Service): void {
    const { name, namespace, clusterIp, stableAddresses, isHeadless, externalName, ports, endpoints } = service;
    const domain = `${name}.${namespace}.svc.${clusterDomain}`;
    if (externalName !== undefined) return this.#add(domain, { type: "CNAME", data: externalName });
    const addPorts = (target: string, numbers?: ReadonlyMap<string, number | undefined>): void => {
      for (const { name: portName, protocol, port } of ports) {
        const record = { type: "SRV", data: { target, port: numbers?.get(portName) ?? port, weight: 100 } } as const;
        this.#add(domain, record);
        if (portName !== "") this.#add(`_${portName}._${protocol}.${domain}`, record);
      }
    };
    if (clusterIp !== undefined) {
      this.#addHost(domain, clusterIp);
      addPorts(domain);
    }
    for (const address of stableAddresses ?? []) this.#addHost(domain, address);
    for (const endpoint of endpoints.filter(({ state }) => state === "ready")) {
      const host = `${endpoint.hostname}.${domain}`;
      this.#add(isHeadless && stableAddresses === undefined ? domain : host, { type: "A", data: endpoint.address });
      if (!isHeadless) continue;
      this.#addHost(host, endpoint.address);
      addPorts(host, endpoint.ports);
    }
  }

  #addHost(name: string, address: string): void {
    this.#add(name, { type: "A", data: address });
    this.#add(reverseNameOf(address), { type: "PTR", data: name });
  }

  #add(name: string, record: DnsRecord): void {
    this.#addName(name).set(JSON.stringify(record), record);
  }

  /** The names above it exist too, without records. After NXDOMAIN for one of them, a resolver may deny all names below (RFC 8020). */
  #addName(name: string): Map<string, DnsRecord> {
    const records = this.#records.getOrInsert(name, new Map());
    const parent = name.slice(name.indexOf(".") + 1);
    if (isClusterName(parent) && !this.#records.has(parent)) this.#addName(parent);
    return records;
  }
}

function aliasesOf(service: Service): readonly { readonly alias: string; readonly service: Service }[] {
  return (service.aliases ?? []).map((name) => ({
    alias: `${name}.${service.namespace}.svc.${clusterDomain}`,
    service,
  }));
}

/** The addresses for which a Service can have PTR records. */
function hostsOf(service: Service): readonly { readonly address: string; readonly service: Service }[] {
  const { isHeadless, stableAddresses = [], endpoints } = service;
  if (isHeadless)
    return [...stableAddresses, ...endpoints.map(({ address }) => address)].map((address) => ({ address, service }));
  return service.clusterIp === undefined ? [] : [{ address: service.clusterIp, service }];
}
