import { randomUUID } from "node:crypto";
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type FabricStrategy, prescribedHomelab } from "@revoada/fabric";
import type { Pod } from "@revoada/workload/objects";
import { StandbyCluster } from "../standby/cluster.ts";
import type { Activity } from "./client.ts";
import { standingObjects } from "./objects.ts";
import { inspectorPorts, Sampler } from "./sample.ts";
import { type Sample, Turnover } from "./verdict.ts";

/** Options of a {@link Soak}. */
export interface SoakOptions {
  /** The command of a package. */
  readonly command: string;
  readonly minutes: number;
  readonly jobsPerMinute: number;
  readonly hasDefaultRetention: boolean;
  /** Gets heap snapshots from the middle and the end. */
  readonly heapDirectory?: string | undefined;
  readonly signal: AbortSignal;
}

const shortRetention =
  `--event-seconds 20 --incident-keep 1 --history-seconds 15 --history-revisions 200 --audit-size 1Mi
  --snapshot-seconds 15 --snapshot-keep 2 --state-check-seconds 30`.split(/\s+/);
const backupRetention = "--keep-last 1 --keep-daily 0 --keep-weekly 0".split(" ");
const cutPeriodMs = 60_000;

const expiringFiles = {
  "the write-ahead log": "n1/data/wal/**/*.wal",
  snapshots: "n1/data/snapshots/*",
  "the audit log": "n1/data/audit/*[0-9]*",
  logs: "n2/data/pods/**/*.log.[0-9]",
  backups: "n1/backups/snapshots/*",
};

/** Measuring a heap stops its thread. That must not move the controllers, which would drop whatever they leak. */
function tolerantStrategy(): FabricStrategy {
  const homelab = prescribedHomelab();
  return {
    ...homelab,
    name: "tolerant",
    consensus: { ...homelab.consensus, electionTimeoutMs: 3_000 },
    membership: { ...homelab.membership, suspicionMs: 8_000 },
    sessions: { ttlMs: 60_000 },
  };
}

/** Rotation renames a file, and a new file may get the inode of an old one. */
function identitiesOf(pattern: string): readonly string[] {
  return globSync(pattern).flatMap((path) => {
    const file = statSync(path, { throwIfNoEntry: false });
    return file === undefined ? [] : [`${file.ino} ${file.birthtimeMs}`];
  });
}

/** Three machines under a steady load. The third is cut off once a minute. */
export class Soak implements AsyncDisposable {
  readonly #directory: string;
  readonly #options: SoakOptions;
  readonly #cluster: StandbyCluster;
  readonly #turnovers = new Map<string, Turnover>();
  #freshCopies = 0;

