/** Applies what owners have chosen to leave out of backups, or to have in them whatever its size. */
import { InvalidValueError } from "@revoada/fabric";
import { liesIn, normalName, onNode, pathBelow } from "./data-names.ts";
import { someOf } from "./kinds.ts";
import type { VolumeEntry } from "./manifest.ts";
import type { BackupSettings, ConfigureOrder } from "./types.ts";

/** The choice of one namespace. It counts only for data that no other namespace wants saved. */
export interface Choice {
  readonly namespace: string;
  readonly name: string;
  /** `exclude-all` is for a claim none of whose mounted directories is wanted. It may hold former data, which backups keep if they can. */
  readonly value: "include" | "exclude" | "exclude-all";
}

export interface Choices extends Pick<BackupSettings, "exclude" | "include"> {
  readonly ofNamespaces: ReadonlyMap<string, readonly Choice[]>;
}

/** Any user can write choices, and each is compared with each of their volumes. What is dropped is saved, or is a gap. */
const maxChoices = 1_000;

export function byNamespace(choices: readonly Choice[]): Choices["ofNamespaces"] {
  const distinct = new Map(choices.map((one) => [`${one.namespace} ${one.value} ${one.name}`, one]));
  const groups = Map.groupBy(distinct.values(), ({ namespace }) => namespace);
  return new Map([...groups].map(([namespace, own]) => [namespace, own.slice(0, maxChoices)]));
}

export interface Verdict {
  /** Why backups leave it out. */
  readonly excluded?: string | undefined;
  /** The directories and files in it that they leave out. */
  readonly without?: readonly string[];
  /** Who has asked for it, whatever its size. */
  readonly includedBy?: "cluster" | "namespace" | undefined;
}

/** `namespaces` are those that write to it. */
export function verdictOn(
  { name, node }: Pick<VolumeEntry, "name" | "node">,
  namespaces: readonly string[],
  { exclude = [], include = [], ofNamespaces }: Choices,
): Verdict {
  const full = (other: string): string => onNode(other, node);
  // The nearest choice decides, and one for this node before one for all.
  const rankOf = (other: string): number => 2 * full(other).length + Number(full(other) === other);
  const depthOf = (names: readonly string[]): number =>
    Math.max(-1, ...names.filter((other) => liesIn(name, full(other))).map(rankOf));
  if (depthOf(exclude) > depthOf(include)) return { excluded: "left out with revoada backup configure --exclude" };
  const chosen = (value: Choice["value"]): readonly ReadonlySet<string>[] =>
    namespaces.map(
      (one) => new Set(ofNamespaces.get(one)?.flatMap((own) => (own.value === value ? full(own.name) : []))),
    );
  const [first = [], ...others] = chosen("exclude");
  const unwanted = [...first].filter((other) => others.every((names) => names.has(other)));
  if (unwanted.includes(name)) return { excluded: "left out by its app" };
  const below = [...exclude.map(full), ...unwanted].flatMap((other) => pathBelow(other, name) ?? []);
  const without = [...new Set(below)].toSorted();
  const isWanted = chosen("include").some((names) => names.has(name));
  return {
    ...(without.length > 0 && { without }),
    includedBy: depthOf(include) >= 0 ? "cluster" : isWanted ? "namespace" : undefined,
  };
}

/** A PersistentVolume after the choices. */
export function chosenVolume(volume: VolumeEntry, choices: Choices): VolumeEntry {
  const { name, excluded, isUnchosen } = volume;
  if (excluded !== undefined && isUnchosen !== true) return volume;
  const namespaces = name.includes("/") ? name.split("/", 1) : [];
  const { includedBy: _, ...verdict } = verdictOn({ name }, namespaces, choices);
  if (verdict.excluded !== undefined) return { ...volume, ...verdict, isUnchosen: undefined };
  if (excluded === undefined) return { ...volume, ...verdict };
  const isUnwanted = choices.ofNamespaces
    .get(namespaces[0] ?? "")
    ?.some((one) => one.name === name && one.value === "exclude-all");
  return isUnwanted ? { ...volume, isUnchosen: undefined } : volume;
}

/** The lists of the settings after an order. `known` is all data of the cluster. Throws for a name that means none of it. */
export function changedChoices(
  before: Pick<BackupSettings, "exclude" | "include"> | undefined,
  order: Pick<ConfigureOrder, "exclude" | "include">,
  known: readonly VolumeEntry[],
): Pick<BackupSettings, "exclude" | "include"> {
  const exclude = (order.exclude ?? []).map(normalName);
  const include = (order.include ?? []).map(normalName);
  const meant = (name: string): readonly VolumeEntry[] =>
    known.filter((one) => {
      const full = one.volume === "" ? onNode(name, one.node) : name;
      return liesIn(full, one.name) || (full.includes(":/") && liesIn(one.name, full));
    });
  const expected = `NAMESPACE/CLAIM or [NODE:]/PATH, or a directory in one. Apps write to ${someOf(known.map(({ name }) => name)) || "none"}`;
  for (const name of exclude) {
    if (meant(name).length === 0) throw new InvalidValueError("exclude", name, expected);
    if (include.includes(name)) throw new InvalidValueError("exclude", name, "a name that is not also included");
  }
  const isPath = (name: string): boolean => meant(name).some(({ volume, path }) => volume === "" && path !== undefined);
  for (const name of include.filter((one) => before?.exclude?.includes(one) !== true)) {
    const outer = before?.exclude?.find((other) => meant(name).some((one) => hides(other, name, one)));
    if (outer !== undefined) throw new InvalidValueError("include", name, `the name that was excluded, ${outer}`);
    if (meant(name).length === 0) throw new InvalidValueError("include", name, expected);
    if (!isPath(name)) throw new InvalidValueError("include", name, "a path of a node, or a name that was excluded");
  }
  const merged = (stored: readonly string[] = [], added: readonly string[], removed: readonly string[]) => {
    const names = [...new Set([...stored, ...added])].filter((name) => !removed.includes(name));
    return names.length === 0 ? undefined : names.toSorted();
  };
  const isCovered = (name: string): boolean =>
    exclude.some((outer) => liesIn(name, onNode(outer, /^([^/]+):/.exec(name)?.[1])));
  return {
    exclude: merged(before?.exclude, exclude, include),
    include: merged(before?.include, include.filter(isPath), before?.include?.filter(isCovered) ?? []),
  };
}

/** True if `excluded` would still keep `name` out of the copy of `volume`: a copy has no exceptions to its exceptions. */
function hides(excluded: string, name: string, { name: whole, node }: VolumeEntry): boolean {
  const outer = onNode(excluded, node);
  const inner = onNode(name, node);
  return pathBelow(inner, whole) !== undefined && liesIn(inner, outer);
}
