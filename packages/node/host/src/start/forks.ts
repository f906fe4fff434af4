import { existsSync, readdirSync } from "node:fs";
import { copyFile, mkdir, open, readdir, rename } from "node:fs/promises";
import { join } from "node:path";
import type { DataPaths } from "../data-directory/paths.ts";
import { markRolledBack } from "../data-directory/stamp.ts";
import type { LogParts, NodeLayers } from "../layers.ts";

async function sync(path: string): Promise<void> {
  await using file = await open(path, "r");
  await file.sync();
}

/**
 * The logs and stores in `forks/` that this node has set aside because the leader lacked entries that were committed here.
 *
 * The node then follows the leader, which has a majority and may have acknowledged writes of its own. What was set aside is never deleted.
 */
export class Forks {
  /** Set once the replica has stopped at a fork. */
  isFound = false;
  readonly #paths: DataPaths;
  readonly #folder: string;
  #kept: readonly string[];

  constructor(paths: DataPaths) {
    this.#paths = paths;
    this.#folder = join(paths.directory, "forks");
    const names = existsSync(this.#folder) ? readdirSync(this.#folder) : [];
    this.#kept = names.toSorted().map((name) => join(this.#folder, name));
  }

  /** The latest folder that is still there. Touches the disk only while there is one. */
  latest(): string | undefined {
    this.#kept = this.#kept.filter((path) => existsSync(path));
    return this.#kept.at(-1);
  }

  /** Call once log and store are closed. After a crash in between, the fork is found and set aside again. */
  async setAside(layers: NodeLayers, options: LogParts): Promise<void> {
    const { directory, walName, store } = this.#paths;
    const aside = join(this.#folder, new Date(options.clock.wallMs()).toISOString().replaceAll(":", "-"));
    const wal = join(directory, walName);
    const copy = join(aside, walName);
    await markRolledBack(this.#paths);
    await mkdir(copy, { recursive: true, mode: 0o700 });
    for (const name of await readdir(wal)) {
      await copyFile(join(wal, name), join(copy, name));
      await sync(join(copy, name));
    }
    await rename(store, join(aside, "store"));
    for (const path of [copy, aside, this.#folder, directory]) await sync(path);
    // Term and vote stay. Without a commit index and a store, the leader may replace the entries.
    const log = layers.log(options);
    try {
      const { hardState, base } = await log.open();
      await log.append({ hardState: { ...hardState, commitIndex: base.index }, entries: [] });
    } finally {
      await log.close();
    }
    options.logger.error("the logs have forked; this node's log and store were set aside", { path: aside });
  }
}
