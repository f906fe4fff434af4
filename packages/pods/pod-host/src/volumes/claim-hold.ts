import {
  FabricError,
  isFabricError,
  type LeaseId,
  type ObjectWrite,
  type ResourceRef,
  type Revision,
} from "@revoada/fabric";
import type { HeldLease } from "@revoada/service-kit";
import { keepLease } from "@revoada/service-kit/internal";
import { sleepOrThrow } from "@revoada/utils";
import { displacedPod, externalClaimAnnotation, movedVolume } from "@revoada/workload/internal/agent";
import { uuidOf } from "@revoada/workload/internal/controller";
import {
  holdAnnotation,
  holdRef,
  isPodFinished,
  isViewer,
  localVolume,
  nextStandbyId,
  nodeOfClaim,
  pathOfVolume,
  type PersistentVolume,
  placeOfVolume,
  selectedNodeAnnotation,
  standbyIdOf,
  type StorageClass,
  storageClassRef,
  timestamp,
  valueOf,
  type VolumeHold,
  volumeHoldKind,
  whyHeld,
} from "@revoada/workload/internal/objects";
import { durationMs, type KubernetesObject, objectOf, type Pod } from "@revoada/workload/objects";
import { callNode } from "./answers.ts";
import { liveNode } from "./calls.ts";
import { readClaim, type Stored, usersOf, volumeNameOf } from "./claims.ts";
import { type ClaimName, claimText, type VolumeNode } from "./context.ts";
import { VolumeError } from "./errors.ts";

const ttlMs = 10_000;
const renewMs = 2_000;
const pollMs = 100;
/** How long a step is retried, as through an election, and how long a pod may exceed its grace period. */
const patienceMs = 30_000;

export interface HoldOptions {
  /** Completes "the claim is …". */
  readonly reason: string;
  /** The name of the node that gets the new directories. */
  readonly target: string;
  readonly signal: AbortSignal;
}

/** Replaces the object of this revision, or deletes it. */
interface Change {
  readonly ref: ResourceRef;
  readonly revision: Revision | 0;
  readonly object: KubernetesObject | undefined;
  readonly lease?: LeaseId;
}

function annotated(object: KubernetesObject, added: Readonly<Record<string, string>>): KubernetesObject {
  const { [holdAnnotation]: _, ...annotations } = object.metadata.annotations ?? {};
  return { ...object, metadata: { ...object.metadata, annotations: { ...annotations, ...added } } };
}

/** A standby volume drops the path once it has been filled from it, but its id tells. */
function isAt(volume: PersistentVolume, path: string): boolean {
  return pathOfVolume(volume) === path || standbyIdOf(volume) === nextStandbyId(volume, path);
}

/** Keeps new pods off local claims until it is disposed of, switches them to new directories, or this node dies. */
export class ClaimHold implements AsyncDisposable {
  readonly id: string;
  /** Aborts when the hold is lost or given up. */
  readonly signal: AbortSignal;
  readonly #context: VolumeNode;
  readonly #claims: readonly ClaimName[];
  readonly #options: HoldOptions;
  /** Safety does not rest on its signal, which may be late. The object of the hold ends with the lease, and the switch expects that object. */
  readonly #lease: Omit<HeldLease, "fence">;

