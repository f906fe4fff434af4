/**
 * A standby volume has its data on one node, the primary, and copies on others. `@revoada/standby` keeps them.
 *
 * To the controllers it is an external volume. Its node affinity lists the nodes that can have it, the best first. It may be taken from a silent
 * node when the session ends, because that node writes only to its own disk.
 */
import { InvalidValueError } from "@revoada/fabric";
import { FieldReader, parseQuantity, readDuration } from "@revoada/utils";
import type { PersistentVolume } from "../types/storage.ts";
import { type HistoryTier, parseHistoryTiers } from "./history-schedule.ts";

/** The provisioner of a StorageClass with standby copies, and the `flexVolume` driver of its volumes. */
export const standbyProvisioner: string = "revoada.dev/standby";

/** The kind that records the copies of one volume, under its id. */
export const standbyKind: { readonly group: string; readonly kind: string } = {
  group: "volumes.revoada.dev",
  kind: "StandbyVolume",
};

/** On a standby volume: the name of its primary. */
const primaryAnnotation = "revoada.dev/primary";
/** On a standby volume: the parameter `history`. Earlier releases refuse an option that they do not know. */
const historyAnnotation = "revoada.dev/history";
/** On a standby volume: why no pod can be placed for it now. */
export const volumeWaitAnnotation: string = "revoada.dev/waits";
/** On a standby volume: its {@link FailoverRule}. */
const ruleAnnotation = "revoada.dev/failover";
/** On a standby volume: present while no pod can have it mounted. */
const closedAnnotation = "revoada.dev/closed";
/** On a restored volume: the id of the standby volume that its claim had before. */
export const replacedPoolAnnotation: string = "revoada.dev/replaced-pool";
/** On a standby volume: its last failovers that have lost writes, in JSON. */
export const failoversAnnotation: string = "revoada.dev/failovers";
/** On a pod that got its volume by a failover: the most milliseconds of writes that were lost. */
export const lostWritesAnnotation: string = "revoada.dev/lost-writes-ms";

/** The size of a standby volume that has no limit. No disk is that large. */
export const noLimitBytes: number = 2 ** 48;

/** The least size of a standby volume. A subvolume's own metadata counts against its limit. */
const minLimitBytes = 16 * 2 ** 20;

const maxCopies = 8;
/** 5 s to fetch a copy, 10 s between two checks, and 5 s for a check. */
const fetchAndCheckMs = 20_000;
const placePrefix = "standby:";

/**
 * Why the pods of a standby volume stay on a silent primary. `manual`: no failover ever loses writes without consent, so they need no session.
 * `refused`: this one would need consent, so they are only paused.
 */
export type FailoverRule = "manual" | "refused";

/** The parameters of a StorageClass with standby copies. */
export interface StandbySettings {
  /** The number of standbys. */
  readonly copies: number;
  /** Set by `copies: auto` without a `maxLoss`: the volume is healthy while no other node can keep its copy. */
  readonly isCopyOptional?: boolean | undefined;
  readonly intervalMs: number;
  /** The most that a failover may lose without an operator's consent. */
  readonly maxLossMs: number;
  /** Absent for the default, and empty for no history. */
  readonly history?: readonly HistoryTier[] | undefined;
}

function parseCopies(value: unknown, path: string): number {
  if (value === "auto") return 1;
  const copies =
    (typeof value === "string" && value.trim() !== "") || typeof value === "number" ? Number(value) : Number.NaN;
  if (Number.isInteger(copies) && copies >= 0 && copies <= maxCopies) return copies;
  throw new InvalidValueError(path, value, `a number from 0 to ${maxCopies}, or auto`);
}

function parseDurationMs(value: unknown, path: string): number {
  const nanoseconds = typeof value === "string" ? readDuration(value) : undefined;
  if (nanoseconds !== undefined && nanoseconds >= 0n) return Number(nanoseconds / 1_000_000n);
  throw new InvalidValueError(path, value, "a duration such as 30s or 5m");
}

function parseSwitch(value: unknown, path: string): boolean {
  if (String(value) === "true" || String(value) === "false") return String(value) === "true";
  throw new InvalidValueError(path, value, "true or false");
}

function parseLimitBytes(value: unknown, path: string): number {
  const bytes = Math.ceil((typeof value === "string" ? parseQuantity(value) : undefined) ?? 0);
  if (bytes >= minLimitBytes) return Math.min(bytes, noLimitBytes);
  throw new InvalidValueError(path, value, "a size from 16Mi, such as 20Gi");
}

