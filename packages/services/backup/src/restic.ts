import { access, open, readdir, rm } from "node:fs/promises";
import { isFabricError } from "@revoada/fabric";
import { ignore, unlessMissing, waitAtMost } from "@revoada/utils";
import { isWithin } from "@revoada/utils/runtime";
import { backupsOf, ownTag, type Snapshot, type StoredBackup } from "./core/listing.ts";
import { finalLines, isAccessFailure, noRoom, retryJudge, withoutSecrets } from "./core/restic-errors.ts";
import type { BackupRepository } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import { Program, type ProgramOptions, run } from "./program.ts";
import { isDirectory, makeView, staleIndexMark } from "./repository-directory.ts";
import { folderOf, makeFolder, scratchFile } from "./scratch.ts";

type Host = Pick<BackupHost, "restic" | "directory" | "clock" | "clusterId" | "nodeName">;

const openMs = 120_000;
/** Longer than restic waits for a connection, so that it names that cause itself. */
const answerMs = 45_000;
/** How long a listing may be silent before the server is asked whether it answers at all. */
const quietMs = 10_000;
const pruneMs = 6 * 3_600_000;
const maxForgotten = 2_000;
const inherited = /^(PATH|HOME|SSH_AUTH_SOCK|SSL_CERT_(FILE|DIR)|(HTTPS?|NO)_PROXY)$/i;
const unreadSnapshot = /(could not|failed to) load snapshot.*|Ignoring ".*/;
const damage =
  /ciphertext verification|invalid data|does not match|not found|no such file|does not exist|EOF|too short|damaged|corrupt/i;

/** restic may exit before it has passed on why ssh failed. The command is then repeated. */
async function withSshCause<T>(work: () => Promise<T>, attempts = 3): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const message = isFabricError(error, "BACKUP_FAILED") ? error.message : "";
    if (attempts === 1 || !message.includes("start the sftp session") || message.includes("subprocess")) throw error;
    return withSshCause(work, attempts - 1);
  }
}

/** One repository, through restic 0.14 or newer. Reads take no lock, so they work on read-only storage and whatever locks dead machines have left. */
export class Restic {
  readonly #host: Host;
  readonly #repository: BackupRepository;
  readonly #signal: AbortSignal;
  /** True while the last command has worked. An outage then interrupts work, and is waited out; otherwise it is reported at once. */
  #isInUse = false;

  constructor(host: Host, repository: BackupRepository, signal: AbortSignal) {
    this.#host = host;
    this.#repository = repository;
    this.#signal = signal;
  }

  get location(): string {
    return this.#repository.location;
  }

