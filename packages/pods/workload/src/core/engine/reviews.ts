import type { ControllerWrite, WriteOutcome, WriteStep } from "../../contract/controller-writes.ts";
import { canonicalText, isSame } from "../../helpers/canonical.ts";
import { refOf, refText } from "../../helpers/objects.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import { admissionGroup, admissionRuleKinds, AdmissionRules } from "../admission/admission-rules.ts";
import { isExempt } from "../admission/face-pods.ts";
import { type Review, ReviewQueue } from "../admission/review-queue.ts";
import type { Admission, Obstacle, Verdict } from "../admission/verdict.ts";
import { controllerWrite, isCollector, isDispensable, type PlannedWrite } from "../admission/write-requests.ts";
import type { ClusterView } from "./cluster-view.ts";
import { type Task, taskKey } from "./tasks.ts";

/** A refused write is reviewed again after a pause that doubles. */
const minRetryMs = 1_000;
const maxRetryMs = 30_000;
/** How long an admitted write may wait for the others of its plan. */
const admittedMs = 60_000;
/** The most writes of one task that wait for a verdict. */
const maxOpenReviews = 64;

const noReviewer = "a policy or webhook matches, and the master that runs the controllers lacks the Kubernetes face";

/** Times and uids, which differ between two runs of a controller. */
const volatile = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z|"uid":"[^"]*"/g;

export type TaskReview = Review<Task>;

function fingerprintOf({ object, previous, steps, isNameGenerated }: ControllerWrite): string {
  // A status that keeps changing must not keep a pod from being deleted or bound.
  const hasStatus = steps.some(({ subresource }) => subresource === "status");
  const metadata = { ...object.metadata, ...(isNameGenerated === true && { name: "" }) };
  const text = canonicalText({ ...object, metadata, ...(!hasStatus && { status: undefined }) });
  return `${previous?.object.metadata.uid} ${text.replaceAll(volatile, "")}`;
}

/** The planned write with the changes of an admitted review. */
function admittedWrite(planned: PlannedWrite, write: ControllerWrite, review: TaskReview): PlannedWrite | undefined {
  const mutated = review.outcome !== undefined && "mutated" in review.outcome ? review.outcome.mutated : undefined;
  // The webhooks have seen the name and the uid of this pod.
  if (write.previous === undefined && write.object.kind === "Pod") {
    const pod = mutated ?? review.write.object;
    const { creationTimestamp = "" } = planned.object.metadata;
    return { object: { ...pod, metadata: { ...pod.metadata, creationTimestamp } }, isGone: false };
  }
  if (mutated === undefined || planned.isGone) return planned;
  // Other writes of the plan may refer to the planned uid.
  const { uid } = planned.object.metadata;
  const status = write.steps.some(({ subresource }) => subresource === "status") ? mutated : planned.object;
  const object = {
    ...mutated,
    metadata: { ...mutated.metadata, ...(uid !== undefined && { uid }) },
    ...("status" in status && { status: status.status }),
  };
  // Storing it would trigger the controller, which would plan the same change forever.
  return isSame(object, write.previous?.object) ? undefined : { object, isGone: false };
}

/** The verdicts for one run of a task. */
export interface TaskAdmission extends Admission {
  /** The time at which a refused write is to be tried again, or `Infinity`. */
  readonly retryAtMs: number;
  /** Forgets the verdicts of the staged writes, and those that the run has not asked for. */
  close(staged: readonly PlannedWrite[]): void;
}

/**
 * The reviews of controllers' writes. No plan waits for one: it is dropped, and its task runs again when the verdict is in. The verdict applies if the
 * task then plans the same write, so every plan is made from the current view.
 */
export class Reviews {
  readonly #view: ClusterView;
  readonly #canReview: boolean;
  readonly #queue = new ReviewQueue<Task>();
  /** By the key of the task, and then of the write. */
  readonly #byTask = new Map<string, Map<string, TaskReview>>();
  #rules: AdmissionRules | undefined;
  #revisions: ReadonlyMap<string, number> = new Map();

  constructor(view: ClusterView, canReview: boolean) {
    this.#view = view;
    this.#canReview = canReview;
  }

