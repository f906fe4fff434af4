import {
  type Catalog,
  type Clock,
  type Duty,
  type DutyKind,
  type FencingToken,
  type Formation,
  InvalidValueError,
  LeasesUnsupportedError,
  type Logger,
  type Membership,
  type Metrics,
  type NodeId,
  replicasOf,
  silentMetrics,
} from "@revoada/fabric";
import type { ChainArchiver } from "../chain/archiver.ts";
import { publishDuties, publishedDuties } from "../gossip-keys.ts";
import { checkDuty } from "./check-duty.ts";
import { DutyRunner, type DutyState } from "./duty-runner.ts";
import { dutyRank, dutyStanding } from "./placement.ts";

export interface DutiesOptions {
  readonly duties: readonly Duty[];
  readonly node: NodeId;
  readonly catalog: Catalog;
  readonly membership: Membership;
  readonly formation: () => Formation;
  /** True if this node holds a replica that is not stalled. */
  readonly holdsReplica: () => boolean;
  /** Singletons act on schedules and expiries, so they wait until `clock` shows the cluster's time. */
  readonly knowsTime: () => boolean;
  /** Chain operations available to duties. */
  readonly chain?: Pick<ChainArchiver, "archive">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics?: Metrics | undefined;
  readonly leaseTtlMs: number;
  /** For duties with `revokeOnEviction`, whose takeover does not wait for the lease. Default: `leaseTtlMs`. */
  readonly revocableLeaseTtlMs?: number;
}

/** One duty, as one node sees it. */
export interface DutyReport {
  readonly duty: string;
  readonly kind: DutyKind;
  /** The duty's state on this node. */
  readonly state: DutyState;
  /** The lease holder of a singleton; otherwise the nodes that gossip the duty. */
  readonly nodes: readonly NodeId[];
  /** The fencing token of a singleton that is held. */
  readonly token?: FencingToken;
  /** The last local failure, while a retry is pending. */
  readonly error?: string;
}

function isCutOff({ formation, membership }: DutiesOptions): boolean {
  const { members } = membership.view();
  const voters = replicasOf(formation(), "voter");
  const silent = voters.filter((id) => ["suspect", "dead"].includes(members.get(id)?.status ?? ""));
  return 2 * silent.length >= voters.length;
}

/** All duties of one node, followed by the committed formation. */
export class Duties {
  readonly #options: DutiesOptions;
  readonly #runners: readonly DutyRunner[];
  #unsubscribe: () => void = () => undefined;

  /** Throws `FABRIC_INVALID_VALUE` for malformed duties and names that are taken, `CATALOG_LEASES_UNSUPPORTED` for singletons without leases. */
  constructor(options: DutiesOptions) {
    this.#options = options;
    const { duties, node, catalog, membership, leaseTtlMs, metrics = silentMetrics } = options;
    const names = new Set<string>();
    for (const duty of duties) {
      checkDuty(duty);
      const { name, kind } = duty;
      if (names.has(name)) throw new InvalidValueError("duty", name, "a name that no other duty has");
      names.add(name);
      if (kind === "singleton" && !catalog.leases.supported) throw new LeasesUnsupportedError();
    }
    const mayRun = ({ kind }: Duty): boolean => options.holdsReplica() && (kind !== "singleton" || options.knowsTime());
    this.#runners = duties.map(
      (duty) =>
        new DutyRunner({
          ...options,
          duty,
          metrics,
          leaseTtlMs: duty.revokeOnEviction === true ? (options.revocableLeaseTtlMs ?? leaseTtlMs) : leaseTtlMs,
          standing: () => (mayRun(duty) ? dutyStanding(options.formation(), node, membership.view()) : "none"),
          rank: () => dutyRank(options.formation(), duty.name, node, membership.view()),
          isSoleVoter: () => replicasOf(options.formation(), "voter").join() === node,
          isCutOff: () => isCutOff(options),
          isEvicted: (holder) => options.formation().nodes.get(holder)?.state === "failed",
          onChange: () => this.#announce(),
        }),
    );
  }

  start(): void {
    this.#unsubscribe = this.#options.catalog.leases.onDutiesChange(() => this.poke());
    for (const runner of this.#runners) runner.start();
  }

  /** The formation changed, or this node's place in the log. */
  poke(): void {
    for (const runner of this.#runners) runner.poke();
  }

  /** Ends all duties and gives their leases back. */
  async stop(): Promise<void> {
    this.#unsubscribe();
    await Promise.all(this.#runners.map((runner) => runner.stop()));
  }

  names(): readonly string[] {
    return this.#runners.map(({ duty }) => duty.name);
  }

  report(): readonly DutyReport[] {
    const held = this.#options.catalog.leases.duties();
    const { members } = this.#options.membership.view();
    return this.#runners.map(({ duty: { name, kind }, state, token, error }) => {
      const holding = held.find(({ duty }) => duty === name);
      const saying = [...members.values()].filter(
        (member) => member.status === "alive" && publishedDuties(member.keys).includes(name),
      );
      const nodes =
        kind === "singleton" ? (holding === undefined ? [] : [holding.holder as NodeId]) : saying.map(({ id }) => id);
      const newest = holding?.token ?? token;
      return {
        duty: name,
        kind,
        state,
        nodes: nodes.toSorted(),
        ...(newest === undefined ? {} : { token: newest }),
        ...(error === undefined ? {} : { error }),
      };
    });
  }

  #announce(): void {
    const { membership } = this.#options;
    const running = this.#runners.filter(({ state }) => state === "running").map(({ duty }) => duty.name);
    publishDuties(membership, running);
  }
}
