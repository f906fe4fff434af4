/** Notices that the machine of a running node has lost its address, or has another. */
import type { NodeService, ServiceHost, ServiceProblem } from "@revoada/fabric";
import { alignedDelayMs, TaskFailures } from "@revoada/utils";
import { type HostAddress, hostAddresses } from "../setup/host-address.ts";
import {
  addressOnLink,
  type AddressProblem,
  canBind,
  fixedAddressGone,
  fixedAddressOf,
  linkRenamed,
  noAddressOn,
  sentenceOf,
} from "./own-address.ts";

/**
 * Node has no netlink socket, and `ip monitor` would be one more process. Gossip tells of a lost address instead: the peers fall silent. The check at
 * rest is for a node without peers, and falls on a wake-up that it has anyway.
 */
const checkMs = { atRest: 5_000, whilePeersAreSilent: 1_000, soonest: 200 } as const;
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
  readonly isOwn?: (address: string) => Promise<boolean>;
}

class AddressWatch {
  problem: ServiceProblem | undefined;
  readonly #host: Needs;
  readonly #options: Required<AddressWatchOptions>;
  readonly #listen: string;
  readonly #address: string;
  readonly #startedMs: number;
  readonly #failures: TaskFailures;
  /** The pod network depends on the link and the prefix too. Undefined until the link has had a carrier. */
  #own: HostAddress | undefined;
  #candidate: { readonly cidr: string; readonly sinceMs: number } | undefined;
  #checkedMs = -Infinity;
  #cancel = (): void => undefined;
  #isOver = false;

  constructor(host: Needs, options: AddressWatchOptions, listen: string, address: string) {
    this.#host = host;
    this.#options = { addresses: hostAddresses, isOwn: canBind, ...options };
    this.#listen = listen;
    this.#address = address;
    this.#startedMs = host.clock.monotonicMs();
    this.#failures = new TaskFailures("failed to read the machine's addresses", host);
    this.#checkIn(0);
  }

  /** A large cluster has many changes, and listing the addresses takes longer with each pod. */
  onMembersChange(): void {
    if (this.#hasSilentPeer()) this.#checkIn(this.#checkedMs + checkMs.soonest - this.#host.clock.monotonicMs());
  }

  stop(): void {
    this.#isOver = true;
    this.#cancel();
  }

  #hasSilentPeer(): boolean {
    const { members } = this.#host.nodes.membership();
    return members.values().some(({ status }) => status === "suspect" || status === "dead");
  }

  #checkIn(delayMs: number): void {
    this.#cancel();
    if (!this.#isOver) this.#cancel = this.#host.clock.schedule(Math.max(0, delayMs), () => void this.#check());
  }

  async #check(): Promise<void> {
    const { clock } = this.#host;
    const { link } = this.#options;
    this.#checkedMs = clock.monotonicMs();
    try {
      const periodMs = link === undefined ? await this.#checkFixed() : this.#checkLink(link);
      this.#failures.clear();
      if (periodMs !== undefined) this.#checkIn(alignedDelayMs(periodMs, clock));
    } catch (error) {
      this.#failures.record(error);
      this.#checkIn(checkMs.atRest);
    }
  }

  /** Resolves with the time until the next check, if one is needed. */
  async #checkFixed(): Promise<number | undefined> {
    const { isOwn, addresses } = this.#options;
    const isGone = !(await isOwn(this.#address));
    if (this.#isOver) return undefined;
    this.#report(isGone ? fixedAddressGone(this.#listen, addresses()) : undefined, true);
    return isGone || this.#hasSilentPeer() ? checkMs.atRest : undefined;
  }

  /** Returns the time until the next check. */
  #checkLink(link: string): number {
    const addresses = this.#options.addresses();
    const found = addressOnLink(link, this.#address, addresses);
    if (found?.address === this.#address) this.#own ??= found;
    if (found !== undefined && (found.cidr !== this.#own?.cidr || found.link !== this.#own.link)) {
      if (this.#hasSettled(found)) this.#move(found);
      return checkMs.soonest;
    }
    this.#candidate = undefined;
    if (found === undefined) {
      this.#report(noAddressOn(link, addresses), true);
      return checkMs.soonest;
    }
    this.#report(found.link === link ? undefined : linkRenamed(link, found), false);
    return this.#hasSilentPeer() ? checkMs.whilePeersAreSilent : checkMs.atRest;
  }

  #hasSettled({ cidr }: HostAddress): boolean {
    const nowMs = this.#host.clock.monotonicMs();
    if (this.#candidate?.cidr !== cidr) this.#candidate = { cidr, sinceMs: nowMs };
    const mayFlap = this.#options.hasMoved && nowMs - this.#startedMs < recentMs;
    return !mayFlap || nowMs - this.#candidate.sinceMs >= settleMs;
  }

  #report(problem: AddressProblem | undefined, failsHealth: boolean): void {
    const message = problem && sentenceOf(problem);
    if (message === this.problem?.message) return;
    if (message === undefined) this.#host.logger.info("the node has its address again");
    else this.#host.logger.warn("the node's address has a problem", { reason: message });
    this.problem = message === undefined ? undefined : { subject: "node-address", message, failsHealth };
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
    name: "node-address",
    create() {
      let watch: AddressWatch | undefined;
      return {
        start(host) {
          const [listen] = host.transport.listening();
          const address = fixedAddressOf(listen);
          if (listen === undefined || address === undefined) return undefined;
          const started = new AddressWatch(host, options, listen, address);
          watch = started;
          const unsubscribe = host.nodes.onChange(() => started.onMembersChange());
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
