/** Reads NetworkPolicies that nothing may have validated or defaulted. A part that is invalid allows nothing. */
import { field, positiveInteger, text } from "../fields.ts";
import { type Cidr, parseCidr } from "../ipv4.ts";

export type Labels = Readonly<Record<string, unknown>>;
export type Direction = "ingress" | "egress";

/** Without `values`, a term asks whether the label exists. */
export type Selector = readonly { readonly key: string; readonly values?: readonly unknown[]; readonly is: boolean }[];

export interface PodPeer {
  /** The name of one namespace, or a selector. */
  readonly namespaces: string | Selector;
  readonly pods: Selector;
}

export interface BlockPeer {
  readonly cidr: Cidr;
  readonly except: readonly Cidr[];
}

export type Port =
  | { readonly protocol: string; readonly name: string }
  | { readonly protocol: string; readonly first: number; readonly last: number };

export interface Rule {
  readonly peers: readonly (PodPeer | BlockPeer)[] | "all";
  readonly ports: readonly Port[] | "all";
}

/** A direction that the policy does not isolate is undefined. */
export interface Policy extends Readonly<Record<Direction, readonly Rule[] | undefined>> {
  readonly namespace: string;
  readonly name: string;
  readonly pods: Selector;
  readonly isValid: boolean;
}

const maxPort = 65_535;

export function matches(selector: Selector, labels: Labels): boolean {
  return selector.every(
    ({ key, values, is }) => (Object.hasOwn(labels, key) && (values?.includes(labels[key]) ?? true)) === is,
  );
}

function check(condition: boolean): asserts condition {
  if (!condition) throw new TypeError("invalid policy");
}

/** YAML writes an absent field as null. */
function optional(parent: unknown, name: string): unknown {
  return field(mapOf(parent), name) ?? undefined;
}

function mapOf(value: unknown): object {
  const map = value ?? {};
  check(typeof map === "object" && !Array.isArray(map));
  return map;
}

function listAt(parent: unknown, name: string): readonly unknown[] {
  const items = optional(parent, name) ?? [];
  check(Array.isArray(items));
  return items;
}

function readSelector(selector: unknown): Selector {
  const pairs = Object.entries(mapOf(optional(selector, "matchLabels")));
  const expressions = listAt(selector, "matchExpressions").map((term) => {
    const key = text(term, "key");
    const operator = text(term, "operator");
    check(key !== "");
    if (operator === "Exists" || operator === "DoesNotExist") return { key, is: operator === "Exists" };
    const values = listAt(term, "values");
    check((operator === "In" || operator === "NotIn") && values.length > 0);
    return { key, values, is: operator === "In" };
  });
  return [...pairs.map(([key, value]) => ({ key, values: [value ?? ""], is: true })), ...expressions];
}

function readCidr(value: unknown): Cidr {
  const cidr = parseCidr(value);
  check(cidr !== undefined);
  return cidr;
}

function readPeer(peer: unknown, namespace: string): readonly (PodPeer | BlockPeer)[] {
  const [pods, namespaces, block] = ["podSelector", "namespaceSelector", "ipBlock"].map((name) => optional(peer, name));
  check((block === undefined) !== ((pods ?? namespaces) === undefined));
  if (block === undefined)
    return [{ namespaces: namespaces === undefined ? namespace : readSelector(namespaces), pods: readSelector(pods) }];
  // No pod has an IPv6 address.
  if (text(block, "cidr").includes(":")) return [];
  return [{ cidr: readCidr(optional(block, "cidr")), except: listAt(block, "except").map(readCidr) }];
}

function readPort(entry: unknown): Port {
  const [given = "TCP", port, endPort] = ["protocol", "port", "endPort"].map((name) => optional(entry, name));
  check(given === "TCP" || given === "UDP" || given === "SCTP");
  check(endPort === undefined || typeof port === "number");
  const protocol = given.toLowerCase();
  if (port === undefined) return { protocol, first: 0, last: maxPort };
  if (typeof port === "string") return { protocol, name: port };
  const first = positiveInteger(port, maxPort);
  const last = positiveInteger(endPort ?? port, maxPort);
  check(first !== undefined && last !== undefined && first <= last);
  return { protocol, first, last };
}

function readRule(rule: unknown, direction: Direction, namespace: string): Rule {
  const peers = listAt(rule, direction === "ingress" ? "from" : "to");
  const ports = listAt(rule, "ports");
  return {
    peers: peers.length === 0 ? "all" : peers.flatMap((peer) => readPeer(peer, namespace)),
    ports: ports.length === 0 ? "all" : ports.map(readPort),
  };
}

function readDirections(spec: unknown): readonly string[] {
  const types = listAt(spec, "policyTypes");
  if (types.length === 0) return listAt(spec, "egress").length === 0 ? ["ingress"] : ["ingress", "egress"];
  check(types.every((type) => type === "Ingress" || type === "Egress"));
  return types.map((type) => type.toLowerCase());
}

/** A stored NetworkPolicy. Pass a new object for each change. */
export interface StoredPolicy {
  readonly namespace: string;
  readonly name: string;
  readonly spec?: unknown;
}

const parsed = new WeakMap<StoredPolicy, Policy>();

/** Like {@link readPolicy}, with the same result for the same object. */
export function policyOf(stored: StoredPolicy): Policy {
  return parsed.getOrInsertComputed(stored, readPolicy);
}

export function readPolicy(stored: StoredPolicy): Policy {
  const { namespace, name, spec } = stored;
  let isValid = true;
  const attempt = <T>(read: () => T): T | undefined => {
    try {
      return read();
    } catch {
      isValid = false;
      return undefined;
    }
  };
  const pods = attempt(() => readSelector(optional(spec, "podSelector")));
  const directions = attempt(() => readDirections(spec));
  const [ingress, egress] = (["ingress", "egress"] as const).map((direction) => {
    if (directions?.includes(direction) === false) return undefined;
    const rules = (pods && attempt(() => listAt(spec, direction))) ?? [];
    return rules.flatMap((rule) => attempt(() => readRule(rule, direction, namespace)) ?? []);
  });
  return { namespace, name, pods: pods ?? [], ingress, egress, isValid };
}
