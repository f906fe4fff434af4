/** `revoada volume convert`: gives a local claim a standby volume, or a standby volume another class. */
import {
  type ClaimName,
  claimText,
  holdClaims,
  inspectNode,
  readClaim,
  VolumeError,
} from "@revoada/pod-host/internal/volumes";
import { messageOf, sleepOrThrow } from "@revoada/utils";
import {
  asStandbyVolume,
  fencedObjects,
  holdRef,
  nextStandbyId,
  nodeOfClaim,
  nodeOfVolume,
  pathOfVolume,
  type PersistentVolume,
  type PersistentVolumeClaim,
  standbyIdOf,
  standbyProvisioner,
  type StorageClass,
  valueOf,
  withStandbyParameters,
} from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { type Change, commit } from "../controller/context.ts";
import { asDeleted, newRecord, type VolumeRecord } from "../core/record.ts";
import { recordOf, recordRef, recordValue } from "../records.ts";
import { parametersOf, refuse, requireSupport, settingsFor, sizeOf } from "../requests.ts";
import { type CommandContext, pollMs, requireRecord } from "./context.ts";
import { untilFilled } from "./filling.ts";
import { holdProjectOf, untilDisplaced } from "./project-lease.ts";

const measureMs = 120_000;
const firstCopyMs = 30_000;
const maxAttempts = 20;
/** Btrfs counts metadata too, and a program needs room to start. */
const fullestShare = 0.9;

/** Changes a claim's volume, and gives the claim its class. `change` returns undefined if nothing is to be done. */
async function rebind(
  context: CommandContext,
  name: ClaimName,
  change: (volume: PersistentVolume) => Promise<{ volume: PersistentVolume; others?: readonly Change[] } | undefined>,
): Promise<boolean> {
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const { claim, volume = refuse(`claim ${claimText(name)} has lost its volume`) } = await readClaim(context, name);
    const next = await change(volume.object);
    if (next === undefined) return false;
    const { storageClassName = "" } = next.volume.spec ?? {};
    const nextClaim: PersistentVolumeClaim = { ...claim.object, spec: { ...claim.object.spec, storageClassName } };
    const changes = [
      { ...volume, next: valueOf(next.volume) },
      { ...claim, next: valueOf(nextClaim) },
    ];
    if (await commit(context, [...changes, ...(next.others ?? [])])) return true;
  }
  throw new VolumeError("VOLUME_BUSY", `claim ${claimText(name)} keeps changing`);
}

function ofClass(volume: PersistentVolume, storageClass: StorageClass): PersistentVolume {
  const next = withStandbyParameters(volume, parametersOf(storageClass));
  return { ...next, spec: { ...next.spec, storageClassName: storageClass.metadata.name } };
}

/** Checks all that can be known before the pods stop. */
async function plan(
  context: CommandContext,
  name: ClaimName,
  {
    claim,
    volume,
    storageClass,
  }: { claim: PersistentVolumeClaim; volume: PersistentVolume; storageClass: StorageClass },
): Promise<VolumeRecord> {
  const { peers, random, signal } = context;
  const directory = pathOfVolume(volume);
  const primary = nodeOfVolume(volume) ?? nodeOfClaim(claim);
  if (directory === undefined || primary === undefined) refuse(`claim ${claimText(name)} has no local volume`);
  if (volume.spec?.mountOptions?.length) refuse("a standby volume takes no mountOptions");
  const id = nextStandbyId(volume, random.bytes(6).toHex());
  const sizeBytes = sizeOf(claim, volume);
  await requireSupport(context, peers, id);
  const [usedBytes] = (await inspectNode(context, primary, { paths: [directory], withinMs: measureMs, signal })).sizes;
  if (typeof usedBytes !== "number") refuse(`node ${primary} cannot measure ${directory}: it is ${usedBytes}`);
  if (usedBytes > fullestShare * sizeBytes)
    refuse(
      `its files take ${Math.ceil(usedBytes / 2 ** 20)} MiB, and must fit the claim of a standby volume: raise the claim's request first`,
    );
  const { refusal } = await peers.ask(primary, { verb: "report", id, sizeBytes, dataBytes: usedBytes });
  if (refusal !== undefined) refuse(`node ${primary}: ${refusal}`);
  return newRecord({
    id,
    claim: name,
    sizeBytes,
    settings: settingsFor(claim, storageClass),
    primary,
    origin: { directory },
  });
}

