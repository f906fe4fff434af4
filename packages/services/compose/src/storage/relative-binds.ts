/** Decides whether a relative bind mount is data, which lives in the cluster, or files that each `up` ships. */
import { posix } from "node:path";
import { shellWord } from "@revoada/utils";
import type { Context } from "../context.ts";
import { isFrozenCopy } from "../migrations/record.ts";
import type { DataImport, FollowedPath, LocalPath } from "../types.ts";
import { chosenPlace, isProvided, mainPlace } from "./data-places.ts";
import { type ClaimPlace, follow } from "./followed.ts";
import { recordedPlaceOf } from "./history.ts";
import { hasContent, localAt, whyNotShipped } from "./local-files.ts";
import { isConfigurationTarget, isWithin, localPathOf, type Mount } from "./mounts.ts";
import { followedAt, followsLocal, type Place, type PlacedMount, placeText } from "./place.ts";

function looksLikeData(local: LocalPath, writable: readonly Mount[]): boolean {
  if (writable.length === 0) return false;
  // An empty file waits to be written, as acme.json does, and a binary one may be a database.
  if (local.type === "unread" && local.isFile) return true;
  if (local.type === "file") return local.content.length === 0 || local.content.includes(0);
  return !hasContent(local) || !writable.every(isConfigurationTarget);
}

export class RelativeBinds {
  readonly imports: DataImport[] = [];
  readonly followed: FollowedPath[] = [];
  readonly #context: Context;
  readonly #all: readonly Mount[];
  readonly #mounts: readonly Mount[];
  /** By absolute path, parents first. */
  readonly #places = new Map<string, Place>();

