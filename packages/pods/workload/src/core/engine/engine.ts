import type { ResourceRef, Revision } from "@revoada/fabric";
import type { WriteOutcome } from "../../contract/controller-writes.ts";
import type { PodClaim } from "../../contract/session.ts";
import type { ObjectLister } from "../admission/admit-pod.ts";
import { admissionGroup } from "../admission/admission-rules.ts";
import { refusalEvents } from "../admission/verdict.ts";
import { accountOfComponent } from "../admission/write-requests.ts";
import type { Moment, Plan } from "../controllers/plan.ts";
import { countedEvent, eventName, eventNamespace, type EventRecord } from "../../events/event-record.ts";
import { refOf, refText } from "../../helpers/objects.ts";
import type { Event } from "../../types/core.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import { Buckets } from "./buckets.ts";
import type { ClusterState } from "./cluster-state.ts";
import type { Known } from "./cluster-view.ts";
import { ContendedTasks } from "./contended-tasks.ts";
import { controllers } from "./controllers.ts";
import { type Indexed, kindKey, usable } from "./object-index.ts";
import { Reviews, type TaskAdmission, type TaskReview } from "./reviews.ts";
import { taskKey, TaskQueue, type Task } from "./tasks.ts";
import { scheduling, type ChangeOrigin, tasksAfter } from "./triggers.ts";

/** A put, or a deletion if `object` is absent. */
export interface StagedWrite {
  readonly ref: ResourceRef;
  readonly object?: KubernetesObject;
  /** The expected revision; 0 if the object must not exist. */
  readonly expected: Revision | 0;
}

/** A new claim, or a release if `claim` is absent. */
export interface StagedClaim {
  readonly podUid: string;
  readonly claim?: PodClaim;
  readonly expected: Revision | 0;
}

/** The content of one transaction. */
export interface Staged {
  readonly writes: readonly StagedWrite[];
  readonly claims: readonly StagedClaim[];
  /** The expected revision of each node's session. */
  readonly sessions: ReadonlyMap<string, Revision | 0>;
  /** The expected revision of each node's record of patience. */
  readonly patience: ReadonlyMap<string, Revision | 0>;
  /** True for the retry of one task that lost a race. */
  readonly isContended: boolean;
}

/** Events that are written in one transaction. */
const maxEvents = 100;
/** Events wait for as long as any task does, each with its object. Beyond this many, the oldest are dropped. */
const maxWaitingEvents = 10_000;
/** Further events are dropped while this many wait for a verdict. */
const maxHeldEvents = 1_000;
/** The controller in the task of an event that waits for a verdict. */
const eventWriter = "event-writer";

/** A change of these may let admission accept a pod that it refused. */
const admissionKinds: ReadonlySet<string> = new Set(["/ResourceQuota", "/LimitRange", "/ServiceAccount"]);

/** Limits one call of `settle`. */
export interface Budget {
  readonly maxWrites: number;
  /** A lower limit for the retry of a task that lost a race. */
  readonly maxContendedWrites?: number;
  /** 0 leaves all events queued. */
  readonly maxEvents?: number;
  /** Called after each task. */
  isSpent(): boolean;
}

/** A controller threw: the object is left alone until it changes. */
export interface TaskFailure {
  readonly task: Task;
  readonly error: unknown;
}

/** Failover and adoption precede all else, and the scheduler's two tasks must keep their order. */
function mayWait(task: Task): boolean {
  return controllers.get(task.controller)?.rank !== 0 && task.ref !== scheduling.ref;
}

/** The scheduler's two tasks share a counter, so that they are postponed together. */
function counterOf(task: Task): string | undefined {
  if (task.ref === scheduling.ref) return scheduling.controller;
  return mayWait(task) ? taskKey(task) : undefined;
}

/**
 * Runs controllers to a fixed point. Each sees the staged writes of earlier ones, so a Deployment's ReplicaSet, pods
 * and bindings commit in one transaction.
 *
 * The view must not change between `settle` and `commit` or `rollback`.
 */