/** Reads the parameters of a class or a volume. Throws `FABRIC_INVALID_VALUE`, also for an unknown one. */
export function parseStandbySettings(parameters: unknown): StandbySettings {
  const fields = new FieldReader(parameters ?? {}, "parameters");
  const copies = fields.optional("copies", parseCopies) ?? 1;
  const maxLossMs = fields.optional("maxLoss", parseDurationMs) ?? 0;
  const adjustable = fields.optional("adjustable", parseSwitch) ?? false;
  // A claim cannot choose its interval, so that follows its maxLoss.
  const usualMs = adjustable && maxLossMs > 0 && maxLossMs < 60_000 ? 3_000 : 10_000;
  const intervalMs = fields.optional("interval", parseDurationMs) ?? usualMs;
  if (adjustable) fields.optional("limit", parseLimitBytes);
  const history = fields.optional("history", parseHistoryTiers);
  fields.finish();
  if (copies === 0 && maxLossMs > 0)
    throw new InvalidValueError(fields.at("maxLoss"), fields.take("maxLoss"), "none, as a failover needs a copy");
  if (intervalMs < 1_000 || intervalMs > 86_400_000)
    throw new InvalidValueError(fields.at("interval"), fields.take("interval"), "a duration from 1s to 24h");
  if (maxLossMs > 0 && maxLossMs <= intervalMs)
    throw new InvalidValueError(
      fields.at("maxLoss"),
      fields.take("maxLoss"),
      `more than the interval of ${intervalMs / 1000}s`,
    );
  const isCopyOptional = fields.take("copies") === "auto" && maxLossMs === 0;
  return { copies, intervalMs, maxLossMs, ...(history && { history }), ...(isCopyOptional && { isCopyOptional }) };
}

/**
 * The least `maxLoss` that lets a volume fail over by itself after a power cut of all machines. It is the age of a copy that keeps up, plus the
 * time for which pods may write between two checks of the leader. See `loss-bound.ts` in `@revoada/standby`.
 */
export function leastMaxLossMs(intervalMs: number, sessionTtlMs: number): number {
  return intervalMs + fetchAndCheckMs + 2 * sessionTtlMs;
}

/** Present if a class allows a failover, but not after a power cut. */
export function maxLossWarning({ intervalMs, maxLossMs }: StandbySettings, sessionTtlMs: number): string | undefined {
  const leastMs = leastMaxLossMs(intervalMs, sessionTtlMs);
  if (maxLossMs === 0 || maxLossMs >= leastMs) return undefined;
  return `a maxLoss of ${maxLossMs / 1000}s is too short for a failover after a power cut, which needs ${Math.ceil(leastMs / 1000)}s: it would wait for your consent`;
}

/** The name of a standby volume's data. It is safe as a file name. Undefined for other volumes. */
export function standbyIdOf({ spec }: PersistentVolume): string | undefined {
  const id = spec?.flexVolume?.driver === standbyProvisioner ? spec.flexVolume.options?.["id"] : undefined;
  return typeof id === "string" && /^[a-z\d][a-z\d-]{0,99}$/.test(id) ? id : undefined;
}

/** The directory on the primary from which a restored or converted volume has yet to be filled. */
export function seedOf(volume: PersistentVolume): string | undefined {
  return standbyIdOf(volume) && volume.spec?.flexVolume?.options?.["seed"];
}

/** The name of the node that has the data of a standby volume. */
export function primaryOf(volume: PersistentVolume): string | undefined {
  return standbyIdOf(volume) && volume.metadata.annotations?.[primaryAnnotation];
}

/** Returns why a standby volume does not fail over by itself, or undefined if it may. */
export function failoverRuleOf({ metadata }: PersistentVolume): FailoverRule | undefined {
  const rule = metadata.annotations?.[ruleAnnotation];
  return rule === "manual" || rule === "refused" ? rule : undefined;
}

/** Tells whether no pod has mounted a standby volume, and none can before the leader opens it. */
export function isStandbyClosed({ metadata }: PersistentVolume): boolean {
  return metadata.annotations?.[closedAnnotation] === "true";
}

/** The nodes on which the pods of a standby volume may run, the best first. */
export function nodesOfStandby(volume: PersistentVolume): readonly string[] {
  if (standbyIdOf(volume) === undefined) return [];
  return volume.spec?.nodeAffinity?.required?.nodeSelectorTerms?.[0]?.matchExpressions?.[0]?.values ?? [];
}

/** `standby:ID`, the place of the standby volume with this id. */
export function standbyPlace(id: string): string {
  return placePrefix + id;
}

/** What stands for a standby volume where a local one has its directory: its seed, or else `standby:ID`. */
export function standbyPlaceOf(volume: PersistentVolume): string | undefined {
  const id = standbyIdOf(volume);
  return id && (seedOf(volume) ?? standbyPlace(id));
}

/** The id in a result of `placeOfVolume`. Undefined for a directory. */
export function standbyIdAt(place: string | undefined): string | undefined {
  return place?.startsWith(placePrefix) === true ? place.slice(placePrefix.length) : undefined;
}

/** The parameters that hold for a standby volume: those of its class, and in an adjustable one the `maxLoss` and `limit` of its claim. */
export function standbyParametersOf({ metadata, spec }: PersistentVolume): Readonly<Record<string, string>> {
  const { id: _id, seed: _seed, ...parameters } = spec?.flexVolume?.options ?? {};
  const history = metadata.annotations?.[historyAnnotation];
  return history === undefined ? parameters : { ...parameters, history };
}