/** Gives the claim its directory back, unless the primary has taken the files over. False then. */
function undo(context: CommandContext, { id, claim }: VolumeRecord, former: PersistentVolume): Promise<boolean> {
  // The caller may have given up.
  return rebind({ ...context, signal: new AbortController().signal }, claim, async (volume) => {
    const stored = await context.objects.get(recordRef(id));
    const record = recordOf(stored);
    if (stored === undefined || record?.origin?.directory === undefined || standbyIdOf(volume) !== id) return undefined;
    return {
      volume: former,
      others: [{ ref: stored.ref, revision: stored.revision, next: recordValue(asDeleted(record)) }],
    };
  });
}

/** Only the undo does without the project's lease, which `context` needs for its writes. */
async function* fill(
  { context, unfenced }: { readonly context: CommandContext; readonly unfenced: CommandContext },
  record: VolumeRecord,
  former: PersistentVolume,
  storageClass: StorageClass,
): AsyncGenerator<string, void> {
  const { id, claim, primary } = record;
  const seed = record.origin?.directory;
  await using hold = await holdClaims(context, [claim], {
    reason: "being converted",
    target: primary,
    signal: context.signal,
  });
  yield `stopping the pods of ${claimText(claim)}`;
  if (!(await hold.stopPods({ keepsData: true }))) refuse(`node ${primary} does not answer`);
  yield `copying ${seed} on node ${primary}`;
  await rebind(context, claim, async (volume) => {
    const held = await context.objects.get(holdRef(claim));
    if (held === undefined || objectOf(held).metadata.uid !== hold.id || pathOfVolume(volume) !== seed)
      throw new VolumeError("VOLUME_INTERRUPTED", `claim ${claimText(claim)} was moved, or its hold has expired`);
    const created = { ref: recordRef(id), revision: 0, next: recordValue(record) } as const;
    const others = [{ ref: held.ref, revision: held.revision }, created];
    return { volume: ofClass(asStandbyVolume(volume, { id, primary, seed }), storageClass), others };
  });
  try {
    await untilFilled(context, record);
  } catch (error) {
    if (await undo(unfenced, record, former))
      throw new VolumeError("VOLUME_COPY_FAILED", `${messageOf(error)}; ${claimText(claim)} keeps its local volume`);
  }
}

/** The pods run meanwhile. No failover can come before the first copy, which has all converted files. */
async function* awaitFirstCopy(context: CommandContext, { id, claim }: VolumeRecord): AsyncGenerator<string, void> {
  const deadlineMs = context.clock.monotonicMs() + firstCopyMs;
  yield "copying the files to a standby";
  for (; context.clock.monotonicMs() < deadlineMs; await sleepOrThrow(pollMs, context)) {
    const { standbys } = await requireRecord(context, id);
    if (standbys.some(({ snapshot }) => snapshot !== undefined)) return;
    if (standbys.length === 0) break;
  }
  yield `no standby has the files yet: ${claimText(claim)} cannot fail over until revoada volume ls shows a copy`;
}

/** Yields lines for the operator. */
export async function* convert(
  unfenced: CommandContext,
  name: ClaimName,
  className: string,
  takesOver = false,
): AsyncGenerator<string, void> {
  const stored = await unfenced.objects.get({ group: "storage.k8s.io", kind: "StorageClass", name: className });
  const storageClass = stored && objectOf<StorageClass>(stored);
  if (storageClass === undefined)
    refuse(`there is no storageclass ${className}; docs/standby-volumes.md shows how to create one`);
  if (storageClass.provisioner !== standbyProvisioner)
    refuse(
      `there is no storageclass ${className} with the provisioner ${standbyProvisioner}; only a backup and a restore make a volume local again`,
    );
  await using held = await holdProjectOf(unfenced, name, "volume convert", takesOver);
  const objects = held === undefined ? unfenced.objects : fencedObjects(unfenced.objects, held.fence);
  const context = { ...untilDisplaced(unfenced, held), objects };
  const { claim, volume } = await readClaim(context, name);
  if (volume === undefined) refuse(`claim ${claimText(name)} has no data yet: create it again with this class`);
  settingsFor(claim.object, storageClass);
  if (standbyIdOf(volume.object) === undefined) {
    const record = await plan(context, name, { claim: claim.object, volume: volume.object, storageClass });
    yield* fill({ context, unfenced }, record, volume.object, storageClass);
    if (record.settings.copies > 0) yield* awaitFirstCopy(unfenced, record);
  } else {
    await rebind(context, name, async (now) => {
      if (standbyIdOf(now) === undefined) refuse(`claim ${claimText(name)} has a local volume again`);
      return { volume: ofClass(now, storageClass) };
    });
  }
  yield `${claimText(name)} has the class ${className}; revoada volume ls shows its copies`;
}
