/** The directory of an export. All is written into `incomplete` first, and the manifest leaves that last. */
import { createWriteStream } from "node:fs";
import { chown, mkdir, readdir, rename, rm, rmdir, stat, writeFile } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { pipeline } from "node:stream/promises";
import { ignore, messageOf, unlessCode } from "@revoada/utils";
import { runProgram } from "@revoada/utils/node";
import type { Caller } from "../../api/caller.ts";
import { type Failure, refusal } from "../../api/errors.ts";
import { type ExportedVolume, type ExportManifest, manifestName } from "../../data/import/export-manifest.ts";
import { hasGnuTar, unpackWithOwners } from "../../local/tar.ts";
import { pathOf } from "./contents.ts";
import { restoreScriptName, restoreScriptOf } from "./restore-script.ts";

const syncTimeoutMs = 3_600_000;

/** Tells whether files here can be given to other owners. Only root can do that, and not on every file system. */
async function canKeepOwners(directory: string): Promise<boolean> {
  const probe = join(directory, "probe");
  await mkdir(probe, 0o700);
  await chown(probe, 1, 2).catch(ignore("the next line finds out"));
  const { uid, gid, mode } = await stat(probe);
  await rmdir(probe);
  return uid === 1 && gid === 2 && (mode & 0o777) === 0o700;
}

export class ExportDirectory implements AsyncDisposable {
  readonly path: string;
  readonly #caller: Caller;
  readonly #work: string;
  #isCreated = false;
  /** What to delete unless the export is completed. */
  #written: string[] = [];
  #isUnpacked = false;

  constructor(caller: Caller, path: string) {
    this.#caller = caller;
    this.path = resolve(caller.workingDirectory, path);
    this.#work = join(this.path, "incomplete");
  }

  /** False if it gets archives, because files would lose their owners or attributes. */
  get isUnpacked(): boolean {
    return this.#isUnpacked;
  }

  /** Rejects with `COMPOSE_REFUSED` unless the directory is new or empty, and can be written. */
  async prepare(): Promise<void> {
    try {
      await mkdir(this.path, 0o700).then(() => (this.#isCreated = true), unlessCode("EEXIST"));
      const names = await readdir(this.path);
      if (names.includes(basename(this.#work)))
        throw new Error("it has an unfinished export. If that was killed, delete it, and run: revoada compose start");
      if (names.length > 0) throw new Error("it is not empty");
      await mkdir(this.#work, 0o700);
      this.#written.push(this.#work);
      this.#isUnpacked = (await canKeepOwners(this.#work)) && (await hasGnuTar(this.#caller));
    } catch (error) {
      throw refusal(`cannot export to ${this.path}: ${messageOf(error)}`);
    }
  }

  /** Takes an archive whose only top entry is `entry`. */
  async add(
    volume: string,
    entry: string,
    archive: AsyncIterable<Uint8Array>,
    failure: Failure,
  ): Promise<ExportedVolume> {
    const path = pathOf(volume);
    const target = join(this.#work, path);
    // The files keep their modes, and Docker hides its volumes from other users too.
    await mkdir(dirname(target), { recursive: true, mode: 0o700 });
    if (!this.#isUnpacked) {
      await pipeline(archive, createWriteStream(`${target}.tar`, { flags: "wx", mode: 0o600, flush: true }));
      return { volume, path: `${path}.tar`, entry };
    }
    // In a new directory, no link of another volume can lead tar elsewhere.
    const staging = join(this.#work, "unpacking");
    await mkdir(staging, 0o700);
    await unpackWithOwners(this.#caller, archive, staging, failure);
    await rename(join(staging, entry), target);
    await rmdir(staging);
    return { volume, path };
  }

  async complete(manifest: ExportManifest): Promise<void> {
    await writeFile(join(this.#work, restoreScriptName), restoreScriptOf(manifest), { mode: 0o755 });
    await writeFile(join(this.#work, manifestName), `${JSON.stringify(manifest, undefined, 2)}\n`);
    const last = [restoreScriptName, manifestName];
    await this.#moveUp((await readdir(this.#work)).filter((name) => !last.includes(name)));
    await this.#moveUp(last);
    await rmdir(this.#work);
    this.#written = [];
    this.#isCreated = false;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const path of this.#written.toReversed()) await rm(path, { recursive: true, force: true });
    if (this.#isCreated) await rmdir(this.path).catch(unlessCode("ENOTEMPTY"));
  }

  /** Resolves once all that has been written is on the disk. */
  async #moveUp(names: readonly string[]): Promise<void> {
    for (const name of names) {
      await rename(join(this.#work, name), join(this.path, name));
      this.#written.push(join(this.path, name));
    }
    if (!this.#isUnpacked) return;
    const result = await runProgram(["sync", "-f", this.path], this.#caller, { timeoutMs: syncTimeoutMs });
    if (result?.isSuccess === false) throw new Error(result.stderr);
  }
}
