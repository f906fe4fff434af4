/** The size and the class that a volume has after a restore. */
import { InvalidValueError } from "@revoada/fabric";
import { parseQuantity } from "@revoada/utils";
import {
  isLocalClass,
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
export const minStandbyBytes: number = 16 * 2 ** 20;

export interface Storage {
  /** Present if the claim or the volume gets another. */
  readonly size?: string | undefined;
  readonly sizeBytes: number;
  /** The order has chosen the size. */
  readonly isSizeGiven: boolean;
  readonly className: string;
  readonly isClassChanged: boolean;
  /** Those of its class, if it is a standby volume. */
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
  return { className, isClassChanged: className !== own, parameters };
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
    const isTooSmall = ofClass.parameters !== undefined && (copy?.bytes ?? 0) > bytesOf(sizeOf(now));
    const size =
      given ?? largest(sizeOf(base), keepsPresent && !isTooSmall ? undefined : sizeOf(before), requestOf(now));
    const isSame = bytesOf(size) === bytesOf(ofClass.parameters ? capacityOf(base) : sizeOf(base));
    return {
      ...ofClass,
      size: isSame && given === undefined ? undefined : size,
      sizeBytes: Math.max(minStandbyBytes, bytesOf(size)),
      isSizeGiven: given !== undefined,
      formerPool: now.volume && standbyIdOf(now.volume),
    };
  };
  return new Map(volumes.map((volume) => [volume.name, storageOf(volume)]));
}

/** What the operator has not asked for in so many words, or should see confirmed. */
export function storageNotes(storages: ReadonlyMap<string, Storage>): readonly string[] {
  return [...storages].flatMap(([name, { size, className, isClassChanged }]) => {
    const changes = [
      ...(size === undefined ? [] : [`the size ${size}`]),
      ...(isClassChanged ? [`the class ${className}`] : []),
    ];
    return changes.length === 0 ? [] : `${name} gets ${changes.join(" and ")}`;
  });
}

/** What a restore says while a filled pool gets its first snapshot, and any copies of it. */
export function replicationStep(name: string, { parameters }: Pick<Storage, "parameters">): string {
  return Number(parameters?.["copies"] ?? 1) === 0 ? `finishing the pool of ${name}` : `copying ${name} to its standby`;
}
