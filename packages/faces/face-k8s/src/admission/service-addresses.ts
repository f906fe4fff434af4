import { isIP } from "node:net";
import type { Random } from "@revoada/fabric";
import { formatIpv4, ipv4Number } from "@revoada/utils";
import { invalid } from "../api/field-error.ts";
import { at, isMap, type Json, type KubeObject, listAt, textAt } from "../api/object.ts";
import { internalError, invalidObject } from "../api/status.ts";
import { type Kind, refOf } from "../kinds/kind.ts";
import type { WriteTarget } from "../write/target.ts";
import type { AdmissionRequest, AdmissionPlugin, Companion } from "./admission.ts";

/** The place of the Service `kube-dns` in the range. */
export const dnsOffset = 10;
const attempts = 256;

/** An IPv4 network such as `10.96.0.0/16`. */
export interface AddressRange {
  readonly start: number;
  readonly size: number;
}

/** Parses an IPv4 CIDR; undefined if it is invalid. */
export function parseAddressRange(text: unknown): AddressRange | undefined {
  if (typeof text !== "string") return undefined;
  const [, address = "", bits] = /^(\d+\.\d+\.\d+\.\d+)\/(\d+)$/.exec(text) ?? [];
  const parts = address.split(".").map(Number);
  const width = 32 - Number(bits);
  if (bits === undefined || width < 2 || width > 24 || parts.some((part) => part > 255)) return undefined;
  const size = 2 ** width;
  const number = parts.reduce((sum, part) => sum * 256 + part, 0);
  return { start: number - (number % size), size };
}

export interface ServiceAddressDependencies {
  readonly range: AddressRange;
  readonly random: Random;
  /** The kind IPAddress, whose objects reserve addresses. */
  readonly addresses: Kind;
  readonly isTaken: (address: string) => boolean;
}

export const isExposed = (type: string): boolean => type === "NodePort" || type === "LoadBalancer";

const isBalanced = (spec: unknown): boolean => textAt(spec, "type") === "LoadBalancer";

/** Fields that only some Services use. */
const conditionalFields: Readonly<Record<string, (spec: unknown) => boolean>> = {
  allocateLoadBalancerNodePorts: isBalanced,
  loadBalancerClass: isBalanced,
  healthCheckNodePort: (spec) => isBalanced(spec) && textAt(spec, "externalTrafficPolicy") === "Local",
  externalTrafficPolicy: (spec) =>
    isExposed(textAt(spec, "type")) || (textAt(spec, "type") === "ClusterIP" && listAt(spec, "externalIPs").length > 0),
  internalTrafficPolicy: (spec) => textAt(spec, "type") !== "ExternalName",
};

/** Drops unchanged fields that a change of type has made invalid. Most are defaults, which the client never set. */
export function dropUnusedFields(spec: Json, previous: unknown): void {
  for (const [field, isUsed] of Object.entries(conditionalFields))
    if (isUsed(previous) && !isUsed(spec) && spec[field] === at(previous, field)) delete spec[field];
}

/** Sets the fields that follow from `clusterIP`. */
export function fillFamilies(spec: Json): void {
  if (!Array.isArray(spec["clusterIPs"])) spec["clusterIPs"] = [spec["clusterIP"]];
  spec["ipFamilies"] ??= [String(spec["clusterIP"]).includes(":") ? "IPv6" : "IPv4"];
  spec["ipFamilyPolicy"] ??= "SingleStack";
}

/** Allocates cluster IPs. */
export class ServiceAddresses implements AdmissionPlugin {
  readonly #dependencies: ServiceAddressDependencies;

  constructor(parts: ServiceAddressDependencies) {
    this.#dependencies = parts;
  }

  mutate({ target, object, previous }: AdmissionRequest & { readonly object: KubeObject }): void {
    const spec = object["spec"];
    if (!writesService(target) || !isMap(spec)) return;
    const type = textAt(spec, "type");
    dropUnusedFields(spec, at(previous, "spec"));
    if (type === "ExternalName") {
      for (const field of ["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"]) delete spec[field];
      return;
    }
    const given = textAt(spec, "clusterIP") || textAt(spec, "clusterIPs", 0) || textAt(previous, "spec", "clusterIP");
    if (addressOf(previous) === "" && isIP(given) !== 0) this.#checkRequested(object, given);
    spec["clusterIP"] = given === "" ? this.#freeAddress() : given;
    fillFamilies(spec);
  }

  /** Creates the IPAddress in the Service's transaction, so that no two Services get the same address. */
  companions({ target, operation, object, previous }: AdmissionRequest): readonly Companion[] {
    if (!writesService(target)) return [];
    const now = addressOf(object);
    const before = addressOf(previous);
    if (now === before) return [];
    const { addresses } = this.#dependencies;
    const companions: Companion[] = [];
    if (before !== "") companions.push({ kind: addresses, ref: refOf(addresses, "", before) });
    if (now !== "" && operation !== "DELETE")
      companions.push({
        kind: addresses,
        ref: refOf(addresses, "", now),
        object: addressObject(now, object as KubeObject),
      });
    return companions;
  }

  #checkRequested({ metadata }: KubeObject, address: string): void {
    const { range, isTaken } = this.#dependencies;
    const offset = ipv4Number(address) - range.start;
    const isInRange = offset > 0 && offset < range.size - 1;
    if (isInRange && !isTaken(address)) return;
    const reason = isInRange
      ? "provided IP is already allocated"
      : "the provided network does not match the current range";
    throw invalidObject("", "Service", metadata.name ?? "", [
      invalid("spec.clusterIPs", [address], `failed to allocate IP ${address}: ${reason}`),
    ]);
  }

  #freeAddress(): string {
    const { range, random, isTaken } = this.#dependencies;
    for (let attempt = 0; attempt < attempts; attempt += 1) {
      // Skips the network and broadcast addresses, and those of the API (1) and of the cluster DNS.
      const offset = 2 + (random.uint32() % (range.size - 3));
      const address = formatIpv4(range.start + offset);
      if (offset !== dnsOffset && !isTaken(address)) return address;
    }
    throw internalError("failed to allocate a serviceIP: range is full");
  }
}

/** True for a write of a Service other than its status. */
export function writesService({ kind, subresource }: WriteTarget): boolean {
  return kind.group === "" && kind.kind === "Service" && subresource === "";
}

function addressOf(service: KubeObject | undefined): string {
  const address = textAt(service, "spec", "clusterIP");
  return address === "None" ? "" : address;
}

/** The IPAddress object that reserves a Service's address. */
export function addressObject(address: string, { metadata }: KubeObject): KubeObject {
  const { name = "", namespace = "" } = metadata;
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "IPAddress",
    metadata: {
      name: address,
      labels: {
        "ipaddress.kubernetes.io/ip-family": address.includes(":") ? "IPv6" : "IPv4",
        "ipaddress.kubernetes.io/managed-by": "ipallocator.k8s.io",
      },
    },
    spec: { parentRef: { group: "", resource: "services", namespace, name } },
  };
}
