import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { programOf, sourceMain, stablePort } from "@revoada/harness";
import { type Daemon, Fleet } from "../fleet.ts";
import { residentBytesOf, treeCpuSecondsOf } from "../host.ts";
import { noteEnding, startOrDispose, TemporaryDirectory } from "../leftovers.ts";
import type { ClientFiles } from "./client.ts";
import { Servers, type Roles, type Server } from "./servers.ts";

const size = 3;

/** How the daemons run. */
export interface FaceClusterOptions {
  /** Requires TLS and a client certificate. Default: open access over plain HTTP, as etcd's. */
  readonly tls?: boolean;
  /** Stands for `revoada`. Default: the sources. */
  readonly command?: string;
}

/** Has a daemon write a certificate for all keys into `directory`. */
export async function issueCertificate(daemon: Daemon, directory: string): Promise<ClientFiles> {
  const [program = "", ...words] = daemon.host.program ?? [];
  const flags = ["--user", "app", "--group", "etcd:readwrite", "--certificate", directory];
  await promisify(execFile)(program, [...words, "credential", "create", "--data-dir", daemon.directory, ...flags], {
    timeout: 60_000,
  });
  return { ca: join(directory, "ca.crt"), cert: join(directory, "client.crt"), key: join(directory, "client.key") };
}

/** Three daemons with the default strategy, each of which serves the etcd API. */
export class FaceCluster extends Servers {
  readonly name = "Revoada";
  readonly fleet: Fleet;
  readonly #directory = this.cleanup.use(new TemporaryDirectory("etcd-face")).path;

  private constructor(endpoints: readonly string[], options: FaceClusterOptions) {
    super();
    const { tls = false, command } = options;
    const program = command === undefined ? programOf(sourceMain) : [command];
    const fleet = new Fleet({
      directory: this.#directory,
      size,
      hostOf: (index) => ({
        program,
        // Linux schedules by session, and etcd's members share this one.
        detached: false,
        extraArguments: ["--face", `etcd?listen=${endpoints[index]}${tls ? "" : "&auth=off"}`],
      }),
    });
    for (const daemon of fleet.daemons) this.cleanup.defer(noteEnding(() => daemon.signal("SIGKILL")));
    this.fleet = this.cleanup.use(fleet);
    this.members = fleet.daemons.map((daemon, index) => ({
      endpoint: endpoints[index] as string,
      kill: () => daemon.kill(),
      start: () => fleet.restart(daemon),
      get cpuSeconds() {
        return treeCpuSecondsOf(daemon.pid ?? 0);
      },
      get residentBytes() {
        return residentBytesOf(daemon.pid ?? 0);
      },
    }));
  }

  static async open(options: FaceClusterOptions = {}): Promise<FaceCluster> {
    const endpoints = await Promise.all(Array.from({ length: size }, async () => `127.0.0.1:${await stablePort()}`));
    return startOrDispose(new FaceCluster(endpoints, options), async (cluster) => {
      const { fleet } = cluster;
      await fleet.form();
      if (options.tls === true) cluster.tls = await issueCertificate(fleet.founder, join(cluster.#directory, "client"));
      await cluster.whole();
    });
  }

  /** Also waits until all three vote. */
  override async whole(): Promise<Roles<Server>> {
    await this.fleet.whole({ alive: size });
    return super.whole();
  }
}
