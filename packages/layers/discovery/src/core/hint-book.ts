import type { Address, AddressHint, NodeId } from "@revoada/fabric";
import { setBounded } from "@revoada/utils";
import { isAddress } from "./addresses.ts";

/** The limits of a book. Each source has its own, so a flooded one does not affect the others. */
export interface BookLimits {
  /** Nodes that one source may name. */
  readonly nodesPerSource: number;
  /** Addresses without a node that one source may name. */
  readonly strangersPerSource: number;
  /** Addresses of one node from one source. */
  readonly addressesPerNode: number;
  /** How long a hint is good for that is not given again. */
  readonly lifeMs: number;
}

/** The default limits. */
const bookLimits: BookLimits = {
  nodesPerSource: 1024,
  strangersPerSource: 64,
  addressesPerNode: 8,
  lifeMs: 15 * 60_000,
};

interface Entry {
  readonly addresses: readonly Address[];
  readonly seenMs: number;
}

/** The stored hints of one source. */
interface Page {
  readonly nodes: Map<NodeId, Entry>;
  readonly strangers: Map<Address, number>;
}

/** The number of addresses kept for one node, over all sources. */
const maxAddressesPerNode = 16;

/** Hints with their sources and times: bounded, without duplicates, and dropped when they are old. Pure: time is an argument. */
export class HintBook {
  readonly #limits: BookLimits;
  readonly #pages = new Map<string, Page>();

  constructor(limits: Partial<BookLimits> = {}) {
    this.#limits = { ...bookLimits, ...limits };
  }

  /** Records a hint. True where it is new. */
  learn(hint: AddressHint, nowMs: number): boolean {
    const { nodesPerSource, strangersPerSource, addressesPerNode } = this.#limits;
    const page = this.#page(hint.source);
    const usable = [...new Set(hint.addresses)].filter(isAddress).slice(0, addressesPerNode);
    if (usable.length === 0) return false;
    if (hint.id === undefined) {
      const isNews = usable.some((address) => !page.strangers.has(address));
      for (const address of usable) setBounded(page.strangers, address, nowMs, strangersPerSource);
      return isNews;
    }
    const before = page.nodes.get(hint.id)?.addresses;
    setBounded(page.nodes, hint.id, { addresses: usable, seenMs: nowMs }, nodesPerSource);
    return before?.join(" ") !== usable.join(" ");
  }

  /** The addresses of a node, the latest hint first. */
  addressesOf(id: NodeId, nowMs: number): readonly Address[] {
    const entries = [...this.#pages.values()].flatMap(({ nodes }) => nodes.get(id) ?? []);
    const alive = entries.filter(({ seenMs }) => this.#isAlive(seenMs, nowMs));
    const sorted = alive.toSorted((a, b) => b.seenMs - a.seenMs).flatMap(({ addresses }) => addresses);
    return [...new Set(sorted)].slice(0, maxAddressesPerNode);
  }

  /** All nodes with a hint. */
  nodes(nowMs: number): ReadonlySet<NodeId> {
    const named = new Set<NodeId>();
    for (const { nodes } of this.#pages.values())
      for (const [id, { seenMs }] of nodes) if (this.#isAlive(seenMs, nowMs)) named.add(id);
    return named;
  }

  /** Addresses of unknown nodes. */
  strangers(nowMs: number): ReadonlySet<Address> {
    const addresses = new Set<Address>();
    for (const { strangers } of this.#pages.values())
      for (const [address, seenMs] of strangers) if (this.#isAlive(seenMs, nowMs)) addresses.add(address);
    return addresses;
  }

  #isAlive(seenMs: number, nowMs: number): boolean {
    return nowMs - seenMs <= this.#limits.lifeMs;
  }

  #page(source: string): Page {
    const known = this.#pages.get(source);
    if (known !== undefined) return known;
    const page: Page = { nodes: new Map(), strangers: new Map() };
    this.#pages.set(source, page);
    return page;
  }
}
