/** The connections that a node must accept. */
import { defaultPodRange } from "@revoada/fabric/internal";
import { defaultListen } from "@revoada/host/internal/client";
import type { Packet } from "@revoada/pod-network/internal";
import { isPublicIpv4, splitAddress } from "@revoada/utils";
import { chooseAddress, contains, type HostAddress, networkOf } from "../../setup/host-address.ts";
import { dnsPort, portsOf } from "../ports.ts";
import { httpsOf, type Subject, usesPodNetwork } from "../subject.ts";
import type { Backend } from "./nftables.ts";

/** Where connections come from. */
export interface Origin {
  /** For a firewall's rule. */
  readonly network: string;
  /** Addresses that stand for it. */
  readonly samples: readonly string[];
  readonly link: string;
}

/** Ports that must be open to an origin. For packets that pass through, `origin` is their destination. */
export interface Need {
  readonly protocol: Packet["protocol"];
  /** One port, or the ends of a range. */
  readonly ports: readonly number[];
  readonly purpose: string;
  readonly origin: Origin;
  /** The node itself has changed the destination. */
  readonly isTranslated?: boolean;
  /** For a monitoring server, which may be anywhere: a rule that names the port is enough. */
  readonly isForMonitoring?: boolean;
  /** The multicast address that the packets go to. Some firewalls allow mDNS only there. */
  readonly group?: string;
  /** Needed only if this port is open to the origin. */
  readonly behind?: number;
}

const protocols = ["tcp", "udp"] as const;
const processPorts = [20_000, 29_999] as const;
const nodePorts = [30_000, 32_767] as const;
const kubeletPort = 10_250;
const mdnsPort = 5353;

/** The address at which other nodes reach this one. */
export interface OwnAddress extends HostAddress {
  /** Where visitors from the internet arrive, if the node has a public address. It may be another link than that of the peers. */
  readonly visitorLink?: string | undefined;
}

/** Behind NAT, packets arrive on the link of the default route. */
function visitorLinkOf(address: string, addresses: readonly HostAddress[]): string | undefined {
  const arrival = addresses.some((one) => one.address === address) ? address : chooseAddress([], addresses);
  return addresses.find((one) => one.address === arrival)?.link;
}

/** Undefined if other machines do not reach the node. */
export function ownAddress({ config }: Subject, addresses: readonly HostAddress[]): OwnAddress | undefined {
  const { host } = splitAddress(config.listen ?? defaultListen);
  if (host.startsWith("127.")) return undefined;
  const named = [host, splitAddress(config.advertise ?? defaultListen).host];
  const chosen = named.find((one) => addresses.some(({ address }) => address === one)) ?? chooseAddress([], addresses);
  const own = addresses.find(({ address }) => address === chosen);
  const outer = config.publicAddress ?? named.find(isPublicIpv4) ?? "none";
  return own && { ...own, visitorLink: outer === "none" ? undefined : visitorLinkOf(outer, addresses) };
}

/** Those who connect to the node at `own`. Until it knows other nodes, the local network stands for them. */
export function originsOf(
  { config, status }: Subject,
  own: OwnAddress,
): Readonly<Record<"local" | "nodes" | "pods" | "anywhere", Origin>> {
  const { link } = own;
  const local = { network: networkOf(own.cidr), samples: [own.address], link };
  const peers = (status?.members ?? [])
    .filter(({ id, state }) => id !== status?.id && state !== "removed")
    .flatMap(({ addresses }) => addresses.slice(0, 1).map((address) => splitAddress(address).host))
    .filter((host) => /^[\d.]+$/.test(host));
  const { podRange = defaultPodRange } = config;
  return {
    local,
    nodes: peers.length === 0 ? local : { ...local, samples: peers },
    pods: { network: podRange, samples: [podRange.replace(/\d+\/\d+$/, "2")], link: "revoada0" },
    anywhere: { network: "0.0.0.0/0", samples: ["203.0.113.1"], link: own.visitorLink ?? link },
  };
}

/** A node without containers joins the pod network for the sake of floating addresses. */
export function hasPodNetwork({ config, hasPool }: Subject): boolean {
  return usesPodNetwork(config) || (hasPool && config.podNetwork !== "off");
}