  /** Checks the password, and removes the locks of processes that have died. */
  async unlock(): Promise<void> {
    const idleMs = this.#isInUse || isDirectory(this.location) ? openMs : answerMs;
    await withSshCause(() => this.#run(["unlock"], { idleMs }));
  }

  /** Like {@link unlock}, but creates a repository that does not exist. */
  async openOrCreate(): Promise<void> {
    const { location } = this.#repository;
    if (isWithin(location, this.#host.directory))
      throw new BackupError("BACKUP_REFUSED", `${location} is in the data directory, and would be lost with it`);
    try {
      await this.unlock();
    } catch (error) {
      if (!isFabricError(error, "BACKUP_NO_REPOSITORY")) throw error;
      const names = isDirectory(location) ? ((await readdir(location).catch(unlessMissing)) ?? []) : [];
      if (names.some((name) => name !== "lost+found"))
        throw new BackupError("BACKUP_REFUSED", `${location} is neither a repository nor empty`);
      await this.#run(["init"], { idleMs: openMs });
    }
  }

  /** restic only warns of snapshots that it cannot read, so their backups look incomplete. That is an error if `isStrict`, or if no others are left. */
  async list({
    isStrict = false,
    idleMs = 5 * openMs,
  }: { readonly isStrict?: boolean; readonly idleMs?: number } = {}): Promise<readonly StoredBackup[]> {
    await makeFolder(this.#host, "tmp");
    const words = ["snapshots", "--no-lock", "--json", "--tag", ownTag];
    const { stdout, stderr } = await withSshCause(async () => {
      await using program = new Program(...this.#command(words, { idleMs }));
      return { stdout: await this.#unlessSilent(program.finish()), stderr: program.stderr };
    });
    const snapshots = (JSON.parse(stdout) as readonly Snapshot[] | null) ?? [];
    this.#isInUse = true;
    const [warning] = unreadSnapshot.exec(stderr) ?? [];
    if (warning !== undefined && (isStrict || snapshots.length === 0)) throw this.#failure(words[0], warning);
    return backupsOf(snapshots);
  }

  /** Stores what is written to the program as one file. */
  writer(file: string, tags: readonly string[], options: Partial<ProgramOptions> = {}): Program {
    const marks = ["--host", `revoada-${this.#host.clusterId.slice(0, 12)}`, ...tags.flatMap((tag) => ["--tag", tag])];
    const words = ["backup", "--quiet", "--stdin", `--stdin-filename=${file}`, ...marks];
    return new Program(...this.#command(words, options));
  }

  /** Stores all of the text or nothing. From a pipe, restic would store as much as a dying daemon had written. */
  async writeWhole(file: string, tags: readonly string[], text: string): Promise<void> {
    await using input = await scratchFile(this.#host);
    const bytes = Buffer.from(text);
    // Positioned writes leave the offset at 0, from where restic reads.
    for (let at = 0; at < bytes.length;) at += (await input.write(bytes, at, bytes.length - at, at)).bytesWritten;
    await using program = this.writer(file, tags, { stdin: input.fd });
    await program.finish();
  }

  /** The file of a snapshot. restic verifies each piece before it prints it. The cache would hide damage. */
  reader({ id, paths }: Snapshot): Program {
    return new Program(...this.#command(["dump", "--no-lock", "--no-cache", "--quiet", id, ...paths]));
  }

  async forget(snapshotIds: readonly string[], { prunes }: { readonly prunes: boolean }): Promise<void> {
    for (let at = 0; at < snapshotIds.length; at += maxForgotten) {
      const flags = prunes && at + maxForgotten >= snapshotIds.length ? ["--prune"] : [];
      await this.#run(["forget", "--quiet", ...flags, ...snapshotIds.slice(at, at + maxForgotten)], {
        idleMs: pruneMs,
      });
    }
  }

  /** Frees the data that no snapshot uses. */
  async prune(maxRepackBytes?: number): Promise<void> {
    const flags = maxRepackBytes === undefined ? [] : [`--max-repack-size=${maxRepackBytes}`];
    await this.#run(["prune", "--quiet", ...flags], { idleMs: pruneMs });
  }

  /**
   * Deletes the unused packs of a directory without writing to it. Call {@link repairIndex} next.
   * restic's `--unsafe-recover-no-free-space` needs room for a lock, and nothing can be restored after it was interrupted.
   */
  async pruneFromOutside({ sharesLocks }: { readonly sharesLocks: boolean }): Promise<void> {
    await using mark = await open(staleIndexMark(this.location), "w");
    await mark.sync();
    const location = folderOf(this.#host, "view");
    await using _ = await makeView(this.location, location, sharesLocks);
    await new Restic(this.#host, { ...this.#repository, location }, this.#signal).prune(0);
  }

  /** Drops the packs that {@link pruneFromOutside} has deleted from the index. It must precede any backup. */
  async repairIndex(): Promise<void> {
    if (!isDirectory(this.location)) return;
    const mark = staleIndexMark(this.location);
    if (!(await access(mark).then(() => true, ignore("restic reports an unreadable repository", false)))) return;
    await this.#run(["rebuild-index", "--quiet"], { idleMs: pruneMs });
    await rm(mark);
  }

  /** A listing prints nothing before its end, which may take minutes. A command that only opens the repository tells that from a silent server. */
  async #unlessSilent(output: Promise<string>): Promise<string> {
    if (this.#isInUse || isDirectory(this.location)) return output;
    const early = await waitAtMost(quietMs, output, { clock: this.#host.clock, signal: this.#signal });
    if (early !== undefined) return early;
    await using probe = new Program(...this.#command(["cat", "--no-lock", "config"], { idleMs: answerMs }));
    return await Promise.race([output, probe.finish().then(() => output)]);
  }

  async #run(words: readonly string[], options: Partial<ProgramOptions>): Promise<void> {
    await makeFolder(this.#host, "tmp");
    await run(...this.#command(words, options));
    this.#isInUse = true;
  }

  #command(words: readonly string[], options: Partial<ProgramOptions> = {}): [readonly string[], ProgramOptions] {
    const { restic, clock } = this.#host;
    const { location, password } = this.#repository;
    // Other users can read a process's arguments, but not its environment.
    const environment = {
      ...Object.fromEntries(Object.entries(process.env).filter(([name]) => inherited.test(name))),
      RESTIC_CACHE_DIR: folderOf(this.#host, "cache"),
      TMPDIR: folderOf(this.#host, "tmp"),
      ...this.#repository.environment,
      RESTIC_REPOSITORY: location,
      RESTIC_PASSWORD: password,
    };
    const failure = (code: number | null, stderr: string): Error =>
      this.#failure(words[0], stderr || `it ended with ${code ?? "a signal"}`);
    const abandoned = (stderr: string, idleMs?: number): Error =>
      this.#failure(words[0], stderr, idleMs === undefined ? undefined : `no answer in ${idleMs / 1000} s`);
    const judgement = { failure, abandoned, isHopeless: retryJudge(this.#isInUse) };
    return [[restic, ...words], { clock, environment, ...judgement, signal: this.#signal, ...options }];
  }

  /** Exit codes tell the causes apart only from 0.17 on. `silence` says why restic was ended, if it was for that. */
  #failure(verb: string | undefined, stderr: string, silence?: string): Error {
    const { location } = this.#repository;
    const hidden = (text: string): string => withoutSecrets(text, this.#repository);
    const place = isDirectory(location) ? `${location} on ${this.#host.nodeName}` : hidden(location);
    if (stderr.includes("wrong password"))
      return new BackupError("BACKUP_WRONG_PASSWORD", `the password does not open the repository ${place}`);
    const lines = finalLines(stderr);
    const text = lines.join("\n");
    const detail = [...hidden(text).split("\n").slice(-2), silence].filter(Boolean).join("; ");
    const isInaccessible = silence !== undefined || isAccessFailure(text);
    if (isInaccessible) this.#isInUse = false;
    else if (verb !== "init" && /unable to open config file|repository does not exist/.test(text))
      return new BackupError("BACKUP_NO_REPOSITORY", `found no repository at ${place}: ${detail}`);
    if (stderr.includes("already locked")) {
      const holder = /by PID \d+ on \S+/.exec(stderr)?.[0] ?? "by another process";
      return new BackupError(
        "BACKUP_LOCKED",
        `${place} is locked ${holder}; a dead machine's lock ends after 30 minutes`,
      );
    }
    const fullLines = lines.filter((line) => noRoom.test(line));
    const isLocal = (line: string): boolean =>
      line.includes(folderOf(this.#host, "tmp")) || line.includes(folderOf(this.#host, "cache"));
    if (verb !== "dump" && !fullLines.every(isLocal))
      return new BackupError(
        "BACKUP_FULL",
        `the repository ${place} is full (${isDirectory(location) ? "no space left on device" : detail})`,
      );
    if (verb === "dump" && !isInaccessible && damage.test(text))
      return new BackupError("BACKUP_DAMAGED", `the backup is damaged; try an earlier one: ${detail}`);
    // restic's own advice is a flag that cannot be given here.
    const why = text.includes("no credentials found")
      ? "it has no keys; give AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY with --variables-file"
      : detail;
    const what = verb === "unlock" ? "cannot open the repository" : `restic ${verb} failed for`;
    return new BackupError("BACKUP_FAILED", `${what} ${place}: ${why}`);
  }
}