  constructor(directory: string, options: SoakOptions) {
    this.#directory = directory;
    this.#options = options;
    this.#cluster = new StandbyCluster(directory, {
      program: ["env", `NODE_OPTIONS=--inspect-port=${inspectorPorts.daemon}`, options.command],
      flags: options.hasDefaultRetention ? [] : shortRetention,
      strategy: tolerantStrategy(),
      servesKubernetes: true,
      hasContainers: true,
      signal: options.signal,
    });
  }

  /** How often each thing must happen in the second half. */
  get required(): Readonly<Record<string, number>> {
    const { minutes, jobsPerMinute, hasDefaultRetention } = this.#options;
    const half = Math.floor(minutes / 2);
    const load = {
      jobs: Math.ceil((half * jobsPerMinute) / 2),
      "container jobs": Math.floor((half * jobsPerMinute) / 20),
      crashes: half,
      "probed pods": half,
      "log reads": 20 * half,
    } satisfies Partial<Record<Activity, number>>;
    const expiring = hasDefaultRetention ? [] : ["events", "history", "incidents", ...Object.keys(expiringFiles)];
    const expiries = Object.fromEntries(expiring.map((name) => [`expiries of ${name}`, 2]));
    return { ...load, ...expiries, "fresh standby copies": half };
  }

  async *samples(): AsyncGenerator<Sample> {
    const { minutes, heapDirectory, signal } = this.#options;
    const samplers = await this.#start();
    // About two a minute, and equally many in each quarter.
    const rounds = 4 * Math.max(3, Math.ceil(minutes / 2));
    const startMs = performance.now();
    let cuts = 0;
    for (let round = 1; round <= rounds; round += 1) {
      if (performance.now() - startMs >= cuts * cutPeriodMs) {
        cuts += 1;
        await this.#causeIncident();
      }
      do {
        await sleep(2_000, undefined, { signal });
        await this.#observeExpiry();
      } while (performance.now() - startMs < (round * minutes * 60_000) / rounds);
      const point = { [rounds / 2]: "middle", [rounds]: "end" }[round];
      const snapshots = heapDirectory && point && join(heapDirectory, point);
      if (snapshots !== undefined) mkdirSync(snapshots, { recursive: true });
      const counts = await this.#counts();
      const readings = [];
      for (const sampler of samplers) readings.push(...(await sampler.sample(snapshots)));
      yield { atSeconds: Math.round((performance.now() - startMs) / 1000), readings, counts };
    }
  }

  /** Bugs that the daemons have logged, and threads that started afresh. */
  loggedFaults(): readonly string[] {
    return this.#cluster.servers.flatMap(({ name, directory }) => {
      const log = readFileSync(join(directory, "revoada.log"), "utf8");
      const line = /^.*(?:"defect":true|FACE_THREAD_FAILED|MaxListenersExceeded).*/m.exec(log)?.[0];
      return line === undefined ? [] : [`${name} logged ${line}`];
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cluster[Symbol.asyncDispose]();
  }

  async #start(): Promise<readonly Sampler[]> {
    const cluster = this.#cluster;
    const [first] = cluster.servers;
    await cluster.start();
    await first.apply(...standingObjects());
    await Promise.all([this.#scheduleBackups(), this.#startClient()]);
    const isUp = ({ metadata, status }: Pod): boolean =>
      !/^(?:web|writer|chatter)-/.test(metadata.name) || status?.containerStatuses?.[0]?.ready === true;
    await cluster.until("the programs", async () => (await first.list<Pod>("Pod")).every(isUp), 40_000);
    await cluster.untilCopied();
    const samplers = await cluster.until("the supervisors", () => cluster.servers.map((one) => new Sampler(one)));
    for (const sampler of samplers) await sampler.openInspectors();
    return samplers;
  }

  async #scheduleBackups(): Promise<void> {
    const [first] = this.#cluster.servers;
    const password = join(first.directory, "password");
    writeFileSync(password, randomUUID(), { mode: 0o600 });
    const repository = ["--repository", join(first.directory, "backups"), "--password-file", password];
    await first.revoada("backup", "configure", ...repository, "--schedule", "@every 1m", ...backupRetention);
  }

  async #startClient(): Promise<void> {
    const { hub, servers } = this.#cluster;
    const kubeconfig = join(hub.directory, "kubeconfig");
    writeFileSync(kubeconfig, await this.#cluster.until("the API", () => servers[0].revoada("kubeconfig")), {
      mode: 0o600,
    });
    const client = [process.execPath, "--conditions=@revoada/source", join(import.meta.dirname, "client-main.ts")];
    await hub.startService("client", [...client, kubeconfig, String(this.#options.jobsPerMinute)]);
  }

  async #causeIncident(): Promise<void> {
    const cluster = this.#cluster;
    const victim = cluster.servers[2];
    const known = new Set((await cluster.incidents()).map(({ id }) => id));
    await cluster.strike(victim, "cut");
    await cluster.until("an incident", async () => {
      await sleep(500);
      return (await cluster.incidents()).some(({ id }) => !known.has(id));
    });
    await cluster.heal(victim);
    await cluster.untilWhole();
  }

  async #observeExpiry(): Promise<void> {
    const observe = (name: string, members: readonly string[]): void => {
      const turnover = this.#turnovers.getOrInsertComputed(name, () => new Turnover());
      turnover.observe(members);
    };
    for (const [name, files] of Object.entries(expiringFiles))
      observe(name, identitiesOf(join(this.#directory, files)));
    const incidents = await this.#cluster.until("the incidents", () => this.#cluster.incidents());
    observe(
      "incidents",
      incidents.map(({ id }) => id),
    );
  }

  async #counts(): Promise<Sample["counts"]> {
    const cluster = this.#cluster;
    const [claim] = await cluster.until("the claims", () => cluster.claims());
    if (claim?.copies?.filter(({ ageMs = Infinity }) => ageMs < 30_000).length === 2) this.#freshCopies += 1;
    const counts: Record<string, number> = { "fresh standby copies": this.#freshCopies };
    for (const [name, { count }] of this.#turnovers) counts[`expiries of ${name}`] = count;
    // Its other lines are errors.
    const activities = readFileSync(join(cluster.hub.directory, "client.log"), "utf8").match(/^[a-z ]+(?=\n)/gm);
    for (const activity of activities ?? []) counts[activity] = (counts[activity] ?? 0) + 1;
    return counts;
  }
}
