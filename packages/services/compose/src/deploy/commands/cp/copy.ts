/** Copies files between the caller's machine and a service, as `docker cp` does. */
import { createReadStream, type Stats } from "node:fs";
import { access as checkAccess, constants, lstat, readlink, realpath, stat } from "node:fs/promises";
import { join, posix, resolve } from "node:path";
import { isFabricError } from "@revoada/fabric";
import { messageOf, unlessMissing } from "@revoada/utils";
import { withProgress } from "../../api/caller.ts";
import { refusal } from "../../api/errors.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../../api/project-api.ts";
import { runScript, streamScript } from "../../cluster/pod-script.ts";
import { checkedArchive, findGnuTar, prepareSending } from "../../data/extended-attributes.ts";
import { archiveOf, hasAttributes } from "../../local/tar.ts";
import { openPathAt } from "./at-point.ts";
import { copyFailure, nameInDestination, namesContents, namesDirectory, type PathKind } from "./destination-rules.ts";
import { openPath, type PathAccess, replicasAt, type ServicePath } from "./path-access.ts";
import { unpack } from "./unpack.ts";

/** cat takes the padding after the archive's end. */
const untar = 'tar -xpf - -C "$1"; cat >/dev/null';

const scripts = {
  /** Prints the kind, and then the path, which with `$2` has no links. */
  inspect: `path=$1; [ -z "$2" ] || [ ! -e "$1" ] || path=$(readlink -f "$1")
    if [ -L "$path" ]; then echo file; elif [ -d "$path" ]; then echo directory; elif [ -e "$path" ]; then echo file; else echo missing; fi
    printf %s "$path"`,
  pack: 'tar -cf - -C "$1" "$2"',
  directory: `[ -d "$1" ] || mkdir "$1"; ${untar}`,
  /** The directory itself keeps its owner and mode. */
  contents: `cd "$1"; trap "chown $(stat -c %u:%g .) . 2>/dev/null || :; chmod $(stat -c %a .) . 2>/dev/null || :" EXIT; ${untar}`,
  /** Writes one file in place, because it may be a mount. Takes the owner, the mode, the time, and whether those apply to an existing file too. */
  file: `all=$5; [ -e "$1" ] || all=new; umask 077; cat >"$1"
    [ -z "$all" ] || { chown "$2" "$1" 2>/dev/null || [ "$all" = new ] || chown "$2" "$1"; chmod "$3" "$1"; }
    touch -c -d "@$4" "$1" 2>/dev/null || :`,
  /** Takes the file's directory, and an expression of `sed` that gives the archive's only entry its name. */
  fileWithAttributes: 'tar -xpf - -C "$2" --overwrite --transform "$3"; cat >/dev/null',
  link: 'rm -f "$1"; ln -s -- "$2" "$1"',
};

/** One side of a copy is a path of a service, and the other a local path or a tar archive. */
export interface CopyOptions extends ServicePath {
  /** Keeps the source's owner, mode and attributes also for a local copy, and for a single file that replaces another. */
  readonly isArchive?: boolean | undefined;
  /** Copies what the source leads to, if it is a link. */
  readonly followsLink?: boolean | undefined;
}

async function inspect(
  api: ProjectApi,
  { shell, path }: PathAccess,
  follows: boolean,
): Promise<{ kind: PathKind; path: string }> {
  const output = await runScript(api, { ...shell, script: scripts.inspect, words: [path, follows ? "follow" : ""] });
  const [, kind, found = ""] = /^(missing|file|directory)\n(.*)$/s.exec(output) ?? [];
  if (kind === undefined) throw copyFailure(`the container does not say what ${path} is`);
  return { kind: kind as PathKind, path: found };
}

function kindOf(stats: Stats | undefined, path: string): PathKind {
  if (stats === undefined) return "missing";
  if (stats.isDirectory()) return "directory";
  if (stats.isFile() || stats.isSymbolicLink()) return "file";
  throw copyFailure(`${path} is a device or a pipe. For a tar archive on standard input or output, give -`);
}

/** Gives the errors of local files a code. */
async function explained(api: ProjectApi, copy: () => Promise<void>): Promise<void> {
  try {
    await copy();
  } catch (error) {
    api.caller.signal.throwIfAborted();
    throw isFabricError(error) || !(error instanceof Error && "syscall" in error)
      ? error
      : copyFailure(messageOf(error));
  }
}

