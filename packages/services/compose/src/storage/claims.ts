/** The claims of a project. By default each has a standby volume of one class, whose limit and `maxLoss` are annotations of the claim. */
import { sessionTimings } from "@revoada/fabric/internal";
import { parseQuantity } from "@revoada/utils";
import {
  adjustedParameters,
  earlierComposeMaxLoss,
  localClass,
  maxLossAnnotation,
  maxLossWarning,
  parseStandbySettings,
  type PersistentVolumeClaim,
  sizeLimitAnnotation,
  standbyProvisioner,
  type StorageClass,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { compact } from "../compact.ts";
import type { Context } from "../context.ts";
import { metadataOf, podOwnerOf } from "../project.ts";
import { secondsOf } from "../setting-rules.ts";
import type { ClaimConversion } from "../types.ts";
import { claimOf, mainClaim, type PlacedMount } from "./place.ts";

/** Kubernetes demands a request. It limits only a volume of a class that the user has named. */
const defaultRequest = "5Gi";
const ownName = "compose";
const ownParameters = { copies: "auto", adjustable: "true" };

/** The class that all projects share. */
export const ownClass: StorageClass = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: ownName },
  provisioner: standbyProvisioner,
  volumeBindingMode: "WaitForFirstConsumer",
  allowVolumeExpansion: true,
  parameters: ownParameters,
};

/** The claims of a project, and what has yet to happen to them. */
export interface Claims {
  readonly objects: readonly KubernetesObject[];
  readonly conversions: readonly ClaimConversion[];
  readonly mayBeLocal: readonly string[];
}

/** One claim, and what its settings ask of it. */
interface Wanted {
  readonly name: string;
  readonly subject: string;
  readonly existing: PersistentVolumeClaim | undefined;
  readonly size: string | undefined;
  /** 0 for none. */
  readonly maxLossSeconds: number;
  /** A class other than {@link ownClass}. */
  readonly otherClass: string | undefined;
  /** The setting that only {@link ownClass} fulfils. Without one, a local volume will do if need be. */
  readonly demand: ClaimConversion["setting"];
}

/** A local claim always gets its directory, and its size is not enforced. */
export function isLocal({ spec }: PersistentVolumeClaim): boolean {
  return (spec?.storageClassName ?? localClass) === localClass;
}

export function hasOwnClass({ spec }: PersistentVolumeClaim): boolean {
  return spec?.storageClassName === ownName;
}

/** Whether it has a class that Compose has made. */
export function keepsHistory(claim: PersistentVolumeClaim): boolean {
  return hasOwnClass(claim) || earlierComposeMaxLoss(claim.spec?.storageClassName) !== undefined;
}

/** Whether it is a claim that is to fail over by itself. */
export function hasMaxLoss({ metadata }: KubernetesObject): boolean {
  return metadata.annotations?.[maxLossAnnotation] !== undefined;
}

/** The refusal of a class that the cluster lacks. */
export function noSuchClass(name: string, known: readonly string[]): string {
  return `there is no StorageClass ${name}, known: ${known.join(", ")}`;
}

function wantedOf({ settings, report, options }: Context, name: string, prefix: string): Wanted {
  const subject = `claim ${name}`;
  const existing: PersistentVolumeClaim | undefined = options.cluster?.claims.find((one) => one.metadata.name === name);
  const maxLoss = settings.get(`${prefix}max-loss`);
  const named = settings.get(`${prefix}storage-class`);
  const demands = [
    maxLoss !== undefined && "max-loss",
    settings.get(`${prefix}history`) === "true" && "history",
    named === ownName && "storage-class",
  ] as const;
  const demand = demands.find((one) => one !== false);
  const other = named === ownName ? undefined : named;
  if (existing?.metadata.deletionTimestamp) report.refuse(subject, "is being deleted");
  if (demand !== undefined && other !== undefined)
    report.refuse(subject, `${demand} and storage-class exclude each other; set one to none`);
  // The project's choice holds for the claims of single volumes too, unless they have left it behind.
  const optsOut = settings.get("storage-class") === localClass || settings.get("history") === "false";
  const staysLocal = optsOut && demand === undefined && (existing === undefined || isLocal(existing));
  return {
    name,
    subject,
    existing,
    size: settings.get(`${prefix}size`),
    maxLossSeconds: maxLoss === undefined ? 0 : secondsOf(maxLoss),
    otherClass: other ?? (staysLocal ? localClass : undefined),
    demand,
  };
}

