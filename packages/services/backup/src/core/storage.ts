/** The size and the class that a volume has after a restore. */
import { InvalidValueError } from "@revoada/fabric";
import { parseQuantity } from "@revoada/utils";
import {
  adjustedParameters,
  isAdjustable,
  isLocalClass,
  limitBytesFor,
  limitBytesOf,
  localClass,
  parseStandbySettings,
  type PersistentVolume,
  type PersistentVolumeClaim,
  placeOfVolume,
  standbyIdOf,
  standbyParametersOf,
  standbyProvisioner,
  type StorageClass,
  storageClassRef,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { BackupError } from "../errors.ts";
import { nameOf, ofKind } from "./kinds.ts";
import type { VolumeEntry } from "./manifest.ts";
import type { RestoreOrder } from "./types.ts";

/** The key of a size or a class that is given for no claim in particular. */
const everyClaim = "*";
/** As a size, it lifts the limit of a claim with an adjustable class. */
export const noLimit = "none";
export const minStandbyBytes: number = 16 * 2 ** 20;

export interface Storage {
  /** Present if the claim or the volume gets another. */
  readonly size?: string | undefined;
  /** The same for a claim of an adjustable class, whose request stays: its limit, or {@link noLimit}. */
  readonly limit?: string | undefined;
  /** The limit of a standby volume. */
  readonly sizeBytes: number;
  /** The order has chosen the size. */
  readonly isSizeGiven: boolean;
  readonly className: string;
  readonly isClassChanged: boolean;
  /** Those that hold for it, if it is a standby volume. */
  readonly parameters?: Readonly<Record<string, string>> | undefined;
  /** The id of the standby volume that the claim has now. */
  readonly formerPool?: string | undefined;
}

export interface StorageView {
  /** Claims, volumes and classes. Others are passed over. */
  readonly saved: readonly KubernetesObject[];
  readonly present: readonly KubernetesObject[];
  /** In the restore of a whole cluster, the backup's objects replace the present ones. */
  readonly replacesAll: boolean;
}

interface Pair {
  readonly claim: PersistentVolumeClaim | undefined;
  readonly volume: PersistentVolume | undefined;
}

function refuse(message: string): never {
  throw new BackupError("BACKUP_REFUSED", message);
}

/** By the name that a backup gives the volume. */
function pairsIn(objects: readonly KubernetesObject[]): (name: string) => Pair {
  const claims = ofKind<PersistentVolumeClaim>(objects, "PersistentVolumeClaim");
  const volumes = ofKind<PersistentVolume>(objects, "PersistentVolume");
  const byClaim = Map.groupBy(volumes.values(), ({ spec }) => spec?.claimRef?.uid);
  return (name) => {
    const claim = claims.get(name);
    if (claim === undefined) return { claim, volume: volumes.get(name) };
    const own = byClaim.get(claim.metadata.uid)?.find((one) => (claim.spec?.volumeName || nameOf(one)) === nameOf(one));
    return { claim, volume: own };
  };
}

export const bytesOf = (size: string | undefined): number => Math.ceil(parseQuantity(size) ?? 0);

function largest(...sizes: readonly (string | undefined)[]): string | undefined {
  return sizes.toSorted((one, other) => bytesOf(other) - bytesOf(one))[0];
}

const requestOf = ({ claim }: Pair): string | undefined => claim?.spec?.resources?.requests?.["storage"]?.toString();
const capacityOf = ({ volume }: Pair): string | undefined => volume?.spec?.capacity?.["storage"]?.toString();
const sizeOf = (pair: Pair): string | undefined => largest(requestOf(pair), capacityOf(pair));

/** Undefined for a local class. */
function parametersOf(name: string, classes: ReadonlyMap<string, StorageClass>): Storage["parameters"] {
  const found = classes.get(name);
  if (found === undefined ? name === localClass : isLocalClass(found)) return undefined;
  if (found === undefined) refuse(`there is no storageclass ${name}; use ${localClass}, or create it`);
  if (found.provisioner !== standbyProvisioner)
    refuse(
      `storageclass ${name} has the provisioner ${found.provisioner}, and a backup restores only local and standby volumes`,
    );
  parseStandbySettings(found.parameters);
  return Object.fromEntries(
    Object.entries<unknown>(found.parameters ?? {}).map(([key, value]) => [key, String(value)]),
  );
}

function checkStandby(name: string, { claim, volume }: Pair): void {
  const shared = claim?.spec?.accessModes?.find((mode) => mode.endsWith("Many"));
  if (shared !== undefined) refuse(`claim ${name} is ${shared}, and a standby volume is on one node at a time`);
  if (volume?.spec?.mountOptions?.length)
    refuse(`the volume of ${name} has mountOptions, and a standby volume takes none`);
}

function classFor(name: string, base: Pair, given: string | undefined, classes: ReadonlyMap<string, StorageClass>) {
  const { claim, volume } = base;
  const stated = volume ?? claim;
  const own = stated === undefined ? localClass : storageClassRef(stated).name;
  const className = given ?? own;
  if (given === undefined && volume !== undefined)
    return {
      className,
      isClassChanged: false,
      parameters: standbyIdOf(volume) ? standbyParametersOf(volume) : undefined,
    };
  // A claim that no pod has used yet may name a class that does not exist yet either.
  const parameters = given === undefined && !classes.has(own) ? undefined : parametersOf(className, classes);
  if (parameters !== undefined) checkStandby(name, base);
  const adjusted = parameters && claim ? adjustedParameters(parameters, claim) : parameters;
  return { className, isClassChanged: className !== own, parameters: adjusted };
}

/** The limit of a claim with an adjustable class. One that was lowered below the backup's files goes back to what it was then. */
function limitOf(
  parameters: Readonly<Record<string, string>>,
  given: string | undefined,
  { volume: saved }: Pair,
  fileBytes: number,
): Pick<Storage, "limit" | "sizeBytes" | "parameters"> {
  const presentBytes = limitBytesFor(parameters, undefined);
  const before = saved === undefined ? {} : standbyParametersOf(saved);
  const goesBack =
    saved !== undefined && isAdjustable(before) && presentBytes < Math.min(fileBytes, limitBytesOf(saved));
  const limit = given ?? (goesBack ? (before["limit"] ?? noLimit) : undefined);
  if (limit === undefined) return { sizeBytes: presentBytes, parameters };
  const { limit: _former, ...others } = parameters;
  const next = { ...others, ...(limit !== noLimit && { limit }) };
  return { limit, sizeBytes: limitBytesFor(next, undefined), parameters: next };
}

function checkChoices(flag: string, choices: Readonly<Record<string, string>>, names: readonly string[]): void {
  const unknown = Object.keys(choices).find((name) =>
    name === everyClaim ? names.length === 0 : !names.includes(name),
  );
  if (unknown !== undefined)
    throw new InvalidValueError(flag, unknown, `a volume that is restored: ${names.join(", ") || "there is none"}`);
}

/** By the names of the volumes. A claim that has grown since the backup keeps its size. Throws for a choice that cannot be met. */
export function storagesFor(
  volumes: readonly VolumeEntry[],
  { saved, present, replacesAll }: StorageView,
  { sizes = {}, classes: chosen = {} }: Pick<RestoreOrder, "sizes" | "classes">,
): ReadonlyMap<string, Storage> {
  const names = volumes.map(({ name }) => name);
  checkChoices("size", sizes, names);
  checkChoices("class", chosen, names);
  if (everyClaim in sizes && names.length > 1) refuse(`give --size as CLAIM=SIZE, for one of: ${names.join(", ")}`);
  const classes = ofKind<StorageClass>(replacesAll ? [...present, ...saved] : present, "storage.k8s.io/StorageClass");
  const savedPair = pairsIn(saved);
  const presentPair = pairsIn(present);
  const storageOf = ({ name, copy }: VolumeEntry): Storage => {
    const before = savedPair(name);
    const now = presentPair(name);
    const keepsPresent = (before.volume ?? before.claim) === undefined || (!replacesAll && now.volume !== undefined);
    const base = keepsPresent ? now : before;
    if (base.volume !== undefined && placeOfVolume(base.volume) === undefined)
      refuse(`claim ${name} now has no local volume; --skip ${name} restores the rest`);
    const ofClass = classFor(name, base, chosen[name] ?? chosen[everyClaim], classes);
    const given = sizes[name] ?? sizes[everyClaim];
    const common = { ...ofClass, isSizeGiven: given !== undefined, formerPool: now.volume && standbyIdOf(now.volume) };
    if (ofClass.parameters !== undefined && isAdjustable(ofClass.parameters))
      return { ...common, ...limitOf(ofClass.parameters, given, before, copy?.bytes ?? 0) };
    if (given === noLimit) refuse(`the class ${ofClass.className} needs a size, so ${name} cannot have ${noLimit}`);
    const isTooSmall = ofClass.parameters !== undefined && (copy?.bytes ?? 0) > bytesOf(sizeOf(now));
    const size =
      given ?? largest(sizeOf(base), keepsPresent && !isTooSmall ? undefined : sizeOf(before), requestOf(now));
    const isSame = bytesOf(size) === bytesOf(ofClass.parameters ? capacityOf(base) : sizeOf(base));
    return {
      ...common,
      size: isSame && given === undefined ? undefined : size,
      sizeBytes: Math.max(minStandbyBytes, bytesOf(size)),
    };
  };
  return new Map(volumes.map((volume) => [volume.name, storageOf(volume)]));
}

/** What the operator has not asked for in so many words, or should see confirmed. */
export function storageNotes(storages: ReadonlyMap<string, Storage>): readonly string[] {
  return [...storages].flatMap(([name, { size, limit, className, isClassChanged }]) => {
    const changes = [
      ...(size === undefined ? [] : [`the size ${size}`]),
      ...(limit === undefined ? [] : [limit === noLimit ? "no limit" : `the limit ${limit}`]),
      ...(isClassChanged ? [`the class ${className}`] : []),
    ];
    return changes.length === 0 ? [] : `${name} gets ${changes.join(" and ")}`;
  });
}

/** Tells whether a restore is to copy a pool. One with `copies: auto` misses no copy in a cluster of one machine. */
export function expectsCopy({ parameters }: Pick<Storage, "parameters">, nodeCount: number): boolean {
  const { copies, isCopyOptional = false } = parseStandbySettings(parameters);
  return copies > 0 && (nodeCount > 1 || !isCopyOptional);
}