/** The ports that the settings name or imply. */
function fixedNeeds(subject: Subject, own: OwnAddress): readonly Need[] {
  const { config } = subject;
  const { local, nodes, pods } = originsOf(subject, own);
  const needs: Need[] = portsOf(config)
    .filter(({ host }) => !/^(127\.|localhost$|::1$)/.test(host))
    .map(({ port, protocol, flag }) => ({
      protocol,
      ports: [port],
      purpose: flag,
      origin: flag === "--face" || flag === "--registry" ? local : nodes,
      isForMonitoring: flag === "--admin-listen" || flag === "--metrics-listen",
    }));
  if ((config.metricsListen ?? "auto") === "auto" && (hasPodNetwork(subject) || runsProcesses(subject)))
    needs.push({ protocol: "tcp", ports: [kubeletPort], purpose: "metrics", origin: local, isForMonitoring: true });
  if (config.interface !== undefined || config.discover?.includes("mdns") === true)
    needs.push({ protocol: "udp", ports: [mdnsPort], purpose: "mDNS", origin: local, group: "224.0.0.251" });
  if (usesPodNetwork(config))
    for (const protocol of protocols)
      needs.push({ protocol, ports: [dnsPort], purpose: "cluster DNS", origin: pods, isTranslated: true });
  const challengePort = httpsOf(subject)?.challengePort;
  if (challengePort !== undefined) {
    const origin = usesPodNetwork(config) ? pods : nodes;
    needs.push({ protocol: "tcp", ports: [challengePort], purpose: "automatic HTTPS", origin });
  }
  return needs;
}

function isProcessPort(port: number): boolean {
  return processPorts[0] <= port && port <= processPorts[1];
}

function runsProcesses({ config }: Subject): boolean {
  return (config.processes ?? "off") !== "off";
}

/** A Service changes the port before the firewall sees it, so opening the Service's own port is not enough for a program on the host. */
function serviceNeeds(subject: Subject, own: OwnAddress, backends: readonly Backend[]): readonly Need[] {
  const { local, nodes, pods, anywhere } = originsOf(subject, own);
  const purpose = "Services of processes";
  const onHost = backends.filter(({ address }) => address === own.address);
  const targets: Omit<Need, "origin">[] = [
    ...(runsProcesses(subject) ? protocols.map((protocol) => ({ protocol, ports: processPorts, purpose })) : []),
    ...onHost
      .filter(({ port }) => !isProcessPort(port))
      .map(({ protocol, port }) => ({ protocol, ports: [port], purpose: "a Service's target" })),
  ];
  // Another node has translated the address already, and the firewall here cannot tell.
  const needs: Need[] = targets.map((target) => ({ ...target, origin: nodes }));
  if (!hasPodNetwork(subject) && runsProcesses(subject))
    for (const protocol of protocols) needs.push({ protocol, ports: nodePorts, purpose: "node ports", origin: local });
  if (usesPodNetwork(subject.config))
    for (const target of targets) needs.push({ ...target, origin: pods, isTranslated: true });
  // Through WireGuard, what another node has translated comes from the pod range.
  if (hasPodNetwork(subject) && (subject.config.podNetwork ?? "wireguard") === "wireguard")
    for (const target of targets) needs.push({ ...target, origin: { ...pods, link: "revoada-wg" } });
  for (const { protocol, port, externalPort } of onHost) {
    if (externalPort === undefined) continue;
    const ports = isProcessPort(port) ? processPorts : [port];
    const target = {
      protocol,
      ports,
      purpose: isProcessPort(port) ? purpose : "a Service's target",
      isTranslated: true,
    };
    needs.push({ ...target, origin: local }, { ...target, origin: anywhere, behind: externalPort });
  }
  return needs;
}

/** The ports of other machines to which this node passes the clients of Services. Such packets have no pod's address. */
export function transitNeeds(subject: Subject, own: OwnAddress, backends: readonly Backend[]): readonly Need[] {
  const { local, pods } = originsOf(subject, own);
  const base = { purpose: "Services", origin: local, isTranslated: true };
  const elsewhere = backends.filter(
    ({ address, externalPort }) =>
      externalPort !== undefined && address !== own.address && !contains(pods.network, address),
  );
  return [
    ...(runsProcesses(subject) ? protocols.map((protocol) => ({ ...base, protocol, ports: processPorts })) : []),
    ...elsewhere.map(({ protocol, address, port }) => ({
      ...base,
      protocol,
      ports: isProcessPort(port) ? processPorts : [port],
      origin: { ...local, samples: [address] },
    })),
  ];
}

/** `backends` are those of all Services. */
export function needsOf(subject: Subject, own: OwnAddress, backends: readonly Backend[]): readonly Need[] {
  return [...fixedNeeds(subject, own), ...serviceNeeds(subject, own, backends)];
}
