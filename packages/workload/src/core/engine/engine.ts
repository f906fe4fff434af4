import type { ResourceRef, Revision } from "@revoada/fabric";
import type { PodClaim } from "../../contract/session.ts";
import { admitPod } from "../admission/index.ts";
import type { Moment, Plan } from "../controllers/plan.ts";
import { countedEvent, eventName, eventNamespace, type EventRecord } from "../../events/event-record.ts";
import { refOf, refText } from "../../helpers/objects.ts";
import type { Event } from "../../types/core.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { ClusterState } from "./cluster-state.ts";
import type { Known } from "./cluster-view.ts";
import { controllers } from "./controllers.ts";
import type { Indexed } from "./object-index.ts";
import { taskKey, TaskQueue, type Task } from "./tasks.ts";
import { scheduling, tasksAfter } from "./triggers.ts";

/** One object to be written: `object` is absent where it is deleted. */
export interface StagedWrite {
  readonly ref: ResourceRef;
  readonly object?: KubernetesObject;
  /** The revision that it must be at; 0 where it must not exist. */
  readonly expected: Revision | 0;
}

/** A claim to be made, or to be given up where `claim` is absent. */
export interface StagedClaim {
  readonly podUid: string;
  readonly claim?: PodClaim;
  readonly expected: Revision | 0;
}

/** What controllers decided together: it is written in one transaction, or not at all. */
export interface Staged {
  readonly writes: readonly StagedWrite[];
  readonly claims: readonly StagedClaim[];
  /** The revisions that sessions of nodes must be at, by the node's name. */
  readonly sessions: ReadonlyMap<string, Revision | 0>;
}

/** Events that are written in one transaction. */
const maxEvents = 100;

/** How much to decide before writing. */
export interface Budget {
  readonly maxWrites: number;
  /** Asked after each task. */
  isSpent(): boolean;
}

/** A controller threw: the object is left alone until it changes. */
export interface TaskFailure {
  readonly task: Task;
  readonly error: unknown;
}

/**
 * Runs controllers over the view until nothing is left to be done. Each sees at once what those before it decided, so that a Deployment, its ReplicaSet, their
 * pods and the pods' nodes are one transaction.
 *
 * Between `settle` and `commit` or `rollback` nothing else may change the view.
 */
