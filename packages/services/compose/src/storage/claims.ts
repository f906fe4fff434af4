import { sessionTimings } from "@revoada/fabric/internal";
import { parseQuantity } from "@revoada/utils";
import {
  maxLossWarning,
  parseStandbySettings,
  type PersistentVolumeClaim,
  type StorageClass,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { compact } from "../compact.ts";
import type { Context } from "../context.ts";
import { metadataOf, podOwnerOf } from "../project.ts";
import { secondsOf } from "../setting-rules.ts";
import type { ClaimConversion } from "../types.ts";
import { claimOf, mainClaim, type PlacedMount } from "./place.ts";

const defaultSize = "5Gi";
const standbyPrefix = "compose-standby-";
const historyClassName = "compose-history";

interface Claims {
  readonly objects: readonly KubernetesObject[];
  readonly conversions: readonly ClaimConversion[];
}

const isStandby = ({ spec }: PersistentVolumeClaim): boolean =>
  spec?.storageClassName?.startsWith(standbyPrefix) === true;

/** Whether it has a class that `max-loss` or `history` stands for. */
export function keepsHistory(claim: PersistentVolumeClaim): boolean {
  return isStandby(claim) || claim.spec?.storageClassName === historyClassName;
}

/** Whether it is the class of a `max-loss`. */
export function hasCopies({ kind, metadata }: KubernetesObject): boolean {
  return kind === "StorageClass" && metadata.name.startsWith(standbyPrefix);
}

function poolClass(name: string, parameters: Readonly<Record<string, string>>): StorageClass {
  return {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name },
    provisioner: "revoada.dev/standby",
    volumeBindingMode: "WaitForFirstConsumer",
    allowVolumeExpansion: true,
    parameters,
  };
}

function standbyClass(maxLoss: string): StorageClass {
  const seconds = secondsOf(maxLoss);
  const parameters = { copies: "1", interval: seconds < 60 ? "3s" : "10s", maxLoss: `${seconds}s` };
  return poolClass(`${standbyPrefix}${seconds}s`, parameters);
}

/** The class that the settings of a claim stand for, if any. */
function ownClassOf(
  { settings, report, options }: Context,
  subject: string,
  settingsPrefix: string,
  existing: PersistentVolumeClaim | undefined,
): StorageClass | undefined {
  const maxLoss = settings.get(`${settingsPrefix}max-loss`);
  const history = settings.get(`${settingsPrefix}history`);
  const own = maxLoss === undefined ? history === "true" && "history" : "max-loss";
  if (own && settings.has(`${settingsPrefix}storage-class`))
    report.refuse(subject, `${own} and storage-class exclude each other; set one to none`);
  if (history === "false" && (maxLoss !== undefined || (existing !== undefined && keepsHistory(existing))))
    report.warn(subject, "keeps a history although history is false, because all standby volumes do");
  // A claim with copies has a history already, and must not lose them for it.
  if (own === "history")
    return existing && isStandby(existing) ? undefined : poolClass(historyClassName, { copies: "0" });
  const standby = maxLoss === undefined ? undefined : standbyClass(maxLoss);
  // A cluster warns by its own sessions.
  const tooShort = standby && maxLossWarning(parseStandbySettings(standby.parameters), sessionTimings().ttlMs);
  if (tooShort && options.cluster === undefined) report.warn(subject, `with the default sessions, ${tooShort}`);
  return standby;
}

/** A request can be taken back as far as the volume has not grown to it. */
function sizeOf(
  { report }: Context,
  subject: string,
  existing: PersistentVolumeClaim | undefined,
  wanted: string | undefined,
  isLocal: boolean,
): string {
  const requested = existing?.spec?.resources?.requests?.["storage"]?.toString();
  const present = existing?.status?.capacity?.["storage"]?.toString() ?? requested;
  if (!isLocal && (wanted ?? present) === undefined) report.warn(subject, `holds ${defaultSize}, as no size is set`);
  if (wanted === undefined) return (isLocal ? requested : present) ?? defaultSize;
  if (!isLocal && wanted === requested && (parseQuantity(wanted) ?? 0) > (parseQuantity(present) ?? 0))
    report.warn(subject, `has ${present}, and has not grown to ${wanted}. You can still give it a smaller size`);
  if (present === undefined || (parseQuantity(wanted) ?? 0) >= (parseQuantity(present) ?? 0)) return wanted;
  if (isLocal) report.warn(subject, `stays at ${present}. On one machine, that takes no room and is not enforced`);
  else report.refuse(subject, `has ${present}, and cannot shrink to ${wanted}`);
  return present;
}

