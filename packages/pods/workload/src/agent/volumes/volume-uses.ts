import type { CatalogObject, ObjectCatalog, ObjectValue } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { unlessAborted, waitAtMost } from "@revoada/utils";
import { isVolumeGranted } from "../../contract/external-volume.ts";
import { isOwnNode, type NodeRegistration } from "../../contract/registered-node.ts";
import { objectOf, valueOf } from "../../helpers/objects.ts";
import { retry, type TaskContext } from "../../helpers/retry.ts";
import type { Node } from "../../types/core.ts";
import type { UseLedger } from "./use-ledger.ts";

/** After this, the pod's status says what it waits for. */
const grantWaitMs = 5_000;

export interface VolumeUsesOptions extends TaskContext {
  readonly ledger: UseLedger;
  readonly nodeName: string;
  readonly machine: Pick<NodeRegistration, "id" | "formerIds">;
  readonly objects: ObjectCatalog;
  /** Called when a pod that has stopped waiting can have its volume. */
  readonly onGranted: (uid: string) => void;
}

/** The agent's side of `contract/external-volume.ts`. A use is on disk before it is in the Node, and there before anything is mounted. */
export class VolumeUses {
  readonly #options: VolumeUsesOptions;
  /** By pod, the unique names of the volumes that it may have mounted. */
  readonly #held: Map<string, readonly string[]>;
  readonly #wanted = new Map<string, string>();
  #changed = Promise.withResolvers<void>();
  #isSyncing = false;
  #isDirty = false;

  constructor(options: VolumeUsesOptions) {
    this.#options = options;
    this.#held = new Map(options.ledger.read());
  }

  pods(): readonly string[] {
    return [...this.#held.keys()];
  }

  /** Marks a volume as in use once it is granted. `revoked`: the pod had it, and its mount must not be used again. */
  async acquire(uid: string, name: string, signal: AbortSignal): Promise<"granted" | "waiting" | "revoked"> {
    const { objects, nodeName, clock } = this.#options;
    const ref = { kind: "Node", name: nodeName };
    const untilMs = clock.monotonicMs() + grantWaitMs;
    this.#wanted.delete(uid);
    do {
      const changed = this.#changed.promise;
      const stored = await unlessAborted(objects.get(ref, { consistency: "linearizable" }), signal);
      if (stored !== undefined && this.#isGranted(stored, name)) {
        const isNew = await this.#hold(uid, name);
        const next = this.#withUses(stored);
        if (next === "keep" && !isNew) return "granted";
        // Also without a change: the write defeats a removal of the name that is still under way.
        const writes = [{ type: "put", ref, value: next === "keep" ? stored.value : next } as const];
        if ((await objects.write({ expect: [{ ref, revision: stored.revision }], writes })).succeeded) return "granted";
      } else if (this.#held.get(uid)?.includes(name) === true) return "revoked";
      else await waitAtMost(Math.max(0, untilMs - clock.monotonicMs()), changed, { clock, signal });
    } while (clock.monotonicMs() < untilMs);
    this.#wanted.set(uid, name);
    return "waiting";
  }

  /** True if the node still has the grants of all volumes that the pod has mounted. */
  async areGranted(uid: string): Promise<boolean> {
    const { objects, nodeName, signal } = this.#options;
    const stored = await objects.get({ kind: "Node", name: nodeName }, { consistency: "linearizable", signal });
    return (this.#held.get(uid) ?? []).every((name) => stored !== undefined && this.#isGranted(stored, name));
  }

  /** Nothing of the pod may be mounted any more. Does not wait for a quorum. */
  async release(uid: string): Promise<void> {
    this.#wanted.delete(uid);
    if (!this.#held.has(uid)) return;
    await this.#options.ledger.remove(uid);
    this.#held.delete(uid);
    void this.#sync();
  }

  /** Takes each version of the node's own Node. */
  observe(stored: CatalogObject): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
    for (const [uid, name] of this.#wanted) if (this.#isGranted(stored, name)) this.#options.onGranted(uid);
    if (this.#withUses(stored) !== "keep") void this.#sync();
  }

  /** The Node with the volumes that are in use. The same object if it lists them already. */
  listedIn(node: Node): Node {
    const { volumesInUse: listed, ...status } = node.status ?? {};
    const volumesInUse = [...new Set([...this.#held.values()].flat())].toSorted();
    if (String(Array.isArray(listed) ? listed.map(String).toSorted() : []) === String(volumesInUse)) return node;
    return { ...node, status: volumesInUse.length === 0 ? status : { ...status, volumesInUse } };
  }

  #isGranted(stored: CatalogObject, name: string): boolean {
    const node = objectOf<Node>(stored);
    return isOwnNode(node, this.#options.machine) && isVolumeGranted(node, name);
  }

  async #hold(uid: string, name: string): Promise<boolean> {
    const held = this.#held.get(uid) ?? [];
    if (held.includes(name)) return false;
    await this.#options.ledger.write(uid, [...held, name]);
    this.#held.set(uid, [...held, name]);
    return true;
  }

  #withUses(stored: CatalogObject | undefined): ObjectValue | "keep" {
    if (stored === undefined) return "keep";
    const node = objectOf<Node>(stored);
    const next = this.listedIn(node);
    return next === node || !isOwnNode(node, this.#options.machine) ? "keep" : valueOf(next);
  }

  async #sync(): Promise<void> {
    const { objects, nodeName, signal } = this.#options;
    this.#isDirty = true;
    if (this.#isSyncing) return;
    this.#isSyncing = true;
    while (this.#isDirty) {
      this.#isDirty = false;
      await retry("failed to report the volumes in use", this.#options, () =>
        updateObject(objects, { kind: "Node", name: nodeName }, (stored) => this.#withUses(stored), { signal }),
      );
    }
    this.#isSyncing = false;
  }
}