  constructor(context: VolumeNode, claims: readonly ClaimName[], options: HoldOptions, lease: LeaseId) {
    this.id = uuidOf(context.random.bytes(16));
    this.#context = context;
    this.#claims = claims.map(({ namespace, name }) => ({ namespace, name }));
    this.#options = options;
    const signal = AbortSignal.any([options.signal, context.signal]);
    this.#lease = keepLease({ ...context, signal }, lease, renewMs, {
      maxSilenceMs: patienceMs,
      releaseTimeoutMs: renewMs,
      lost: (why) => new VolumeError("VOLUME_INTERRUPTED", `the hold ${why}`),
    });
    this.signal = this.#lease.signal;
  }

  acquire(): Promise<void> {
    return this.#commit(async () => (await Promise.all(this.#claims.map((name) => this.#holding(name)))).flat());
  }

  /**
   * Stops the pods within their grace periods. Resolves with false if a node that has a claim does not answer, and so may still run them.
   * Unless `keepsData`, the nodes delete the present directories after a switch.
   */
  async stopPods({ keepsData = false }: { readonly keepsData?: boolean } = {}): Promise<boolean> {
    const context = this.#context;
    const users = (await this.#persist(() => usersOf(context, this.#claims))).filter(
      ({ object }) => object.spec.nodeName,
    );
    for (const user of users) await this.#commit(async () => this.#displacing(await this.#current(user)));
    let isCertain = true;
    // One that shows a point of a history writes nothing, and must not keep the others down for its grace period.
    for (const user of users.filter(({ object }) => !isViewer(object)))
      isCertain = (await this.#untilStopped(user)) && isCertain;
    if (keepsData) return isCertain;
    for (const claim of this.#claims) {
      const node = nodeOfClaim((await this.#persist(() => readClaim(context, claim))).claim.object);
      if (node === undefined) continue;
      if (liveNode(context, node) === undefined) isCertain = false;
      else for await (const _ of callNode(context, node, { verb: "release", claim, hold: this.id }, this.signal)) break;
    }
    return isCertain;
  }

  /** Binds each claim to its path on the target and ends the hold, in one transaction. Only `RAFT_OUTCOME_UNKNOWN` leaves open whether it did. */
  switchTo(paths: readonly string[]): Promise<void> {
    return this.#commit(async () => {
      const changes = await Promise.all(this.#claims.map((name, at) => this.#switching(name, paths[at] as string)));
      if (changes.some(({ length }) => length === 0)) return [];
      // Pods that bypass the scheduler may have been put on the former node meanwhile.
      const { target } = this.#options;
      const users = await usersOf(this.#context, this.#claims);
      const misplaced = users.filter(({ object }) => (object.spec.nodeName || target) !== target);
      return [...changes.flat(), ...misplaced.flatMap((user) => this.#displacing(user))];
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#lease[Symbol.asyncDispose]();
  }

  async #holding(name: ClaimName): Promise<readonly Change[]> {
    const { reason, target } = this.#options;
    const { claim, volume } = await readClaim(this.#context, name);
    const isExternal = claim.object.metadata.annotations?.[externalClaimAnnotation] !== undefined;
    if (volume === undefined ? isExternal : placeOfVolume(volume.object) === undefined)
      throw new VolumeError("VOLUME_REFUSED", `claim ${claimText(name)} has no local volume`);
    const other = await this.#context.objects.get(holdRef(name));
    if (other?.lease === this.#lease.id) return [];
    if (other?.lease !== undefined)
      throw new VolumeError("VOLUME_BUSY", `claim ${claimText(name)} ${whyHeld(objectOf(other))}`);
    const hold: VolumeHold = {
      apiVersion: `${volumeHoldKind.group}/v1`,
      kind: volumeHoldKind.kind,
      metadata: { ...name, uid: this.id },
      spec: { reason, volume: volumeNameOf(claim.object), source: nodeOfClaim(claim.object) ?? "", target },
    };
    return [
      { ref: holdRef(name), revision: other?.revision ?? 0, object: hold, lease: this.#lease.id },
      { ...claim, object: annotated(claim.object, { [holdAnnotation]: this.id }) },
    ];
  }

  async #switching(name: ClaimName, path: string): Promise<readonly Change[]> {
    const { objects, clock, random } = this.#context;
    const place = { node: this.#options.target, path };
    // The hold first: if it is gone, the volume shows whether an earlier attempt has succeeded.
    const hold = await objects.get(holdRef(name));
    const { claim, volume } = await readClaim(this.#context, name);
    if (volume !== undefined && isAt(volume.object, path)) return [];
    if (hold?.lease !== this.#lease.id || claim.object.metadata.annotations?.[holdAnnotation] !== this.id)
      throw new VolumeError("VOLUME_INTERRUPTED", `claim ${claimText(name)} was replaced, or its hold has expired`);
    const ref = { kind: "PersistentVolume", name: volumeNameOf(claim.object) };
    let object = volume && movedVolume(volume.object, place);
    if (object === undefined) {
      const storageClass = await objects.get(storageClassRef(claim.object));
      const made = localVolume(claim.object, storageClass && objectOf<StorageClass>(storageClass), place);
      const identity = { name: ref.name, uid: uuidOf(random.bytes(16)), creationTimestamp: timestamp(clock.wallMs()) };
      object = { ...made, metadata: { ...made.metadata, ...identity } };
    }
    return [
      { ref: hold.ref, revision: hold.revision, object: undefined },
      { ref, revision: volume?.revision ?? 0, object },
      { ...claim, object: annotated(claim.object, { [selectedNodeAnnotation]: place.node }) },
    ];
  }

  #displacing(user: Stored<Pod> | undefined): readonly Change[] {
    if (user === undefined || user.object.metadata.deletionTimestamp !== undefined) return [];
    const message = `its volume is ${this.#options.reason}`;
    return [{ ...user, object: displacedPod(user.object, message, this.#context.clock.wallMs()) }];
  }

  /** Undefined once the pod is gone or has finished. */
  async #current({ ref, object: { metadata } }: Stored<Pod>): Promise<Stored<Pod> | undefined> {
    const stored = await this.#context.objects.get(ref);
    if (stored === undefined) return undefined;
    const object = objectOf<Pod>(stored);
    const isOver = object.metadata.uid !== metadata.uid || isPodFinished(object);
    return isOver ? undefined : { ref, revision: stored.revision, object };
  }

  async #untilStopped(user: Stored<Pod>): Promise<boolean> {
    const { clock } = this.#context;
    const { nodeName = "", terminationGracePeriodSeconds = 30 } = user.object.spec;
    const deadlineMs = clock.monotonicMs() + durationMs(terminationGracePeriodSeconds) + patienceMs;
    while ((await this.#persist(() => this.#current(user))) !== undefined) {
      if (liveNode(this.#context, nodeName) === undefined) return false;
      if (clock.monotonicMs() > deadlineMs)
        throw new VolumeError("VOLUME_BUSY", `pod ${user.ref.name} does not stop on node ${nodeName}`);
      await sleepOrThrow(pollMs, { clock, signal: this.signal });
    }
    return true;
  }

  /** `plan` must return no changes once they have been made. */
  async #commit(plan: () => Promise<readonly Change[]>): Promise<void> {
    let doubt: unknown;
    const attempt = async (): Promise<void> => {
      const changes = await plan();
      if (changes.length === 0) return;
      this.signal.throwIfAborted();
      const writes = changes.map(({ ref, object, lease }): ObjectWrite => {
        if (object === undefined) return { type: "delete", ref };
        return { type: "put", ref, value: valueOf(object), ...(lease && { lease }) };
      });
      const expect = changes.map(({ ref, revision }) => ({ ref, revision }));
      const { succeeded } = await this.#context.objects.write({ expect, writes }).catch((error: unknown) => {
        if (isFabricError(error, "RAFT_OUTCOME_UNKNOWN")) doubt = error;
        throw error;
      });
      if (!succeeded) throw new FabricError("CATALOG_CONFLICT", "a claim or pod keeps changing", { retryable: true });
    };
    await this.#persist(attempt).catch((error: unknown) => {
      throw doubt ?? error;
    });
  }

  async #persist<Result>(step: () => Promise<Result>): Promise<Result> {
    const { clock } = this.#context;
    const deadlineMs = clock.monotonicMs() + patienceMs;
    for (; ; await sleepOrThrow(pollMs, { clock, signal: this.signal })) {
      try {
        return await step();
      } catch (error) {
        const mayPass = isFabricError(error) && (error.retryable || error.code === "RAFT_OUTCOME_UNKNOWN");
        if (!mayPass || error instanceof VolumeError || clock.monotonicMs() > deadlineMs) throw error;
      }
    }
  }
}

/** Rejects with `VOLUME_BUSY` if another hold has one of the claims. */
export async function holdClaims(
  context: VolumeNode,
  claims: readonly ClaimName[],
  options: HoldOptions,
): Promise<ClaimHold> {
  const { catalog, node } = context;
  const { reason } = options;
  const lease = await catalog.leases.grant({ ttlMs, holder: `${node.name}: a volume ${reason}`.slice(0, 128) });
  const hold = new ClaimHold(context, claims, options, lease.id);
  try {
    await hold.acquire();
    return hold;
  } catch (error) {
    await hold[Symbol.asyncDispose]();
    throw error;
  }
}
