/** `revoada volume convert`: gives a local claim a standby volume, or a standby volume another class. */
import { isFabricError } from "@revoada/fabric";
import {
  type ClaimHold,
  type ClaimName,
  claimText,
  holdClaims,
  inspectNode,
  readClaim,
  VolumeError,
} from "@revoada/pod-host/internal/volumes";
import { formatBytes, messageOf, sleepOrThrow } from "@revoada/utils";
import {
  asStandbyVolume,
  fencedObjects,
  holdRef,
  isAdjustable,
  limitBytesOf,
  nextStandbyId,
  nodeOfClaim,
  nodeOfVolume,
  pathOfVolume,
  type PersistentVolume,
  type PersistentVolumeClaim,
  standbyIdOf,
  standbyParametersOf,
  standbyProvisioner,
  type StorageClass,
  valueOf,
  withStandbyParameters,
} from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { type Change, commit } from "../controller/context.ts";
import { asDeleted, newRecord, type VolumeRecord } from "../core/record.ts";
import { recordOf, recordRef, recordValue } from "../records.ts";
import { parametersFor, refuse, requireSupport, requireVersion, settingsFrom, sizeOf } from "../requests.ts";
import { type CommandContext, pollMs, requireRecord } from "./context.ts";
import { untilFilled } from "./filling.ts";
import { holdProjectOf, untilDisplaced } from "./project-lease.ts";

const measureMs = 120_000;
const firstCopyMs = 30_000;
const maxAttempts = 20;
/** Btrfs counts metadata too, and a program needs room to start. */
const fullestShare = 0.9;

/** A class, and the parameters that it gives one volume. */
export interface Target {
  readonly className: string;
  readonly parameters: Readonly<Record<string, string>>;
}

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

function ofClass(volume: PersistentVolume, { className, parameters }: Target): PersistentVolume {
  const next = withStandbyParameters(volume, parameters);
  return { ...next, spec: { ...next.spec, storageClassName: className } };
}

/** Rejects unless the class of this name makes standby volumes. */
export async function standbyClassNamed({ objects }: CommandContext, className: string): Promise<StorageClass> {
  const stored = await objects.get({ group: "storage.k8s.io", kind: "StorageClass", name: className });
  const storageClass = stored && objectOf<StorageClass>(stored);
  if (storageClass === undefined)
    refuse(`there is no storageclass ${className}; docs/standby-volumes.md shows how to create one`);
  if (storageClass.provisioner !== standbyProvisioner)
    refuse(
      `there is no storageclass ${className} with the provisioner ${standbyProvisioner}; only a backup and a restore make a volume local again`,
    );
  return storageClass;
}

async function measure(context: CommandContext, node: string, directory: string): Promise<number> {
  const call = { paths: [directory], withinMs: measureMs, signal: context.signal };
  const [usedBytes] = (await inspectNode(context, node, call)).sizes;
  return typeof usedBytes === "number"
    ? usedBytes
    : refuse(`node ${node} cannot measure ${directory}: it is ${usedBytes}`);
}

function requireFit(usedBytes: number, limitBytes: number, parameters: Target["parameters"]): void {
  if (usedBytes <= fullestShare * limitBytes) return;
  const remedy = isAdjustable(parameters) ? "" : ": raise the claim's request first";
  refuse(
    `its files take ${formatBytes(usedBytes)}, and must fit a limit of ${formatBytes(limitBytes)} with a tenth to spare${remedy}`,
  );
}

/** Rejects if the files of a standby volume do not fit a lower limit. The primary's last report may be minutes behind them. */
export async function checkLimit(
  context: CommandContext,
  volume: PersistentVolume,
  next: PersistentVolume,
): Promise<void> {
  if (limitBytesOf(next) >= limitBytesOf(volume)) return;
  const { id, sizeBytes, primary } = await requireRecord(context, standbyIdOf(volume) ?? "");
  const { directory, live, refusal } = await context.peers.ask(primary, { verb: "report", id, sizeBytes });
  if (directory === undefined || live === undefined)
    refuse(`node ${primary}: ${refusal ?? "it has not opened the volume yet"}`);
  requireFit(
    await measure(context, primary, `${directory}/live-${live}`),
    limitBytesOf(next),
    standbyParametersOf(next),
  );
}

/** Gives a standby volume other parameters, or another class, while its pods run. */
export async function changeClass(context: CommandContext, name: ClaimName, target: Target): Promise<void> {
  await rebind(context, name, async (now) => {
    if (standbyIdOf(now) === undefined) refuse(`claim ${claimText(name)} has a local volume again`);
    return { volume: ofClass(now, target) };
  });
}

