import type { ObjectCatalog, Revision } from "@revoada/fabric";
import { offeredPatienceMs } from "../contract/patience.ts";
import { claimKey, claimRange, epochKey, fencingToken, parseClaim, subjectOfKey } from "../contract/session.ts";
import { objectOf } from "../helpers/objects.ts";
import { isPodFinished } from "../helpers/pods.ts";
import type { Pod } from "../types/pod.ts";
import { PatienceKeeper } from "./patience-keeper.ts";
import type { Admission, SingletonGuard, SingletonVerdict } from "./pods/pod-dependencies.ts";
import { SessionLease, type SessionLeaseOptions } from "./session-lease.ts";

export interface NodeSessionOptions extends SessionLeaseOptions {
  readonly objects: Pick<ObjectCatalog, "get">;
  readonly signal: AbortSignal;
  /** This node's singleton pods. */
  readonly singletons: () => readonly Pod[];
  /** Called when a pod's claim is deleted. The pod must stop at once. */
  readonly onClaimGone: (uid: string) => void;
}

/** Admits this node's singleton pods, by their claims and the node's lease. */
export class NodeSession implements SingletonGuard {
  readonly lease: SessionLease;
  readonly patience: PatienceKeeper;
  readonly #options: NodeSessionOptions;

  constructor(options: NodeSessionOptions) {
    this.#options = options;
    this.lease = new SessionLease(options);
    this.patience = new PatienceKeeper({
      ...options,
      nodeName: options.node.name,
      offered: () =>
        new Map(
          options
            .singletons()
            .filter((pod) => !isPodFinished(pod))
            .map((pod) => [pod.metadata.uid ?? "", offeredPatienceMs(pod)]),
        ),
      hasSession: () => this.lease.isOpen,
    });
  }

  changed(): void {
    this.patience.changed();
  }

  hasSession(): boolean {
    return this.lease.isOpen;
  }

  isReturning(): boolean {
    return this.lease.isReturning;
  }

  /** Reports deleted claims until `signal` aborts. */
  async followClaims(signal: AbortSignal): Promise<void> {
    const { keys, onClaimGone } = this.#options;
    const { revision } = await keys.range({ ...claimRange, limit: 1 });
    await this.#checkClaims();
    for await (const batch of keys.watch({ ...claimRange, fromRevision: (revision + 1) as Revision, signal })) {
      if (batch.type === "reset") await this.#checkClaims();
      else if (batch.type === "events")
        for (const event of batch.events) if (event.type === "delete") onClaimGone(subjectOfKey(event.key));
    }
  }

  /** Finds deletions that the watch missed, as after a restore. */
  async #checkClaims(): Promise<void> {
    const { keys, singletons, onClaimGone } = this.#options;
    this.patience.recheck();
    for (const { uid = "" } of singletons().map(({ metadata }) => metadata)) {
      if ((await keys.get(claimKey(uid), { consistency: "linearizable" })) === undefined) onClaimGone(uid);
    }
  }

  async admit(pod: Pod): Promise<SingletonVerdict> {
    const { objects, keys, node } = this.#options;
    const session = this.lease.number;
    if (!this.lease.isOpen) return { obstacle: "this node has no session: it has not heard from a majority" };
    const { name, namespace, uid = "" } = pod.metadata;
    const ref = { kind: "Pod", name, ...(namespace === undefined ? {} : { namespace }) };
    const current = await objects.get(ref, { consistency: "linearizable" });
    if (current === undefined || objectOf<Pod>(current).metadata.uid !== uid)
      return { obstacle: "the pod was deleted" };
    const [claim, epoch] = await Promise.all([
      keys.get(claimKey(uid), { consistency: "linearizable" }),
      keys.get(epochKey, { consistency: "linearizable" }),
    ]);
    if (claim === undefined) return { obstacle: "this node holds no claim for the pod" };
    if (claim.modRevision <= (epoch?.modRevision ?? 0))
      return { obstacle: "a backup was restored, and programs that it does not know of may still run" };
    const holder = parseClaim(claim.value).node;
    if (holder !== node.name) return { obstacle: `node ${holder} may still run the pod` };
    await this.patience.repeat(uid);
    return { fencingToken: fencingToken(claim, epoch), session };
  }

  isValid({ session }: Admission): boolean {
    return session === this.lease.number;
  }

  /** Uids of the pods that are claimed for this node, as of `revision`. */
  async claimed(revision: Revision): Promise<readonly string[]> {
    const { keys, node } = this.#options;
    const { entries } = await keys.range({ ...claimRange, revision });
    return entries.filter(({ value }) => parseClaim(value).node === node.name).map(({ key }) => subjectOfKey(key));
  }

  async release(uid: string): Promise<void> {
    const { keys, node } = this.#options;
    const key = claimKey(uid);
    // Retries on conflict: claims are rewritten after a restore.
    for (let isGone = false; !isGone;) {
      const claim = await keys.get(key);
      if (claim === undefined || parseClaim(claim.value).node !== node.name) return;
      const { succeeded } = await keys.txn({
        compare: [{ key, target: "modRevision", is: "=", value: claim.modRevision }],
        then: [{ type: "delete", key }],
        else: [],
      });
      isGone = succeeded;
    }
  }
}
