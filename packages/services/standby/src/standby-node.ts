import type { ServiceProblem } from "@revoada/fabric";
import { whenAborted } from "@revoada/utils";
import type { ControllerContext } from "./controller/context.ts";
import { Controller } from "./controller/controller.ts";
import { unrecordedDamage } from "./core/damage.ts";
import { unusedPoolProblem } from "./core/problems.ts";
import { holdersOf } from "./core/record.ts";
import type { StandbyHost } from "./host.ts";
import type { NodeContext, Seeds } from "./node/context.ts";
import { Holders } from "./node/holders.ts";
import { Pacer } from "./node/pacer.ts";
import type { Pools, PoolUser } from "./node/pool.ts";
import { Peers } from "./peers.ts";
import { controlProtocol } from "./protocol.ts";

export interface StandbyNodeOptions {
  readonly pools: Pools;
  readonly seeds: Seeds;
  /** In each direction, for all volumes together. */
  readonly bytesPerSecond: number;
  readonly sessionTtlMs: () => number;
  readonly inspect?: NodeContext["inspect"];
  readonly handOver?: ControllerContext["handOver"];
  readonly serveClaim?: ControllerContext["serveClaim"];
}

/** A node's holders, and the controller while it leads. They run until the host's signal aborts. */
export class StandbyNode {
  readonly holders: Holders;
  readonly peers: Peers;
  readonly #host: StandbyHost;
  readonly #options: StandbyNodeOptions;
  #leading: { readonly controller: Controller; readonly end: AbortController } | undefined;

  static async start(host: StandbyHost, options: StandbyNodeOptions): Promise<StandbyNode> {
    return new StandbyNode(host, options, await options.pools.ids(), await options.pools.users());
  }

  private constructor(
    host: StandbyHost,
    options: StandbyNodeOptions,
    ids: readonly string[],
    users: readonly PoolUser[],
  ) {
    const { pools, inspect, seeds, bytesPerSecond } = options;
    const sending = new Pacer(host.clock, bytesPerSecond);
    const receiving = new Pacer(host.clock, bytesPerSecond);
    const tellController = (id: string): void => this.#tellController(id);
    this.#host = host;
    this.#options = options;
    this.holders = new Holders({ ...host, pools, inspect, seeds, sending, receiving, tellController }, ids, users);
    this.peers = new Peers(host, (request) => this.holders.answer(request));
    const unsubscribe = host.nodes.onChange(() => this.#followLeader());
    this.#followLeader();
    whenAborted(host.signal, () => {
      unsubscribe();
      this.#leading?.end.abort();
    });
  }

  /** Takes a message of `controlProtocol`: the id of a volume. */
  hear(payload: Uint8Array): void {
    this.#leading?.controller.look(Buffer.from(payload).toString());
  }

  /** Those of all volumes, and this node's pools that no record accounts for. */
  problems(): readonly ServiceProblem[] {
    const { name } = this.#host.node;
    const records = this.holders.records();
    if (records === undefined) return [];
    const strays = [...this.holders.all].filter(
      ([, holder]) =>
        holder.report().hasPool && (holder.record === undefined || !holdersOf(holder.record).includes(name)),
    );
    const ofPools = strays
      .filter(([, { record }]) => record?.isSearching !== true)
      .map(([id]) => unusedPoolProblem(id, `a pool on node ${name}`));
    const ofDamage = this.holders.all
      .values()
      .flatMap((holder) => (holder.record === undefined ? [] : unrecordedDamage(holder.record, name, holder.report())));
    return [...records.flatMap(({ problems }) => problems), ...ofPools, ...ofDamage].map((one) => ({
      subject: "standby",
      ...one,
    }));
  }

  #tellController(id: string): void {
    const leader = this.#host.nodes.leader();
    if (this.#leading !== undefined) this.#leading.controller.look(id);
    else if (leader !== undefined) this.#host.transport.send(leader, controlProtocol, Buffer.from(id));
  }

  #followLeader(): void {
    const host = this.#host;
    if (host.nodes.leader() !== host.node.id) {
      this.#leading?.end.abort();
      this.#leading = undefined;
    } else if (this.#leading === undefined) {
      const end = new AbortController();
      const controller = new Controller({ ...host, signal: end.signal }, this.peers, this.#options);
      this.#leading = { controller, end };
    }
  }
}
