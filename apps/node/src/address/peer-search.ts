/**
 * Decides when a node that follows its address looks for members by mDNS.
 *
 * A node that moves alone dials the others where they were. Only two that have both moved need mDNS, and each then misses the other. libp2p stalls
 * the node while it loads, and its memory is never given back, so it stays off until then.
 */
import { formerAddressKey } from "@revoada/builtin-services/internal/client";
import { type NodeService, replicasOf, type ServiceHost } from "@revoada/fabric";
import { TaskFailures } from "@revoada/utils";

/** How long members are missing before the search begins. With a quorum, that outlasts a failover and a machine's reboot. */
const patienceMs = { afterMove: 1_000, withoutQuorum: 30_000, withQuorum: 300_000 } as const;
const retryMs = 10_000;

type Need = keyof typeof patienceMs;
type Needs = Pick<ServiceHost, "clock" | "logger" | "signal" | "service"> & {
  readonly nodes: Pick<ServiceHost["nodes"], "list" | "formation" | "onChange">;
};

export interface PeerSearchOptions {
  /** True if the node had another address at its last start. */
  readonly hasMoved: boolean;
  /** Turns mDNS on or off, in the order of the calls. Rejects if it cannot start. */
  readonly search: (isOn: boolean) => Promise<void>;
}

/** Undefined while no member is missing. */
function needOf({ nodes }: Needs, hasMoved: boolean): Need | undefined {
  const missing = new Set(nodes.list().flatMap(({ id, isAlive }) => (isAlive ? [] : id)));
  if (missing.size === 0) return undefined;
  if (hasMoved) return "afterMove";
  const voters = replicasOf(nodes.formation(), "voter");
  return 2 * voters.filter((id) => !missing.has(id)).length > voters.length ? "withQuorum" : "withoutQuorum";
}

class PeerSearch {
  readonly #host: Needs;
  readonly #search: PeerSearchOptions["search"];
  readonly #failures: TaskFailures;
  /** Until the node has seen all members from its new address. */
  #hasMoved: boolean;
  #need: Need | undefined;
  #isOn = false;
  #cancel = (): void => undefined;

  constructor(host: Needs, options: PeerSearchOptions) {
    this.#host = host;
    this.#search = options.search;
    // It may have been restarted before it found anybody.
    this.#hasMoved = options.hasMoved || host.service(formerAddressKey)?.() !== undefined;
    this.#failures = new TaskFailures("cannot look for missing members by mDNS", host);
  }

  review(): void {
    const need = needOf(this.#host, this.#hasMoved);
    if (need === undefined) this.#hasMoved = false;
    if (need === this.#need) return;
    this.#need = need;
    this.#cancel();
    if (need === undefined) void this.#turn(false);
    else if (!this.#isOn) this.#turnOnIn(patienceMs[need]);
  }

  stop(): void {
    this.#cancel();
  }

  #turnOnIn(delayMs: number): void {
    this.#cancel();
    this.#cancel = this.#host.clock.schedule(delayMs, () => void this.#turn(true));
  }

  async #turn(isOn: boolean): Promise<void> {
    const { logger, signal } = this.#host;
    if (!isOn) this.#failures.clear();
    if (isOn === this.#isOn || signal.aborted) return;
    this.#isOn = isOn;
    logger.info(isOn ? "members are missing; looking for them by mDNS" : "all members are back; mDNS is off");
    try {
      await this.#search(isOn);
      this.#failures.clear();
    } catch (error) {
      this.#isOn = false;
      if (this.#need === undefined || signal.aborted) return;
      this.#failures.record(error);
      this.#turnOnIn(retryMs);
    }
  }
}

/** Has mDNS run while members are missing. */
export function peerSearch(options: PeerSearchOptions): NodeService<Needs> {
  return {
    name: "peer-search",
    create: () => ({
      start(host) {
        const search = new PeerSearch(host, options);
        const unsubscribe = host.nodes.onChange(() => search.review());
        search.review();
        return {
          async [Symbol.asyncDispose]() {
            unsubscribe();
            search.stop();
          },
        };
      },
    }),
  };
}
