/** Finds the points that have the bad blocks of a primary whose live files are sound. */
import { isFabricError } from "@revoada/fabric";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { compareSnapshots } from "../core/snapshot-name.ts";
import type { RoleContext } from "./role.ts";

/** A stream against a sound snapshot reads only the blocks that differ, and fails at a bad one. */
async function isReadable(context: RoleContext, snapshot: string, sound: string | undefined): Promise<boolean> {
  const { store, node } = context;
  if (store.isSending(snapshot)) throw new VolumeError("VOLUME_BUSY", "a point is being sent");
  using use = store.use([snapshot, sound], { sends: snapshot });
  const signal = AbortSignal.any([context.signal, use.signal]);
  const parent = store.state.snapshots.find((name) => name === sound);
  try {
    for await (const chunk of store.pool.send(snapshot, parent, signal)) await node.sending.take(chunk.length, signal);
    return true;
  } catch (error) {
    signal.throwIfAborted();
    if (isFabricError(error, "VOLUME_COPY_FAILED") && /Input.output error/.test(error.message)) return false;
    throw error;
  }
}

/** The pool then fetches them again from a standby, or they leave the history. */
export async function dropUnreadablePoints(context: RoleContext): Promise<void> {
  const { store, record, node, wake } = context;
  const names = new Set(store.state.ledger?.points.map(({ snapshot }) => snapshot));
  let sound: string | undefined;
  for (const snapshot of [...names].toSorted(compareSnapshots).toReversed()) {
    if (!store.state.snapshots.includes(snapshot)) continue;
    if (await isReadable(context, snapshot, sound)) sound = snapshot;
    else {
      node.logger.warn("deleting a damaged snapshot of a history", { volume: record().id, snapshot });
      await store.exclusively(() =>
        store.update({ snapshots: store.state.snapshots.filter((one) => one !== snapshot) }),
      );
      wake?.();
    }
  }
}
