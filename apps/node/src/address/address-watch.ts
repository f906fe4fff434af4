/** Notices that the machine of a running node has lost its address, or has another. */
import type { NodeService, ServiceHost, ServiceProblem } from "@revoada/fabric";
import { alignedDelayMs } from "@revoada/fabric/util";
import { type HostAddress, hostAddresses } from "../setup/host-address.ts";
import {
  addressOnLink,
  type AddressProblem,
  fixedAddressGone,
  fixedAddressOf,
  linkRenamed,
  noAddressOn,
  sentenceOf,
} from "./own-address.ts";

/**
 * Node has no netlink socket, and `ip monitor` would be one more process. Gossip tells of a lost address instead: the peers fall silent. The slow look is
 * for a node without peers, and falls on a wake-up that it has anyway.
 */
const lookMs = { atRest: 5_000, whilePeersAreSilent: 1_000, withoutAddress: 100 } as const;
/** A node that has moved this recently moves again only to an address that lasts. */
const recentMs = 60_000;
const settleMs = 5_000;

type Needs = Pick<ServiceHost, "clock" | "logger" | "signal"> & {
  readonly nodes: Pick<ServiceHost["nodes"], "membership" | "onChange">;
  readonly transport: Pick<ServiceHost["transport"], "listening" | "statistics" | "disconnect" | "redial">;
};

export interface AddressWatchOptions {
  /** The link to follow. Undefined if the node's address is fixed. */
  readonly link: string | undefined;
  /** True if the node had another address at its last start. */
  readonly hasMoved: boolean;
  /** Called once, when the node should start again at another address. */
  readonly onMove: () => void;
  readonly addresses?: () => readonly HostAddress[];
}

class AddressWatch {
  problem: ServiceProblem | undefined;
  readonly #host: Needs;
  readonly #options: AddressWatchOptions;
  readonly #listen: string;
  readonly #address: string;
  readonly #startedMs: number;
  /** The pod network depends on the link and the prefix too. Undefined until the link has had a carrier. */
  #own: HostAddress | undefined;
  #candidate: { readonly cidr: string; readonly sinceMs: number } | undefined;
  #lookedMs = -Infinity;
  #cancel = (): void => undefined;
  #isOver = false;

  constructor(host: Needs, options: AddressWatchOptions, listen: string, address: string) {
    this.#host = host;
    this.#options = options;
    this.#listen = listen;
    this.#address = address;
    this.#startedMs = host.clock.monotonicMs();
    this.#look();
  }

  /** A large cluster has many changes, and listing the addresses takes longer with each pod. */
  lookSoon(): void {
    if (this.#isOver || !this.#hasSilentPeer()) return;
    const { clock } = this.#host;
    this.#lookIn(Math.max(0, this.#lookedMs + lookMs.withoutAddress - clock.monotonicMs()));
  }

  stop(): void {
    this.#isOver = true;
    this.#cancel();
  }

  #hasSilentPeer(): boolean {
    const { members } = this.#host.nodes.membership();
    return members.values().some(({ status }) => status === "suspect" || status === "dead");
  }

  #lookIn(delayMs: number): void {
    this.#cancel();
    this.#cancel = this.#host.clock.schedule(delayMs, () => this.#look());
  }

  #look(): void {
    const { clock, signal } = this.#host;
    if (signal.aborted) return;
    const { link, addresses: list = hostAddresses } = this.#options;
    this.#lookedMs = clock.monotonicMs();
    const addresses = list();
    const found =
      link === undefined
        ? addresses.find(({ address }) => address === this.#address)
        : addressOnLink(link, this.#address, addresses);
    if (found?.address === this.#address) this.#own ??= found;
    const isElsewhere = found !== undefined && (found.cidr !== this.#own?.cidr || found.link !== this.#own.link);
    if (link === undefined || !isElsewhere) this.#candidate = undefined;
    else if (this.#hasSettled(found)) return this.#move(found);
    this.#report(found, addresses);
    if (link !== undefined && (found === undefined || isElsewhere)) this.#lookIn(lookMs.withoutAddress);
    else if (found === undefined || this.#hasSilentPeer())
      this.#lookIn(alignedDelayMs(lookMs.whilePeersAreSilent, clock));
    else if (link !== undefined) this.#lookIn(alignedDelayMs(lookMs.atRest, clock));
  }

  #hasSettled({ cidr }: HostAddress): boolean {
    const nowMs = this.#host.clock.monotonicMs();
    if (this.#candidate?.cidr !== cidr) this.#candidate = { cidr, sinceMs: nowMs };
    const isFlapping = this.#options.hasMoved && nowMs - this.#startedMs < recentMs;
    return !isFlapping || nowMs - this.#candidate.sinceMs >= settleMs;
  }

  #report(found: HostAddress | undefined, addresses: readonly HostAddress[]): void {
    const { link } = this.#options;
    let problem: AddressProblem | undefined;
    if (found === undefined)
      problem = link === undefined ? fixedAddressGone(this.#listen, addresses) : noAddressOn(link, addresses);
    else if (link !== undefined && found.link !== link) problem = linkRenamed(link, found);
    const message = problem && sentenceOf(problem);
    if (message === this.problem?.message) return;
    if (message === undefined) this.#host.logger.info("the node has its address again");
    else this.#host.logger.warn("the node's address is in question", { reason: message });
    this.problem = message === undefined ? undefined : { subject: "node-address", message, failsHealth: found === undefined };
  }

  /**
   * Connections from the old address would take seconds to time out. New ones leave from the new address, so the node can announce its restart, and
   * the cluster leaves its pods in place.
   */
  #move(to: HostAddress): void {
    const { transport, logger } = this.#host;
    this.stop();
    logger.info("the address has changed; starting again", { from: this.#own?.cidr, to: to.cidr, link: to.link });
    for (const { peer, connected } of transport.statistics()) {
      for (const channel of connected) transport.disconnect?.(peer, channel);
      transport.redial(peer);
    }
    this.#options.onMove();
  }
}

/** Reports a lost address. A node that follows a link is also told when it has another. */
export function addressWatch(options: AddressWatchOptions): NodeService<Needs> {
  return {
    name: "own-address",
    create() {
      let watch: AddressWatch | undefined;
      return {
        start(host) {
          const [listen] = host.transport.listening();
          const address = fixedAddressOf(listen);
          if (listen === undefined || address === undefined) return undefined;
          const started = new AddressWatch(host, options, listen, address);
          watch = started;
          const unsubscribe = host.nodes.onChange(() => started.lookSoon());
          return {
            async [Symbol.asyncDispose]() {
              unsubscribe();
              started.stop();
            },
          };
        },
        problems: () => (watch?.problem === undefined ? [] : [watch.problem]),
      };
    },
  };
}
