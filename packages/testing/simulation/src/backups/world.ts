/** One node with the production backups, catalog and tar. Pods and their freezer are simulated, and a script stands in for restic. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { type BackupHost, type BackupService, openBackups } from "@revoada/backup";
import { localCatalog } from "@revoada/catalog";
import { type AgentAccess, type Clock, silentMetrics } from "@revoada/fabric";
import { seededRandom, type VirtualClock, virtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import type { BackupVolumes } from "@revoada/pod-host/internal/keys";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import { failingOnDefects } from "../defects.ts";
import { InvariantViolation } from "../violation.ts";
import { override } from "../override.ts";
import { holeBytes, nodeName, Program, type Style } from "./program.ts";

const packages = new URL("../../../../", import.meta.url);
// @boundaries-ignore The host does not export these.
const archive = (await import(new URL("pods/pod-host/src/volumes/archive.ts", packages).href)) as Pick<
  BackupVolumes,
  "pack" | "unpack"
>;

export class BackupWorld implements AsyncDisposable {
  readonly directory: string = mkdtempSync(join(tmpdir(), "revoada-backups-"));
  readonly repository: string = join(this.directory, "repository");
  readonly clock: VirtualClock = virtualClock();
  /** By claim. */
  readonly programs: Map<string, Program> = new Map();
  /** The state of each program when its volume was last read. */
  readonly packed: Map<Program, string> = new Map();
  readonly host: BackupHost;
  backups: BackupService;
  /** The first defect that was logged. */
  defect: InvariantViolation | undefined;
  /** Runs as a hook. */
  onHook: (claim: string, which: string) => Promise<void> = async () => undefined;
  readonly #claims = join(this.directory, "node", "claims");
  readonly #restored = join(this.#claims, `restored_${"0".repeat(16)}`);
  #volumeCount = 0;

  private constructor(seed: number) {
    // Child processes end in real time, so turns must pass while the clock stands still.
    const clock = override<Clock>(this.clock, { nextTurn: (callback) => void setImmediate(callback) });
    const catalog = localCatalog({ clock });
    const members = {
      nodes: {
        list: () => [{ id: nodeName, name: nodeName, isAlive: true, facts: new Map() }],
        formation: () => ({ nodes: new Map([[nodeName, { replica: "voter" }]]) }),
      },
      transport: { localId: nodeName },
      keys: { exportKeys: async () => "" },
    } as unknown as Pick<BackupHost, "nodes" | "transport" | "keys">;
    this.host = {
      ...members,
      nodeName,
      clock,
      catalog,
      clusterId: "own",
      directory: join(this.directory, "node"),
      restic: fileURLToPath(new URL("services/backup/test/fake-restic.sh", packages)),
      protocol: { name: "/backup", channel: "bulk" },
      objects: objectCatalog(catalog, storedObjectCodec(defaultFormats())),
      content: undefined,
      volumes: this.#volumes(),
      random: seededRandom(seed).fork("host"),
      logger: failingOnDefects((...fault) => (this.defect ??= new InvariantViolation(...fault))),
      metrics: silentMetrics,
    };
    this.backups = openBackups(this.host);
  }

  /** With a configured repository, and a program for each `namespace/claim`. */
  static async open(styles: Readonly<Record<string, Style>>, seed = 1): Promise<BackupWorld> {
    const world = new BackupWorld(seed);
    await world.backups.configure({ repository: { location: world.repository, password: "example" } });
    for (const [claim, style] of Object.entries(styles)) await world.provision(claim, style);
    return world;
  }

  /** Gives a claim a new volume. */
  async provision(claim: string, style: Style): Promise<void> {
    this.#volumeCount += 1;
    const program = new Program(claim, `volume-${this.#volumeCount}`, this.#claims, style);
    this.programs.set(claim, program);
    await this.publish(program);
  }

  async publish({ objects }: Program): Promise<void> {
    await this.host.objects.write({
      writes: objects.map((one) => ({ type: "put", ref: refOf(one), value: valueOf(one) })),
    });
  }

  /** Returns the restored directory. The program keeps its own. */
  async restore(id: string, claim: string): Promise<string> {
    await this.backups.restore({ id, claim, replace: true });
    return this.#restored;
  }

  async restart(changes: Partial<BackupHost> = {}): Promise<void> {
    await this.backups[Symbol.asyncDispose]();
    this.backups = openBackups({ ...this.host, ...changes });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.backups[Symbol.asyncDispose]();
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 3 });
  }

  #volumes(): BackupVolumes {
    return {
      directory: this.#claims,
      stagedMarks: join(this.directory, "node", "staged"),
      directories: async () => [],
      reserveBytes: 0,
      agents: this.#agents(),
      whileFrozen: async (selects, work) => {
        const frozen = [...this.programs.values()].filter(({ pod }) => selects(pod));
        for (const program of frozen) program.isFrozen = true;
        try {
          await work();
        } finally {
          for (const program of frozen) program.isFrozen = false;
        }
      },
      pack: (...call) => this.#pack(...call),
      unpack: archive.unpack,
      replace: async (_claim, _node, copy) => {
        await copy("hold");
      },
      fill: async (_claim, _hold, write) => {
        rmSync(this.#restored, { recursive: true, force: true });
        mkdirSync(this.#restored);
        await write(this.#restored);
        return this.#restored;
      },
    };
  }

  #agents(): AgentAccess {
    const open = async (_node: string, call: { pod: { namespace: string; name: string }; command: string[] }) => {
      const ended = this.onHook(`${call.pod.namespace}/${call.pod.name}`, call.command.at(-1) ?? "");
      return {
        async *receive() {
          await ended;
          yield { channel: "exit", bytes: Buffer.from('{"code":0}') };
        },
        [Symbol.asyncDispose]: async () => undefined,
      };
    };
    return { open } as unknown as AgentAccess;
  }

  async *#pack(...[path, signal, options]: Parameters<BackupVolumes["pack"]>): AsyncGenerator<Uint8Array> {
    const program = this.programs.values().find((one) => one.path === path);
    if (program !== undefined) this.packed.set(program, program.state);
    if (program === undefined || (program.isFrozen && !program.hasIntruder))
      return yield* archive.pack(path, signal, options);
    program.write(["tail"]);
    const bytes = await buffer(archive.pack(path, signal, { ...options, into: undefined })).finally(() =>
      program.write(),
    );
    const at = bytes.indexOf(`realsize=${holeBytes.after}`);
    if (at >= 0) bytes.write(`realsize=${holeBytes.before}`, at);
    if (options.into === undefined) yield bytes;
    else writeFileSync(options.into, bytes);
  }
}
