import { posix } from "node:path";
import type { LocalPath } from "../types.ts";
import type { Mount } from "./mounts.ts";

/** The claim that holds all volumes of a project, unless settings say otherwise. */
export const mainClaim = "data";

/** Where a volume's files are. */
export type Place =
  | {
      readonly type: "claim";
      readonly claim: string;
      readonly subPath: string;
      /** What the paths of the claim's settings begin with. Absent for a claim that the user has made. */
      readonly settingsPrefix?: string;
    }
  | { readonly type: "nfs"; readonly server: string; readonly path: string; readonly subPath: string }
  | { readonly type: "host"; readonly path: string }
  | { readonly type: "memory" }
  | { readonly type: "shipped"; readonly local: LocalPath };

export interface PlacedMount extends Mount {
  readonly place: Place | undefined;
}

/** A place as the record has it. This is a stored format. Undefined if nothing can be lost there. */
export function placeText(place: Place, node?: string): string | undefined {
  if (place.type === "claim") return `claim ${posix.join(place.claim, place.subPath)}`;
  if (place.type === "nfs") return `nfs ${place.server}:${posix.resolve(place.path, place.subPath)}`;
  if (place.type === "host") return node && `node ${node}:${place.path}`;
  return place.type === "shipped" && place.local.type !== "missing" ? "shipped" : undefined;
}

export const claimOf = ({ place }: PlacedMount): string | undefined =>
  place?.type === "claim" ? place.claim : undefined;

/** The writable copy of a shipped file, in the main claim. */
export interface Copy {
  readonly subPath: string;
  readonly version: number;
  /** Of the local file that it was made from. */
  readonly sha256: string;
}

/** The copy that a {@link placeText} names, if any. */
export function copyAt(text = ""): Copy | undefined {
  const [, subPath, version, sha256 = ""] = /^claim data\/(copies\/[^/]+\/(\d+)-[rx]-(\w+))$/.exec(text) ?? [];
  return subPath === undefined ? undefined : { subPath, version: Number(version), sha256 };
}

/** The directory of a claim that has the copies of large read-only directories and files. */
export const followedRoot = "followed";

/** The copy of such a directory that a {@link placeText} names, if any. */
export function followedAt(text = ""): { readonly claim: string; readonly subPath: string } | undefined {
  const [, claim, subPath] = new RegExp(`^claim ([^/]+)/(${followedRoot}/[\\w-]+/current)$`).exec(text) ?? [];
  return claim === undefined || subPath === undefined ? undefined : { claim, subPath };
}

/** Whether a {@link placeText} is of files that follow the local ones. */
export const followsLocal = (text: string | undefined): boolean =>
  text === "shipped" || copyAt(text) !== undefined || followedAt(text) !== undefined;
