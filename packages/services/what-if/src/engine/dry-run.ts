import { type CatalogEntry, FabricError, silentMetrics } from "@revoada/fabric";
import { sessionTimings } from "@revoada/fabric/internal";
import { privateKey } from "@revoada/fabric/objects";
import { type DryRunHost, StandbyDryRun } from "@revoada/standby/internal";
import { compareBytes, equalBytes } from "@revoada/utils";
import { claimKey, sessionKey } from "@revoada/workload/conventions";
import { ControllerDryRun } from "@revoada/workload/internal";
import { encodeClaim, workloadKeys } from "@revoada/workload/internal/objects";
import { rehearsedFaces } from "../rehearsed-faces.ts";
import { Admission } from "./admission.ts";
import { StandIns } from "./stand-ins.ts";
import type { World } from "./world.ts";

/** What is not back by then counts as down. It covers the customary toleration of 5 minutes. */
const horizonMs = 15 * 60_000;
const minStepMs = 1_000;

/** Lets the controllers answer a loss, in virtual time. Disposing of it restores the index. */
export class DryRun implements Disposable {
  readonly world: World;
  readonly controllers: ControllerDryRun;
  readonly standIns: StandIns;
  /** Present if a standby volume has lost its primary. */
  readonly standby: StandbyDryRun | undefined;
  /** When each standby volume got a live primary, by id. */
  readonly promotedMs: Map<string, number> = new Map();
  readonly #standbyIds: readonly string[];
  #keys: readonly CatalogEntry[];
  #deliveredCommits = 0;

  /** Begins at the moment at which gossip declares the machines dead. */
  constructor(world: World, standbyIds: readonly string[]) {
    const {
      baseline: { snapshot, index, keys },
      context,
      objects,
      clock,
    } = world;
    const { strategy } = snapshot;
    const admission = new Admission(world);
    clock.advance(strategy.membership.failureDetectorTimeoutMs + strategy.membership.suspicionMs);
    this.world = world;
    this.#standbyIds = standbyIds;
    this.#keys = snapshot.workloadKeys;
    this.controllers = new ControllerDryRun({
      ...{ ...context, index, keys, strategy },
      commit: (writes) => objects.commit(writes),
      review: (write) => admission.review(write),
    });
    this.standIns = new StandIns(world, this.controllers, admission);
    this.standby =
      standbyIds.length === 0 ? undefined : new StandbyDryRun(this.#standbyHost(), snapshot.standbyReports);
  }

  /** Runs until all is back, or up to the horizon. A new leader starts all sessions afresh, after `electionMs`. */
  async run(electionMs: number, isAllBack: () => boolean): Promise<void> {
    const { clock, baseline } = this.world;
    const { strategy, wallMs } = baseline.snapshot;
    await this.#startFaces();
    await this.#settle();
    await clock.advanceAsync(Math.max(0, electionMs + sessionTimings(strategy.sessions).ttlMs - clock.monotonicMs()));
    this.#endSessions();
    for (let checked = -1; ; checked = this.#progress) {
      const alarmMs = (await this.#settle()) - wallMs;
      const nowMs = clock.monotonicMs();
      const hasVolumes = this.promotedMs.size === this.#standbyIds.length;
      if (nowMs >= horizonMs || (hasVolumes && this.#progress !== checked && isAllBack())) return;
      // Steps grow with the time, so that retries that lead nowhere cost little.
      const stepMs = Math.max(minStepMs, nowMs / 10, Math.min(alarmMs - nowMs, nowMs / 2));
      await clock.advanceAsync(Math.min(Math.ceil(stepMs), horizonMs - nowMs));
    }
  }

  [Symbol.dispose](): void {
    this.controllers[Symbol.dispose]();
  }

  /** Grows with everything that happens. */
  get #progress(): number {
    return this.world.objects.revision() + this.world.startedMs.size;
  }

  /** The pods of faces are never preempted, so only a face with pods on a dead node has work. */
  async #startFaces(): Promise<void> {
    const { world } = this;
    const stranded = world.baseline.pods.values().filter(({ node }) => !world.isAlive(node));
    for (const face of new Set(stranded.map(({ program }) => program.face))) {
      if (!rehearsedFaces.has(face)) continue;
      const module = await world.baseline.faces
        .find(({ name, controller }) => name === face && controller)
        ?.controller?.();
      await module?.start(world.context);
    }
  }

  /** A node that restarts as planned keeps its session, and so its pods. */
  #endSessions(): void {
    const { world, controllers } = this;
    for (const { name, isAlive } of world.nodes) {
      const isRestarting = (controllers.view.sessions.get(name)?.value.backByMs ?? 0) > world.clock.wallMs();
      if (isAlive || (isRestarting && !world.lost.has(name))) continue;
      controllers.endSession(name);
      const ended = privateKey(workloadKeys, sessionKey(name));
      this.#keys = this.#keys.filter(({ key }) => !equalBytes(key, ended));
    }
  }

  /** Lets everybody act until nobody writes. Resolves with the wall time of the controllers' next alarm. */
  async #settle(): Promise<number> {
    const { clock } = this.world;
    for (;;) {
      const progress = this.#progress;
      this.#deliver();
      const alarmMs = await this.controllers.settle();
      await clock.advanceAsync(0);
      await this.#reconcileStandby();
      this.#deliver();
      await this.standIns.act();
      if (this.#progress === progress) return alarmMs;
    }
  }

  #deliver(): void {
    const { history } = this.world.objects;
    for (const change of history.slice(this.#deliveredCommits).flat()) {
      this.controllers.observe(change);
      this.standIns.observe(change);
    }
    this.#deliveredCommits = history.length;
  }

  async #reconcileStandby(): Promise<void> {
    const { world, standby, promotedMs } = this;
    for (const id of this.#standbyIds) {
      await standby?.reconcile(id);
      if (!promotedMs.has(id) && world.isAlive(standby?.record(id)?.primary))
        promotedMs.set(id, world.clock.monotonicMs());
    }
  }

  /** Shows the sessions and claims as the controllers have left them. */
  #standbyHost(): DryRunHost {
    const { context, objects, baseline } = this.world;
    const claims = (): readonly CatalogEntry[] =>
      Array.from(this.controllers.view.claims, ([uid, { value }]) => ({
        key: privateKey(workloadKeys, claimKey(uid)),
        value: encodeClaim(value),
        ...{ createRevision: objects.revision(), modRevision: objects.revision(), version: 1 },
      }));
    return {
      ...context,
      metrics: silentMetrics,
      sessionTtlMs: () => sessionTimings(baseline.snapshot.strategy.sessions).ttlMs,
      catalog: {
        get: async (wanted) => this.#keys.find(({ key }) => equalBytes(key, wanted)),
        async range({ start, end = start }) {
          const entries = claims().filter(({ key }) => compareBytes(start, key) <= 0 && compareBytes(key, end) < 0);
          return { entries, revision: objects.revision(), count: entries.length, more: false, ageMs: 0 };
        },
        leases: {
          timeToLive: () => Promise.reject(new FabricError("CATALOG_LEASE_NOT_FOUND", "a dead node renews no lease")),
        },
      },
    };
  }
}
