import type { LeaseId } from "@revoada/fabric";
import type { VirtualHost } from "@revoada/fabric/internal";
import { type SeededRandom, seededRandom, type VirtualClock, virtualClock } from "@revoada/fabric/memory";
import { sleep } from "@revoada/utils";
import { AddressKeeper } from "../src/addresses/address-keeper.ts";
import type { Claim } from "../src/addresses/core/claim.ts";
import { probeMs } from "../src/addresses/core/tenure.ts";
import type { KeeperPorts } from "../src/addresses/keeper-ports.ts";

const address = "192.0.2.100";
type Stored = { readonly claim: Claim | undefined; readonly revision: number };

export interface SimulatedMachine {
  readonly name: string;
  /** Machines on one side of a cut hear each other. The gateway is on side 0. */
  side: number;
  /** A firewall drops the cluster's port. */
  isBlocked: boolean;
  /** Its switch port leads only to the gateway. */
  isIsolated: boolean;
  wantsToYield: boolean;
  daemon: { readonly clock: VirtualHost; readonly keeper: AddressKeeper } | undefined;
  /** When the kernel removes each address; undefined without power. */
  kernel: Map<string, number> | undefined;
  mutedUntilMs: number;
  noticedUntilMs: number;
}

function hears(one: SimulatedMachine, other: SimulatedMachine): boolean {
  return one === other || (one.side === other.side && !one.isIsolated && !other.isIsolated);
}

/** Three real keepers of one address, over models of the kernel, a switch, and a catalog that needs two of them. */
export class Segment {
  readonly clock: VirtualClock = virtualClock();
  readonly random: SeededRandom;
  readonly machines: readonly SimulatedMachine[] = ["a", "b", "c"].map((name) => ({
    ...{ name, side: 0, isBlocked: false, isIsolated: false, wantsToYield: false },
    ...{ daemon: undefined, kernel: undefined, mutedUntilMs: 0, noticedUntilMs: 0 },
  }));
  witnesses: readonly string[] = ["gateway"];
  /** How often a machine began to answer while another did, on whatever side: a cut may heal at any moment. */
  overlaps = 0;
  takeovers = 0;
  /** The catalog needs only this machine. */
  soleVoter: SimulatedMachine | undefined;
  readonly #plant: (ports: KeeperPorts) => KeeperPorts;
  readonly #leases = new Map<LeaseId, { readonly ttlMs: number; untilMs: number }>();
  #stored: Stored = { claim: undefined, revision: 0 };
  #count = 0;

  constructor(seed: number, plant: (ports: KeeperPorts) => KeeperPorts = (ports) => ports) {
    this.random = seededRandom(seed);
    this.#plant = plant;
    this.heal();
  }

  answering(what: string = address): SimulatedMachine[] {
    const nowMs = this.clock.monotonicMs();
    return this.machines.filter(
      (one) => (one.kernel?.get(what) ?? 0) > nowMs && (what !== address || one.mutedUntilMs <= nowMs),
    );
  }

  crash(machine: SimulatedMachine): void {
    machine.daemon?.clock.stop();
    machine.daemon = undefined;
  }

  kill(machine: SimulatedMachine): void {
    this.crash(machine);
    machine.kernel = undefined;
  }

  heal(machines: readonly SimulatedMachine[] = this.machines): void {
    for (const machine of machines) {
      Object.assign(machine, { side: 0, isBlocked: false, isIsolated: false, wantsToYield: false });
      machine.kernel ??= new Map();
      if (machine.daemon !== undefined) continue;
      const clock = this.clock.host(`${machine.name}${(this.#count += 1)}`);
      const keeper = new AddressKeeper(this.#plant(this.#portsOf(machine, clock)));
      machine.daemon = { clock, keeper };
      clock.schedule(this.random.below(400), () => keeper.poke());
    }
  }

  #peersOf(self: SimulatedMachine): SimulatedMachine[] {
    return this.machines.filter(
      (one) => one === self || (one.daemon && hears(self, one) && !one.isBlocked && !self.isBlocked),
    );
  }

