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
  const [left, right] = [rank(one), rank(other)];
  for (const [index, value] of left.entries()) {
    const difference = (right[index] as number) - value;
    if (difference !== 0) return difference;
  }
  return one < other ? -1 : one > other ? 1 : 0;
}

/** Groups kinds by API group and version. */
export function groupKinds(kinds: readonly Kind[]): readonly Group[] {
  const groups = new Map<string, Map<string, Kind[]>>();
  for (const kind of kinds) {
    const versions = groups.get(kind.group) ?? new Map<string, Kind[]>();
    groups.set(kind.group, versions);
    versions.set(kind.version, [...(versions.get(kind.version) ?? []), kind]);
  }
  return [...groups].map(([name, versions]) => ({
    name,
    isCustom: [...versions.values()].some((list) => list.some((kind) => kind.custom !== undefined)),
    versions: [...versions]
      .sort(([one], [other]) => compareVersions(one, other))
      .map(([version, list]) => ({
        version,
        kinds: list.toSorted((one, other) => (one.plural < other.plural ? -1 : 1)),
      })),
  }));
}

/** The served kinds, built-in and custom. */
export class KindRegistry {
  #byPath = new Map<string, Kind>();
  #byType = new Map<string, Kind>();
  #byStorage = new Map<string, Kind>();
  #groups: readonly Group[] = [];
  #all: readonly Kind[] = [];
  #generation = 0;

  constructor() {
    this.setCustom([]);
  }

  /** Replaces the custom kinds. They cannot shadow built-in ones. */
  setCustom(custom: readonly Kind[]): void {
    const shadowsBuiltin = (kind: Kind): boolean =>
      builtinKinds.some(
        (builtin) => builtin.group === kind.group && (builtin.plural === kind.plural || builtin.kind === kind.kind),
      );
    this.#all = [...builtinKinds, ...custom.filter((kind) => !shadowsBuiltin(kind))];
    this.#byPath = new Map(this.#all.map((kind) => [`${kind.group}/${kind.version}/${kind.plural}`, kind]));
    this.#byType = new Map(this.#all.map((kind) => [`${kind.group}/${kind.version}/${kind.kind}`, kind]));
    this.#groups = groupKinds(this.#all);
    this.#byStorage = new Map(
      this.#groups
        .flatMap(({ versions }) => versions.flatMap(({ kinds }) => kinds))
        .filter((kind) => kind.storageGroup === kind.group && kind.verbs.includes("delete"))
        // Reversed, so that the preferred version wins.
        .toReversed()
        .map((kind) => [`${kind.group}/${kind.kind}`, kind]),
    );
    this.#generation += 1;
  }

  /** Increases whenever the kinds change. */
  get generation(): number {
    return this.#generation;
  }

  get groups(): readonly Group[] {
    return this.#groups;
  }

  get all(): readonly Kind[] {
    return this.#all;
  }

  group(name: string): Group | undefined {
    return this.#groups.find((group) => group.name === name);
  }

  /** The kind that a path names, for example `apps`, `v1`, `deployments`. */
  byPlural(group: string, version: string, plural: string): Kind | undefined {
    return this.#byPath.get(`${group}/${version}/${plural}`);
  }

  byKind(group: string, version: string, kind: string): Kind | undefined {
    return this.#byType.get(`${group}/${version}/${kind}`);
  }

  /** The kind that `apiVersion` and `kind` name. */
  ofObject({ apiVersion = "", kind = "" }: { readonly apiVersion?: string; readonly kind?: string }): Kind | undefined {
    const [version = "", group = ""] = apiVersion.split("/").toReversed();
    return this.byKind(group, version, kind);
  }

  /** The preferred version of a stored kind; undefined if it is not served. */
  stored({ group = "", kind }: Pick<ResourceRef, "group" | "kind">): Kind | undefined {
    return this.#byStorage.get(`${group}/${kind}`);
  }
}
