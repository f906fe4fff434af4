import type { EventRecord } from "../../events/event-record.ts";
import type { Revision } from "@revoada/fabric";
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
import { afterDeletion } from "./lifecycle.ts";
import { dispensablePod, podLimit } from "./pod-limit.ts";

/** The first scheduled time after `afterMs`, if any. Throws for an invalid schedule or time zone. */
export type NextTime = (schedule: string, timeZone: string | undefined, afterMs: number) => number | undefined;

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
  /** Finds the pods that count towards their owner's limit. */
  readonly dependents?: Pick<ObjectIndex, "countOwnedBy" | "ownedBy">;
}

/** The metadata that an API server gives a new object. */
export function newIdentity(moment: Moment, namespace?: string): Omit<ObjectMeta, "name"> {
  const scope = namespace === undefined ? {} : { namespace };
  return { ...scope, uid: moment.uid(), creationTimestamp: timestamp(moment.wallMs) };
}

const admissionRetryMs = 10_000;
/** A plan is committed atomically, together with others, and a transaction has at most 1,024 operations. */
const maxWrites = 200;

/** The result of a reconcile: writes, events and a requeue time. */
export class Plan {
  readonly moment: Moment;
  readonly #writes = new Map<string, { readonly object: KubernetesObject; readonly isGone: boolean }>();
  readonly events: EventRecord[] = [];
  /** Claim changes by pod uid. Undefined releases the claim. */
  readonly claims: Map<string, PodClaim | undefined> = new Map();
  /** Preconditions: the revision of each node's session, or 0 if it must not exist. */
  readonly sessions: Map<string, Revision | 0> = new Map();
  /** Preconditions: the revision of each node's record of patience, or 0 if it must not exist. */
  readonly patience: Map<string, Revision | 0> = new Map();
  /** Why admission refused an object of this plan. */
  createFailure: string | undefined;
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
  get writes(): readonly { readonly object: KubernetesObject; readonly isGone: boolean }[] {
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

  /** Creates a pod through admission. If it is refused, records an event on `owner`, schedules a retry and returns undefined. */
  createPod(pod: Pod, owner: KubernetesObject, component: string): Pod | undefined {
    const result = this.#makeRoom(pod, owner) ?? admitPod(pod, this.#list);
    if ("pod" in result) {
      this.#addedPods += 1;
      for (const object of [result.pod, ...result.quotas]) this.put(object);
      return result.pod;
    }
    // A random name would change the owner's status on each attempt, and so trigger the next one.
    const { name, generateName = name } = pod.metadata;
    this.#refuse(result.refusal.replaceAll(name, generateName), owner, component);
    return undefined;
  }

  /** Deletes a finished pod of an owner that is at its limit. Refuses if it has none. */
  #makeRoom(pod: Pod, owner: KubernetesObject): { readonly refusal: string } | undefined {
    const [{ dependents }, { uid = "" }, limit] = [this.moment, owner.metadata, podLimit(pod, owner)];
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
    const claim = { ...wanted, spec: withDataSources(wanted.spec ?? {}) };
    const { name, namespace = "" } = claim.metadata;
    const resource = "persistentvolumeclaims";
    const refusal = limitRangeRefusal(claim, [...this.#list("LimitRange", undefined, namespace)]);
    const quotas = [...this.#list("ResourceQuota", undefined, namespace)];
    const result = refusal === undefined ? chargeQuotas(quotas, resource, claim) : { refusal };
    if ("quotas" in result) for (const object of [claim, ...result.quotas]) this.put(object);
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
}