  #linksOf(machine: SimulatedMachine, clock: VirtualHost): KeeperPorts["links"] {
    const arp = async (isAnswered: () => boolean): Promise<boolean> => {
      await sleep(this.random.below(30), { clock });
      const result = isAnswered();
      await sleep(result ? 1 : probeMs, { clock });
      return result;
    };
    const change = (work: () => unknown): boolean => {
      const before = this.answering().length;
      work();
      if (this.answering().length > before) this[before > 0 ? "overlaps" : "takeovers"] += 1;
      return true;
    };
    const isNear = (one: SimulatedMachine): boolean => one.kernel !== undefined && hears(machine, one);
    return {
      put: async (what, _, lifetime) => {
        const seconds = lifetime();
        const lateMs = this.random.pick([0, 250, 1_000]);
        return (
          seconds >= 1 && change(() => machine.kernel?.set(what, this.clock.monotonicMs() + seconds * 1000 + lateMs))
        );
      },
      remove: async (what) => void machine.kernel?.delete(what),
      mute: async (_, seconds) => change(() => (machine.mutedUntilMs = this.clock.monotonicMs() + seconds * 1000)),
      announce: async () => undefined,
      probe: async (what) =>
        (await arp(() => this.answering(what).some((one) => one !== machine && isNear(one)))) ? "mac" : undefined,
      sendNotice: async ({ mac }) => {
        const receiver = this.machines.find(({ name, side }) => name === mac && side === 0);
        if (receiver !== undefined && machine.side === 0) receiver.noticedUntilMs = this.clock.monotonicMs() + 2_000;
      },
      hasNotice: async () => machine.noticedUntilMs > this.clock.monotonicMs(),
      reaches: (name) =>
        arp(() =>
          name === "gateway" ? machine.side === 0 : this.machines.some((one) => one.name === name && isNear(one)),
        ),
    };
  }

  #portsOf(machine: SimulatedMachine, clock: VirtualHost): KeeperPorts {
    const hasQuorum = (): boolean =>
      this.soleVoter === undefined ? this.#peersOf(machine).length > 1 : machine === this.soleVoter;
    const travel = async (): Promise<void> => {
      await sleep(hasQuorum() ? this.random.below(20) : 1_500, { clock });
      if (!hasQuorum()) throw new Error("no quorum");
    };
    const call = async <T>(work: () => T): Promise<T> => {
      const result = await travel().then(work);
      await travel();
      return result;
    };
    const extend = (id: LeaseId, ttlMs: number): LeaseId => {
      this.#leases.set(id, { ttlMs, untilMs: this.clock.monotonicMs() + ttlMs });
      return id;
    };
    const isLive = (id: LeaseId): boolean => (this.#leases.get(id)?.untilMs ?? 0) > this.clock.monotonicMs();
    let known: Stored | undefined;
    return {
      ...{ address, clock, links: this.#linksOf(machine, clock) },
      node: { id: machine.name, name: machine.name, formerIds: [] },
      leases: {
        grant: (ttlMs) => call(() => extend((this.#count += 1) as LeaseId, ttlMs)),
        renew: (id) => call(() => isLive(id) && extend(id, this.#leases.get(id)?.ttlMs ?? 0) === id),
        revoke: (id) => call(() => void this.#leases.delete(id)),
        remainingMs: ({ lease }) =>
          call(() => (isLive(lease) ? (this.#leases.get(lease)?.untilMs ?? 0) - this.clock.monotonicMs() : undefined)),
      },
      write: async (claim, revision) => {
        await call(() => revision === this.#stored.revision && (this.#stored = { claim, revision: revision + 1 }));
        machine.daemon?.keeper.poke();
      },
      situation: () => {
        if (hasQuorum()) known = this.#stored;
        return {
          ...{ claim: undefined, revision: 0, ...known },
          // All nodes race, as they do when their gossip differs.
          ...{ isUsed: known !== undefined, device: "eth0", rank: machine.wantsToYield ? 1 : 0 },
          hasBetter: machine.wantsToYield,
          isHolderSuspect: !this.#peersOf(machine).some(({ name }) => name === known?.claim?.holder),
          isSoleVoter: machine === this.soleVoter,
          ignoresWitnesses: false,
        };
      },
      chooseWitnesses: async () => this.witnesses,
      // The gateway answers only ARP.
      isRoutedBy: async () => true,
      noticeMac: (witnesses) => (witnesses.length === 1 ? machine.name : undefined),
      isAway: (id) => !this.#peersOf(machine).some(({ name }) => name === id),
      hook: async () => undefined,
      report: () => undefined,
    };
  }
}
