/** What a machine holds at one time. */
import { readdirSync, readFileSync, statfsSync } from "node:fs";
import { join, relative } from "node:path";
import { ownerOf } from "@revoada/harness/machines";
import { imagesOf } from "../standby/pools.ts";
import type { Server } from "../volumes/server.ts";
import type { Heap } from "./heaps-main.ts";
import type { Reading } from "./verdict.ts";

/** The supervisor takes no options from its environment, so it gets Node's default. */
export const inspectorPorts = { daemon: 9230, supervisor: 9229 } as const;

type Program = keyof typeof inspectorPorts;

const programs: readonly Program[] = ["daemon", "supervisor"];

/** The two long-lived processes of a machine. Sampling fails if one of them ends, because a restart would hide its growth. */
export class Sampler {
  readonly #server: Server;
  readonly #pids: Readonly<Record<Program, string>>;

  /** Throws until both run. */
  constructor(server: Server) {
    this.#server = server;
    const supervisor = server.pidsOf("node").find((pid) => this.#read(pid, "cmdline").includes("supervisor/main.js"));
    if (supervisor === undefined) throw new Error(`${server.name} runs no supervisor`);
    this.#pids = { daemon: readFileSync(this.#path("/run/revoada.pid"), "utf8").trim(), supervisor };
  }

  async openInspectors(): Promise<void> {
    await this.#server.run("sh", "-c", `kill -USR1 ${Object.values(this.#pids).join(" ")}`);
  }

  /** Also saves heap snapshots, if given a directory. */
  async sample(snapshots?: string): Promise<readonly Reading[]> {
    const readings = await this.#machine();
    // Resident memory comes first, because measuring a heap collects its garbage.
    for (const program of programs)
      readings.push(...this.#process(program), ...(await this.#heaps(program, snapshots)));
    return readings.map((reading) => ({ ...reading, subject: `${this.#server.name} ${reading.subject}` }));
  }

  #path(...parts: readonly string[]): string {
    return join(`/proc/${this.#server.pid}/root`, ...parts);
  }

  #read(pid: string, file: string): string {
    return readFileSync(this.#path("proc", pid, file), "utf8");
  }

  #process(subject: Program): readonly Reading[] {
    const pid = this.#pids[subject];
    const status = this.#read(pid, "status");
    return [
      { subject, measure: "resident", value: 1024 * Number(/^VmRSS:\s+(\d+)/m.exec(status)?.[1]) },
      { subject, measure: "peak", value: 1024 * Number(/^VmHWM:\s+(\d+)/m.exec(status)?.[1]) },
      { subject, measure: "descriptors", value: readdirSync(this.#path("proc", pid, "fd")).length },
    ];
  }

  async #heaps(program: Program, snapshots: string | undefined): Promise<readonly Reading[]> {
    const prefix = snapshots === undefined ? [] : [join(snapshots, `${this.#server.name}-${program}`)];
    const main = join(import.meta.dirname, "heaps-main.ts");
    const output = await this.#server.run(process.execPath, main, String(inspectorPorts[program]), ...prefix);
    return Object.entries(JSON.parse(output) as Record<string, Heap>).flatMap(([thread, heap]) =>
      (["reserved", "heap", "buffers"] as const).map((measure) => ({
        subject: `${program}, ${thread} thread`,
        measure,
        value: heap[measure],
      })),
    );
  }

  async #machine(): Promise<Reading[]> {
    const server = this.#server;
    const owners = [join(server.dataDirectory, "pods/processes"), server.runtimeDirectory].map(ownerOf);
    const groups = await this.#lines("find /sys/fs/cgroup -type d");
    // With cgroup v1, each controller has a copy of a group.
    const ownGroups = new Set(groups.flatMap((path) => new RegExp(`(?:${owners.join("|")}).*`).exec(path) ?? []));
    const processes = readdirSync(this.#path("proc")).filter((entry) => /^\d+$/.test(entry));
    const readings: Reading[] = [
      { subject: "mounts", measure: "entries", value: this.#read("1", "mounts").split("\n").length },
      { subject: "processes", measure: "entries", value: processes.length },
      { subject: "cgroups", measure: "entries", value: ownGroups.size },
      ...(await this.#directories("disk", "--block-size=1")),
      // It takes hours until the cache of restic has all its 768 folders.
      ...(await this.#directories("files", "--inodes --exclude=backup-work/cache")),
    ];
    for (const image of imagesOf(server)) {
      const { blocks, bfree, bsize } = statfsSync(this.#path(image.replace(/\.img$/, "")));
      readings.push({ subject: "inside the pool", measure: "disk", value: (blocks - bfree) * bsize });
    }
    return readings;
  }

  async #directories(measure: "disk" | "files", flags: string): Promise<readonly Reading[]> {
    const { directory, dataDirectory } = this.#server;
    // `du` counts a file once, so the line of the data directory has only what is in none of its folders.
    const data = relative(directory, dataDirectory);
    const lines = await this.#lines(`du -sx ${flags} ${data}/*/ ${data} backups containerd /var/log /var/lib /run`);
    return lines.map((line) => {
      const [value, subject = ""] = line.split("\t");
      return { subject, measure, value: Number(value) };
    });
  }

  /** Ignores the exit status: files vanish while they are counted. */
  async #lines(script: string): Promise<readonly string[]> {
    const output = await this.#server.run("sh", "-c", `cd "$0" || exit; ${script}; true`, this.#server.directory);
    return output.trim().split("\n");
  }
}
