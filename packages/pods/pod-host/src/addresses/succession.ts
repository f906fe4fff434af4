import { ignore } from "@revoada/utils";
import { type Claim, noticeRouteOf } from "./core/claim.ts";
import { beaconOf, goneMs, Silence, witnessesNeeded } from "./core/tenure.ts";
import { type KeeperPorts, reachesWitnesses, routedDevice, sendNotice, type Situation } from "./keeper-ports.ts";

/** The head start of each successor over the next. */
const rankMs = 1_000;
/** The pause between probes while another host has the address. */
const conflictMs = 2_000;
const beaconSeconds = 2;

/** Finds out when this node may replace one revision of a claim. */
export class Succession {
  readonly revision: number;
  readonly #ports: KeeperPorts;
  readonly #onNews: () => void;
  readonly #silence = new Silence();
  #hasLeaseEnded: boolean;
  #leasedUntilMs = -Infinity;
  #freeSinceMs: number | undefined;
  #pausedUntilMs = -Infinity;

  constructor(ports: KeeperPorts, { claim, revision }: Situation, onNews: () => void) {
    this.#ports = ports;
    this.#onNews = onNews;
    this.revision = revision;
    this.#hasLeaseEnded = claim === undefined || claim.released;
  }

  /** Call once per tick. Probes begin while the lease runs out, so that the two waits overlap. */
  async look(situation: Situation, device: string): Promise<void> {
    const { claim, isHolderSuspect } = situation;
    // A lease ends early only if its holder revokes it, which then changes the claim, or fails.
    const mayHaveEnded = isHolderSuspect || this.#ports.clock.monotonicMs() >= this.#leasedUntilMs;
    if (claim !== undefined && !this.#hasLeaseEnded && mayHaveEnded)
      this.#askForLease(claim).catch(ignore("the next round tries again"));
    if (device === routedDevice || claim?.released === true) return;
    if (this.#hasLeaseEnded || isHolderSuspect) await this.#probe(situation, device);
  }

  mayTake({ claim, device, rank = Infinity }: Situation): boolean {
    const nowMs = this.#ports.clock.monotonicMs();
    const isSilent = device === routedDevice || claim?.released === true || this.#silence.isLongEnough(nowMs);
    this.#freeSinceMs = this.#hasLeaseEnded && isSilent ? (this.#freeSinceMs ?? nowMs) : undefined;
    return this.#freeSinceMs !== undefined && nowMs - this.#freeSinceMs >= rank * rankMs;
  }

  async #askForLease(claim: Claim): Promise<void> {
    const askedMs = this.#ports.clock.monotonicMs();
    const remainingMs = await this.#ports.leases.remainingMs(claim);
    this.#leasedUntilMs = askedMs + Math.min(remainingMs ?? 0, goneMs);
    if (remainingMs !== undefined) return;
    this.#hasLeaseEnded = true;
    this.#onNews();
  }

  #hasQuorum(claim: Claim): Promise<boolean> {
    return this.#ports.leases.remainingMs(claim).then(() => true, ignore("the failure is the answer", false));
  }

  async #probe({ claim, ignoresWitnesses }: Situation, device: string): Promise<void> {
    const ports = this.#ports;
    const { address, node, clock, links } = ports;
    const startedMs = clock.monotonicMs();
    if (startedMs < this.#pausedUntilMs) return;
    const witnesses = claim === undefined || claim.nodeId === node.id || ignoresWitnesses ? [] : claim.witnesses;
    const probing = links.probe(address, device);
    const witnessing = reachesWitnesses(ports, witnesses, witnessesNeeded("successor", witnesses.length), device);
    const needsNotice = claim !== undefined && claim.nodeId !== node.id && noticeRouteOf(claim) !== undefined;
    const quorum = needsNotice ? this.#hasQuorum(claim) : undefined;
    const answer = await probing;
    const endedMs = clock.monotonicMs();
    if (answer !== undefined) this.#silence.break(endedMs);
    const isWitnessed = await witnessing;
    // A holder that needs a notice may be there unheard, so its silence counts only while it is told to let go.
    if (answer === undefined && isWitnessed && (quorum === undefined || (await quorum))) {
      this.#silence.add(startedMs, endedMs);
      if (needsNotice) void sendNotice(ports, claim, device);
    }
    if (!this.#hasLeaseEnded || ports.situation().revision !== this.revision) return;
    ports.report(answer === undefined ? (isWitnessed ? "idle" : "unwitnessed") : "conflict", answer);
    if (answer === undefined) this.#onNews();
    else if (claim === undefined) this.#pausedUntilMs = endedMs + conflictMs;
    // Asked again, because only a node that has a quorum now could replace the holder.
    else if ((await ports.leases.remainingMs(claim).catch(ignore("there is no quorum", 0))) === undefined)
      await links.put(beaconOf(address), device, () => beaconSeconds);
  }
}