function claimObjects(context: Context, name: string, settingsPrefix: string): Claims {
  const { settings, report, options, namespace } = context;
  const subject = `claim ${name}`;
  const existing: PersistentVolumeClaim | undefined = options.cluster?.claims.find((one) => one.metadata.name === name);
  if (existing?.metadata.deletionTimestamp) report.refuse(subject, "is being deleted");
  const standby = ownClassOf(context, subject, settingsPrefix, existing);
  const wantedClass = standby?.metadata.name ?? settings.get(`${settingsPrefix}storage-class`);
  // The class of a claim is immutable, and another claim would be empty.
  const storageClassName = existing === undefined ? wantedClass : existing.spec?.storageClassName;
  const isLocal = (storageClassName ?? "local-path") === "local-path";
  const conversions: ClaimConversion[] = [];
  if (wantedClass !== undefined && wantedClass !== storageClassName) {
    const setting = wantedClass === historyClassName ? "history" : "max-loss";
    const asLocal =
      setting === "history" ? "its data is still in a plain directory" : "its data is still on one machine";
    const state = isLocal ? asLocal : `it still has the class ${storageClassName}`;
    const command = `revoada volume convert ${namespace}/${name} --class ${wantedClass}`;
    conversions.push({ claim: name, ...(setting === "history" && { setting }), state, command });
    if (standby !== undefined)
      report.warn(subject, `${state}. To apply ${setting}, run on a master after up: ${command}`);
    else report.refuse(subject, `its class cannot change here. If ${wantedClass} is a standby class, run: ${command}`);
  } else if (isLocal || (storageClassName === historyClassName && existing === undefined)) {
    // Who asks for a history alone has chosen one machine, and is told once.
    const setting = name === mainClaim ? "pass --max-loss 1m" : "give its volume a max-loss";
    report.warn(subject, `its data is on one machine, and is lost with it. To keep a copy on another, ${setting}`);
  } else if (wantedClass === undefined && existing !== undefined && isStandby(existing))
    report.warn(subject, `keeps its class ${storageClassName}, although no max-loss is set`);
  const storage = sizeOf(context, subject, existing, settings.get(`${settingsPrefix}size`), isLocal);
  const claim: PersistentVolumeClaim = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: metadataOf(context, name),
    spec: {
      accessModes: existing?.spec?.accessModes ?? ["ReadWriteOnce"],
      resources: { requests: { storage } },
      ...compact({ storageClassName }),
    },
  };
  return { objects: standby === undefined ? [claim] : [standby, claim], conversions };
}

function checkFailover(
  context: Context,
  mounts: readonly PlacedMount[],
  claims: readonly PersistentVolumeClaim[],
): void {
  for (const [{ fields }, own] of Map.groupBy(mounts, ({ service }) => podOwnerOf(context, service))) {
    const used = claims.filter(({ metadata }) => own.some((mount) => claimOf(mount) === metadata.name));
    const standbys = used.filter(isStandby).map(({ metadata }) => metadata.name);
    const local = used.find(({ spec }) =>
      ["local-path", historyClassName].includes(spec?.storageClassName ?? "local-path"),
    );
    if (standbys.length > 1)
      fields.refuse("volumes", `the standby claims ${standbys.join(" and ")} would not fail over together; use one`);
    else if (standbys.length > 0 && local !== undefined)
      fields.warn("volumes", `cannot fail over, because the claim ${local.metadata.name} is on one machine`);
  }
}

/** The claims that the project creates, each after its class. */
export function claimsFor(context: Context, mounts: readonly PlacedMount[]): Claims {
  const prefixes = new Map<string, string>();
  for (const { place } of mounts)
    if (place?.type === "claim" && place.settingsPrefix !== undefined) prefixes.set(place.claim, place.settingsPrefix);
  for (const key of ["size", "max-loss", "history", "storage-class"])
    if (context.settings.has(key) && !prefixes.has(mainClaim))
      context.report.warn(key, "has no effect while no volume is in the project's claim");
  const all = Array.from(prefixes, ([name, prefix]) => claimObjects(context, name, prefix));
  const objects = all.flatMap((one) => one.objects);
  const claims = objects.filter(({ kind }) => kind === "PersistentVolumeClaim");
  checkFailover(context, mounts, claims);
  return { objects, conversions: all.flatMap((one) => one.conversions) };
}
