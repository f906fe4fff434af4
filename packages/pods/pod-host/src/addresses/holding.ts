import { ignore } from "@revoada/utils";
import { type Claim, noticeRouteOf } from "./core/claim.ts";
import { aloneMs, beaconOf, goneMs, lifetimeSeconds, witnessesNeeded } from "./core/tenure.ts";
import { type KeeperPorts, reachesWitnesses, routedDevice } from "./keeper-ports.ts";

/** The pauses between announcements. The first ones may be lost, and switches forget. */
const announcePausesMs = [300, 1_000, 2_000];
const announceMs = 10_000;
/** How long a muted address still serves clients that have not heard of the successor. */
const lingerSeconds = 6;

/** One stay of an address on a link of this node. */
export class Holding {
  readonly device: string;
  readonly #ports: KeeperPorts;
  #expiresMs = -Infinity;
  #announcements = 0;
  #announceAtMs = -Infinity;
  #unmuted: Promise<unknown> | undefined;
  #acquired: Promise<void> | undefined;
  #isAlone = false;
  #isEnded = false;

  constructor(ports: KeeperPorts, device: string) {
    this.#ports = ports;
    this.device = device;
  }

  get isOnLink(): boolean {
    return !this.#isEnded && this.#ports.clock.monotonicMs() < this.#expiresMs;
  }

  /** Call when a lease of `validMs` was renewed on a request from `askedMs`. Resolves once clients can reach the address. */
  async renewByLease(askedMs: number, validMs: number = goneMs): Promise<void> {
    const isPut = await this.#put(askedMs, validMs, () => !this.#isEnded);
    if (isPut || (this.#isAlone && this.isOnLink)) await this.#publish();
  }

  /** The only voter needs no proof, and takes a lifetime that outlasts a stall. */
  async renewAlone(): Promise<void> {
    this.#isAlone = true;
    await this.#put(this.#ports.clock.monotonicMs(), aloneMs, () => this.#isAlone && this.isOnLink);
  }

  /** Returns to the short lifetime on which successors rely. */
  async endAlone(): Promise<void> {
    if (!this.#isAlone) return;
    this.#isAlone = false;
    if (!this.isOnLink) return;
    const { address, links, clock } = this.#ports;
    await links.put(address, this.device, () => {
      const nowMs = clock.monotonicMs();
      const seconds = this.#isEnded ? 0 : lifetimeSeconds(nowMs, nowMs);
      this.#expiresMs = nowMs + seconds * 1000;
      return seconds;
    });
  }

  /** Needs most of each set of witnesses. Never puts back an address that has expired: a successor may have counted that silence. */
  async renewByWitnesses(sets: readonly (readonly string[])[]): Promise<boolean> {
    const ports = this.#ports;
    const device = this.device;
    const askedMs = ports.clock.monotonicMs();
    // The network delivers a routed address to one node, whatever the others believe.
    if (device === routedDevice)
      return this.#put(askedMs, goneMs, () => !this.#isEnded && this.#acquired !== undefined);
    if (!this.isOnLink) return false;
    const proofs = sets.map((set) => reachesWitnesses(ports, set, witnessesNeeded("holder", set.length), device));
    // A host may answer ARP on both sides of a cut, but delivers packets for the address to one.
    proofs.push(ports.isRoutedBy(sets.flat()));
    if ((await Promise.all(proofs)).includes(false)) return false;
    if (!(await this.#put(askedMs, goneMs, () => this.isOnLink))) return false;
    await this.#publish();
    return true;
  }

  /** True if a successor asks for the address, or has it already because this machine was paused. */
  async hasRival(claim: Claim): Promise<boolean> {
    const { address, links } = this.#ports;
    if (this.device === routedDevice || !this.isOnLink) return false;
    const route = noticeRouteOf(claim);
    if (route !== undefined && (await links.hasNotice(route).catch(ignore("the probes remain", false)))) return true;
    const probes = [address, beaconOf(address)].map((one) =>
      links.probe(one, this.device).catch(ignore("a failed probe is no answer")),
    );
    return (await Promise.race(probes)) !== undefined;
  }

  /** Resolves once this node no longer answers ARP for the address. With `lingers`, it goes on serving the packets that still arrive. */
  async end(lingers: boolean): Promise<void> {
    const { address, links } = this.#ports;
    const wasOnLink = this.isOnLink;
    this.#isEnded = true;
    if (lingers) await this.#unmuted;
    if (lingers && wasOnLink && (await links.mute(address, 3 * lingerSeconds)))
      await links.put(address, this.device, () => lingerSeconds);
    else await links.remove(address);
    if (this.#acquired === undefined) return;
    await this.#acquired.catch(ignore("the step that started it handles the error"));
    await this.#ports.hook("release", this.device);
  }

  #put(askedMs: number, validMs: number, isAllowed: () => boolean): Promise<boolean> {
    const { address, links, clock } = this.#ports;
    return links.put(address, this.device, () => {
      const nowMs = clock.monotonicMs();
      const seconds = lifetimeSeconds(askedMs, nowMs, validMs);
      // A late answer must not shorten the lifetime.
      if (!isAllowed() || seconds < 1 || nowMs + seconds * 1000 < this.#expiresMs) return 0;
      this.#expiresMs = nowMs + seconds * 1000;
      return seconds;
    });
  }

  async #publish(): Promise<void> {
    if (this.#isEnded) return;
    const { address, links } = this.#ports;
    const announced = this.#announce();
    this.#unmuted ??= links.mute(address, 0);
    this.#acquired ??= Promise.all([this.#unmuted, announced]).then(() => this.#ports.hook("acquire", this.device));
    await this.#acquired;
  }

  /** A failure is left to the next announcement. */
  async #announce(): Promise<void> {
    const { address, links, clock } = this.#ports;
    if (this.device === routedDevice || clock.monotonicMs() < this.#announceAtMs) return;
    this.#announceAtMs = clock.monotonicMs() + (announcePausesMs[this.#announcements++] ?? announceMs);
    await links.announce(address, this.device).catch(ignore("the announcement is repeated"));
  }
}
