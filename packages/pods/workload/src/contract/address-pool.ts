/** The objects through which the Service controller and the nodes share floating addresses. */
import type { ResourceRef } from "@revoada/fabric";
import { isRecord } from "@revoada/utils";
import type { KubernetesObject } from "../types/meta.ts";

/** The one `AddressPool`. Its group also has a `FloatingAddress` for each address that was taken, named after the address. */
export const addressPoolRef: ResourceRef & { readonly group: string } = {
  group: "addresses.revoada.dev",
  kind: "AddressPool",
  name: "default",
};

/** The reason of a load balancer's condition `FloatingAddress` while it has the address of the APIs. */
export const apiAddressReason: string = "ApiAddressAssigned";

/** What `revoada address set` stores. */
export interface AddressPool {
  /** As the operator wrote them. */
  readonly ranges: readonly string[];
  readonly addresses: readonly string[];
  /** `auto`, `none` or an address. */
  readonly api: string;
  readonly apiAddress: string | undefined;
  /** `auto`, `none` or an address. */
  readonly witness: string;
  readonly loadBalancer: boolean;
  /** The addresses of former pools, each with the one that has taken its place. */
  readonly moved?: Readonly<Record<string, string>>;
}

const isText = (value: unknown): value is string => typeof value === "string";
const isAddress = (value: unknown): value is string => isText(value) && /^\d{1,3}(\.\d{1,3}){3}$/.test(value);
const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** Missing and malformed fields get their defaults, so the addresses are safe in a command. */
export function readAddressPool(object: KubernetesObject | Readonly<Record<string, unknown>> | undefined): AddressPool {
  const spec = (object as { readonly spec?: Readonly<Record<string, unknown>> } | undefined)?.spec ?? {};
  const choice = (value: unknown): string => (value === "none" || isAddress(value) ? value : "auto");
  const addresses = listOf(spec["addresses"]).filter(isAddress);
  const api = choice(spec["api"]);
  const moved = Object.entries(isRecord(spec["moved"]) ? spec["moved"] : {}).flatMap(([from, to]) =>
    isAddress(from) && isAddress(to) ? [[from, to] as const] : [],
  );
  return {
    ranges: listOf(spec["ranges"]).filter(isText),
    addresses,
    api,
    apiAddress: addresses.find((one) => api === "auto" || one === api),
    witness: choice(spec["witness"]),
    loadBalancer: spec["loadBalancer"] !== false,
    ...(moved.length > 0 && { moved: Object.fromEntries(moved) }),
  };
}

/** The address that has taken the place of one of a former pool. Any other is returned as it is. */
export function presentAddress({ addresses, moved = {} }: AddressPool, address: string): string {
  return Object.hasOwn(moved, address) && !addresses.includes(address) ? (moved[address] ?? address) : address;
}

/** The ports at which a node's faces serve other machines, by its gossip. */
export function apiPortsOf(facts: ReadonlyMap<string, string>): readonly number[] {
  return [...facts].flatMap(([key, url]) => {
    const port = key.startsWith("face.") && /^\w+:\/\/(?!127\.|localhost:|\[::1\]).+:(\d+)\/?$/.exec(url)?.[1];
    return port ? [Number(port)] : [];
  });
}