export class Engine {
  readonly #view: ClusterState;
  readonly #tasks = new TaskQueue((name) => controllers.get(name)?.rank ?? 0, counterOf);
  readonly #contended = new ContendedTasks();
  /** A contended task runs after each commit of the others. */
  #isContendedDue = false;
  #isContendedTurn = false;
  /** The undo log of staged objects. */
  readonly #before = new Map<string, { readonly ref: ResourceRef; readonly item: Indexed | undefined }>();
  readonly #claimsBefore = new Map<string, Known<PodClaim> | undefined>();
  readonly #sessions = new Map<string, Revision | 0>();
  readonly #patience = new Map<string, Revision | 0>();
  /** Tasks run since the last commit, to requeue after a rollback. */
  readonly #done = new Map<string, Task>();
  readonly #alarms = new Map<string, { readonly task: Task; readonly atMs: number }>();
  /** When the tasks of controllers with a delay may run. */
  readonly #delayedUntilMs = new Map<string, number>();
  /** No alarm is due before this time. */
  #nextAlarmMs = Number.POSITIVE_INFINITY;
  /** The tasks whose last pod was refused by admission, by namespace. */
  readonly #refused = new Buckets<Task>();
  /** The tasks of paused controllers, by controller and key. */
  readonly #paused = new Map<string, Map<string, Task>>();
  readonly #reviews: Reviews;
  /** The events that wait for a verdict, by the key of their task. */
  readonly #heldEvents = new Map<string, EventRecord>();
  #events: EventRecord[] = [];
  #eventsUnderWay: EventRecord[] = [];
  #stagedEvents: EventRecord[] = [];
  /** True while the observed objects come from the initial list. */
  isListing = false;
  readonly failures: TaskFailure[] = [];
  /** The tasks outside of namespaces whose last run has failed. Those of nodes and the scheduler hold up everybody's programs. */
  readonly stalled: Map<string, TaskFailure> = new Map();
  readonly #list: ObjectLister = (kind, group, namespace, name) => {
    const { index } = this.#view;
    const ref = { kind, ...(group && { group }), ...(namespace && { namespace }) };
    const items =
      name === undefined ? [...index.ofKind(kind, group, namespace)] : usable([index.get({ ...ref, name })]);
    return items.map(({ object }) => object);
  };

  /** `canReview`: the caller has the reviews of {@link takeReviews} run. */
  constructor(view: ClusterState, canReview = false) {
    this.#view = view;
    this.#reviews = new Reviews(view, canReview);
  }

  /** True if no task waits. Events may still have to be written. */
  get isIdle(): boolean {
    return this.#tasks.size + this.#contended.size === 0;
  }

  get hasEvents(): boolean {
    return this.#events.length > 0;
  }

  add(task: Task, isResync: boolean = this.isListing): void {
    const held = this.#paused.get(task.controller);
    if (held !== undefined) held.set(taskKey(task), task);
    else if (controllers.has(task.controller) && !this.#contended.has(task))
      this.#tasks.add(task, isResync && mayWait(task));
  }

  /** Holds back new tasks of these controllers until the returned function is called. */
  pause(names: readonly string[]): () => void {
    for (const name of names) this.#paused.set(name, new Map());
    return () => {
      for (const name of names) {
        const held = this.#paused.get(name);
        this.#paused.delete(name);
        for (const task of held?.values() ?? []) this.add(task, true);
      }
    };
  }

  /** Applies a change to the index and queues the affected tasks. `after` is undefined for a deletion. */
  observe(ref: ResourceRef, after: Indexed | undefined): void {
    for (const task of this.#contended.addWritersOf(ref)) this.#tasks.delete(task);
    this.#change(ref, after, "catalog");
  }

  #change(ref: ResourceRef, after: Indexed | undefined, origin: ChangeOrigin): void {
    const { index } = this.#view;
    const before = index.get(ref);
    if (after === undefined) index.delete(ref);
    else index.set(after);
    if (after !== undefined)
      this.#addAll(tasksAfter({ ...(before === undefined ? {} : { before }), after }, this.#view, origin));
    else if (before !== undefined) this.#addAll(tasksAfter({ before }, this.#view, origin));
    this.#noteRules(ref);
    if (after === undefined && ref.kind === "Namespace" && ref.group === undefined) this.#dropEventsIn(ref.name);
    if (!admissionKinds.has(kindKey(ref))) return;
    for (const [key, task] of this.#refused.get(ref.namespace ?? "")) {
      this.#refused.delete(ref.namespace ?? "", key);
      this.add(task);
    }
  }

  /** Events are written last, so these would outlive their namespace. */
  #dropEventsIn(namespace: string): void {
    const isElsewhere = ({ about }: EventRecord): boolean => eventNamespace(about) !== namespace;
    this.#events = this.#events.filter(isElsewhere);
    this.#stagedEvents = this.#stagedEvents.filter(isElsewhere);
  }

  /** The writes whose review is to start now. Each must be passed to {@link finishReview}. */
  takeReviews(): readonly TaskReview[] {
    return this.#reviews.take();
  }

  /** Records a verdict, and queues the task that waits for it. */
  finishReview(review: TaskReview, outcome: WriteOutcome, wallMs: number): void {
    this.#reviews.finish(review, outcome, wallMs);
    this.#resume(review.owner);
  }

  #noteRules({ group }: ResourceRef): void {
    if (group === admissionGroup) for (const task of this.#reviews.reset()) this.#resume(task);
  }

  #resume(task: Task): void {
    const record = this.#heldEvents.get(taskKey(task));
    if (record === undefined) return this.add(task);
    this.#heldEvents.delete(taskKey(task));
    this.#events.push(record);
  }

  /** Queues the tasks that are due. Returns a time before which no other is due, or `Infinity`. */
  queueDue(wallMs: number): number {
    if (wallMs < this.#nextAlarmMs) return this.#nextAlarmMs;
    let nextMs = Number.POSITIVE_INFINITY;
    for (const [key, { task, atMs }] of this.#alarms) {
      if (atMs > wallMs) nextMs = Math.min(nextMs, atMs);
      else {
        this.#alarms.delete(key);
        this.add(task);
      }
    }
    return (this.#nextAlarmMs = nextMs);
  }

  /** Runs tasks until none is left or the budget is spent, and returns the staged writes. */
  settle(moment: Moment, budget: Budget): Staged {
    this.#tasks.startTurn();
    const isContended = this.#isContendedDue && this.#contended.size > 0 && !this.#tasks.hasRankZero;
    [this.#isContendedTurn, this.#isContendedDue] = [isContended, false];
    this.#contended.forgetWrites();
    const maxWrites = isContended
      ? Math.min(budget.maxWrites, budget.maxContendedWrites ?? Infinity)
      : budget.maxWrites;
    const limited = { ...moment, list: this.#list, dependents: this.#view.index, maxWrites };
    while (this.#before.size < (isContended ? 1 : budget.maxWrites)) {
      const task = (isContended ? this.#contended : this.#tasks).take();
      if (task === undefined) break;
      if (!this.#delay(task, moment.wallMs)) this.#do(task, limited);
      if (budget.isSpent()) break;
    }
    this.#events.splice(0, Math.max(0, this.#events.length - maxWaitingEvents));
    // Events have the lowest priority.
    if (this.#tasks.size === 0 && this.#before.size === 0)
      this.#stageEvents(moment, Math.min(budget.maxEvents ?? maxEvents, budget.maxWrites));
    const writes = [...this.#before.values()].map(({ ref, item }): StagedWrite => {
      const now = this.#view.index.get(ref);
      return { ref, expected: item?.revision ?? 0, ...(now === undefined ? {} : { object: now.object }) };
    });
    // Omits objects that were created and deleted within this transaction.
    const real = writes.filter(({ object, expected }) => object !== undefined || expected !== 0);
    const claims = [...this.#claimsBefore].map(([podUid, before]): StagedClaim => {
      const claim = this.#view.claims.get(podUid)?.value;
      return { podUid, expected: before?.revision ?? 0, ...(claim === undefined ? {} : { claim }) };
    });
    return { writes: real, claims, sessions: this.#sessions, patience: this.#patience, isContended };
  }

  /** Queues an event from outside a controller. */
  report(record: EventRecord): void {
    this.#events.push(record);
  }

  /** Records that the staged writes were committed at `revision`. Returns the events that belong to them. */
  commit(revision: Revision | 0): readonly EventRecord[] {
    for (const { ref } of this.#before.values()) {
      const item = this.#view.index.get(ref);
      if (item !== undefined) item.revision = revision;
    }
    for (const podUid of this.#claimsBefore.keys()) {
      const claim = this.#view.claims.get(podUid);
      if (claim !== undefined) this.#view.claims.set(podUid, { ...claim, revision });
    }
    this.#isContendedDue = !this.#isContendedTurn;
    this.#contended.forgetWrites();
    const events = this.#stagedEvents;
    this.#events.push(...events);
    this.#eventsUnderWay = [];
    this.#clear();
    return events;
  }

  /** Undoes the staged writes, and requeues their tasks if `isRetried`. */
  rollback({ isRetried }: { readonly isRetried: boolean }): void {
    for (const { ref, item } of this.#before.values()) {
      if (item === undefined) this.#view.index.delete(ref);
      else this.#view.index.set(item);
      this.#noteRules(ref);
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
    // The staged writes may have queued their own task again, which would repeat them forever.
    else for (const task of done) this.#tasks.delete(task);
  }

  /** Stages queued events. A repeated event increments its count. */
  #stageEvents(moment: Moment, limit: number): void {
    this.#eventsUnderWay = this.#events.splice(0, limit);
    for (const record of this.#eventsUnderWay) {
      const ref = { kind: "Event", namespace: eventNamespace(record.about), name: eventName(record) };
      const current = this.#view.index.usable<Event>(ref);
      const event = this.#admitEvent(countedEvent(current, record, moment.wallMs), record, moment.wallMs);
      if (event !== undefined) this.#put(event);
    }
  }

  /** Undefined for an event that has to wait, or is refused. As in Kubernetes, a refused one is not tried again. */
  #admitEvent(event: Event, record: EventRecord, wallMs: number): KubernetesObject | undefined {
    const task = { controller: eventWriter, ref: refOf(event) };
    const admission = this.#reviews.open(task, wallMs, accountOfComponent(record.component));
    if (admission === undefined) return event;
    if (this.#heldEvents.size >= maxHeldEvents) return undefined;
    const verdict = admission.judge({ object: event, isGone: false });
    admission.close([]);
    if ("admitted" in verdict || verdict.refusal !== undefined) this.#reviews.forget(task);
    else this.#heldEvents.set(taskKey(task), record);
    return "admitted" in verdict ? verdict.admitted?.object : undefined;
  }

  #clear(): void {
    this.#before.clear();
    this.#claimsBefore.clear();
    this.#sessions.clear();
    this.#patience.clear();
    this.#done.clear();
    this.#stagedEvents = [];
  }

  #addAll(tasks: readonly Task[]): void {
    for (const task of tasks) this.add(task);
  }

  /** Returns true, and sets an alarm, if the task has yet to wait. Further changes do not prolong the wait. */
  #delay(task: Task, wallMs: number): boolean {
    const delayMs = controllers.get(task.controller)?.delayMs?.(this.#view);
    if (delayMs === undefined) return false;
    const key = taskKey(task);
    const atMs = this.#delayedUntilMs.get(key) ?? wallMs + delayMs;
    if (atMs <= wallMs) {
      this.#delayedUntilMs.delete(key);
      return false;
    }
    this.#delayedUntilMs.set(key, atMs);
    this.#setAlarm(task, atMs);
    return true;
  }

  #setAlarm(task: Task, atMs: number): void {
    this.#alarms.set(taskKey(task), { task, atMs });
    this.#nextAlarmMs = Math.min(this.#nextAlarmMs, atMs);
  }

  #do(task: Task, moment: Moment): void {
    const key = taskKey(task);
    this.#done.set(key, task);
    this.#alarms.delete(key);
    this.stalled.delete(key);
    this.#refused.delete(task.ref.namespace ?? "", key);
    const controller = controllers.get(task.controller);
    const admission = this.#reviews.open(task, moment.wallMs);
    try {
      const result = controller?.reconcile(
        this.#view,
        task.ref,
        admission ? { ...moment, admission } : moment,
        task.subject,
      );
      if (result === undefined) return admission?.close([]);
      const { plan, isDone } = "plan" in result ? result : { plan: result, isDone: !result.isFull };
      if (admission === undefined || this.#admit(task, plan, admission)) {
        this.#stage(plan);
        if (mayWait(task)) for (const { object } of plan.writes) this.#contended.recordWrite(task, refOf(object));
        // A plan from which admission has taken all writes would be made again at once.
        if (!isDone && (admission === undefined || plan.writeCount > 0)) this.add(task);
      }
      if (plan.againAtMs < Number.POSITIVE_INFINITY) this.#setAlarm(task, plan.againAtMs);
      if (plan.createFailure !== undefined) this.#refused.set(task.ref.namespace ?? "", key, task);
    } catch (error) {
      this.failures.push({ task, error });
      if (task.ref.namespace === undefined) this.stalled.set(key, { task, error });
      const about = this.#view.index.usable(task.ref);
      const message = `the object cannot be processed: ${String(error)}`;
      if (about !== undefined)
        this.report({ about, type: "Warning", reason: "InvalidObject", message, component: task.controller });
    }
  }

  /** Returns false if the plan must not be staged, because a write is refused or has no verdict yet. */
  #admit(task: Task, plan: Plan, admission: TaskAdmission): boolean {
    const obstacle = plan.conclude();
    admission.close(obstacle === undefined ? plan.writes : []);
    plan.again(admission.retryAtMs);
    // A pod that has been refused is no longer a new one.
    if (task.ref === scheduling.ref && task !== scheduling && Number.isFinite(admission.retryAtMs))
      this.add(scheduling);
    const about = this.#view.index.usable(task.ref);
    if (obstacle !== undefined && about !== undefined) this.#events.push(...refusalEvents(obstacle, about));
    return obstacle === undefined;
  }

  #put(object: KubernetesObject, isGone = false): void {
    const ref = refOf(object);
    const text = refText(ref);
    const item = this.#view.index.get(ref);
    if (!this.#before.has(text)) this.#before.set(text, { ref, item });
    this.#change(ref, isGone ? undefined : { ref, object, revision: item?.revision ?? 0 }, "plan");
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
    for (const [node, revision] of plan.patience) this.#patience.set(node, revision);
    this.#stagedEvents.push(...plan.events);
  }
}
