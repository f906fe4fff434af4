/** Three Nomad servers on loopback, with their logs on disk and ACLs. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { closely, stablePort, until } from "@revoada/harness";
import { TemporaryDirectory } from "../leftovers.ts";
import { PeerProcess, versionOf } from "../peer-process.ts";

const size = 3;
const host = "127.0.0.1";

type Ports = Readonly<Record<"http" | "rpc" | "serf", number>>;

/** The version of the `nomad` on the path, or undefined if it is not installed. */
export function nomadVersion(): string | undefined {
  return versionOf("nomad", "version", /^Nomad v(\S+)/);
}

async function freePorts(): Promise<Ports> {
  return { http: await stablePort(), rpc: await stablePort(), serf: await stablePort() };
}

function settingsOf(directory: string, ports: Ports, all: readonly Ports[]): object {
  return {
    name: `server-${ports.rpc}`,
    data_dir: join(directory, "data"),
    bind_addr: host,
    advertise: { http: host, rpc: host, serf: host },
    ports,
    log_level: "error",
    disable_update_check: true,
    consul: { auto_advertise: false, server_auto_join: false, client_auto_join: false },
    acl: { enabled: true },
    server: {
      enabled: true,
      bootstrap_expect: size,
      server_join: { retry_join: all.map(({ serf }) => `${host}:${serf}`), retry_interval: "1s" },
    },
  };
}

/** Resolves with the servers and the URL of their leader, once all follow it. */
export async function startNomad(
  stack: AsyncDisposableStack,
): Promise<{ readonly url: string; readonly members: readonly PeerProcess[] }> {
  const all = await Promise.all(Array.from({ length: size }, freePorts));
  const members = all.map((ports) => {
    const directory = stack.use(new TemporaryDirectory("nomad")).path;
    const file = join(directory, "server.json");
    writeFileSync(file, JSON.stringify(settingsOf(directory, ports, all)));
    const server = stack.use(new PeerProcess());
    server.spawn("nomad", ["agent", "-config", file]);
    return server;
  });
  const leaderAt = async ({ http }: Ports): Promise<unknown> =>
    (await fetch(`http://${host}:${http}/v1/status/leader`, { signal: AbortSignal.timeout(10_000) })).json();
  const leader = await until(
    "a leader of Nomad",
    async () => {
      const named = await Promise.all(all.map(leaderAt));
      return all.find(({ rpc }) => named.every((address) => address === `${host}:${rpc}`));
    },
    closely(60_000),
  );
  return { url: `http://${host}:${leader.http}`, members };
}
