import type { Clock, ContentHash, ContentRouter, Membership, NodeId } from "@revoada/fabric";

/** The options of {@link gossipRouter}. */
export interface GossipRouterOptions {
  readonly membership: Pick<Membership, "view" | "set">;
  /** The shortest time between two updates of this node's hints. */
  readonly cadenceMs: number;
  readonly clock: Clock;
}

const hintKey = "content.hot";
const maxHints = 24;
const prefixLength = 8;
const maxProviders = 8;

/** Advertises a node's latest blobs by gossip, as hash prefixes. It finds blobs that are in demand without a lookup, and no others. */
export function gossipRouter({ membership, cadenceMs, clock }: GossipRouterOptions): ContentRouter & Disposable {
  let hints: readonly string[] = [];
  let cancel: (() => void) | undefined;
  const update = (hash: ContentHash, isProvided: boolean): void => {
    const prefix = hash.slice(0, prefixLength);
    if (hints.includes(prefix) === isProvided) return;
    hints = isProvided ? [...hints, prefix].slice(-maxHints) : hints.filter((hint) => hint !== prefix);
    cancel ??= clock.schedule(cadenceMs, () => {
      cancel = undefined;
      membership.set(hintKey, hints.join(" "));
    });
  };
  return {
    provide: (hash) => update(hash, true),
    withdraw: (hash) => update(hash, false),
    async *findProviders(hash) {
      const { self, members } = membership.view();
      const prefix = hash.slice(0, prefixLength);
      const providers: NodeId[] = [];
      for (const { id, status, keys } of members.values())
        if (id !== self && status === "alive" && keys.get(hintKey)?.includes(prefix) === true) providers.push(id);
      // Each node begins after its own id, which spreads the load over the providers.
      providers.sort();
      yield* [...providers.filter((id) => id > self), ...providers.filter((id) => id < self)].slice(0, maxProviders);
    },
    [Symbol.dispose]: () => cancel?.(),
  };
}
