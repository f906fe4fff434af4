import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import type { Logger } from "@revoada/fabric";
import type { FileSet } from "../unit-file/file-set.ts";
import type { FileChange } from "../unit-file/install.ts";
import { isUnitName } from "../unit-file/unit-name.ts";

/** Where `systemctl --user` looks, given `XDG_RUNTIME_DIR=DIRECTORY` and `XDG_CONFIG_HOME=DIRECTORY/config`. */
const layerDirectories: Readonly<Record<string, string>> = {
  etc: "config/systemd/user",
  run: "systemd/user",
  transient: "systemd/transient",
  lib: "systemd/generator",
  builtin: "systemd/generator.late",
};

function entriesOf(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

/** A copy of the cluster's unit files on this node's disk, because `systemctl cat` and `edit` open files themselves. */
export class FileMirror {
  readonly #directory: string;
  readonly #logger: Logger;
  #written: ReadonlyMap<string, string> = new Map();

  constructor(directory: string, logger: Logger) {
    this.#directory = directory;
    this.#logger = logger;
  }

  get searchPath(): string[] {
    return Object.values(layerDirectories).map((one) => join(this.#directory, one));
  }

  /** Replaces each `LAYER/` that begins a word by the layer's directory. */
  localize(text: string): string {
    return text.replace(/(?<=^| )(etc|run|transient|lib|builtin)(?=\/)/g, (layer) =>
      join(this.#directory, layerDirectories[layer] ?? ""),
    );
  }

  /** Removes what an earlier run left. */
  clear(): void {
    for (const directory of this.searchPath) rmSync(directory, { recursive: true, force: true });
  }

  /** Makes the disk hold these texts, by their paths. */
  update(texts: ReadonlyMap<string, string>): void {
    for (const path of new Set([...this.#written.keys(), ...texts.keys()])) {
      const text = texts.get(path);
      if (text === this.#written.get(path) || path.split("/").includes("..")) continue;
      const file = this.localize(path);
      try {
        if (!file.startsWith(`${this.#directory}/`)) continue;
        mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
        if (text === undefined) rmSync(file, { force: true });
        else writeFileSync(file, text);
      } catch (error) {
        this.#logger.warn("failed to copy a unit file to disk", { file, error });
      }
    }
    this.#written = texts;
  }

  /** Takes refused edits off the disk, where `systemctl cat` would show them as if they held. */
  undo(edits: readonly FileChange[]): void {
    const texts = this.#written;
    this.#written = new Map([...texts, ...edits.map(({ path, entry }) => [path, entry?.text ?? ""] as const)]);
    this.update(texts);
  }

  /**
   * What `systemctl edit` wrote since `sinceMs`. It connects before it opens the editor, and asks for a reload afterwards.
   *
   * Without `revoada systemctl` it writes to the user's own directory, of which only units of the cluster are taken.
   */
  edits(files: FileSet, sinceMs: number): FileChange[] {
    const own = join(process.env["XDG_CONFIG_HOME"] ?? join(homedir(), ".config"), "systemd/user");
    return [
      ["etc", own],
      ["etc", this.localize("etc/")],
      ["run", this.localize("run/")],
    ].flatMap(([layer, directory = ""]) =>
      entriesOf(directory).flatMap((entry) => {
        const name = entry.replace(/\.d$/, "");
        if (!isUnitName(name) || (directory === own && files.find(name) === undefined)) return [];
        const relative = entry === name ? name : `${entry}/override.conf`;
        const status = statSync(join(directory, relative), { throwIfNoEntry: false });
        // File times come from a coarse clock that lags by up to 10 ms.
        if (status?.isFile() !== true || status.ctimeMs < sinceMs - 10) return [];
        const path = `${layer}/${relative}`;
        const text = readFileSync(join(directory, relative), "utf8");
        return text === this.#written.get(path) ? [] : [{ path, entry: { text } }];
      }),
    );
  }
}