export class Engine {
  readonly #view: ClusterState;
  readonly #tasks = new TaskQueue((name) => controllers.get(name)?.rank ?? 0);
  /** The objects that are staged, as they were before. */
  readonly #before = new Map<string, { readonly ref: ResourceRef; readonly item: Indexed | undefined }>();
  readonly #claimsBefore = new Map<string, Known<PodClaim> | undefined>();
  readonly #sessions = new Map<string, Revision | 0>();
  /** What was done since the last commit, to be done again after a rollback. */
  readonly #done = new Map<string, Task>();
  readonly #alarms = new Map<string, { readonly task: Task; readonly atMs: number }>();
  #events: EventRecord[] = [];
  #eventsUnderWay: EventRecord[] = [];
  #stagedEvents: EventRecord[] = [];
  readonly failures: TaskFailure[] = [];
  readonly #admit: NonNullable<Moment["admit"]> = (pod, planned) =>
    admitPod(pod, (...query) => [...this.#view.index.ofKind(...query)].map(({ object }) => planned(object)));

  constructor(view: ClusterState) {
    this.#view = view;
  }

  /** True where no task waits. Events may still have to be written. */
  get isIdle(): boolean {
    return this.#tasks.size === 0;
  }

  get hasEvents(): boolean {
    return this.#events.length > 0;
  }

  add(task: Task): void {
    if (controllers.has(task.controller)) this.#tasks.add(task);
  }

  /** Takes over a change that others made. `after`: absent where the object has gone. */
  observe(ref: ResourceRef, after: Indexed | undefined): void {
    const { index } = this.#view;
    const before = index.get(ref);
    if (after === undefined) index.delete(ref);
    else index.set(after);
    if (after !== undefined)
      this.#addAll(tasksAfter({ ...(before === undefined ? {} : { before }), after }, this.#view));
    else if (before !== undefined) this.#addAll(tasksAfter({ before }, this.#view));
  }

  /** Adds the tasks whose time has come, and says when the next one's will: `Infinity` for none. */
  ring(wallMs: number): number {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const [key, { task, atMs }] of this.#alarms) {
      if (atMs > wallMs) nextMs = Math.min(nextMs, atMs);
      else {
        this.#alarms.delete(key);
        this.add(task);
      }
    }
    return nextMs;
  }

  /** Does tasks until none is left or the budget is spent, and returns what is to be written. */
  settle(moment: Moment, budget: Budget): Staged {
    while (this.#before.size < budget.maxWrites) {
      const task = this.#tasks.take();
      if (task === undefined) break;
      this.#do(task, moment);
      if (budget.isSpent()) break;
    }
    // Nobody waits for events: they are written when all else is.
    if (this.isIdle && this.#before.size === 0) this.#stageEvents(moment, Math.min(maxEvents, budget.maxWrites));
    const writes = [...this.#before.values()].map(({ ref, item }): StagedWrite => {
      const now = this.#view.index.get(ref);
      return { ref, expected: item?.revision ?? 0, ...(now === undefined ? {} : { object: now.object }) };
    });
    // What was made and taken back meanwhile never existed for anybody else.
    const real = writes.filter(({ object, expected }) => object !== undefined || expected !== 0);
    const claims = [...this.#claimsBefore].map(([podUid, before]): StagedClaim => {
      const claim = this.#view.claims.get(podUid)?.value;
      return { podUid, expected: before?.revision ?? 0, ...(claim === undefined ? {} : { claim }) };
    });
    return { writes: real, claims, sessions: this.#sessions };
  }

  /** Tells the users of an object something that no controller said. */
  report(record: EventRecord): void {
    this.#events.push(record);
  }

  /** What was staged is written, at this revision. */
  commit(revision: Revision | 0): void {
    for (const { ref } of this.#before.values()) {
      const item = this.#view.index.get(ref);
      if (item !== undefined) item.revision = revision;
    }
    for (const podUid of this.#claimsBefore.keys()) {
      const claim = this.#view.claims.get(podUid);
      if (claim !== undefined) this.#view.claims.set(podUid, { ...claim, revision });
    }
    this.#events.push(...this.#stagedEvents);
    this.#eventsUnderWay = [];
    this.#clear();
  }

  /** Nothing of what was staged was written: all is as before, and is looked at again where `isRetried`. */
  rollback({ isRetried }: { readonly isRetried: boolean }): void {
    for (const { ref, item } of this.#before.values()) {
      if (item === undefined) this.#view.index.delete(ref);
      else this.#view.index.set(item);
    }
    for (const [podUid, claim] of this.#claimsBefore) {
      if (claim === undefined) this.#view.claims.delete(podUid);
      else this.#view.claims.set(podUid, claim);
    }
    if (isRetried) this.#events.unshift(...this.#eventsUnderWay);
    this.#eventsUnderWay = [];
    const done = [...this.#done.values()];
    this.#clear();
    if (isRetried) this.#addAll(done);
  }

  /** Events of what was committed; what happened before under the same name is counted. */
  #stageEvents(moment: Moment, limit: number): void {
    this.#eventsUnderWay = this.#events.splice(0, limit);
    for (const record of this.#eventsUnderWay) {
      const ref = { kind: "Event", namespace: eventNamespace(record.about), name: eventName(record) };
      const current = this.#view.index.get(ref)?.object as Event | undefined;
      this.#put(countedEvent(current, record, moment.wallMs));
    }
  }

  #clear(): void {
    this.#before.clear();
    this.#claimsBefore.clear();
    this.#sessions.clear();
    this.#done.clear();
    this.#stagedEvents = [];
  }

  #addAll(tasks: readonly Task[]): void {
    for (const task of tasks) this.add(task);
  }

  #do(task: Task, moment: Moment): void {
    const key = taskKey(task);
    this.#done.set(key, task);
    this.#alarms.delete(key);
    const controller = controllers.get(task.controller);
    try {
      const result = controller?.reconcile(this.#view, task.ref, { ...moment, admit: this.#admit });
      if (result === undefined) return;
      const { plan, isDone } = "plan" in result ? result : { plan: result, isDone: true };
      this.#stage(plan);
      if (!isDone) this.add(task);
      if (plan.againAtMs < Number.POSITIVE_INFINITY) this.#alarms.set(key, { task, atMs: plan.againAtMs });
    } catch (error) {
      this.failures.push({ task, error });
    }
  }

  #put(object: KubernetesObject, isGone = false): void {
    const ref = refOf(object);
    const text = refText(ref);
    const item = this.#view.index.get(ref);
    if (!this.#before.has(text)) this.#before.set(text, { ref, item });
    this.observe(ref, isGone ? undefined : { ref, object, revision: item?.revision ?? 0 });
  }

  #stage(plan: Plan): void {
    for (const { object, isGone } of plan.writes) this.#put(object, isGone);
    const { claims } = this.#view;
    for (const [podUid, claim] of plan.claims) {
      const before = claims.get(podUid);
      if (!this.#claimsBefore.has(podUid)) this.#claimsBefore.set(podUid, before);
      if (claim !== undefined) claims.set(podUid, { value: claim, revision: before?.revision ?? 0 });
      else if (claims.delete(podUid)) this.add(scheduling);
    }
    for (const [node, revision] of plan.sessions) this.#sessions.set(node, revision);
    this.#stagedEvents.push(...plan.events);
  }
}
