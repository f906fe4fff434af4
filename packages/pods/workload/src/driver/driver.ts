import {
  type DutyContext,
  isFabricError,
  type ObjectCatalog,
  type PrivateCatalog,
  type Revision,
  type TransactionResult,
} from "@revoada/fabric";
import { sessionTimings } from "@revoada/fabric/internal";
import { objectCatalog, privateCatalog } from "@revoada/fabric/objects";
import { TaskFailures } from "@revoada/utils";
import { patienceRange } from "../contract/patience.ts";
import { claimRange, epochKey, sessionRange, workloadKeys } from "../contract/session.ts";
import { mobilityTasks } from "../core/controllers/nodes/patience.ts";
import { ClusterState } from "../core/engine/cluster-state.ts";
import { Engine, type Staged } from "../core/engine/engine.ts";
import { expiry } from "../core/engine/triggers.ts";
import { activate, activationKey, mayHaveDormant } from "./activation.ts";
import { adoptRestoredKeys, readEpoch, writeEpoch, type Epoch } from "./epoch.ts";
import { Inbox } from "./inbox.ts";
import { InitialList } from "./initial-list.ts";
import { isNewRegistration, Members } from "./members.ts";
import { Mirror } from "./mirror.ts";
import { momentOf } from "./moment.ts";
import type { WorkloadDutyOptions } from "./options.ts";
import { RestoreWait } from "./restore-wait.ts";
import { ReviewRunner } from "./review-runner.ts";
import { isAt, ownKey, toTransaction } from "./transaction.ts";

/** The most writes in one transaction. Halved after a conflict. */
const maxWrites = 400;
/** How long controllers may hold the event loop. */
const maxTurnMs = 10;
/** How long to wait after a conflict for the watch to deliver the conflicting change. */
const conflictWaitMs = 50;
/** The back-off before the catalog is listed again after an error. */
const minRetryMs = 100;
const maxRetryMs = 10_000;
/** The longest sleep. Alarms use the wall clock, which may jump. */
const maxWaitMs = 10_000;

/** Errors for which a retry of the same transaction is pointless. */
const permanentErrors = ["CATALOG_TOO_LARGE", "CATALOG_INVALID_TRANSACTION", "FABRIC_INVALID_VALUE"] as const;

/** The state built from one list of the catalog and its watch. */
interface Session {
  readonly state: ClusterState;
  readonly engine: Engine;
  readonly mirror: Mirror;
  readonly inbox: Inbox;
  /** Aborts when the session ends. */
  readonly signal: AbortSignal;
  readonly list: InitialList;
}

/** The part of a duty's context that the controllers use. */
export type DriverContext = Pick<DutyContext, "clock" | "logger" | "metrics" | "signal"> & {
  readonly catalog: PrivateCatalog;
};

/** Runs controllers and scheduler for as long as this master holds the duty. */
export class WorkloadDriver implements AsyncDisposable {
  readonly #context: DriverContext;
  readonly #options: WorkloadDutyOptions;
  readonly #closing = new AbortController();
  readonly #signal: AbortSignal;
  readonly #members: Members;
  readonly #objects: ObjectCatalog;
  readonly #keys: PrivateCatalog;
  readonly #sessionFailures: TaskFailures;
  readonly #controllerFailures: TaskFailures;
  readonly #life: Promise<void>;
  #epoch: Epoch = { revision: 0, number: 0, isRestored: false };
  #restoreWait: RestoreWait | undefined;
  #maxWrites = maxWrites;
  /** Adapts separately, so that contended tasks do not shrink the transactions of the others. */
  #maxContendedWrites = maxWrites;

