/** Carries out what the annotations of a claim ask for. It runs on the leader, and the next leader goes on from what the catalog shows. */
import { isDeepStrictEqual } from "node:util";
import { isFabricError } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { type ClaimHold, type ClaimName, claimText, readClaim } from "@revoada/pod-host/internal/volumes";
import { poll, unlessCode } from "@revoada/utils";
import { movedVolume } from "@revoada/workload/internal/agent";
import type { ResourceQuota } from "@revoada/workload/internal/controller";
import {
  adjustedParameters,
  convertToAnnotation,
  earlierComposeMaxLoss,
  isAdjustable,
  isProvisioned,
  limitBytesOf,
  localClass,
  localProvisioner,
  parseStandbySettings,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type RequestState,
  requestStateAnnotation,
  requestStateOf,
  seedOf,
  standbyIdOf,
  standbyParametersOf,
  storageClassRef,
  valueOf,
  wishOf,
  withoutStandby,
  withStandbyParameters,
} from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import type { VolumeRecord } from "../core/record.ts";
import { hasOpenRequest, parametersFor, refuse, requireVersion } from "../requests.ts";
import { type CommandContext, pollMs, requireRecord } from "./context.ts";
import {
  changeClass,
  checkLimit,
  giveUp,
  holdForConversion,
  planConversion,
  standbyClassNamed,
  switchToPool,
  type Target,
} from "./convert.ts";
import { untilFilled } from "./filling.ts";

/** Outlasts the hold of a former leader. */
const busyMs = 30_000;

interface Bound {
  readonly claim: PersistentVolumeClaim;
  readonly volume: PersistentVolume;
}

async function readBound(context: CommandContext, name: ClaimName): Promise<Bound> {
  const { claim, volume } = await readClaim(context, name);
  return { claim: claim.object, volume: volume?.object ?? refuse("it has no volume yet") };
}

/** A last state also ends the request for a conversion. It is left out if the claim has asked for something else meanwhile. */
async function writeState(
  { objects, signal }: CommandContext,
  name: ClaimName,
  served: PersistentVolumeClaim,
  state: RequestState | undefined,
): Promise<void> {
  const isLast = state === undefined || state.phase === "refused";
  const requestOf = (claim: PersistentVolumeClaim): readonly unknown[] => [
    claim.metadata.uid,
    claim.metadata.annotations?.[convertToAnnotation],
    isLast && wishOf(claim),
  ];
  const next = (claim: PersistentVolumeClaim): PersistentVolumeClaim => {
    const gone = [requestStateAnnotation, ...(isLast ? [convertToAnnotation] : [])];
    const kept = Object.entries(claim.metadata.annotations ?? {}).filter(([key]) => !gone.includes(key));
    const annotations = {
      ...Object.fromEntries(kept),
      ...(state && { [requestStateAnnotation]: JSON.stringify(state) }),
    };
    return { ...claim, metadata: { ...claim.metadata, annotations } };
  };
  await updateObject(
    objects,
    { kind: "PersistentVolumeClaim", ...name },
    (stored) => {
      const claim = stored && objectOf<PersistentVolumeClaim>(stored);
      return claim && isDeepStrictEqual(requestOf(claim), requestOf(served)) ? valueOf(next(claim)) : "keep";
    },
    { signal },
  );
}

/** The API holds only new claims and larger requests against a quota. */
async function requireNoQuota(context: CommandContext, { claim, volume }: Bound, className: string): Promise<void> {
  const { namespace = "default" } = claim.metadata;
  const { items } = await context.objects.list({ group: "", kind: "ResourceQuota", namespace });
  const isAffected = (resource: string): boolean =>
    resource.startsWith(`${className}.storageclass.`) ||
    (standbyIdOf(volume) !== undefined && resource.endsWith("requests.storage"));
  const quota = items.find((one) => Object.keys(objectOf<ResourceQuota>(one).spec?.hard ?? {}).some(isAffected));
  if (quota !== undefined) refuse(`the quota ${quota.ref.name} limits its storage. ${byOperator(claim, className)}`);
}

function byOperator({ metadata: { namespace = "default", name } }: PersistentVolumeClaim, className: string): string {
  return `Run on a master: revoada volume convert ${claimText({ namespace, name })} --class ${className}`;
}

/** A limit that did not hold before is left to {@link adjust}, so that files which exceed it still get their copy. */
async function targetOf(context: CommandContext, bound: Bound, className: string): Promise<Target> {
  const { claim, volume } = bound;
  const present = storageClassRef(volume).name;
  const isLocal = present === localClass && isProvisioned(volume);
  const { limit, ...parameters } = parametersFor(claim, await standbyClassNamed(context, className));
  if (!isAdjustable(parameters))
    refuse(`the storageclass ${className} is not adjustable. ${byOperator(claim, className)}`);
  if (!isLocal && (standbyIdOf(volume) === undefined || earlierComposeMaxLoss(present) === undefined))
    refuse(`an administrator has chosen its volume or its class ${present}. ${byOperator(claim, className)}`);
  requireVersion(context, parameters);
  await requireNoQuota(context, bound, className);
  const keepsLimit = limit !== undefined && !isLocal;
  return { className, parameters: { ...parameters, ...(keepsLimit && { limit: String(limitBytesOf(volume)) }) } };
}

