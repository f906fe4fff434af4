import { isDeepStrictEqual } from "node:util";
import { isFabricError, type Logger, type ObjectWrite } from "@revoada/fabric";
import { objectOf } from "@revoada/workload/objects";
import { groupsOfConfig, readText, unknownPartsOfConfig } from "../config/config-file.ts";
import { warningsOfGroup } from "../config/warnings.ts";
import { configAnnotation, type ProcessGroup, programOf, programRef, put, remove } from "../objects.ts";
import { isStopped } from "./control.ts";
import { Fault } from "./fault.ts";
import type { ProcessTable } from "./process-table.ts";

type Differences = Record<"added" | "changed" | "removed", string[]>;

/** The face's configuration file as it was last read, and its differences to the groups in the cluster. */
export class Configuration {
  readonly #path: string | undefined;
  readonly #table: ProcessTable;
  readonly #logger: Logger;
  #groups = new Map<string, ProcessGroup>();

  constructor(path: string | undefined, table: ProcessTable, logger: Logger) {
    this.#path = path;
    this.#table = table;
    this.#logger = logger;
  }

  /** Reads the file, and refuses what would have no effect. A group that runs as it is written may keep such options. */
  reread(): Differences {
    const { groups, unknown } = this.#read();
    const active = this.#active();
    const updated = groups.filter((group) => !isDeepStrictEqual(active.get(group.name), group));
    const dropped = [...unknown, ...updated.flatMap(warningsOfGroup)];
    if (dropped.length > 0) throw new Fault("CANT_REREAD", `${this.#path}: ${dropped.join("; ")}`);
    return this.#adopt(groups);
  }

  #active(): ReadonlyMap<string, ProcessGroup> {
    return new Map(this.#table.programs().map(({ group }) => [group.name, group]));
  }

  /** Only groups that came from a file at the same path can count as removed. */
  #adopt(groups: readonly ProcessGroup[]): Differences {
    this.#groups = new Map(groups.map((group) => [group.name, group]));
    const active = this.#active();
    const kept = new Set(this.available().map(({ name }) => name));
    const names = [...this.#groups.keys()];
    return {
      added: names.filter((name) => !active.has(name)),
      changed: names.filter((name) => active.has(name) && !isDeepStrictEqual(active.get(name), this.#groups.get(name))),
      removed: [...active.keys()].filter((name) => !kept.has(name)).sort(),
    };
  }

  /** The groups of the file, and those that were applied from elsewhere. */
  available(): ProcessGroup[] {
    const foreign = this.#table.programs().filter(({ object, group }) => {
      const source = objectOf(object).metadata.annotations?.[configAnnotation];
      return !this.#groups.has(group.name) && (source === undefined || source !== this.#path);
    });
    return [...this.#groups.values(), ...foreign.map(({ group }) => group)];
  }

  /** Adds the groups that the cluster lacks. It changes none, since this node's file may be older than another's. */
  async addMissing(): Promise<void> {
    // A refusal would take the whole face from a node that restarts.
    const { added } = this.#adopt(this.#read().groups);
    for (const group of this.#groups.values()) if (added.includes(group.name)) await this.#create(group);
  }

  async add(name: string): Promise<void> {
    const group = this.available().find((candidate) => candidate.name === name);
    if (group === undefined) throw new Fault("BAD_NAME", name);
    if (!(await this.#create(group))) throw new Fault("ALREADY_ADDED", name);
    await this.#table.created(group);
  }

  async remove(name: string): Promise<void> {
    const processes = this.#table.ofGroup(name);
    if (!processes.every(isStopped)) throw new Fault("STILL_RUNNING", name);
    await this.#table.write({ writes: [{ type: "delete", ref: programRef(name) }, ...processes.map(remove)] });
  }

  /** Applies the file and deletes all Processes. The controller creates them again, as after a restart of supervisord. */
  async reload(): Promise<void> {
    const { removed } = this.reread();
    const groups = this.available();
    const writes = new Map<string, ObjectWrite[]>(
      removed.map((name) => [name, [{ type: "delete", ref: programRef(name) }]]),
    );
    for (const group of this.#groups.values()) writes.set(group.name, [this.#put(group)]);
    for (const [name, processes] of Map.groupBy(this.#table.all(), ({ spec }) => spec.group))
      writes.set(name, [...(writes.get(name) ?? []), ...processes.map(remove)]);
    if (writes.size > 0) await this.#writeGroups([...writes.values()]);
    for (const group of groups) await this.#table.created(group);
  }

  /** Uses one transaction if the writes fit, and never splits those of one group. */
  async #writeGroups(groups: readonly (readonly ObjectWrite[])[]): Promise<void> {
    try {
      await this.#table.write({ writes: groups.flat() });
    } catch (error) {
      if (groups.length === 1 || !isFabricError(error, "CATALOG_TOO_LARGE")) throw error;
      const half = Math.ceil(groups.length / 2);
      await this.#writeGroups(groups.slice(0, half));
      await this.#writeGroups(groups.slice(half));
    }
  }

  #read(): { readonly groups: readonly ProcessGroup[]; readonly unknown: readonly string[] } {
    if (this.#path === undefined) return { groups: [], unknown: [] };
    try {
      const file = [this.#path, readText(this.#path), process.env] as const;
      return { groups: groupsOfConfig(...file), unknown: unknownPartsOfConfig(...file) };
    } catch (error) {
      throw new Fault("CANT_REREAD", (error as Error).message);
    }
  }

  #create(group: ProcessGroup): Promise<boolean> {
    for (const warning of warningsOfGroup(group)) this.#logger.warn(warning, { config: this.#path });
    return this.#table.write({ expect: [{ ref: programRef(group.name), revision: 0 }], writes: [this.#put(group)] });
  }

  #put(group: ProcessGroup): ObjectWrite {
    const program = programOf(group);
    const metadata = { ...program.metadata, annotations: { [configAnnotation]: this.#path ?? "" } };
    return put({ ...program, metadata });
  }
}