/** Tells whether these parameters leave the size limit and `maxLoss` to the claim. Its request then limits nothing. */
export function isAdjustable(parameters: Readonly<Record<string, unknown>> | undefined): boolean {
  return String(parameters?.["adjustable"]) === "true";
}

/** The limit of a standby volume with these parameters and this capacity, or {@link noLimitBytes}. */
export function limitBytesFor(
  parameters: Readonly<Record<string, string>>,
  capacity: string | number | undefined,
): number {
  const size = isAdjustable(parameters) ? (parameters["limit"] ?? noLimitBytes) : capacity;
  return Math.min(Math.max(minLimitBytes, Math.ceil(parseQuantity(size) ?? 0)), noLimitBytes);
}

/** The limit that holds for the files of a standby volume, or {@link noLimitBytes}. */
export function limitBytesOf(volume: PersistentVolume): number {
  return limitBytesFor(standbyParametersOf(volume), volume.spec?.capacity?.["storage"]);
}

/** Gives a standby volume the parameters of another class. */
export function withStandbyParameters(
  volume: PersistentVolume,
  { history, ...parameters }: Readonly<Record<string, string>>,
): PersistentVolume {
  const { id = "", seed } = volume.spec?.flexVolume?.options ?? {};
  const { [historyAnnotation]: _history, ...others } = volume.metadata.annotations ?? {};
  const annotations = { ...others, ...(history !== undefined && { [historyAnnotation]: history }) };
  const flexVolume = {
    driver: standbyProvisioner,
    options: { ...parameters, id, ...(seed !== undefined && { seed }) },
  };
  return { ...volume, metadata: { ...volume.metadata, annotations }, spec: { ...volume.spec, flexVolume } };
}

/** What the PersistentVolume of a standby volume shows. */
export interface StandbyPlacement {
  readonly id: string;
  readonly primary: string;
  /** Default: only the primary. */
  readonly nodes?: readonly string[] | undefined;
  readonly seed?: string | undefined;
  readonly wait?: string | undefined;
  readonly failoverRule?: FailoverRule | undefined;
  readonly isClosed?: boolean | undefined;
  /** Default: those that it has. */
  readonly parameters?: Readonly<Record<string, string>> | undefined;
}

/** The annotations that the controller writes anew with each decision. */
const decided = [volumeWaitAnnotation, ruleAnnotation, closedAnnotation];

/** Makes a volume a standby volume in this place. */
export function asStandbyVolume(volume: PersistentVolume, placement: StandbyPlacement): PersistentVolume {
  const { id, primary, nodes = [primary], seed, wait, parameters = standbyParametersOf(volume) } = placement;
  const { local: _local, hostPath: _hostPath, ...spec } = volume.spec ?? {};
  const others = Object.entries(volume.metadata.annotations ?? {}).filter(([key]) => !decided.includes(key));
  const annotations = {
    ...Object.fromEntries(others),
    "pv.kubernetes.io/provisioned-by": standbyProvisioner,
    [primaryAnnotation]: primary,
    ...(wait !== undefined && { [volumeWaitAnnotation]: wait }),
    ...(placement.failoverRule !== undefined && { [ruleAnnotation]: placement.failoverRule }),
    ...(placement.isClosed === true && { [closedAnnotation]: "true" }),
  };
  const onNodes = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: nodes }] } as const;
  const placed = {
    ...volume,
    metadata: { ...volume.metadata, annotations },
    spec: {
      ...spec,
      flexVolume: { driver: standbyProvisioner, options: { id, ...(seed !== undefined && { seed }) } },
      nodeAffinity: { required: { nodeSelectorTerms: [onNodes] } },
    },
  };
  return withStandbyParameters(placed, parameters);
}

/** A standby volume without its pool and its marks, which can be given a directory. */
export function withoutStandby(volume: PersistentVolume): PersistentVolume {
  const { flexVolume: _flexVolume, ...spec } = volume.spec ?? {};
  const marks = [primaryAnnotation, ...decided, historyAnnotation, failoversAnnotation];
  const kept = Object.entries(volume.metadata.annotations ?? {}).filter(([key]) => !marks.includes(key));
  return { ...volume, metadata: { ...volume.metadata, annotations: Object.fromEntries(kept) }, spec };
}

/** The id for new data of a volume. `unique` must end in at least 12 random letters or digits. */
export function nextStandbyId({ metadata }: PersistentVolume, unique: string): string {
  return `${metadata.name.slice(0, 40)}-${unique.slice(-12)}`.toLowerCase().replaceAll(/[^a-z\d]/g, "-");
}

/** True for a standby volume whose claim is gone and whose data is to be deleted. */
export function isStandbyReclaimable(volume: PersistentVolume): boolean {
  const isReleased = volume.status?.phase === "Released" && volume.spec?.persistentVolumeReclaimPolicy === "Delete";
  return isReleased && standbyIdOf(volume) !== undefined;
}
