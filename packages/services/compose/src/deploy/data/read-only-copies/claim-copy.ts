/**
 * The copy of a followed path in its claim. This is a stored format: `VERSION-RANDOM/files` has a version, `keys` beside it
 * says which files it has, and the link `current` leads to the version that a starting container gets. Versions share
 * unchanged files by hard links.
 */
import { randomBytes } from "node:crypto";
import { basename, posix } from "node:path";
import { formatBytes, shellWord } from "@revoada/utils";
import type { Pod } from "@revoada/workload/objects";
import { compareFrozen, listFrozen } from "../../../migrations/frozen-copy.ts";
import { note, warn, withProgress } from "../../api/caller.ts";
import type { ProjectApi } from "../../api/project-api.ts";
import { type PodScript, runScript } from "../../cluster/pod-script.ts";
import { importFailure } from "../../local/local-data.ts";
import { areUnchanged, bytesOf, type LocalTree, type TreeEntry } from "../../local/local-tree.ts";
import { archiveOf } from "../../local/tar.ts";
import { pathInPod } from "../claim-pod.ts";
import { prepareSending } from "../extended-attributes.ts";
import { homeOf, type ReadOnlyCopy } from "./versions.ts";

const filesPerLink = 200;

/** Each gets the directory of the versions first. */
const scripts = {
  state: `[ -d "$1" ] || exit 0; cd "$1"
    if [ -L current ] && [ -e current ]; then echo "$(stat -c %Y current) $(readlink current)"; else echo; fi; ls`,
  keys: 'cat "$1/$2/keys"',
  unpack: 'mkdir -p "$1/$2/top"; cd "$1/$2"; tar -xpf - -C top; cat >/dev/null; mv "top/$3" files; rmdir top',
  complete: 'cd "$1/$2"; sh -e',
  writeKeys: 'cat >"$1/$2/keys"; sync -f "$1" || sync',
  // A node makes a directory for a mount that it does not find. The pause tells later containers from earlier ones.
  activate: `cd "$1"; [ -L current ] || [ ! -e current ] || mv current "empty-$2"
    ln -s "$2/files" "$2/current"; mv -f "$2/current" .; sync -f . || sync; sleep 1`,
  move: '[ ! -e "$2" ] || { mkdir -p "${3%/*}"; mv "$2" "$3"; }',
  // Another command may be writing one of them. After the rename, it cannot make a half-deleted one the present one.
  prune: `[ -d "$1" ] || exit 0; cd "$1"; link=$(readlink current || true)
    for name in *; do
      [ "$name" != current ] && [ "$name" != "\${link%/*}" ] && [ -e "$name" ] || continue
      mv "./$name" "./$name-old"; rm -rf "./$name-old"
    done`,
  discard: 'cd "$1"; [ "$(readlink current)" = "$2/files" ] || rm -rf "./$2"',
};

export interface CopyState {
  /** The directory of the present version, if there is one. */
  readonly directory: string | undefined;
  /** When that became the present one, in whole seconds of the node's clock. */
  readonly sinceMs: number;
  readonly hasOthers: boolean;
}

/** Files that need not be sent, and the directory that has them. */
interface Base {
  readonly root: string;
  readonly same: ReadonlySet<TreeEntry>;
}

/** Commands that link the unchanged files into the new version, and add the mount points. */
function* completion({ root, same }: Base, { entries }: LocalTree, mountPoints: readonly string[]): Generator<Buffer> {
  for (const [parent, files] of Map.groupBy(same, ({ path }) => posix.dirname(path)))
    for (let start = 0; start < files.length; start += filesPerLink) {
      const sources = files
        .slice(start, start + filesPerLink)
        .map(({ path }) => Buffer.from(root).toString("latin1") + path);
      yield Buffer.from(`ln ${[...sources, `files${parent}`].map(shellWord).join(" ")}\n`, "latin1");
    }
  for (const point of entries[0]?.stats.isDirectory() ? mountPoints : []) {
    const path = shellWord(`files/${point.replace(/\/$/, "")}`);
    const create = point.endsWith("/") ? `mkdir -p ${path}` : `mkdir -p "$(dirname ${path})"; : >${path}`;
    yield Buffer.from(`[ -e ${path} ] || [ -L ${path} ] || { ${create}; }\n`);
  }
}

export class ClaimCopy {
  readonly path: ReadOnlyCopy;
  readonly #api: ProjectApi;
  readonly #pod: Pod;
  readonly #home: string;
  /** Of the new version. */
  readonly #directory: string;
  #keepsImport = false;

