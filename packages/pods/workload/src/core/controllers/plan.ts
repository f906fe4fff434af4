import { isFromFuture } from "@revoada/utils";
import type { EventRecord } from "../../events/event-record.ts";
import type { Revision } from "@revoada/fabric";
import { restoredPinsOf, topOwnerOf, withRestoredPins } from "../../contract/restored-images.ts";
import type { NodeSession, PodClaim } from "../../contract/session.ts";
import { timestamp } from "../../helpers/time.ts";
import type { Known } from "../engine/cluster-view.ts";
import type { ObjectIndex } from "../engine/object-index.ts";
import { refOf, refText } from "../../helpers/objects.ts";
import type { KubernetesObject, ObjectMeta } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import { withDataSources } from "../../defaults/volume.ts";
import { admitPod, type ObjectLister } from "../admission/admit-pod.ts";
import { limitRangeRefusal } from "../admission/limit-range.ts";
import { chargeQuotas } from "../admission/quota.ts";
import { type Admission, type Obstacle, refusalEvents } from "../admission/verdict.ts";
import type { PlannedWrite } from "../admission/write-requests.ts";
import { afterDeletion } from "./lifecycle.ts";
import { dispensablePod, podLimit } from "./pod-limit.ts";

/** The first scheduled time after `afterMs`, if any. Throws for an invalid schedule or time zone. */
export type NextTime = (
  schedule: string,
  timeZone: string | undefined,
  afterMs: number,
  options?: { readonly matchesBothDays: boolean },
) => number | undefined;

/** Time and randomness, passed in to keep controllers pure. */
export interface Moment {
  /** The wall clock, in milliseconds since the epoch. */
  readonly wallMs: number;
  /** The monotonic clock. Default: `wallMs`. */
  readonly monotonicMs?: number;
  /** A new random UUID. */
  uid(): string;
  /** Five random letters for the end of a name. */
  suffix(): string;
  readonly nextTime: NextTime;
  /** The SHA-256 of a text, in hexadecimal. */
  sha256(text: string): string;
  /** Lowers the number of writes at which a plan is full. */
  readonly maxWrites?: number;
  /** Finds the objects that admission reads. */
  readonly list?: ObjectLister;
  /** Finds the pods that count towards their owner's limit, and the names that are taken. */
  readonly dependents?: Pick<ObjectIndex, "get" | "countOwnedBy" | "ownedBy">;
  /** Absent if the cluster has no policies or webhooks. */
  readonly admission?: Admission | undefined;
}

/** The metadata that an API server gives a new object. */
export function newIdentity(moment: Moment, namespace?: string): Omit<ObjectMeta, "name"> {
  const scope = namespace === undefined ? {} : { namespace };
  return { ...scope, uid: moment.uid(), creationTimestamp: timestamp(moment.wallMs) };
}

const admissionRetryMs = 10_000;
/** A plan is committed atomically, together with others, and a transaction has at most 1,024 operations. */
const maxWrites = 200;

function firstRefusal(obstacles: readonly Obstacle[]): Obstacle | undefined {
  return obstacles.find(({ refusal }) => refusal !== undefined) ?? obstacles[0];
}

