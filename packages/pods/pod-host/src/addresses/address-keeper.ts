import type { LeaseId } from "@revoada/fabric";
import { alignedDelayMs, ignore, waitAtMost } from "@revoada/utils";
import type { Claim } from "./core/claim.ts";
import { goneMs, restartMs, tickMs } from "./core/tenure.ts";
import { Holding } from "./holding.ts";
import { type KeeperPorts, sendNotice, type Situation } from "./keeper-ports.ts";
import { Succession } from "./succession.ts";

/** The witnesses are asked if the lease has not been renewed within this time. */
const slowRenewalMs = 200;
/** A node that was given the address and did not take it may only have been busy. The pause before the next attempt doubles. */
const handoverRetry = { firstMs: 5_000, maxMs: 30_000 };
/** The pause between the notices to a former holder that stays away, in case it has missed all before. */
const remindMs = 5_000;

/** Takes, holds and hands over one address on one node. `core/tenure.ts` has the rules. */
export class AddressKeeper {
  readonly #ports: KeeperPorts;
  #holding: Holding | undefined;
  #succession: Succession | undefined;
  /** Settles when the last holding has ended; rejects if the address may still answer. */
  #ending: Promise<void> = Promise.resolve();
  /** The one change of the claim that is under way. */
  #writing: Promise<void> | undefined;
  /** The lease that this process was granted last. Any other may be a long one, from before a restart. */
  #granted: LeaseId | undefined;
  #ended: LeaseId | undefined;
  #abandoned: LeaseId | undefined;
  /** Witnesses that may have been committed without this node knowing. */
  #proposed: { readonly revision: number; readonly witnesses: readonly string[] } | undefined;
  #renewedMs = -Infinity;
  /** Present until another node has taken the address. */
  #handover: { readonly atMs: number; readonly pauseMs: number } | undefined;
  /** The last claim of another node, until that node is back. */
  #predecessor: Claim | undefined;
  #remindAtMs = -Infinity;
  #cancelTimer: (() => void) | undefined;
  #wasSuspect = false;
  #isStopped = false;

  constructor(ports: KeeperPorts) {
    this.#ports = ports;
  }

  /** True while the claim names this node, or something of it is left to undo. */
  get isInvolved(): boolean {
    return this.#holding !== undefined || this.#writing !== undefined || this.#isOwn(this.#ports.situation().claim);
  }

