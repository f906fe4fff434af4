/** What the repository must hold, known only from what the programs wrote and what the commands answered. */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { type ListedBackup, readBackupState } from "@revoada/backup";
import type { BackupRetention } from "@revoada/backup/internal";
import { messageOf } from "@revoada/utils";
import { InvariantViolation, require } from "../violation.ts";
import { holeBytes, type Program, stateIn } from "./program.ts";
import type { BackupWorld } from "./world.ts";

interface Copy {
  readonly id: string;
  readonly program: Program;
  readonly state: string;
  readonly isSound: boolean;
}

export class BackupModel {
  restores = 0;
  readonly #world: BackupWorld;
  /** Oldest first. */
  #copies: readonly Copy[] = [];
  readonly #known = new Set<string>();
  /** The files that each backup had when it was last restored. */
  readonly #restored = new Map<string, string>();

  constructor(world: BackupWorld) {
    this.#world = world;
  }

  /** The operator has given a backup up. */
  forget(id: string): void {
    this.#copies = this.#copies.filter((copy) => copy.id !== id);
  }

  usedBytes(): number {
    const data = join(this.#world.repository, "data");
    return readdirSync(data).reduce((sum, name) => sum + statSync(join(data, name)).size, 0);
  }

  async check(): Promise<void> {
    const listed = (await this.#world.backups.list()).filter(({ state }) => state !== "incomplete");
    const ids = listed.map(({ id }) => id);
    for (const backup of listed) if (!this.#known.has(backup.id)) this.#learn(backup);
    for (const { id, program } of this.#newest())
      require(ids.includes(id), "newest-copy-stays", () => `${id} is gone, the newest copy of ${program.uid}`);
    this.#copies = this.#copies.filter(({ id }) => ids.includes(id));
    const { copies: recorded } = await readBackupState(this.#world.host.catalog);
    for (const [uid, id] of new Map(this.#copies.map((copy) => [copy.program.uid, copy.id])))
      require(recorded?.[uid]?.id === id, "state-names-newest-copy", () => `the state lacks ${id} for ${uid}`);
    for (const id of ids) {
      // The same files restore to the same data.
      const files = this.#filesOf(id);
      if (this.#restored.get(id) === files) continue;
      for (const copy of this.#copies.filter((one) => one.id === id)) await this.#restore(copy);
      this.#restored.set(id, files);
    }
  }

  /** A backup may fail for lack of room only if nothing more can go. */
  async checkFull(keep: BackupRetention): Promise<void> {
    const { backups, repository } = this.#world;
    const listed = await backups.list();
    const count = (folder: string): number => readdirSync(join(repository, folder)).length;
    const isTidy = count("data") === count("snapshots") && listed.every(({ state }) => state !== "incomplete");
    require(isTidy, "full-repository-recovers", () => "what failed backups have written still takes room");
    if (keep.last + keep.daily + keep.weekly + keep.monthly > 1) return;
    const needed = [...this.#newest(), listed.at(-1), listed.findLast(({ state }) => state === "whole")];
    for (const { id } of listed)
      require(needed.some((one) => one?.id === id), "full-repository-recovers", () => `${id} has expired, and stays`);
  }

  #learn({ id, state, newestOf }: ListedBackup): void {
    const { programs, packed, repository } = this.#world;
    const isLimited = existsSync(join(repository, "capacity"));
    const readable = [...programs.values()]
      .filter((one) => !one.isLost && (!one.hasIntruder || one.style === "unfrozen"))
      .filter(({ claim }) => !isLimited || newestOf?.includes(claim));
    require((state === "whole") === (readable.length === programs.size), "whole-means-all", () => `${id} is ${state}`);
    const copies = readable.map((program) => ({
      id,
      program,
      state: packed.get(program) ?? "",
      isSound: program.style !== "unfrozen",
    }));
    this.#copies = [...this.#copies, ...copies];
    this.#known.add(id);
  }

  #newest(): readonly Copy[] {
    const last = (copies: readonly Copy[]) => new Map(copies.map((copy) => [copy.program, copy])).values();
    return [...last(this.#copies), ...last(this.#copies.filter(({ isSound }) => isSound))];
  }

  #filesOf(id: string): string {
    const { repository } = this.#world;
    return readdirSync(join(repository, "snapshots"))
      .filter((name) => readFileSync(join(repository, "snapshots", name), "utf8").includes(`backup=${id}`))
      .map((name) => `${name} ${statSync(join(repository, "data", name), { throwIfNoEntry: false })?.mtimeMs}`)
      .join();
  }

  async #restore({ id, program: { claim }, state, isSound }: Copy): Promise<void> {
    this.restores += 1;
    const directory = await this.#world.restore(id, claim).catch((error: unknown) => {
      throw new InvariantViolation("backup-restores", `${claim} of ${id}: ${messageOf(error)}`);
    });
    const mayStart = !existsSync(join(directory, ".revoada-unsound"));
    const found = stateIn(directory);
    require(mayStart ? found === state : !isSound, "data-is-sound", () =>
      `${claim} of ${id} has ${found} for ${state}`);
    // Where tar 1.35 refuses a file that grew, earlier ones give it another size.
    const { size, blocks } = statSync(join(directory, "holes"));
    const hasGrown = !isSound && blocks * 512 < size;
    require(size === holeBytes[hasGrown ? "before" : "after"], "backup-restores", () =>
      `a file of ${id} has ${size} bytes`);
  }
}
