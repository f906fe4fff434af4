/** Gives each read-only copy a version. The version is in the templates of its services, so an edit restarts them. */
import { posix } from "node:path";
import { formatBytes, messageOf } from "@revoada/utils";
import { digest } from "../../../names.ts";
import type { FollowedPath, Translation } from "../../../types.ts";
import type { Caller } from "../../api/caller.ts";
import { refusal } from "../../api/errors.ts";
import {
  annotationOf,
  isWorkload,
  type LiveWorkload,
  mountsPath,
  withTemplate,
  type Workload,
} from "../../cluster/workloads.ts";
import { type LocalTree, readTree } from "../../local/local-tree.ts";
import { requireTar } from "../../local/tar.ts";

/** A read-only bind mount that is too large for a Secret. A claim has a copy, which follows the local files. */
export interface ReadOnlyCopy extends FollowedPath {
  /** The local files, or undefined if this checkout lacks them. */
  readonly tree: LocalTree | undefined;
  readonly bytes: number;
  readonly version: string | undefined;
  /** The version of the services in the cluster. */
  readonly liveVersion: string | undefined;
}

/** The directory in the claim that has its versions. */
export const homeOf = ({ subPath }: Pick<FollowedPath, "subPath">): string => posix.dirname(subPath);

const annotationFor = (path: Pick<FollowedPath, "subPath">): string =>
  `followed.compose.revoada.dev/${posix.basename(homeOf(path))}`;

/** Returns the version of the read-only copy that a workload mounts from `subPath`, if it has one there. */
export function followedVersionAt(workload: Workload, subPath: string): string | undefined {
  return annotationOf(workload, annotationFor({ subPath }));
}

async function inspect(caller: Caller, path: FollowedPath, running: readonly LiveWorkload[]): Promise<ReadOnlyCopy> {
  const liveVersion = running.map(({ workload }) => annotationOf(workload, annotationFor(path))).find(Boolean);
  if (path.isAbsent) return { ...path, tree: undefined, bytes: 0, version: liveVersion, liveVersion };
  await requireTar(caller, path.volume);
  const tree = await readTree(path.source, caller.signal).catch((error: unknown) => {
    caller.signal.throwIfAborted();
    throw refusal(`cannot read ${path.volume}: ${messageOf(error)}. Run this as a user who can, such as with sudo -E`);
  });
  const version = digest([tree.entries.map(({ key }) => key), path.mountPoints], 20);
  return { ...path, tree, bytes: tree.bytes, version, liveVersion };
}

/** Reads the local files of the read-only copies that the workloads mount. Rejects with `COMPOSE_REFUSED` if one could not be sent. */
export function inspectReadOnlyCopies(
  caller: Caller,
  { followed = [], objects }: Translation,
  running: readonly LiveWorkload[],
): Promise<readonly ReadOnlyCopy[]> {
  const specs = objects.filter(isWorkload).map(({ spec }) => spec.template.spec);
  const used = followed.filter(({ subPath }) => specs.some((spec) => mountsPath(spec, subPath)));
  return Promise.all(used.map((path) => inspect(caller, path, running)));
}

export function withVersions(translation: Translation, followed: readonly ReadOnlyCopy[]): Translation {
  const objects = translation.objects.map((object) => {
    if (!isWorkload(object)) return object;
    const own = followed.filter(({ subPath }) => mountsPath(object.spec.template.spec, subPath));
    const annotations = own.flatMap((one) => (one.version === undefined ? [] : [[annotationFor(one), one.version]]));
    return withTemplate(object, {}, Object.fromEntries(annotations));
  });
  return { ...translation, objects };
}

/** Says what `up` would do to a copy, for a dry run. */
export function describeReadOnlyCopy({ version, liveVersion, bytes }: ReadOnlyCopy): string {
  return version === liveVersion ? "keep" : `update, of ${formatBytes(bytes)}`;
}
