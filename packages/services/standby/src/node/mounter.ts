import type { MountedVolume, VolumeMounter, VolumeRequest, VolumeUsage } from "@revoada/fabric";
import { claimText, VolumeError } from "@revoada/pod-host/internal/volumes";
import { fieldOf, ignore, isRecord, unlessAborted, waitAtMost } from "@revoada/utils";
import { isAdjustable, noLimitBytes, standbyProvisioner } from "@revoada/workload/internal/objects";
import { volumeId } from "../core/parsers.ts";
import { isAheadOf, standbyOn, type VolumeRecord } from "../core/record.ts";
import type { Holder } from "./holder.ts";
import type { Holders } from "./holders.ts";
import type { PointMounts } from "./point-mounts.ts";
import type { PoolUser } from "./pool.ts";

/** After this, the pod's status says what it waits for. */
const mountWaitMs = 15_000;
const lookMs = 500;

function idOf({ source, persistent }: VolumeRequest): string {
  if (source["driver"] !== standbyProvisioner)
    throw new VolumeError("VOLUME_REFUSED", "volumes of the kind flexVolume are not supported");
  // Anybody who may create pods could otherwise name the volume of another namespace.
  if (persistent === undefined) throw new VolumeError("VOLUME_REFUSED", "a standby volume needs a claim");
  if (persistent.mountOptions.length > 0)
    throw new VolumeError("VOLUME_REFUSED", "a standby volume takes no mountOptions");
  return volumeId(fieldOf(source["options"], "id"), "flexVolume.options.id");
}

function optionsOf({ source: { options } }: VolumeRequest): Readonly<Record<string, unknown>> {
  return isRecord(options) ? options : {};
}

function whyWaiting(holder: Holder, node: string): string {
  const { record } = holder;
  if (record === undefined) return "waiting for the leader to record the volume";
  if (record.pendingRollback !== undefined) return "its volume is being rolled back";
  const fault = record.problems.find(({ failsHealth }) => failsHealth)?.message;
  if (record.primary === node) {
    if (record.outage !== undefined && fault !== undefined) return fault;
    const { refusal, failure = refusal } = holder.report();
    if (record.origin?.directory !== undefined) return failure ?? `copying the files of ${record.origin.directory}`;
    return failure ?? fault ?? "waiting for the leader to open the volume";
  }
  if (standbyOn(record, node) !== undefined) return fault ?? `waiting for the last changes from node ${record.primary}`;
  return `this node has no copy. Run: revoada volume move ${claimText(record.claim)} --to ${node}`;
}

async function release({ context }: Holders, holder: Holder, user: PoolUser): Promise<void> {
  if (!holder.users.has(user.podUid)) return;
  await context.pools.removeUser(user);
  holder.users.delete(user.podUid);
  holder.wake();
}

function lacksData({ store }: Holder, record: VolumeRecord): boolean {
  return store?.contents.live !== record.since || isAheadOf(record, store.state.newest);
}

async function admit(
  holders: Holders,
  id: string,
  { pod, persistent }: VolumeRequest,
  signal: AbortSignal,
): Promise<string> {
  const podUid = pod.uid;
  const claim = claimText({ namespace: pod.namespace, name: persistent?.claimName ?? "" });
  const { clock, pools, node, tellController } = holders.context;
  const holder = holders.of(id);
  const register = async (): Promise<void> => {
    await pools.addUser({ id, podUid });
    holder.users.add(podUid);
  };
  const deadlineMs = clock.monotonicMs() + mountWaitMs;
  while (clock.monotonicMs() < deadlineMs) {
    // A node that was away may still believe that it is the primary.
    const record = await holders.refresh(id, signal);
    if (record !== undefined && claimText(record.claim) !== claim)
      throw new VolumeError("VOLUME_REFUSED", `the pool ${id} belongs to claim ${claimText(record.claim)}`);
    // A use from before a reboot would keep the volume on a node whose disk has not come back.
    if (record !== undefined && !pod.isRunning && lacksData(holder, record))
      await release(holders, holder, { id, podUid });
    const progressed = holder.progress.next(signal);
    const path = record && (await holder.primary?.admit(register));
    if (path !== undefined) return path;
    tellController(id);
    await waitAtMost(lookMs, progressed, { clock, signal });
    signal.throwIfAborted();
  }
  throw new VolumeError("VOLUME_BUSY", whyWaiting(holder, node.name));
}

/** Returns what tells the usage of a volume. One without a limit can hold its files and what its disk has free. */
function usageMeter({ context: { pools } }: Holders, holder: Holder): () => VolumeUsage | undefined {
  let spareBytes: number | undefined;
  const measure = (): void =>
    void pools.room?.().then((room) => (spareBytes = room.spareBytes), ignore("the next reading tries again"));
  if (holder.record?.sizeBytes === noLimitBytes) measure();
  return () => {
    const { limitBytes, usedBytes } = holder.report();
    if (limitBytes === undefined || usedBytes === undefined) return undefined;
    if (limitBytes < noLimitBytes) return { capacityBytes: limitBytes, usedBytes };
    // The caller must not wait, so it gets the room as of its last call.
    measure();
    return spareBytes === undefined ? undefined : { capacityBytes: usedBytes + Math.max(0, spareBytes), usedBytes };
  };
}

async function mount(holders: Holders, request: VolumeRequest, signal: AbortSignal): Promise<MountedVolume> {
  const id = idOf(request);
  const holder = holders.of(id);
  holder.waiters += 1;
  try {
    await unlessAborted(holder.looked, signal);
    const { store } = holder;
    // An adjustable volume stands in for a local one, and must run what that does.
    const traits = { usage: usageMeter(holders, holder), allowsSpecialFiles: isAdjustable(optionsOf(request)) };
    const isMounted = request.pod.isRunning && holder.users.has(request.pod.uid);
    if (isMounted && store?.contents.live !== undefined)
      return { path: store.pool.pathOf(store.contents.live), ...traits };
    return { path: await admit(holders, id, request, signal), needsOwnership: true, ...traits };
  } finally {
    holder.waiters -= 1;
    holder.wake();
  }
}

/** Gives pods the live files of the volumes of which this node is the primary. After the last unmount, the primary closes its term. */
export function standbyMounter(holders: Holders, points?: PointMounts): VolumeMounter {
  return {
    async mount(request, { signal }) {
      if (request.historyPoint === undefined) return mount(holders, request, signal);
      if (points === undefined) throw new VolumeError("VOLUME_REFUSED", "this node shows no points of a history");
      return points.mount(request, request.historyPoint, signal);
    },
    async unmount(podUid) {
      await points?.unmount(podUid);
      for (const [id, holder] of holders.all) await release(holders, holder, { id, podUid });
    },
    pods: async () => [...new Set([...holders.all.values().flatMap(({ users }) => users), ...(points?.pods() ?? [])])],
    [Symbol.asyncDispose]: async () => undefined,
  };
}