  constructor(context: Context, mounts: readonly Mount[]) {
    this.#context = context;
    this.#all = mounts;
    this.#mounts = mounts.filter(({ kind }) => kind === "relative");
    const byPath = new Map(this.#mounts.map((mount) => [localPathOf(context, mount.volume), mount]));
    for (const [path, mount] of [...byPath].toSorted(([one], [other]) => (one < other ? -1 : 1)))
      this.#places.set(path, this.#decide(path, mount));
  }

  placed(mount: Mount): PlacedMount {
    const isReadOnly = mount.isReadOnly || this.followed.some(({ volume }) => volume === mount.volume);
    return { ...mount, isReadOnly, place: this.#places.get(localPathOf(this.#context, mount.volume)) };
  }

  /** The mounts through which services can write at or below a path. */
  #writersOf(path: string): readonly Mount[] {
    return this.#mounts.filter((one) => !one.isReadOnly && isWithin(localPathOf(this.#context, one.volume), path));
  }

  /** Whether it is no data, and yet belongs into a claim: for its size, by a setting, or because it is there already. */
  #follows(path: string, { volume }: Mount, local: LocalPath, asData: ClaimPlace): boolean {
    const context = this.#context;
    const content = context.settings.get(`volumes.${volume}.content`);
    const recorded = context.record.places.get(volume);
    const writers = this.#writersOf(path);
    const hasOwnClaim = asData.settingsPrefix !== "";
    if (context.options.cluster === undefined || isProvided(context, volume) || (content ?? "ship") !== "ship")
      return false;
    if (context.options.updatesFollowed !== true && followedAt(recorded) === undefined) return false;
    if (!followsLocal(recorded) && this.#recordedPlace(path, volume) !== undefined) {
      const uses = this.#mounts.filter((one) => one.volume === volume);
      return writers.length === 0 && hasContent(local) && isFrozenCopy(context, uses, asData);
    }
    const needsClaim =
      followedAt(recorded) !== undefined || whyNotShipped(local) !== undefined || (hasOwnClaim && hasContent(local));
    if (!needsClaim || content === "ship" || (recorded === "shipped" && !hasOwnClaim)) return needsClaim;
    if (this.#placeInParent(path) !== undefined && !hasOwnClaim) return false;
    return (
      writers.length === 0 ||
      (!hasOwnClaim && writers.every(isConfigurationTarget) && !(local.type === "unread" && local.isFile))
    );
  }

  #decide(path: string, mount: Mount): Place {
    const context = this.#context;
    const { volume, origin } = mount;
    const local = localAt(context, path);
    const content = context.settings.get(`volumes.${volume}.content`);
    const chosen = chosenPlace(context, mount);
    const asData = chosen ?? mainPlace(context, mount);
    if (asData.type === "claim" && asData.settingsPrefix !== undefined && this.#follows(path, mount, local, asData)) {
      const followed = follow(context, volume, local, asData, this.#all);
      this.followed.push(followed.path);
      return followed.place;
    }
    const wasFollowed = followedAt(context.record.places.get(volume)) !== undefined;
    if (wasFollowed && !hasContent(local) && content !== "empty")
      context.report.refuse(origin, `${path} has no files, and the cluster's read-only copy would be deleted`);
    if (wasFollowed) context.record.places.delete(volume);
    const wasShipped = followsLocal(context.record.places.get(volume));
    const earlier = wasShipped ? undefined : this.#recordedPlace(path, volume);
    const wasData = earlier !== undefined;
    // The new mount of a part of earlier data must find it, too.
    if (wasData && content !== "ship") context.record.places.set(volume, earlier);
    const isNeeded = content === "ship" || (content !== "empty" && !wasData && (wasShipped || mount.mustExist));
    const hasSource = isProvided(context, volume) && !wasShipped;
    if (local.type === "missing" && isNeeded && !hasSource) context.report.refuse(origin, `${path} does not exist`);
    if (content === "ship" && chosen !== undefined)
      context.report.refuse(`volume ${volume}`, "shipped files have no claim or share; set one of them to none");
    if (content === "ship" || (wasShipped && !content && !chosen)) return this.#ship(mount, local);
    const writable = this.#writersOf(path);
    const [writer] = writable;
    if (writer !== undefined) context.record.written.set(volume, writer.service.name);
    const inherited = chosen === undefined ? this.#placeInParent(path) : undefined;
    if (inherited !== undefined) {
      if (content !== undefined) context.report.warn(`volume ${volume}`, "content has no effect: its parent's applies");
      // With --abandon, a part gets its local files although its parent has been imported before.
      const isLate = !wasData && content !== "empty" && recordedPlaceOf(context, volume) !== undefined;
      if (isLate && !hasSource && !this.imports.some(({ source }) => isWithin(path, source)))
        this.#import(path, mount, local, inherited);
      return inherited;
    }
    const isData = content || chosen || wasData || whyNotShipped(local) || looksLikeData(local, writable);
    // What is provided for a small text file becomes its writable copy.
    if (!isData && !(hasSource && local.type !== "file")) return this.#ship(mount, local);
    // A later up lacks the source, and must not take this for an earlier release's copy of the local files.
    if (hasSource && writer === undefined) context.record.written.set(volume, mount.service.name);
    if (content !== "empty" && !hasSource) this.#import(path, mount, local, asData);
    return asData;
  }

  /** Where earlier runs have put this path, by itself or as part of a parent. */
  #recordedPlace(path: string, volume: string): string | undefined {
    const { options } = this.#context;
    if (options.flags?.abandon?.some((one) => one.startsWith(".") && localPathOf(this.#context, one) === path))
      return undefined;
    return recordedPlaceOf(this.#context, volume);
  }

  #placeInParent(path: string): Place | undefined {
    const [parent = "", place] = [...this.#places].findLast(([other]) => isWithin(path, other)) ?? [];
    if ((place?.type !== "claim" && place?.type !== "nfs") || followsLocal(placeText(place))) return undefined;
    return { ...place, subPath: posix.join(place.subPath, posix.relative(parent, path)) };
  }

  #ship({ volume }: Mount, local: LocalPath): Place {
    const { report } = this.#context;
    const subject = `volume ${volume}`;
    const asData = `--volume ${shellWord(volume)}:content=import`;
    const obstacle = whyNotShipped(local);
    if (obstacle !== undefined)
      report.refuse(subject, `cannot be shipped: ${obstacle}. To copy it once, pass ${asData}`);
    else if (local.type === "missing") report.warn(subject, "does not exist, so an empty directory is mounted");
    return { type: "shipped", local };
  }

  #import(source: string, { volume, service }: Mount, local: LocalPath, place: Place): void {
    const { report } = this.#context;
    const subject = `volume ${volume}`;
    const flag = `--volume ${shellWord(volume)}:content`;
    const isOwn = place.type === "claim" && place.subPath !== "";
    const wanted = isOwn && { volume, source, claim: place.claim, subPath: place.subPath, service: service.name };
    if (this.#context.record.places.get(volume) === placeText(place)) {
      const remedy = `. If the app only reads them, pass ${flag}=ship`;
      if (hasContent(local))
        report.warn(
          subject,
          `is data in the cluster, so the local files are not used. Send changes with: revoada compose cp${remedy}`,
        );
    } else if (!hasContent(local)) {
      if (local.type === "missing" && posix.extname(source) !== "")
        report.warn(subject, "does not exist, so it becomes an empty directory");
      // Somebody has prepared it, often with the owner and the subdirectories that the app needs.
      const isPrepared = local.type === "directory" && local.files.size === 0;
      if (isPrepared && wanted && this.#context.options.cluster) this.imports.push(wanted);
    } else if (wanted) {
      this.imports.push(wanted);
      const otherwise = ` If the app only reads it, pass ${flag}=ship`;
      report.warn(subject, `is data, which only the first up copies into the cluster.${otherwise}`);
    } else report.refuse(subject, `has local files. Copy them to ${placeText(place)}, then pass ${flag}=empty`);
  }
}
