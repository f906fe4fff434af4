import type { ResourceRef } from "@revoada/fabric";
import { builtinKinds } from "./builtin.ts";
import type { Kind } from "./kind.ts";

/** The versions of one group, the preferred one first. */
export interface Group {
  readonly name: string;
  readonly isCustom: boolean;
  readonly versions: readonly { readonly version: string; readonly kinds: readonly Kind[] }[];
}

/** `v2` before `v1` before `v1beta2` before `v1beta1` before `v1alpha1`, then everything else by name. */
function compareVersions(one: string, other: string): number {
  const rank = (version: string): readonly number[] => {
    const [, major, stage, minor] = /^v(\d+)(?:(alpha|beta)(\d+))?$/.exec(version) ?? [];
    if (major === undefined) return [0, 0, 0];
    const stability = stage === undefined ? 3 : stage === "beta" ? 2 : 1;
    return [stability, Number(major), Number(minor ?? 0)];
  };
  const left = rank(one);
  const right = rank(other);
  for (const [index, value] of left.entries()) {
    const difference = (right[index] as number) - value;
    if (difference !== 0) return difference;
  }
  return one < other ? -1 : one > other ? 1 : 0;
}

/** Groups kinds by API group and version. */
export function groupKinds(kinds: readonly Kind[]): readonly Group[] {
  return [...Map.groupBy(kinds, ({ group }) => group)].map(([name, members]) => ({
    name,
    isCustom: members.some((kind) => kind.custom !== undefined),
    versions: [...Map.groupBy(members, ({ version }) => version)]
      .sort(([one], [other]) => compareVersions(one, other))
      .map(([version, list]) => ({
        version,
        kinds: list.toSorted((one, other) => (one.plural < other.plural ? -1 : 1)),
      })),
  }));
}

/** The kinds of one API group. */
interface GroupIndex {
  readonly group: Group;
  readonly custom: readonly Kind[];
  readonly byPath: ReadonlyMap<string, Kind>;
  readonly byType: ReadonlyMap<string, Kind>;
  readonly byStorage: ReadonlyMap<string, Kind>;
}

function indexGroup(group: Group, custom: readonly Kind[]): GroupIndex {
  const all = group.versions.flatMap(({ kinds }) => kinds);
  const stored = all.filter((kind) => kind.storageGroup === kind.group && kind.verbs.includes("delete"));
  return {
    group,
    custom,
    byPath: new Map(all.map((kind) => [`${kind.version}/${kind.plural}`, kind])),
    byType: new Map(all.map((kind) => [`${kind.version}/${kind.kind}`, kind])),
    // Reversed, so that the preferred version wins.
    byStorage: new Map(stored.toReversed().map((kind) => [kind.kind, kind])),
  };
}

/** The served kinds, built-in and custom. */
export class KindRegistry {
  readonly #groups = new Map(groupKinds(builtinKinds).map((group) => [group.name, indexGroup(group, [])]));
  #generation = 1;

  /** Replaces the custom kinds of one API group. They cannot shadow built-in ones. */
  setCustom(name: string, kinds: readonly Kind[]): void {
    const builtin = builtinKinds.filter(({ group }) => group === name);
    const custom = kinds.filter(
      ({ plural, kind }) => !builtin.some((one) => one.plural === plural || one.kind === kind),
    );
    const [group] = groupKinds([...builtin, ...custom]);
    if (group === undefined) this.#groups.delete(name);
    else this.#groups.set(name, indexGroup(group, custom));
    this.#generation += 1;
  }

  /** Increases whenever the kinds change. */
  get generation(): number {
    return this.#generation;
  }

  get groups(): readonly Group[] {
    return [...this.#groups.values()].map(({ group }) => group);
  }

  get all(): readonly Kind[] {
    return [...builtinKinds, ...[...this.#groups.values()].flatMap(({ custom }) => custom)];
  }

  group(name: string): Group | undefined {
    return this.#groups.get(name)?.group;
  }

  /** The kind that a path names, for example `apps`, `v1`, `deployments`. */
  byPlural(group: string, version: string, plural: string): Kind | undefined {
    return this.#groups.get(group)?.byPath.get(`${version}/${plural}`);
  }

  byKind(group: string, version: string, kind: string): Kind | undefined {
    return this.#groups.get(group)?.byType.get(`${version}/${kind}`);
  }

  /** The kind that `apiVersion` and `kind` name. */
  ofObject({ apiVersion = "", kind = "" }: { readonly apiVersion?: string; readonly kind?: string }): Kind | undefined {
    const [version = "", group = ""] = apiVersion.split("/").toReversed();
    return this.byKind(group, version, kind);
  }

  /** The other versions and groups under which the same objects are served. */
  equivalents(kind: Kind): readonly Kind[] {
    return [...builtinKinds, ...(this.#groups.get(kind.storageGroup)?.custom ?? [])].filter(
      (other) => other !== kind && other.kind === kind.kind && other.storageGroup === kind.storageGroup,
    );
  }

  /** The preferred version of a stored kind; undefined if it is not served. */
  stored({ group = "", kind }: Pick<ResourceRef, "group" | "kind">): Kind | undefined {
    return this.#groups.get(group)?.byStorage.get(kind);
  }
}