  constructor(context: DriverContext, options: WorkloadDutyOptions) {
    this.#context = context;
    this.#options = options;
    this.#signal = AbortSignal.any([context.signal, this.#closing.signal]);
    this.#members = new Members(options.nodes());
    this.#objects = objectCatalog(context.catalog, options.codec);
    this.#keys = privateCatalog(context.catalog, workloadKeys);
    const task = { clock: context.clock, logger: context.logger, signal: this.#signal };
    this.#sessionFailures = new TaskFailures("controllers are resyncing from the catalog", {
      ...task,
      expectedLevel: "info",
    });
    this.#controllerFailures = new TaskFailures("a controller of the cluster has stalled", task);
    this.#life = this.#live();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await this.#life;
  }

  async #live(): Promise<void> {
    const { clock, metrics } = this.#context;
    let retryMs = minRetryMs;
    while (!this.#signal.aborted) {
      const ending = new AbortController();
      const signal = AbortSignal.any([this.#signal, ending.signal]);
      const inbox = new Inbox(clock, signal);
      const stopListening = this.#options.nodes().onChange(() => inbox.nodesChanged());
      try {
        const session = { ...(await this.#read(inbox)), signal };
        retryMs = minRetryMs;
        await this.#follow(session);
      } catch (error) {
        if (this.#signal.aborted || isFabricError(error, "CATALOG_FENCED", "DUTY_LOST")) return;
        metrics.count("revoada_workload_restarts_total");
        this.#sessionFailures.record(error);
        await this.#pause(retryMs);
        retryMs = Math.min(maxRetryMs, 2 * retryMs);
      } finally {
        stopListening();
        ending.abort();
      }
    }
  }

  #pause(delayMs: number): Promise<void> {
    return new Inbox(this.#context.clock, this.#signal).wait(delayMs);
  }

  #nextTurn(): Promise<void> {
    return new Promise((resolve) => this.#context.clock.nextTurn(resolve));
  }

  /** Lists the catalog and starts watching it. */
  async #read(inbox: Inbox): Promise<Omit<Session, "signal">> {
    const { catalog, logger, clock } = this.#context;
    const { codec } = this.#options;
    await activate({ keys: this.#keys, objects: this.#objects, codec, catalog });
    await this.#readEpoch();
    const state = new ClusterState();
    state.eventKeepMs = this.#options.eventKeepMs;
    const engine = new Engine(state, this.#options.reviewer !== undefined);
    const sessions = await this.#keys.range(sessionRange, { consistency: "linearizable" });
    // Read after the revision from which the watch starts, so that no change of it is missed.
    const activation = await this.#keys.get(activationKey, { consistency: "linearizable" });
    const mirror = new Mirror(state, engine, logger, mayHaveDormant(activation));
    const claims = await this.#keys.range({ ...claimRange, revision: sessions.revision });
    const patience = await this.#keys.range({ ...patienceRange, revision: sessions.revision });
    for (const entry of [...sessions.entries, ...claims.entries, ...patience.entries]) mirror.putKey(entry);
    await adoptRestoredKeys(this.#keys, this.#epoch, sessions.entries, claims.entries);
    state.areSessionsComplete = !this.#epoch.isRestored;
    const list = new InitialList(this.#objects, mirror, engine, sessions.revision);
    engine.isListing = true;
    await list.readActiveKinds(clock);
    engine.isListing = false;
    const from = (sessions.revision + 1) as Revision;
    inbox.follow(
      { catalog: this.#objects, from, ignores: (object) => mirror.ignores(object) },
      { catalog: this.#keys, from },
    );
    this.#members.sessions.restart();
    inbox.nodesChanged();
    engine.add(expiry);
    return { state, engine, mirror, inbox, list };
  }

  /** Publishes the CA certificate in every namespace, once it exists and whenever it changes. */
  async #followCertificate({ state, engine, inbox, signal }: Session, ask: () => Promise<string>): Promise<void> {
    let changed: PromiseWithResolvers<void> | undefined;
    const unsubscribe = this.#options.onAuthorityChange?.(() => changed?.resolve());
    signal.addEventListener("abort", () => changed?.resolve());
    while (!signal.aborted) {
      changed = Promise.withResolvers();
      try {
        state.certificateAuthority = await ask();
        for (const { ref } of state.index.ofKind("Namespace")) engine.add({ controller: "namespace", ref });
        inbox.wake();
        await changed.promise;
      } catch (error) {
        this.#context.logger.debug("the CA certificate is not available yet", { error });
        await this.#pause(maxRetryMs);
      }
    }
    unsubscribe?.();
  }

  async #readEpoch(): Promise<void> {
    this.#epoch = await readEpoch(this.#keys);
    this.#restoreWait = this.#epoch.isRestored
      ? new RestoreWait(this.#epoch, this.#context.clock, this.#options.leases)
      : undefined;
    if (this.#epoch.revision !== 0) return;
    const revision = await writeEpoch(this.#keys, this.#epoch);
    if (revision !== undefined) this.#epoch = { revision, number: this.#epoch.number + 1, isRestored: false };
  }

  /** Starts a new epoch once all sessions from before a restore must have expired. Returns the time until then. */
  async #endRestoration(state: ClusterState): Promise<number> {
    const leftMs = (await this.#restoreWait?.remainingMs(state)) ?? Number.POSITIVE_INFINITY;
    if (leftMs > 0) return leftMs;
    await writeEpoch(this.#keys, this.#epoch);
    throw new Error("a new epoch began after a restore");
  }

  async #follow(session: Session): Promise<void> {
    const { state, engine, inbox, list } = session;
    const { clock } = this.#context;
    let { certificateAuthority } = this.#options;
    const { reviewer } = this.#options;
    using reviews = reviewer && new ReviewRunner(reviewer, engine, this.#context, () => inbox.wake());
    let latestMs = clock.wallMs();
    while (!this.#signal.aborted) {
      this.#applyChanges(session);
      await list.advance();
      await session.mirror.loadPassive(this.#objects);
      // The first request creates the CA, which a cluster without namespaces does not need.
      if (certificateAuthority !== undefined && [...state.index.ofKind("Namespace")].length > 0) {
        void this.#followCertificate(session, certificateAuthority);
        certificateAuthority = undefined;
      }
      this.#readStrategy(session);
      const untilEpochMs = await this.#endRestoration(state);
      const wallMs = clock.wallMs();
      // The time was set back, so all alarms are too late. The next session computes them again.
      if (wallMs < latestMs - maxWaitMs) return;
      latestMs = wallMs;
      reviews?.advance(wallMs);
      const nextMs = engine.queueDue(wallMs);
      if (engine.isIdle && !engine.hasEvents && !list.isScanning) {
        this.#sessionFailures.clear();
        this.#reportFailures(engine);
        const untilLossMs = this.#members.sessions.dueMs - clock.monotonicMs();
        await inbox.wait(Math.min(maxWaitMs, Math.max(1, Math.min(untilEpochMs, untilLossMs, nextMs - wallMs))));
        continue;
      }
      const startMs = clock.monotonicMs();
      const staged = engine.settle(momentOf(wallMs, startMs, this.#options.random), {
        maxWrites: this.#maxWrites,
        maxContendedWrites: this.#maxContendedWrites,
        ...(!list.hasAllEvents && { maxEvents: 0 }),
        isSpent: () => clock.monotonicMs() - startMs >= maxTurnMs,
      });
      this.#context.metrics.observe("revoada_workload_turn_ms", clock.monotonicMs() - startMs);
      this.#reportFailures(engine);
      reviews?.start();
      if (staged.writes.length + staged.claims.length > 0) await this.#write(staged, session);
      else {
        engine.commit(0);
        await this.#nextTurn();
      }
    }
  }

  #readStrategy({ state, engine }: Session): void {
    const { restartMs } = state.sessionTimings;
    state.placement = this.#options.placement();
    state.sessionTimings = sessionTimings(this.#options.sessions?.());
    if (restartMs !== state.sessionTimings.restartMs) for (const task of mobilityTasks(state)) engine.add(task);
  }

  #applyChanges({ state, engine, mirror, inbox }: Session): void {
    for (const batch of inbox.take()) {
      if (batch.type === "objects") for (const change of batch.changes) mirror.change(change);
      else for (const event of batch.events) mirror.key(event);
      if (batch.type === "objects" && batch.changes.some((change) => isNewRegistration(change, state)))
        inbox.nodesChanged();
    }
    if (inbox.takeNodesChanged()) this.#members.apply(state, engine, this.#context.clock);
    else this.#members.followSessions(state, engine, this.#context.clock);
    for (const name of [...state.patience.keys(), ...state.members.keys()])
      if (!state.sessions.has(name) && !state.sessionlessSinceMs.has(name))
        state.sessionlessSinceMs.set(name, this.#context.clock.monotonicMs());
  }

  #reportFailures(engine: Engine): void {
    for (const { task, error } of engine.failures.splice(0)) {
      const { controller, ref } = task;
      this.#context.metrics.count("revoada_workload_controller_failures_total", 1, { controller });
      this.#context.logger.error("controller failed; the object is retried when it changes", {
        controller,
        ref,
        error,
      });
    }
    const [stalled] = engine.stalled.values();
    if (stalled === undefined) this.#controllerFailures.clear();
    else this.#controllerFailures.record(stalled.error);
  }

  /** Commits the staged writes, or rolls them back for another attempt. */
  async #write(staged: Staged, { engine, mirror, inbox }: Session): Promise<void> {
    const { metrics, logger } = this.#context;
    let result: TransactionResult;
    try {
      const guard = isAt(ownKey(epochKey), this.#epoch.revision);
      const transaction = toTransaction(staged, this.#options.codec, [guard]);
      result = await this.#context.catalog.txn(transaction, { signal: this.#signal });
    } catch (error) {
      if (!isFabricError(error, ...permanentErrors)) throw error;
      // Retries one task and one object at a time to isolate the invalid write.
      engine.rollback({ isRetried: this.#maxWrites > 1 });
      if (this.#maxWrites === 1) logger.error("dropping an invalid controller write", { error });
      this.#maxWrites = 1;
      // The catalog refuses without any I/O, so nothing else has run since this pass began.
      return this.#nextTurn();
    }
    metrics.count("revoada_workload_transactions_total", 1, { result: result.succeeded ? "written" : "conflict" });
    const adapt = (limit: number): number =>
      result.succeeded ? Math.min(maxWrites, 2 * limit) : Math.max(1, limit >> 1);
    if (staged.isContended) this.#maxContendedWrites = adapt(this.#maxContendedWrites);
    else this.#maxWrites = adapt(this.#maxWrites);
    if (result.succeeded) {
      for (const { reason } of engine.commit(result.revision))
        if (reason === "ForcedDetach") metrics.count("revoada_volume_forced_detaches_total");
      mirror.wrote(staged, result.revision);
      this.#sessionFailures.clear();
      return;
    }
    engine.rollback({ isRetried: true });
    await inbox.wait(conflictWaitMs);
  }
}