async function sendPath(api: ProjectApi, options: CopyOptions, source: string): Promise<void> {
  const { caller } = api;
  const given = resolve(caller.workingDirectory, source);
  const local = options.followsLink === true || namesDirectory(source) ? await realpath(given) : given;
  const stats = await lstat(local);
  const kind = kindOf(stats, source);
  if (kind === "file" && namesDirectory(source)) throw copyFailure(`${source} is no directory`);
  // The container empties its file before the first byte arrives.
  if (stats.isFile()) await checkAccess(local, constants.R_OK);
  const isAttributed = await hasAttributes(caller, local, false);
  await using access = await openPath(api, options, isAttributed);
  const destination = await inspect(api, access, true);
  const name = nameInDestination({ path: source, kind }, { path: options.path, kind: destination.kind });
  const target = posix.join(destination.path, name);
  const run = async (script: string, words: readonly string[], bytes?: AsyncIterable<Uint8Array>): Promise<void> => {
    const input = bytes && withProgress(caller, source, stats.isFile() ? stats.size : 0, bytes);
    await runScript(api, { ...access.shell, script, words: [target, ...words], input });
  };
  if (stats.isSymbolicLink()) return await run(scripts.link, [await readlink(local)]);
  if (stats.isDirectory()) {
    const script = name === "" && destination.kind === "directory" ? scripts.contents : scripts.directory;
    const sending = await prepareSending(api, access.shell, `${local}/.`);
    return await run(sending.unpacking + script, [], archiveOf(caller, `${local}/.`, copyFailure, sending));
  }
  const isWhole = async () =>
    options.isArchive === true || (await inspect(api, { ...access, path: target }, false)).kind === "missing";
  if (isAttributed && (await isWhole())) {
    const sending = await prepareSending(api, access.shell, local);
    const renaming = `s|.*|${posix.basename(target).replaceAll(/[\\&|]/g, "\\$&")}|`;
    const archive = archiveOf(caller, local, copyFailure, sending);
    return await run(sending.unpacking + scripts.fileWithAttributes, [posix.dirname(target), renaming], archive);
  }
  const { uid, gid, mode, mtimeMs } = stats;
  const facts = [`${uid}:${gid}`, (mode & 0o7777).toString(8), `${Math.floor(mtimeMs / 1000)}`];
  await run(scripts.file, [...facts, options.isArchive === true ? "all" : ""], createReadStream(local));
}

async function sendArchive(api: ProjectApi, options: CopyOptions, input: AsyncIterable<Uint8Array>): Promise<void> {
  await using access = await openPath(api, options, true);
  const { kind, path } = await inspect(api, access, true);
  if (kind !== "directory") throw copyFailure(`an archive needs a directory, and there is none at ${options.path}`);
  const tar = await findGnuTar(api, access.shell);
  const script = (tar?.unpacking ?? "") + scripts.contents;
  await runScript(api, { ...access.shell, script, words: [path], input: checkedArchive(input, tar, copyFailure) });
}

/** Copies a local path, or unpacks a tar archive, into a service. Rejects with `COMPOSE_COPY_FAILED` or `COMPOSE_REFUSED`. */
export async function copyIntoService(
  target: ProjectTarget,
  source: string | AsyncIterable<Uint8Array>,
  options: CopyOptions,
): Promise<void> {
  const api = apiOf(target);
  if (options.at !== undefined)
    throw refusal("a point of the history is read-only. Use --at only to copy from a service");
  const indexes = await replicasAt(api, options);
  if (typeof source !== "string") {
    if (indexes.length > 1)
      throw refusal(`an archive goes to one of the ${indexes.length} replicas. Choose it with --index`);
    return sendArchive(api, options, source);
  }
  for (const index of indexes) await explained(api, () => sendPath(api, { ...options, index }, source));
}

async function localTarget(api: ProjectApi, source: string, kind: PathKind, destination: string): Promise<string> {
  const local = resolve(api.caller.workingDirectory, destination);
  const present = kindOf(await stat(local).catch(unlessMissing), destination);
  const name = nameInDestination({ path: source, kind }, { path: destination, kind: present });
  // Only a link to a directory is followed. One to a file may have come with an earlier copy.
  return present === "directory" ? join(await realpath(local), name) : local;
}

/** Copies a path of a service to a local path, or writes it as a tar archive. Rejects with `COMPOSE_COPY_FAILED` or `COMPOSE_REFUSED`. */
export async function copyFromService(
  target: ProjectTarget,
  destination: string | ((bytes: Uint8Array) => Promise<void>),
  options: CopyOptions,
): Promise<void> {
  const api = apiOf(target);
  const follows = options.followsLink === true || namesDirectory(options.path);
  const keepsAttributes = options.isArchive === true || typeof destination !== "string";
  await using access = await (options.at === undefined
    ? openPath(api, options, keepsAttributes)
    : openPathAt(api, options, options.at, follows));
  const { kind, path } = await inspect(api, access, follows);
  if (kind === "missing") throw copyFailure(`${options.service} has no ${options.path}`);
  if (kind === "file" && namesDirectory(options.path)) throw copyFailure(`${options.path} is no directory`);
  const top = namesContents(options.path) ? "." : posix.basename(path) || ".";
  const words = [top === "." ? path : posix.dirname(path), top.startsWith("-") ? `./${top}` : top];
  const tar = keepsAttributes ? await findGnuTar(api, access.shell) : undefined;
  const archive = streamScript(api, { ...access.shell, script: (tar?.packing ?? "") + scripts.pack, words });
  if (typeof destination !== "string") {
    for await (const bytes of archive) await destination(bytes);
    return await access.confirm?.();
  }
  await explained(api, async () => {
    const local = await localTarget(api, options.path, kind, destination);
    const shown = withProgress(api.caller, options.path, 0, archive);
    await unpack(api.caller, shown, { top, target: local, keepsOwners: options.isArchive === true });
  });
  await access.confirm?.();
}
