/** One history on one host: its files, its commands, and what can be seen of it. It knows nothing of how either tool stores data. */
import {
  closeSync,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { ignore } from "@revoada/utils";
import type { Files, Observation } from "./judge.ts";
import { filesOf, journalOf, type Project, type Role, type Store, storesOf } from "./project.ts";
import type { CommandResult, Host, Stage } from "./stage.ts";

/** A service that is ready. */
export interface Process {
  /** As its machine numbers it. */
  readonly pid: string;
  readonly run: string;
}

/** A directory of data, which can be read after its container has ended. */
export interface HeldDirectory {
  readonly path: string;
  readonly inode: number;
}

export function roleOf(run: string): Role {
  return run.split(" ")[0] as Role;
}

/** Undefined if the process has ended. */
function whileAlive<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw error;
  }
}

/** All files below a directory. */
export function readFiles(directory: string): Files {
  const entries = readdirSync(`${directory}/`, { recursive: true, withFileTypes: true });
  const paths = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
  return Object.fromEntries(paths.map((path) => [path.slice(directory.length + 1), readFileSync(path, "utf8")]));
}

export class Side implements Disposable {
  readonly #stage: Stage;
  readonly #host: Host;
  readonly #log: (text: string) => void;
  readonly #home: string;
  readonly #journal: string;
  readonly #descriptors: number[] = [];
  readonly #stores = new Map<Store, HeldDirectory>();
  #project: Project;
  #earlierRuns = 0;

  constructor(stage: Stage, host: Host, project: Project, log: (text: string) => void) {
    this.#stage = stage;
    this.#host = host;
    this.#log = log;
    this.#project = project;
    this.#home = join(stage.directory, "projects", host.name, project.id);
    this.#journal = join("/proc", String(host.machine.pid), "root", journalOf(project));
    this.#write(join(this.#journal, "runs"), "");
    if (project.bind === "filled") this.#write(join(this.directory, project.names.bind, "records"), "first day\n");
    this.edit(project);
  }

  get project(): Project {
    return this.#project;
  }

  get directory(): string {
    return join(this.#home, this.#project.names.directory);
  }

  /** The directories that the app had when it was last seen. */
  get stores(): ReadonlyMap<Store, HeldDirectory> {
    return this.#stores;
  }

  /** Moves and rewrites the project's files. */
  edit(project: Project): void {
    const { directory, bind } = this.#project.names;
    this.#project = project;
    this.#move(join(this.#home, directory), this.directory);
    this.#move(join(this.directory, bind), join(this.directory, project.names.bind));
    for (const [path, content] of Object.entries(filesOf(project))) this.#write(join(this.directory, path), content);
  }

  /** Puts a file for `cp` beside the project. */
  addFile(name: string): void {
    this.#write(join(this.#home, name), name);
  }

  async compose(words: readonly string[]): Promise<CommandResult> {
    const startMs = performance.now();
    const result = await this.#host.compose(this.directory, words);
    const ending = `exit ${result.code} after ${Math.round(performance.now() - startMs)} ms`;
    this.#log(`${this.#host.name} compose ${words.join(" ")}: ${ending}\n${result.output}`);
    return result;
  }

  /** Asks nginx from outside. With a record, the app stores it. */
  visit(record = ""): Promise<string | undefined> {
    const url = `http://${this.#host.address}:${this.#project.port}/cgi-bin/app?${record}`;
    return this.#stage.hub.run("curl", "-fsS", "--max-time", "5", url).catch(ignore("an error is an answer too"));
  }

  /** Asks the app from within its own network. */
  askApp({ pid }: Process, record = ""): Promise<string> {
    const url = `http://127.0.0.1:8000/cgi-bin/app?${record}`;
    return this.#host.machine.run("nsenter", `--target=${pid}`, "--net", "curl", "-fsS", "--max-time", "30", url);
  }

  processes(): readonly Process[] {
    return readdirSync(this.#proc()).flatMap((pid) => {
      if (!/^\d+$/.test(pid)) return [];
      const words = whileAlive(() => readFileSync(this.#proc(pid, "cmdline"), "utf8"))?.split("\0");
      const [program, flag, , id, run] = words ?? [];
      return program === "sh" && flag === "-c" && id === this.#project.id && run !== undefined ? { pid, run } : [];
    });
  }

  find(role: Role): Process | undefined {
    return this.processes().find(({ run }) => roleOf(run) === role);
  }

  /** Resolves with false if the service does not run. */
  async crash(role: Role): Promise<boolean> {
    const pid = this.find(role)?.pid;
    if (pid === undefined) return false;
    await this.#host.machine.run("sh", "-c", `kill -KILL ${pid}; while [ -e /proc/${pid}/exe ]; do sleep 0.05; done`);
    return true;
  }

  /** All but the answer, which costs a process. */
  look(): Omit<Observation, "answer"> {
    const processes = this.processes();
    const app = processes.find(({ run }) => roleOf(run) === "app");
    if (app !== undefined) for (const store of storesOf(this.#project)) this.#hold(store, app);
    const runs = readFileSync(join(this.#journal, "runs"), "utf8").split("\n").slice(this.#earlierRuns, -1);
    return {
      data: Object.fromEntries(Array.from(this.#stores, ([store, { path }]) => [store, readFiles(path)])),
      started: runs.toSorted(),
      running: processes.map(({ run }) => run).toSorted(),
    };
  }

  /** Ends a step. Only these runs belong to it, so one that comes late shows in the next. */
  accept({ started }: Pick<Observation, "started">): void {
    this.#earlierRuns += started.length;
  }

  [Symbol.dispose](): void {
    for (const descriptor of this.#descriptors) closeSync(descriptor);
  }

  /** An open directory also keeps its inode from being used again. */
  #hold(store: Store, { pid }: Process): void {
    const descriptor = whileAlive(() => openSync(this.#proc(pid, "root", store), "r"));
    if (descriptor === undefined) return;
    const inode = fstatSync(descriptor).ino;
    if (this.#stores.get(store)?.inode === inode) return closeSync(descriptor);
    this.#descriptors.push(descriptor);
    this.#stores.set(store, { path: `/proc/self/fd/${descriptor}`, inode });
  }

  #proc(...parts: readonly string[]): string {
    return join("/proc", String(this.#host.machine.pid), "root", "proc", ...parts);
  }

  #move(from: string, to: string): void {
    if (from !== to && existsSync(from)) renameSync(from, to);
  }

  /** Leaves a file alone that has this content. */
  #write(path: string, content: string): void {
    mkdirSync(dirname(path), { recursive: true });
    if (!existsSync(path) || readFileSync(path, "utf8") !== content) writeFileSync(path, content);
  }
}