/** Checks all that can be known before the pods of a local claim stop. */
export async function planConversion(
  context: CommandContext,
  name: ClaimName,
  { claim, volume }: { readonly claim: PersistentVolumeClaim; readonly volume: PersistentVolume },
  { parameters }: Target,
): Promise<VolumeRecord> {
  const { peers, random } = context;
  const directory = pathOfVolume(volume);
  const primary = nodeOfVolume(volume) ?? nodeOfClaim(claim);
  if (directory === undefined || primary === undefined) refuse(`claim ${claimText(name)} has no local volume`);
  if (volume.spec?.mountOptions?.length) refuse("a standby volume takes no mountOptions");
  const id = nextStandbyId(volume, random.bytes(6).toHex());
  const sizeBytes = sizeOf(parameters, claim, volume);
  const requireRoom = async (dataBytes: number): Promise<void> => {
    const { refusal } = await peers.ask(primary, { verb: "report", id, sizeBytes, dataBytes });
    if (refusal !== undefined) refuse(`node ${primary}: ${refusal}`);
  };
  await requireSupport(context, peers, id, parameters);
  // A machine that can have no pool need not measure its files.
  await requireRoom(0);
  const usedBytes = await measure(context, primary, directory);
  requireFit(usedBytes, sizeBytes, parameters);
  await requireRoom(usedBytes);
  return newRecord({ id, claim: name, sizeBytes, settings: settingsFrom(parameters), primary, origin: { directory } });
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

/** Keeps new pods off the claim of a planned conversion. */
export function holdForConversion(context: CommandContext, { claim, primary }: VolumeRecord): Promise<ClaimHold> {
  return holdClaims(context, [claim], { reason: "being converted", target: primary, signal: context.signal });
}

/** Stops the pods, and gives the claim a standby volume that its primary then fills. */
export async function* switchToPool(
  context: CommandContext,
  hold: ClaimHold,
  record: VolumeRecord,
  target: Target,
): AsyncGenerator<string, void> {
  const { id, claim, primary } = record;
  const seed = record.origin?.directory;
  yield `stopping the pods of ${claimText(claim)}`;
  if (!(await hold.stopPods({ keepsData: true }))) refuse(`node ${primary} does not answer`);
  yield `copying ${seed} on node ${primary}`;
  await rebind(context, claim, async (volume) => {
    const held = await context.objects.get(holdRef(claim));
    if (held === undefined || objectOf(held).metadata.uid !== hold.id || pathOfVolume(volume) !== seed)
      throw new VolumeError("VOLUME_INTERRUPTED", `claim ${claimText(claim)} was moved, or its hold has expired`);
    const created = { ref: recordRef(id), revision: 0, next: recordValue(record) } as const;
    const others = [{ ref: held.ref, revision: held.revision }, created];
    return { volume: ofClass(asStandbyVolume(volume, { id, primary, seed }), target), others };
  });
}

/** Undoes a conversion whose filling has failed with `cause`, and rejects. Resolves if the primary has the files after all. */
export async function giveUp(
  context: CommandContext,
  record: VolumeRecord,
  former: PersistentVolume,
  cause: unknown,
): Promise<void> {
  if (!(await undo(context, record, former))) return;
  const code = isFabricError(cause, "VOLUME_COPY_FAILED") ? "VOLUME_COPY_FAILED" : "VOLUME_INTERRUPTED";
  throw new VolumeError(code, `${messageOf(cause)}; ${claimText(record.claim)} keeps its local volume`);
}

/** Only the undo does without the project's lease, which `context` needs for its writes. */
async function* fill(
  { context, unfenced }: { readonly context: CommandContext; readonly unfenced: CommandContext },
  record: VolumeRecord,
  former: PersistentVolume,
  target: Target,
): AsyncGenerator<string, void> {
  await using hold = await holdForConversion(context, record);
  yield* switchToPool(context, hold, record, target);
  await untilFilled(context, record).catch((error: unknown) => giveUp(unfenced, record, former, error));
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
  const storageClass = await standbyClassNamed(unfenced, className);
  await using held = await holdProjectOf(unfenced, name, "volume convert", takesOver);
  const objects = held === undefined ? unfenced.objects : fencedObjects(unfenced.objects, held.fence);
  const context = { ...untilDisplaced(unfenced, held), objects };
  const { claim, volume } = await readClaim(context, name);
  if (volume === undefined) refuse(`claim ${claimText(name)} has no data yet: create it again with this class`);
  const target = { className, parameters: parametersFor(claim.object, storageClass) };
  if (standbyIdOf(volume.object) === undefined) {
    const record = await planConversion(context, name, { claim: claim.object, volume: volume.object }, target);
    yield* fill({ context, unfenced }, record, volume.object, target);
    if (record.settings.copies > 0) yield* awaitFirstCopy(unfenced, record);
  } else {
    requireVersion(context, target.parameters);
    await checkLimit(context, volume.object, ofClass(volume.object, target));
    await changeClass(context, name, target);
  }
  yield `${claimText(name)} has the class ${className}; revoada volume ls shows its copies`;
}