/** The local volume that one which is being filled was before. */
function formerVolume(volume: PersistentVolume, node: string, path: string): PersistentVolume {
  const { metadata, spec, ...rest } = withoutStandby(volume);
  const annotations = { ...metadata.annotations, "pv.kubernetes.io/provisioned-by": localProvisioner };
  const local = { ...rest, metadata: { ...metadata, annotations }, spec: { ...spec, storageClassName: localClass } };
  return movedVolume(local, { node, path });
}

/** A leader that steps down leaves the volume to the next one. */
async function awaitFiles(context: CommandContext, name: ClaimName): Promise<void> {
  const { volume } = await readBound(context, name);
  const seed = seedOf(volume);
  if (seed === undefined) return;
  const record = await requireRecord(context, standbyIdOf(volume) ?? "");
  await untilFilled(context, record).catch((error: unknown) => {
    context.signal.throwIfAborted();
    return giveUp(context, record, formerVolume(volume, record.primary, seed), error);
  });
}

async function awaitHold(context: CommandContext, record: VolumeRecord): Promise<ClaimHold> {
  const attempt = (): Promise<ClaimHold | undefined> =>
    holdForConversion(context, record).catch(unlessCode("VOLUME_BUSY"));
  const { clock, signal } = context;
  return (
    (await poll(attempt, { clock, signal, intervalMs: 5 * pollMs, withinMs: busyMs })) ??
    holdForConversion(context, record)
  );
}

async function convertTo(
  context: CommandContext,
  name: ClaimName,
  served: PersistentVolumeClaim,
  className: string,
): Promise<void> {
  const bound = await readBound(context, name);
  if (storageClassRef(bound.volume).name === className) return awaitFiles(context, name);
  const target = await targetOf(context, bound, className);
  if (standbyIdOf(bound.volume) !== undefined) return changeClass(context, name, target);
  const record = await planConversion(context, name, bound, target);
  await using hold = await awaitHold(context, record);
  await writeState(context, name, served, { phase: "copying" });
  for await (const step of switchToPool(context, hold, record, target))
    context.logger.info("converting a claim", { step });
  await awaitFiles(context, name);
}

/** A limit that is refused does not hold up a change of `maxLoss`. */
async function adjust(context: CommandContext, name: ClaimName, served: PersistentVolumeClaim): Promise<void> {
  const { volume } = await readBound(context, name);
  const className = storageClassRef(volume).name;
  const present = standbyParametersOf(volume);
  const parameters = adjustedParameters(present, served);
  if (isDeepStrictEqual(parameters, present)) return;
  parseStandbySettings(parameters);
  const { limit: _limit, ...others } = parameters;
  const { limit } = present;
  if (parameters["maxLoss"] !== present["maxLoss"])
    await changeClass(context, name, { className, parameters: { ...others, ...(limit !== undefined && { limit }) } });
  await checkLimit(context, volume, withStandbyParameters(volume, parameters));
  await changeClass(context, name, { className, parameters });
}

/** Ends with the answer on the claim. Rejects only with an error that a repetition may overcome. */
export async function serveClaim(context: CommandContext, name: ClaimName): Promise<void> {
  const stored = await context.objects.get({ kind: "PersistentVolumeClaim", ...name });
  if (stored === undefined) return;
  const served = objectOf<PersistentVolumeClaim>(stored);
  const volume = await readClaim(context, name).then((found) => found.volume?.object, unlessCode("VOLUME_REFUSED"));
  if (!hasOpenRequest(served, volume)) return;
  const className = served.metadata.annotations?.[convertToAnnotation];
  try {
    if (requestStateOf(served)?.phase !== "copying") await writeState(context, name, served, { phase: "checking" });
    if (className !== undefined) await convertTo(context, name, served, className);
    await adjust(context, name, served);
    await writeState(context, name, served, undefined);
  } catch (error) {
    context.signal.throwIfAborted();
    if (!isFabricError(error) || !/^(VOLUME_|FABRIC_INVALID_VALUE$)/.test(error.code)) throw error;
    const hasStoppedPods = error.code === "VOLUME_COPY_FAILED" || undefined;
    await writeState(context, name, served, {
      phase: "refused",
      why: error.message,
      wish: wishOf(served),
      hasStoppedPods,
    });
  }
}