/** Undefined leaves the class to the cluster. */
function classOfNewClaim({ report, options: { cluster } }: Context, wanted: Wanted): string | undefined {
  const { subject, otherClass, demand } = wanted;
  const { whyNoPools, defaultClass = localClass } = cluster ?? {};
  if (otherClass === localClass) report.warn(subject, "its data is on one machine, and is lost with it");
  if (otherClass !== undefined) return otherClass;
  if (demand !== undefined && whyNoPools !== undefined) report.refuse(subject, `${demand} cannot apply: ${whyNoPools}`);
  if (demand !== undefined) return ownName;
  const remedy = `For a copy and a history, as up gives them, pass --storage-class ${ownName}`;
  if (cluster === undefined) return report.warn(subject, `gets the cluster's default class. ${remedy}`);
  if (defaultClass !== localClass) return report.warn(subject, `gets the cluster's default class ${defaultClass}`);
  return whyNoPools === undefined ? ownName : report.warn(subject, `has no copy and no history: ${whyNoPools}`);
}

/** The class of a claim is immutable, and another claim would be empty. So the cluster converts it. */
function conversionOf({ report, namespace, options }: Context, wanted: Wanted): ClaimConversion | undefined {
  const { name, subject, existing, otherClass, maxLossSeconds, demand } = wanted;
  if (existing === undefined) return undefined;
  const present = existing.spec?.storageClassName ?? localClass;
  const command = `revoada volume convert ${namespace}/${name} --class ${otherClass ?? ownName}`;
  if (present === (otherClass ?? ownName)) return undefined;
  if (otherClass === localClass) {
    const restore = `revoada backup restore --namespace ${namespace} --class ${namespace}/${name}=${localClass}`;
    return report.refuse(subject, `has the class ${present}. To make it local, back it up, and run: ${restore}`);
  }
  const known = options.cluster?.classNames;
  if (otherClass !== undefined && known?.includes(otherClass) === false)
    return report.refuse(subject, noSuchClass(otherClass, known));
  if (otherClass !== undefined)
    return report.refuse(subject, `its class cannot change here. If ${otherClass} is a standby class, run: ${command}`);
  const earlierSeconds = earlierComposeMaxLoss(present);
  if (demand === undefined && present !== localClass && earlierSeconds === undefined) return undefined;
  const isMet = earlierSeconds !== undefined && (maxLossSeconds === 0 || maxLossSeconds === earlierSeconds);
  const state = present === localClass ? "has no copy and no history" : `keeps its class ${present}`;
  return { claim: name, ...(demand !== undefined && !isMet && { setting: demand }), state, command };
}

/** For a class other than {@link ownClass}. A request can be taken back as far as the volume has not grown to it. */
function requestOf({ report }: Context, { subject, existing, size }: Wanted, className: string | undefined): string {
  const isEnforced = (className ?? localClass) !== localClass;
  const requested = existing?.spec?.resources?.requests?.["storage"]?.toString();
  const present = existing?.status?.capacity?.["storage"]?.toString() ?? requested;
  if (isEnforced && (size ?? present) === undefined) report.warn(subject, `holds ${defaultRequest}, as no size is set`);
  if (size === undefined) return (isEnforced ? present : requested) ?? defaultRequest;
  if (isEnforced && size === requested && (parseQuantity(size) ?? 0) > (parseQuantity(present) ?? 0))
    report.warn(subject, `has ${present}, and has not grown to ${size}. You can still give it a smaller size`);
  if (present === undefined || (parseQuantity(size) ?? 0) >= (parseQuantity(present) ?? 0)) return size;
  return present;
}

function annotationsOf({ size, maxLossSeconds }: Wanted): Readonly<Record<string, string>> {
  return {
    ...(size !== undefined && { [sizeLimitAnnotation]: size }),
    ...(maxLossSeconds > 0 && { [maxLossAnnotation]: `${maxLossSeconds}s` }),
  };
}