  /** Forgets all verdicts, because a policy or webhook has changed. Returns the tasks that had any. */
  reset(): readonly Task[] {
    const reviews = [...this.#byTask.values()].flatMap((ofTask) => [...ofTask.values()]);
    for (const review of reviews) this.#queue.cancel(review);
    this.#byTask.clear();
    this.#rules = undefined;
    return reviews.map(({ owner }) => owner);
  }

  /** The reviews to start now. Each must be passed to {@link finish}. */
  take(): readonly TaskReview[] {
    return this.#queue.take();
  }

  finish(review: TaskReview, outcome: WriteOutcome, wallMs: number): void {
    const isRefused = "refusal" in outcome;
    this.#queue.finish(review);
    review.outcome = outcome;
    review.isSeen = false;
    review.untilMs = wallMs + (isRefused ? Math.min(maxRetryMs, minRetryMs * 2 ** review.refusals) : admittedMs);
    if (isRefused) review.refusals += 1;
  }

  /** Forgets the verdicts of a task that will not run again. */
  forget(task: Task): void {
    this.#byTask.delete(taskKey(task));
  }

  /** Begins a run of a task. Undefined if the cluster has no policies or webhooks. `account` overrides that of the task's controller. */
  open(task: Task, wallMs: number, account?: string): TaskAdmission | undefined {
    const rules = (this.#rules ??= this.#readRules());
    if (rules.isEmpty) return undefined;
    const run: Run = { task, wallMs, asked: new Map(), open: 0, retryAtMs: Number.POSITIVE_INFINITY };
    return {
      canReview: this.#canReview,
      get retryAtMs() {
        return run.retryAtMs;
      },
      judge: (planned) => {
        const write = this.#matched(rules, task, planned);
        if (write === undefined) return { admitted: planned };
        return this.#judge(run, planned, account === undefined ? write : { ...write, account });
      },
      close: (staged) => this.#close(run, staged),
    };
  }

  #readRules(): AdmissionRules {
    const items = admissionRuleKinds.flatMap((kind) => [...this.#view.index.ofKind(kind, admissionGroup)]);
    const oldestFirst = items.toSorted((one, other) => one.revision - other.revision);
    this.#revisions = new Map(oldestFirst.map(({ ref, revision }) => [ref.kind, revision]));
    return new AdmissionRules(items.map(({ object }) => object));
  }

  #matched(rules: AdmissionRules, task: Task, planned: PlannedWrite): ControllerWrite | undefined {
    const { index, kinds } = this.#view;
    const ref = refOf(planned.object);
    const plural = kinds.pluralOf(ref);
    if (!rules.names(ref, plural)) return undefined;
    const stored = index.get(ref);
    const write = controllerWrite(task, planned, stored && { object: stored.object, revision: stored.revision });
    const namespace = ref.namespace === undefined ? undefined : index.get({ kind: "Namespace", name: ref.namespace });
    if (write === undefined || !rules.mayMatch(write, plural, namespace?.object)) return undefined;
    if (ref.kind === "Pod" && isExempt(write.object as Pod, namespace?.object)) return undefined;
    return { ...write, revisions: new Map(this.#revisions).set("Namespace", namespace?.revision ?? 0) };
  }

  #judge(run: Run, planned: PlannedWrite, write: ControllerWrite): Verdict {
    const { task, wallMs } = run;
    const { operation } = write.steps[0] as WriteStep;
    const obstacle = (refusal?: string, isNew = false): Obstacle => ({
      refusal,
      isNew,
      operation,
      account: write.account,
      isDispensable: isDispensable(task, write),
    });
    if (!this.#canReview) {
      // Programs must keep running, and data must not go past a policy that protects it.
      const destroysData =
        operation === "DELETE" && (isCollector(task.controller) || task.controller === "volume-binder");
      if (!destroysData) return { admitted: planned };
      run.retryAtMs = wallMs + maxRetryMs;
      return obstacle(noReviewer, true);
    }
    const review = this.#reviewOf(run, write);
    if (review?.outcome === undefined) {
      run.open += 1;
      return obstacle();
    }
    if (!("refusal" in review.outcome)) return { admitted: admittedWrite(planned, write, review) };
    if (review.untilMs > wallMs) run.retryAtMs = Math.min(run.retryAtMs, review.untilMs);
    const isNew = !review.isSeen;
    review.isSeen = true;
    // A random name would make each refusal a new event, and change the owner's status.
    const { name, generateName = name } = review.write.object.metadata;
    const { refusal } = review.outcome;
    return obstacle(write.isNameGenerated === true ? refusal.replaceAll(name, generateName) : refusal, isNew);
  }

  /** Finds or queues the review of a write. Undefined if the write has to wait for others. */
  #reviewOf(run: Run, write: ControllerWrite): TaskReview | undefined {
    const { task, wallMs, asked } = run;
    const known = this.#byTask.get(taskKey(task));
    const fingerprint = fingerprintOf(write);
    let key = `${write.steps.map((step) => step.operation + step.subresource).join()} ${refText(refOf(write.object))}`;
    // Pods with generated names are told apart by their content, and equal ones by their order.
    if (write.isNameGenerated === true) key = unusedKey(fingerprint, asked);
    let review = asked.get(key) ?? known?.get(key);
    if (review === undefined && run.open >= maxOpenReviews) return undefined;
    review ??= {
      owner: task,
      write,
      fingerprint,
      state: "done",
      outcome: undefined,
      untilMs: 0,
      refusals: 0,
      isSeen: true,
    };
    asked.set(key, review);
    const isChanged = review.fingerprint !== fingerprint;
    if (review.state === "running") return isChanged ? undefined : review;
    if (!isChanged && (review.state === "queued" || wallMs < review.untilMs)) return review;
    if (isChanged || (review.outcome !== undefined && !("refusal" in review.outcome))) review.outcome = undefined;
    // The refusal that stays names the pod, so the next attempt keeps that name.
    if (review.outcome === undefined || write.isNameGenerated !== true) review.write = write;
    review.fingerprint = fingerprint;
    this.#queue.add(review);
    return review;
  }

  #close({ task, asked }: Run, staged: readonly PlannedWrite[]): void {
    const known = this.#byTask.get(taskKey(task));
    if (known === undefined && asked.size === 0) return;
    for (const [key, review] of known ?? []) if (!asked.has(key)) this.#queue.cancel(review);
    const written = new Set(staged.map(({ object }) => refText(refOf(object))));
    const isUsed = ({ outcome, write }: TaskReview): boolean => {
      if (outcome === undefined || "refusal" in outcome) return false;
      const object: KubernetesObject = outcome.mutated ?? write.object;
      return written.has(refText(refOf(object)));
    };
    const kept = new Map([...asked].filter(([, review]) => !isUsed(review)));
    if (kept.size === 0) this.forget(task);
    else this.#byTask.set(taskKey(task), kept);
  }
}

interface Run {
  readonly task: Task;
  readonly wallMs: number;
  readonly asked: Map<string, TaskReview>;
  /** The writes that have no verdict. */
  open: number;
  retryAtMs: number;
}

function unusedKey(prefix: string, used: ReadonlyMap<string, unknown>): string {
  for (let ordinal = 0; ; ordinal += 1) if (!used.has(`${ordinal} ${prefix}`)) return `${ordinal} ${prefix}`;
}