  /** Starts the keeper, or tells it that the situation may have changed. */
  poke(): void {
    const situation = this.#ports.situation();
    const { isHolderSuspect } = situation;
    if (this.#cancelTimer === undefined || (isHolderSuspect && !this.#wasSuspect)) this.#tick();
    else this.#step(false, situation);
    this.#wasSuspect = isHolderSuspect;
  }

  /** Stops, and leaves the address on its link for the time of a restart. False if that needs a quorum that is not there. */
  async park(): Promise<boolean> {
    this.#halt();
    await this.#writing;
    const { claim, revision } = this.#ports.situation();
    const holding = this.#holding;
    const askedMs = this.#ports.clock.monotonicMs();
    if (!this.#isOwn(claim) || holding?.isOnLink !== true) return false;
    await this.#claim(claim.witnesses, revision, restartMs);
    if (this.#ports.situation().claim?.lease !== this.#granted) return false;
    await holding.endAlone();
    await holding.renewByLease(askedMs, restartMs);
    return true;
  }

  /** Stops, and removes the address. */
  async stop(): Promise<void> {
    this.#halt();
    this.#drop(false);
    await this.#ending.catch(ignore("the step that started it handles the error"));
    await this.#ports.links.remove(this.#ports.address);
  }

  #halt(): void {
    this.#isStopped = true;
    this.#cancelTimer?.();
  }

  #isOwn(claim: Claim | undefined): claim is Claim & { readonly released: false } {
    const { id, formerIds } = this.#ports.node;
    return claim?.released === false && [id, ...formerIds].includes(claim.nodeId);
  }

  #tick(): void {
    if (this.#isStopped) return;
    this.#cancelTimer?.();
    const { clock } = this.#ports;
    // The keepers of a node fall into step, so that their renewals share one write and one round of the leader.
    this.#cancelTimer = clock.schedule(alignedDelayMs(tickMs, clock), () => this.#tick());
    this.#step(true);
  }

  #step(isTick: boolean, situation: Situation = this.#ports.situation()): void {
    if (this.#isStopped) return;
    const { claim, device, isUsed, hasBetter } = situation;
    // An old claim of this node may come from a backup, so it counts only with its lease or the address.
    const isLapsed = claim?.lease === this.#ended && claim?.lease !== this.#abandoned && !this.#holding?.isOnLink;
    if (!this.#isOwn(claim) || (isLapsed && isUsed)) return this.#contend(situation, isTick);
    const nowMs = this.#ports.clock.monotonicMs();
    const isUnfit = !isUsed || device === undefined || device !== (this.#holding?.device ?? device);
    const { atMs, pauseMs } = this.#handover ?? { atMs: -Infinity, pauseMs: handoverRetry.firstMs / 2 };
    const yields = hasBetter && nowMs - this.#renewedMs < 2 * tickMs && nowMs >= atMs + pauseMs;
    if (isUnfit || yields || claim.lease === this.#abandoned) {
      if (yields) this.#handover = { atMs: nowMs, pauseMs: Math.min(2 * pauseMs, handoverRetry.maxMs) };
      this.#abandoned = claim.lease;
      this.#drop(isUsed);
      return this.#change(() => this.#release(claim, situation));
    }
    if (!isTick && this.#holding !== undefined) return;
    const holding = (this.#holding ??= new Holding(this.#ports, device));
    (situation.isSoleVoter ? holding.renewAlone() : holding.endAlone()).catch((error: unknown) => this.#fail(error));
    this.#renew(holding, claim, situation.revision).catch((error: unknown) => this.#fail(error));
  }

  #contend(situation: Situation, isTick: boolean): void {
    const { claim, revision, device, isUsed, rank } = situation;
    this.#drop(false);
    if (claim?.nodeId !== this.#ports.node.id) {
      this.#handover = undefined;
      this.#predecessor = claim;
    }
    const isCandidate = isUsed && device !== undefined && rank !== undefined;
    if (!isCandidate || this.#succession?.revision !== revision) {
      this.#succession = undefined;
      this.#ports.report("idle");
    }
    if (!isCandidate) return;
    this.#succession ??= new Succession(this.#ports, situation, () => this.#step(false));
    // With the same witnesses at first: the quorum may end when the predecessor stops.
    if (this.#succession.mayTake(situation)) this.#change(() => this.#claim(claim?.witnesses ?? [], revision));
    if (isTick) this.#succession.look(situation, device).catch((error: unknown) => this.#fail(error));
  }

  async #renew(holding: Holding, claim: Claim, revision: number): Promise<void> {
    const ports = this.#ports;
    await this.#ending.catch(ignore("the step that started it handles the error"));
    const askedMs = ports.clock.monotonicMs();
    const renewal = ports.leases.renew(claim.lease).catch(ignore("it counts as not renewed"));
    if ((await waitAtMost(slowRenewalMs, renewal, ports)) !== true)
      this.#holdWithoutLease(holding).catch((error: unknown) => this.#fail(error));
    const isRenewed = await renewal;
    if (isRenewed === undefined || this.#holding !== holding) return;
    if (isRenewed) {
      this.#renewedMs = Math.max(this.#renewedMs, askedMs);
      await holding.renewByLease(askedMs);
    } else this.#ended = claim.lease;
    if (!holding.isOnLink) return;
    if (isRenewed) {
      ports.report("held");
      this.#remindPredecessor(holding.device);
    }
    if (!isRenewed || claim.lease !== this.#granted)
      return this.#replace(revision, () => this.#claim(claim.witnesses, revision));
    const witnesses = await ports.chooseWitnesses(holding.device);
    const isLeased = ports.clock.monotonicMs() - this.#renewedMs < tickMs;
    if (!isLeased || (witnesses.join() === claim.witnesses.join() && this.#proposed?.revision !== revision)) return;
    this.#replace(revision, async () => {
      if (this.#proposed?.revision !== revision) this.#proposed = { revision, witnesses };
      // With a new lease, which outlasts the last proof by the former witnesses.
      await this.#claim(this.#proposed.witnesses, revision);
    });
  }

  #remindPredecessor(device: string): void {
    const ports = this.#ports;
    if (this.#predecessor !== undefined && !ports.isAway(this.#predecessor.nodeId)) this.#predecessor = undefined;
    const nowMs = ports.clock.monotonicMs();
    if (this.#predecessor === undefined || nowMs < this.#remindAtMs) return;
    // In step with the other keepers, so that they share one notice.
    this.#remindAtMs = nowMs + alignedDelayMs(remindMs, ports.clock);
    void sendNotice(ports, this.#predecessor, device);
  }

  async #holdWithoutLease(holding: Holding): Promise<void> {
    const ports = this.#ports;
    const { claim, revision } = ports.situation();
    if (claim === undefined || this.#holding !== holding) return;
    const proposed = this.#proposed?.revision === revision ? [this.#proposed.witnesses] : [];
    await holding.renewByWitnesses([claim.witnesses, ...proposed]);
    const isUnleased = (): boolean =>
      this.#holding === holding && ports.clock.monotonicMs() - this.#renewedMs > goneMs / 2;
    if (!isUnleased()) return;
    ports.report(holding.isOnLink ? "unleased" : "idle");
    if ((await holding.hasRival(claim)) && isUnleased()) this.#drop(false);
  }

  /** A lease that is not used expires by itself. */
  async #claim(witnesses: readonly string[], revision: number, ttlMs = goneMs): Promise<void> {
    const { node, leases } = this.#ports;
    const lease = (this.#granted = await leases.grant(ttlMs));
    const claim = { holder: node.name, nodeId: node.id, lease, witnesses, released: false };
    const mac = this.#ports.noticeMac(witnesses);
    await this.#ports.write(mac === undefined ? claim : { ...claim, mac }, revision);
  }

  async #release(claim: Claim, { revision, isUsed }: Situation): Promise<void> {
    const ports = this.#ports;
    const ending = this.#ending;
    // An earlier process may have left the address there.
    if (this.#renewedMs === -Infinity) await ports.links.remove(ports.address);
    await ending.catch(() => ports.links.remove(ports.address));
    // First, so that not even a restart of this node can use the claim again.
    await ports.leases.revoke(claim.lease);
    await ports.write(isUsed ? { ...claim, nodeId: ports.node.id, released: true } : undefined, revision);
  }

  #drop(lingers: boolean): void {
    if (this.#holding === undefined) return;
    this.#ending = this.#holding.end(lingers);
    this.#ending.catch((error: unknown) => this.#fail(error));
    this.#holding = undefined;
    this.#ports.report("idle");
  }

  /** Changes the claim of a holding that goes on. */
  #replace(revision: number, work: () => Promise<void>): void {
    if (this.#holding !== undefined && this.#ports.situation().revision === revision) this.#change(work);
  }

  /** It fails without a quorum, and a later tick tries again. */
  #change(work: () => Promise<void>): void {
    if (this.#isStopped) return;
    this.#writing ??= work()
      .catch(ignore("the next round tries again"))
      .finally(() => (this.#writing = undefined));
  }

  #fail(error: unknown): void {
    this.#ports.report("failed", (error as Error).message);
  }
}