/** A cluster warns by its own sessions. */
function warnOfShortMaxLoss({ report, options }: Context, subject: string, claim: PersistentVolumeClaim): void {
  const settings = parseStandbySettings(adjustedParameters(ownParameters, claim));
  const tooShort = maxLossWarning(settings, sessionTimings().ttlMs);
  if (tooShort && options.cluster === undefined) report.warn(subject, `with the default sessions, ${tooShort}`);
}

function claimObjects(context: Context, name: string, settingsPrefix: string): Claims {
  const wanted = wantedOf(context, name, settingsPrefix);
  const { subject, existing, size, demand } = wanted;
  const storageClassName = existing === undefined ? classOfNewClaim(context, wanted) : existing.spec?.storageClassName;
  const conversion = conversionOf(context, wanted);
  const isOwn = storageClassName === ownName;
  const isAdjustable = isOwn || conversion !== undefined;
  const storage = isOwn
    ? (existing?.spec?.resources?.requests?.["storage"] ?? size ?? defaultRequest)
    : requestOf(context, wanted, storageClassName);
  if (size !== undefined && storage !== size && !isAdjustable && (storageClassName ?? localClass) !== localClass)
    context.report.refuse(subject, `has ${storage}, and its class ${storageClassName} cannot shrink it to ${size}`);
  const annotations = isAdjustable ? annotationsOf(wanted) : {};
  const claim: PersistentVolumeClaim = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { ...metadataOf(context, name), ...(Object.keys(annotations).length > 0 && { annotations }) },
    spec: {
      accessModes: existing?.spec?.accessModes ?? ["ReadWriteOnce"],
      resources: { requests: { storage } },
      ...compact({ storageClassName }),
    },
  };
  warnOfShortMaxLoss(context, subject, claim);
  const needsClass = isAdjustable && context.options.cluster?.whyNoPools === undefined;
  return {
    objects: needsClass ? [ownClass, claim] : [claim],
    conversions: conversion === undefined ? [] : [conversion],
    mayBeLocal: isOwn && demand === undefined && !existing?.spec?.volumeName ? [name] : [],
  };
}

function checkFailover(
  context: Context,
  mounts: readonly PlacedMount[],
  claims: readonly PersistentVolumeClaim[],
): void {
  for (const [{ fields }, own] of Map.groupBy(mounts, ({ service }) => podOwnerOf(context, service))) {
    const used = claims.filter(({ metadata }) => own.some((mount) => claimOf(mount) === metadata.name));
    const moving = used.filter(hasMaxLoss).map(({ metadata }) => metadata.name);
    const other = used.find((claim) => !hasMaxLoss(claim) && (isLocal(claim) || keepsHistory(claim)));
    if (moving.length > 1)
      fields.refuse("volumes", `the standby claims ${moving.join(" and ")} would not fail over together; use one`);
    else if (moving.length > 0 && other !== undefined) {
      const why = isLocal(other) ? "is on one machine" : "is copied at other moments";
      fields.warn("volumes", `cannot fail over by itself, because the claim ${other.metadata.name} ${why}`);
    }
  }
}

/** The claims that the project creates, each after its class. */
export function claimsFor(context: Context, mounts: readonly PlacedMount[]): Claims {
  const prefixes = new Map<string, string>();
  for (const { place } of mounts)
    if (place?.type === "claim" && place.settingsPrefix !== undefined) prefixes.set(place.claim, place.settingsPrefix);
  const optsOutOthers = prefixes.size > 0 && context.settings.get("storage-class") === localClass;
  for (const key of ["size", "max-loss", "history", ...(optsOutOthers ? [] : ["storage-class"])])
    if (context.settings.has(key) && !prefixes.has(mainClaim))
      context.report.warn(key, "has no effect while no volume is in the project's claim");
  const all = Array.from(prefixes, ([name, prefix]) => claimObjects(context, name, prefix));
  const objects = all.flatMap((one) => one.objects);
  const claims = objects.filter(({ kind }) => kind === "PersistentVolumeClaim");
  checkFailover(context, mounts, claims);
  return {
    objects,
    conversions: all.flatMap((one) => one.conversions),
    mayBeLocal: all.flatMap((one) => one.mayBeLocal),
  };
}