/** The result of a reconcile: writes, events and a requeue time. */
export class Plan {
  readonly moment: Moment;
  #writes = new Map<string, PlannedWrite>();
  /** The writes that need no further verdict. */
  #admitted: Set<PlannedWrite> | undefined;
  /** A creation that is under review. The plan goes on as if it were admitted, so that the reviews of all its objects run together. */
  #awaited: Obstacle | undefined;
  readonly events: EventRecord[] = [];
  /** Claim changes by pod uid. Undefined releases the claim. */
  readonly claims: Map<string, PodClaim | undefined> = new Map();
  /** Preconditions: the revision of each node's session, or 0 if it must not exist. */
  readonly sessions: Map<string, Revision | 0> = new Map();
  /** Preconditions: the revision of each node's record of patience, or 0 if it must not exist. */
  readonly patience: Map<string, Revision | 0> = new Map();
  /** Why admission refused an object of this plan. */
  createFailure: string | undefined;
  /** Why admission refused a write of {@link attemptFor}. */
  attemptFailure: string | undefined;
  #againAtMs = Number.POSITIVE_INFINITY;
  #addedPods = 0;
  /** Includes the quota charges of this plan. */
  readonly #list: ObjectLister = (...selector) =>
    Array.from(this.moment.list?.(...selector) ?? [], (one) => this.#writes.get(refText(refOf(one)))?.object ?? one);

  constructor(moment: Moment) {
    this.moment = moment;
  }

  /** The wall time of the requeue; `Infinity` for none. */
  get againAtMs(): number {
    return this.#againAtMs;
  }

  /** At most one write for each object; the last one counts. `isGone`: the object is deleted. */
  get writes(): readonly PlannedWrite[] {
    return [...this.#writes.values()];
  }

  get writeCount(): number {
    return this.#writes.size;
  }

  /** Loops over any number of objects must stop writing once this is true. The task of a full plan runs again. */
  get isFull(): boolean {
    return this.#writes.size >= Math.min(maxWrites, this.moment.maxWrites ?? maxWrites);
  }

  /** True if the plan deletes this object at once. */
  drops(object: KubernetesObject): boolean {
    return this.#writes.size > 0 && this.#writes.get(refText(refOf(object)))?.isGone === true;
  }

  /** Creates or replaces an object. */
  put(object: KubernetesObject): void {
    this.#writes.set(refText(refOf(object)), { object, isGone: false });
  }

  /**
   * Makes the changes of `change` only if policies and webhooks admit all its writes now, and otherwise returns why not. A write outside of an attempt
   * holds up the whole plan.
   */
  attempt(change: () => void): Obstacle | undefined {
    if (this.moment.admission === undefined) {
      change();
      return undefined;
    }
    const writes = new Map(this.#writes);
    const claims = [...this.claims];
    const eventCount = this.events.length;
    change();
    const added = [...this.#writes].filter(([key, write]) => writes.get(key) !== write);
    const obstacle = firstRefusal(added.flatMap(([key, write]) => this.#judge(key, write) ?? []));
    if (obstacle === undefined) return undefined;
    this.#writes = writes;
    this.events.length = eventCount;
    this.claims.clear();
    for (const [podUid, claim] of claims) this.claims.set(podUid, claim);
    return obstacle;
  }

  /** An {@link attempt} whose refusal becomes a warning about an object. Returns true if the changes were made. */
  attemptFor(about: KubernetesObject, change: () => void): boolean {
    const obstacle = this.attempt(change);
    if (obstacle === undefined) return true;
    this.attemptFailure ??= obstacle.refusal;
    this.events.push(...refusalEvents(obstacle, about));
    return false;
  }

  /** {@link remove} as an attempt of its own, for `owner`. */
  tryRemove(object: KubernetesObject, owner: KubernetesObject): boolean {
    return this.attemptFor(owner, () => this.remove(object));
  }

  /** What admission has against a write, which is not made. */
  obstacleTo(write: PlannedWrite): Obstacle | undefined {
    const verdict = this.moment.admission?.judge(write);
    return verdict === undefined || "admitted" in verdict ? undefined : verdict;
  }

  /** Judges the remaining writes of a finished plan. With an obstacle, nothing of the plan may be written. */
  conclude(): Obstacle | undefined {
    if (this.moment.admission === undefined) return undefined;
    const obstacles = this.#awaited === undefined ? [] : [this.#awaited];
    // While a creation is awaited, the other writes may still change.
    for (const [key, write] of this.#awaited === undefined ? [...this.#writes] : []) {
      const obstacle = this.#judge(key, write);
      if (obstacle?.isDispensable === true) {
        this.#writes.delete(key);
        this.events.push(...refusalEvents(obstacle, write.object));
      } else if (obstacle !== undefined) obstacles.push(obstacle);
    }
    return firstRefusal(obstacles);
  }

  /** Replaces a write with the admitted one. */
  #judge(key: string, write: PlannedWrite): Obstacle | undefined {
    if (this.#admitted?.has(write) === true) return undefined;
    const verdict = this.moment.admission?.judge(write) ?? { admitted: write };
    if (!("admitted" in verdict)) return verdict;
    if (verdict.admitted === undefined) this.#writes.delete(key);
    else this.#putAdmitted(verdict.admitted);
    return undefined;
  }

  #putAdmitted(write: PlannedWrite): void {
    this.#writes.set(refText(refOf(write.object)), write);
    if (this.moment.admission !== undefined) (this.#admitted ??= new Set()).add(write);
  }

  /** A new object with the mutations of policies and webhooks, which precede the built-in checks. */
  #reviewed<Type extends KubernetesObject>(object: Type): { readonly object: Type } | { readonly refusal: string } {
    const verdict = this.moment.admission?.judge({ object, isGone: false });
    if (verdict === undefined) return { object };
    if ("admitted" in verdict) return { object: (verdict.admitted?.object ?? object) as Type };
    if (verdict.refusal !== undefined) return { refusal: verdict.refusal };
    this.#awaited = verdict;
    return { object };
  }

  /** Creates a pod through admission. If it is refused, records an event on `owner`, schedules a retry and returns undefined. */
  createPod(pod: Pod, owner: KubernetesObject, component: string): Pod | undefined {
    const reviewed = this.#makeRoom(pod, owner) ?? this.#reviewed(pod);
    const result =
      "refusal" in reviewed ? reviewed : admitPod(reviewed.object, this.#list, this.moment.admission?.canReview);
    if ("pod" in result) {
      this.#addedPods += 1;
      const pinned = withRestoredPins(result.pod, restoredPinsOf(topOwnerOf(owner, this.moment.dependents)));
      for (const object of [pinned, ...result.quotas]) this.#putAdmitted({ object, isGone: false });
      return pinned;
    }
    // A random name would change the owner's status on each attempt, and so trigger the next one.
    const { name, generateName = name } = pod.metadata;
    this.#refuse(result.refusal.replaceAll(name, generateName), owner, component);
    return undefined;
  }

  /** Deletes a finished pod of an owner that is at its limit. Refuses if it has none. */
  #makeRoom(pod: Pod, owner: KubernetesObject): { readonly refusal: string } | undefined {
    const { dependents } = this.moment;
    const { uid = "" } = owner.metadata;
    const limit = podLimit(pod, owner);
    if (dependents === undefined || dependents.countOwnedBy(uid) + this.#addedPods < limit) return undefined;
    // A pod that this plan writes is only now being counted by its Job.
    const untouched = dependents.ownedBy(uid).filter(({ ref }) => !this.#writes.has(refText(ref)));
    const finished = dispensablePod(untouched.map(({ object }) => object));
    if (finished === undefined) return { refusal: `a ${owner.kind} can have at most ${limit} pods of this size` };
    this.drop(finished);
    this.#addedPods -= 1;
    return undefined;
  }

  /** Like {@link createPod}, for a PersistentVolumeClaim. Returns false if it is refused. */
  createVolumeClaim(wanted: PersistentVolumeClaim, owner: KubernetesObject, component: string): boolean {
    const reviewed = this.#reviewed({ ...wanted, spec: withDataSources(wanted.spec ?? {}) });
    if ("refusal" in reviewed) {
      this.#refuse(reviewed.refusal, owner, component);
      return false;
    }
    const claim = reviewed.object;
    const { name, namespace = "" } = claim.metadata;
    const resource = "persistentvolumeclaims";
    const refusal = limitRangeRefusal(claim, [...this.#list("LimitRange", undefined, namespace)]);
    const quotas = [...this.#list("ResourceQuota", undefined, namespace)];
    const result = refusal === undefined ? chargeQuotas(quotas, resource, claim) : { refusal };
    if ("quotas" in result)
      for (const object of [claim, ...result.quotas]) this.#putAdmitted({ object, isGone: false });
    else this.#refuse(`${resource} "${name}" is forbidden: ${result.refusal}`, owner, component);
    return "quotas" in result;
  }

  #refuse(refusal: string, owner: KubernetesObject, component: string): void {
    this.createFailure = refusal;
    const message = `Error creating: ${refusal}`;
    this.event({ about: owner, type: "Warning", reason: "FailedCreate", message, component });
    this.again(this.moment.wallMs + admissionRetryMs);
  }

  /** Deletes an object at once, ignoring finalizers and grace periods. */
  drop(object: KubernetesObject): void {
    this.#writes.set(refText(refOf(object)), { object, isGone: true });
  }

  /** Deletes an object as an API server does: finalizers hold it, and a pod goes once its agent has stopped it. */
  remove(object: KubernetesObject): void {
    const next = afterDeletion(object, this.moment.wallMs);
    if (next === undefined) this.drop(object);
    else if (next !== object) this.put(next);
  }

  /** Makes the plan conditional on a node's session being unchanged, or absent for `undefined`. */
  expectSession(node: string, session: Known<NodeSession> | undefined): void {
    this.sessions.set(node, session?.revision ?? 0);
  }

  /** Makes the plan conditional on a node's record of patience being unchanged. */
  expectPatience(node: string, record: Known<unknown> | undefined): void {
    this.patience.set(node, record?.revision ?? 0);
  }

  /** Allows one node to run a singleton pod. */
  claim(pod: Pod, claim: PodClaim): void {
    this.claims.set(pod.metadata.uid ?? "", claim);
  }

  /** Releases the claim of a pod that has provably stopped. */
  release(podUid: string): void {
    this.claims.set(podUid, undefined);
  }

  event(record: EventRecord): void {
    this.events.push(record);
  }

  again(atMs: number): void {
    if (atMs > this.moment.wallMs) this.#againAtMs = Math.min(this.#againAtMs, atMs);
  }

  /** True if a wait of `lengthMs` that ends at `endMs` is over, or has a start from the future. Otherwise requeues for its end. */
  hasWaited(endMs: number, lengthMs: number): boolean {
    const { wallMs } = this.moment;
    if (endMs <= wallMs || (Number.isFinite(endMs) && isFromFuture(endMs - lengthMs, wallMs))) return true;
    this.again(endMs);
    return false;
  }
}