  constructor(api: ProjectApi, pod: Pod, path: ReadOnlyCopy) {
    this.path = path;
    this.#api = api;
    this.#pod = pod;
    this.#home = pathInPod(path.claim, homeOf(path));
    this.#directory = `${path.version}-${randomBytes(4).toString("hex")}`;
  }

  async state(): Promise<CopyState> {
    const [first = "", ...names] = (await this.#run(scripts.state)).trimEnd().split("\n");
    const [, seconds = "Infinity", directory] = /^(\d+) (.*)\/files$/.exec(first) ?? [];
    const hasOthers = names.some((name) => name !== "current" && name !== directory);
    return { directory, sinceMs: Number(seconds) * 1000, hasOthers };
  }

  /** Writes the local version beside the present one. */
  async stage(tree: LocalTree, present: string | undefined): Promise<void> {
    const { caller } = this.#api;
    const { volume, mountPoints } = this.path;
    const failure = (why: string) => importFailure(this.path, why);
    const found = await this.#baseOf(tree, present);
    // A single file has no directory to be linked into.
    const base = { ...found, same: new Set([...found.same].filter(({ path }) => path !== "")) };
    const sent = tree.entries.filter((entry) => !base.same.has(entry));
    const bytes = bytesOf(sent);
    note(caller, `${volume}: sending ${formatBytes(bytes)} of ${formatBytes(tree.bytes)}`);
    const { unpacking, withAttributes } = await prepareSending(this.#api, { pod: this.#pod, failure }, tree.root);
    const only = sent.map(({ path }) => Buffer.from(path, "latin1"));
    const archive = archiveOf(caller, tree.root, failure, { only, withAttributes });
    await this.#run(
      unpacking + scripts.unpack,
      [this.#directory, basename(tree.root)],
      withProgress(caller, volume, bytes, archive),
    );
    if (!(await areUnchanged(tree.root, sent))) throw failure("it changed during the copy. Repeat this command");
    await this.#run(scripts.complete, [this.#directory], completion(base, tree, mountPoints));
    await this.#run(scripts.writeKeys, [this.#directory], [Buffer.from(tree.entries.map(({ key }) => key).join("\n"))]);
  }

  /** Containers that run keep the version that they have. */
  async activate(): Promise<void> {
    const { volume, claim, dataSubPath, wasImported } = this.path;
    const api = this.#api.uninterrupted();
    await this.#run(scripts.activate, [this.#directory], undefined, api);
    if (!wasImported) return;
    const name = `${posix.basename(this.#home)}-${this.#directory}`;
    const target = this.#keepsImport ? `set-aside/${name}` : `${homeOf(this.path)}/${name}`;
    await this.#run(scripts.move, [pathInPod(claim, dataSubPath), pathInPod(claim, target)], undefined, api);
    note(api.caller, `${volume}: follows the local files from now on`);
    if (this.#keepsImport)
      warn(
        api.caller,
        `${volume}: its import had files that are missing or older here. It stays in claim ${claim}/${target}`,
      );
  }

  /** Deletes the new version, unless it has become the present one. */
  async discard(): Promise<void> {
    await this.#run(scripts.discard, [this.#directory], undefined, this.#api.uninterrupted());
  }

  /** Deletes all other versions, which no container may be using. */
  async prune(): Promise<void> {
    await this.#run(scripts.prune);
  }

  async #baseOf(tree: LocalTree, present: string | undefined): Promise<Base> {
    const { volume, claim, dataSubPath, wasImported } = this.path;
    if (wasImported) {
      const root = pathInPod(claim, dataSubPath);
      const { same, written, hasMore } = compareFrozen(await this.#run(`shift; ${listFrozen}`, [root]), root, tree);
      this.#keepsImport = hasMore;
      if (written === undefined) return { root, same };
      const remedy = `To keep that, pass --volume ${shellWord(volume)}:content=import. To follow the local files, pass --abandon ${shellWord(volume)}`;
      throw importFailure(
        this.path,
        `it is read-only now, but ${written} was written in the cluster's copy. ${remedy}`,
      );
    }
    const keys = new Set(present === undefined ? [] : (await this.#run(scripts.keys, [present])).split("\n"));
    const same = new Set(tree.entries.filter(({ stats, key }) => stats.isFile() && keys.has(key)));
    return { root: `../${present}/files`, same };
  }

  #run(script: string, words: readonly string[] = [], input?: PodScript["input"], api = this.#api): Promise<string> {
    const failure = (why: string) => importFailure(this.path, why);
    return runScript(api, { pod: this.#pod, script, words: [this.#home, ...words], input, failure });
  }
}
