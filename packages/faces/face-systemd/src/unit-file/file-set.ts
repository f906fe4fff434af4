import { readDefinition, type SourceFile } from "./definition.ts";
import type { Dependency } from "./settings.ts";
import {
  isTemplate,
  isUnitName,
  replicaName,
  splitName,
  supportedTypes,
  templateOf,
  withInstance,
} from "./unit-name.ts";

/**
 * The directories of the search path, highest priority first. `etc` and `run` hold what `systemctl enable`, `mask` and `edit`
 * change, without and with `--runtime`; `lib` holds applied files.
 */
const layers = ["etc", "run", "lib"] as const;

/** A file or a link. `systemctl link` makes an entry that is both. */
export interface FileEntry {
  readonly text?: string;
  /** A path such as `lib/web.service`, or `/dev/null`. */
  readonly link?: string;
}

/** Everything that defines a unit, as it was when the unit was loaded. */
export interface UnitSource {
  /** The unit file, then its drop-ins. Empty when there is no unit file. */
  readonly files: readonly SourceFile[];
  readonly aliases: readonly string[];
  /** Dependencies from `.wants` and `.requires` directories. */
  readonly links: readonly Dependency[];
  /** Set from the second replica on. */
  readonly replica?: { readonly of: string; readonly index: number };
}

const reachedTargets = `default basic sysinit multi-user graphical sockets timers paths local-fs local-fs-pre remote-fs
  remote-fs-pre network network-pre network-online nss-lookup nss-user-lookup time-set time-sync`;

/** The targets of systemd.special(7) that a running machine has reached. They are always active. */
export const standardTargets: readonly string[] = reachedTargets.split(/\s+/).map((name) => `${name}.target`);

function builtinFile(name: string): SourceFile | undefined {
  if (name !== "shutdown.target" && !standardTargets.includes(name)) return undefined;
  const rule = name === "shutdown.target" ? "RefuseManualStart=yes" : "RefuseManualStop=yes\nIgnoreOnIsolate=yes";
  return {
    path: `builtin/${name}`,
    text: `[Unit]\nDocumentation=man:systemd.special(7)\nDefaultDependencies=no\n${rule}\n`,
  };
}

export function baseName(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** The names whose directories apply to a unit, most specific first: `a-b@x`, `a-b@`, `a-`. */
function directoryNames(name: string): string[] {
  const { prefix, type } = splitName(name);
  const dashes = [...prefix.matchAll(/(?!^)-/g)].map(({ index }) => `${prefix.slice(0, index + 1)}.${type}`);
  return [name, templateOf(name), ...dashes.toReversed()];
}

/** An immutable set of unit files, with the lookup rules of systemd.unit(5). Paths begin with their layer. */
export class FileSet {
  readonly entries: ReadonlyMap<string, FileEntry>;
  readonly #directories: ReadonlyMap<string, readonly string[]>;
  readonly #replicas = new Map<string, number>();

  constructor(entries: Iterable<readonly [string, FileEntry]> = []) {
    this.entries = new Map(entries);
    this.#directories = Map.groupBy(this.entries.keys(), (path) => path.slice(0, path.lastIndexOf("/")));
  }

  /** The paths directly inside a directory. */
  list(directory: string): readonly string[] {
    return this.#directories.get(directory) ?? [];
  }

  /** The names of all unit files, aliases and masks. */
  names(): string[] {
    return [...new Set(layers.flatMap((layer) => this.list(layer).map(baseName)))].filter(isUnitName);
  }

  /** The path of the file or link that defines a unit. */
  find(name: string): string | undefined {
    return [name, templateOf(name)]
      .flatMap((one) => layers.map((layer) => `${layer}/${one}`))
      .find((path) => this.entries.has(path));
  }

  linkAt(path: string): string | undefined {
    return this.entries.get(path)?.link;
  }

  /** Resolves an alias. */
  canonicalName(name: string): string {
    const target = baseName(this.linkAt(this.find(name) ?? "") ?? "");
    if (!isUnitName(target)) return name;
    return isTemplate(target) ? withInstance(target, splitName(name).instance ?? "") : target;
  }

  /** `fragment` replaces the unit file, for a transient unit. */
  source(name: string, fragment?: SourceFile): UnitSource {
    const replica = fragment === undefined ? this.#replica(name) : undefined;
    if (replica !== undefined) return { ...this.source(replica.of), aliases: [], replica };
    const path = supportedTypes.includes(splitName(name).type) ? this.find(name) : undefined;
    const first = fragment ?? (path === undefined ? builtinFile(name) : this.#read(path));
    if (first === undefined) return { files: [], aliases: [], links: [] };
    const aliases = [...this.list("etc"), ...this.list("run")]
      .map(baseName)
      .filter((one) => one !== name && this.canonicalName(one) === name);
    const links = (["Wants", "Requires"] as const).flatMap((relation) =>
      this.#collect(name, aliases, relation.toLowerCase())
        .map(baseName)
        .map((other) => ({
          relation,
          name: isTemplate(other) ? withInstance(other, splitName(name).instance ?? splitName(name).prefix) : other,
        })),
    );
    const dropIns = this.#collect(name, aliases, "d").filter((one) => one.endsWith(".conf"));
    return { files: [first, ...dropIns.map((one) => this.#read(one))], aliases, links };
  }

  /** The name of a replica of a unit, if the unit has that many. */
  replicaOf(name: string, index: number): string | undefined {
    const replicas = this.#replicas.get(name) ?? readDefinition(name, this.source(name).files).settings.Replicas;
    if (this.#replicas.size < 4_096) this.#replicas.set(name, replicas);
    return replicas >= index ? replicaName(name, index) : undefined;
  }

  #replica(name: string): UnitSource["replica"] {
    const [, stem, index, suffix] = /^([^:]+):([2-9]|[1-9]\d{1,2})(\.\w+)$/.exec(name) ?? [];
    if (stem === undefined || baseName(this.find(name) ?? "") === name) return undefined;
    const replica = { of: `${stem}${suffix}`, index: Number(index) };
    return this.replicaOf(replica.of, replica.index) === undefined ? undefined : replica;
  }

  #read(path: string): SourceFile {
    return { path, text: this.entries.get(path)?.text ?? "" };
  }

  /** The entries of all `NAME.suffix` directories, by file name. Of two with one name, the first found wins. */
  #collect(name: string, aliases: readonly string[], suffix: string): string[] {
    const found = new Map<string, string>();
    for (const names of [[name, ...aliases].flatMap(directoryNames), [splitName(name).type]]) {
      const paths = layers.flatMap((layer) => names.flatMap((one) => this.list(`${layer}/${one}.${suffix}`)));
      for (const path of paths) if (!found.has(baseName(path))) found.set(baseName(path), path);
    }
    return [...found].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, path]) => path);
  }
}
