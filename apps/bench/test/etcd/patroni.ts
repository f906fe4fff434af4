import { chownSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { closely, stablePort, until } from "@revoada/harness";
import { postgresDirectory } from "../../src/chaos/host.ts";
import type { Servers } from "../../src/etcd/servers.ts";
import { Background, output } from "./programs.ts";

/** How long the primary's key outlives its last renewal. */
export const patroniTtlSeconds = 15;
/** PostgreSQL refuses to run as root. */
const owner = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

/** A member of the Patroni cluster `pair`, and its PostgreSQL. */
export class Patroni extends Background {
  readonly #port: number;

  private constructor(home: string, port: number) {
    super("patroni", ["patroni.yaml"], {
      ...owner,
      cwd: home,
      env: { PATH: "/usr/local/bin:/usr/bin:/bin", HOME: home },
    });
    this.#port = port;
  }

  static async start(name: string, directory: string, { members, tls }: Servers): Promise<Patroni> {
    const home = join(directory, name);
    const port = await stablePort();
    const apiPort = await stablePort();
    const at = (own: number): object => ({ listen: `127.0.0.1:${own}`, connect_address: `127.0.0.1:${own}` });
    const settings = {
      scope: "pair",
      name,
      restapi: at(apiPort),
      // Never the host's watchdog device.
      watchdog: { mode: "off" },
      etcd3: {
        hosts: members.map(({ endpoint }) => endpoint),
        ...(tls !== undefined && { protocol: "https", cacert: "ca", cert: "cert", key: "key" }),
      },
      bootstrap: {
        dcs: { ttl: patroniTtlSeconds, loop_wait: 1, retry_timeout: 7 },
        initdb: ["no-locale", "no-sync", { auth: "trust" }],
      },
      postgresql: {
        ...at(port),
        bin_dir: postgresDirectory,
        data_dir: join(home, "data"),
        authentication: { superuser: { username: "postgres" }, replication: { username: "replicator" } },
        parameters: { unix_socket_directories: home, fsync: "off" },
        basebackup: ["no-sync", { checkpoint: "fast" }],
      },
    };
    mkdirSync(home, { mode: 0o700 });
    if (owner !== undefined) chownSync(home, owner.uid, owner.gid);
    for (const [file, source] of Object.entries({ ...tls })) writeFileSync(join(home, file), readFileSync(source));
    writeFileSync(join(home, "patroni.yaml"), JSON.stringify(settings));
    return new Patroni(home, port);
  }

  sql(statement: string): Promise<string> {
    const server = `postgresql://postgres@127.0.0.1:${this.#port}`;
    return output(join(postgresDirectory ?? "", "psql"), ["-XqtA", "-c", statement, server]);
  }

  /** A kill would leave PostgreSQL running. */
  override async [Symbol.asyncDispose](): Promise<void> {
    this.child?.kill("SIGTERM");
    try {
      await until("Patroni to stop", async () => !this.isAlive || undefined, closely(60_000));
    } finally {
      await this.kill();
    }
  }
}
