/** One attempt at a rollback. Only its last transaction changes the app, so it can end at any step. */
import { idOf } from "@revoada/backup/internal";
import { FabricError } from "@revoada/fabric";
import { enabledRef, ownerOfHost } from "@revoada/https";
import type { Transaction } from "@revoada/standby/internal";
import { sleepOrThrow } from "@revoada/utils";
import { uuidOf } from "@revoada/workload/internal/controller";
import { describePulls, fetchImages, type ImageNeed, imageNeeds } from "@revoada/workload/internal/images";
import {
  accessRecordName,
  type ConfigMap,
  fencedObjects,
  type HistoryPoint,
  type HistoryRequestStatus,
  nodeOfClaim,
  type Requester,
  type RevisionCondition,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { admit } from "./admission.ts";
import { type Capture, captureOf } from "./core/capture.ts";
import { isPod, type Objects } from "./core/kinds.ts";
import { keyOf } from "./core/names.ts";
import { type Plan, planRollback } from "./core/plan.ts";
import { refuse } from "./core/refusal.ts";
import { changesOf, warningsOf } from "./core/report.ts";
import { manifestsOf, nextOwnPoint, obstacleOf, save, withOwnPoint } from "./points.ts";
import { PodHold } from "./pod-hold.ts";
import { type Job, readState, type Source, type State } from "./project.ts";
import { listObjects, readObject } from "./reader.ts";
import { whyTooLarge } from "./store.ts";
import { commit, newSecrets, stage, transactionOf } from "./transaction.ts";

/** The controllers go on writing statuses for a moment after the pods have stopped. */
const maxCommits = 50;
const commitPauseMs = 200;

export interface RollbackOrder {
  /** The uid of the request. */
  readonly id: string;
  readonly to: number;
  readonly isDryRun: boolean;
  readonly user: Requester | undefined;
  readonly report: (progress: Partial<HistoryRequestStatus>) => void;
  /** Returns the project's lease, which each write expects. Rejects once the rollback is displaced or given up. */
  readonly fence: () => Promise<RevisionCondition>;
}

async function loadPoint({ store }: Job, source: Source, to: number): Promise<Capture> {
  if (!source.history.points.some(({ number }) => number === to))
    throw new FabricError("HISTORY_NO_POINT", `there is no point ${to}; see revoada compose history`);
  const manifest = manifestsOf(source, await store.manifests()).get(to);
  const obstacle = obstacleOf(manifest);
  if (manifest === undefined || obstacle !== undefined) refuse(`point ${to} cannot be brought back: ${obstacle}`);
  return store.load(manifest);
}

async function plan({ host }: Job, source: Source, saved: Capture, state: State): Promise<Plan> {
  const networking = ["Ingress", "ServiceCIDR"].map((kind) => ({ group: "networking.k8s.io", kind }));
  const cluster = await listObjects(host, { group: "", kind: "Service" }, ...networking);
  // A project that is down has its guards only in its record. It may be this one under a new name.
  const records: KubernetesObject[] = [];
  for (const { metadata } of await listObjects(host, { group: "", kind: "Namespace" })) {
    const record = await readObject(host, { kind: "ConfigMap", namespace: metadata.name, name: accessRecordName });
    if (record !== undefined) records.push(record);
  }
  const marker = await readObject<ConfigMap>(host, enabledRef);
  return planRollback({
    saved,
    present: state.objects,
    cluster: [...cluster, ...records],
    claim: source.pool?.claim.name,
    ownerOfHost: (name) => ownerOfHost(marker?.data, name),
    newUid: () => uuidOf(host.random.bytes(16)),
    wallMs: host.clock.wallMs(),
  });
}

function needsOf({ host }: Job, { pool }: Source, saved: Capture, { objects, nodes }: State): readonly ImageNeed[] {
  const alive = new Set(host.nodes.list().flatMap(({ name, isAlive }) => (isAlive ? name : [])));
  return imageNeeds(saved.objects, saved.images, {
    nodes: nodes.filter(({ metadata }) => alive.has(metadata.name)),
    nodeOfClaim(_namespace, name) {
      if (name === pool?.claim.name) return pool.primary;
      const claim = objects.find((one) => keyOf(one) === `PersistentVolumeClaim ${name}`);
      return claim && nodeOfClaim(claim);
    },
  });
}

/** The steps from the stop of the pods to the commit. */
class Switch {
  readonly #job: Job;
  readonly #source: Source;
  readonly #saved: Capture;
  readonly #order: RollbackOrder;
  readonly #hold: PodHold;
  /** The pods as they ran. Their digests are not yet on their replacements when they have just stopped. */
  #formerPods: Objects = [];

  constructor(job: Job, source: Source, saved: Capture, order: RollbackOrder, hold: PodHold) {
    this.#job = job;
    this.#source = source;
    this.#saved = saved;
    this.#order = order;
    this.#hold = hold;
  }

  /** Resolves with the point that undoes it. */
  async run(): Promise<number> {
    const { pool } = this.#source;
    if (pool === undefined) return this.#runWithoutFiles();
    const { id, to } = this.#order;
    const order = {
      id,
      to,
      beforeStop: () => this.#stop(),
      alongside: (undo: HistoryPoint) => this.#prepareCommit(undo),
      onStep: this.#onStep,
    };
    return (await pool.histories.rollBack(pool.claim, order, this.#job.host.signal)).number;
  }

  readonly #onStep = (message: string): void => this.#order.report({ message });

  async #runWithoutFiles(): Promise<number> {
    const job = this.#job;
    const { id, history } = this.#source;
    const { id: rollbackId, to } = this.#order;
    await this.#stop();
    const undo = nextOwnPoint(job, history, { reason: "rollback", note: `to point ${to}` });
    const lastRollback = { atMs: undo.atMs, to, undo: undo.number };
    const write = job.store.historyWrite({ source: id, points: withOwnPoint(history, undo), lastRollback, rollbackId });
    for (let attempt = 0; attempt < maxCommits; attempt += 1) {
      if (await commit(job, await this.#prepareCommit(undo), write)) return undo.number;
      await sleepOrThrow(commitPauseMs, job.host);
    }
    return refuse("the project keeps changing; try again once no other command works on it");
  }

  async #stop(): Promise<void> {
    this.#formerPods = (await readState(this.#job)).objects.filter(isPod);
    await this.#hold.stopPods(this.#onStep);
  }

  async #prepareCommit(undo: HistoryPoint): Promise<Transaction> {
    const job = this.#job;
    const held = await this.#hold.stopPods(this.#onStep);
    const state = await readState(job);
    const staged = (await job.store.journal())?.staged ?? [];
    const own = state.objects.filter(({ kind, metadata }) => kind !== "Secret" || !staged.includes(metadata.name));
    await save(job, this.#source, undo, { ...state, objects: [...own, ...this.#formerPods] });
    const planned = await plan(job, this.#source, this.#saved, state);
    const { expect, writes } = transactionOf(planned, state, job.host.clock.wallMs());
    return {
      expect: [...expect, held, await this.#order.fence()],
      writes: [...writes, { type: "delete", ref: held.ref }],
    };
  }
}

/** Resolves with the point that undoes it, or with nothing in a dry run. */
export async function rollBack(job: Job, source: Source, order: RollbackOrder): Promise<number | undefined> {
  const { host, namespace } = job;
  const { report, isDryRun } = order;
  const claim = source.pool?.claim.name;
  const point = await loadPoint(job, source, order.to);
  await source.pool?.histories.checkRollback(source.pool.claim, order.to, host.signal);
  const state = await readState(job);
  const present = captureOf([...state.objects, ...state.nodes]);
  const excess = whyTooLarge(present);
  if (excess !== undefined) refuse(`the rollback could not be undone: ${excess}`);
  const planned = await plan(job, source, point, state);
  const secrets = newSecrets(planned, state);
  transactionOf(planned, state, host.clock.wallMs(), secrets);
  const mutated = await admit(job, planned, state, order);
  const admitted = (object: KubernetesObject): KubernetesObject => mutated.get(idOf(object)) ?? object;
  const saved = { ...point, objects: point.objects.map(admitted) };
  const needs = needsOf(job, source, saved, state);
  const changes = changesOf(present, saved, planned, claim);
  const warnings = [...planned.warnings, ...warningsOf(saved, claim)];
  report({ changes, warnings: isDryRun ? [...warnings, ...describePulls(needs)] : warnings });
  if (isDryRun) return undefined;

  await using images = await fetchImages(host, {
    name: `rollback-${namespace}`,
    needs,
    secrets: saved.objects.filter(({ kind }) => kind === "Secret"),
    onStep: (message) => report({ message }),
    signal: host.signal,
  });
  report({ warnings: [...warnings, ...images.warnings] });
  const fenced = { ...host, objects: fencedObjects(host.objects, order.fence) };
  await stage({ ...job, host: fenced }, secrets.map(admitted));
  await using hold = new PodHold(fenced, namespace);
  return await new Switch(job, source, saved, order, hold).run();
}
