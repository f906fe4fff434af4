/** How clients reach the two databases, and how each checks itself. */
import { postgresDirectory } from "../chaos/host.ts";
import { psql } from "../volumes/postgres.ts";
import type { Server } from "../volumes/server.ts";
import { sqlitePort } from "./objects.ts";

/** A database on the loopback of a machine. */
export interface Engine {
  readonly name: string;
  /** The program that listens. */
  readonly listener: string;
  readonly port: number;
  /** Reads SQL, prints a line for each row, and ends at the first error. */
  readonly client: readonly string[];
  /** Rejects if the database finds damage in itself. */
  check(server: Server): Promise<void>;
}

/** Resolves with the rows of the statements. */
export async function query({ name, client }: Engine, server: Server, sql: string): Promise<readonly string[]> {
  const output = await server.run("sh", "-c", 'echo "$0" | "$@"', `${sql}; select 'end';`, ...client);
  const lines = output.split("\n").filter((line) => line !== "");
  // nc also succeeds if SQLite has failed.
  if (lines.pop() !== "end") throw new Error(`${name} on ${server.name} did not finish: ${sql}`);
  return lines;
}

export const postgres: Engine = {
  name: "PostgreSQL",
  listener: "postgres",
  port: 5432,
  client: psql(),
  async check(server) {
    const sql = "select bt_index_check('rows_pkey', true); select msg from verify_heapam('rows')";
    const damage = await query(postgres, server, sql);
    if (damage.length > 0) throw new Error(`amcheck: ${damage.join("; ")}`);
    // A base backup verifies the checksums of the pages while the server runs.
    const backup = "pg_basebackup -h 127.0.0.1 -U postgres --checkpoint fast --wal-method none --format tar -D -";
    await server.run("sh", "-c", `${postgresDirectory}/${backup} >/dev/null`);
  },
};

export const sqlite: Engine = {
  name: "SQLite",
  listener: "socat",
  port: sqlitePort,
  client: ["busybox", "nc", "127.0.0.1", String(sqlitePort)],
  async check(server) {
    const answer = (await query(sqlite, server, "pragma integrity_check")).join("; ");
    if (answer !== "ok") throw new Error(`integrity_check: ${answer}`);
  },
};
