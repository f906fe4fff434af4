import { isAddress } from "./ipv4.ts";
import type { Service } from "./services.ts";

export const clusterDomain = "cluster.local";

export type DnsRecord =
  | { readonly type: "A" | "CNAME" | "PTR" | "TXT"; readonly data: string }
  | {
      readonly type: "SRV";
      readonly data: { readonly target: string; readonly port: number; readonly weight: number };
    };

export function isClusterName(name: string): boolean {
  return `.${name.toLowerCase()}`.endsWith(`.${clusterDomain}`);
}

/** The records of Kubernetes' DNS-based service discovery, schema 1.1.0. */
export class DnsZone {
  readonly #records = new Map<string, Map<string, DnsRecord>>();

  constructor(services: readonly Service[], serverAddress: string) {
    this.#add(`dns-version.${clusterDomain}`, { type: "TXT", data: "1.1.0" });
    for (const service of services) this.#addService(service);
    // Configurations of nginx and others name the cluster's resolver this way.
    const resolver = `kube-dns.kube-system.svc.${clusterDomain}`;
    if (!this.#records.has(resolver)) this.#addHost(resolver, serverAddress);
  }

  /** All records of a name; undefined if the name does not exist. */
  lookup(name: string): readonly DnsRecord[] | undefined {
    const address = /^([\d-]+)\.[^.]+\.pod\.cluster\.local$/i.exec(name)?.[1]?.replaceAll("-", ".");
    if (isAddress(address)) return [{ type: "A", data: address }];
    const records = this.#records.get(name.toLowerCase());
    return records === undefined ? undefined : [...records.values()];
  }

  #addService({ name, namespace, clusterIp, isHeadless, externalName, ports, endpoints }: Service): void {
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
    for (const endpoint of endpoints.filter(({ state }) => state === "ready")) {
      const host = `${endpoint.hostname}.${domain}`;
      this.#add(isHeadless ? domain : host, { type: "A", data: endpoint.address });
      if (!isHeadless) continue;
      this.#addHost(host, endpoint.address);
      addPorts(host, endpoint.ports);
    }
  }

  #addHost(name: string, address: string): void {
    this.#add(name, { type: "A", data: address });
    this.#add(`${address.split(".").toReversed().join(".")}.in-addr.arpa`, { type: "PTR", data: name });
  }

  #add(name: string, record: DnsRecord): void {
    const records = this.#records.get(name) ?? new Map<string, DnsRecord>();
    this.#records.set(name, records.set(JSON.stringify(record), record));
  }
}
