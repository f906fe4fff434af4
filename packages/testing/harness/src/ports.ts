import { randomInt } from "node:crypto";
import { createServer } from "node:net";

/** Below the node ports of services (from 30000) and the default ephemeral ports (from 32768 on Linux). */
const firstPort = 20_000;
const endPort = 30_000;
const maxAttempts = 100;

/** Ports that this process has handed out. Their daemons may not be listening yet, or be restarting. */
const assigned = new Set<number>();

/**
 * Finds a free loopback port for a daemon that will be restarted. Port 0 would not do: while the daemon is down, the
 * kernel may give its ephemeral port to any other socket.
 */
export async function stablePort(): Promise<number> {
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const port = randomInt(firstPort, endPort);
    if (assigned.has(port)) continue;
    assigned.add(port);
    if ((await claim(port)) && (await isFree(port))) return port;
  }
  throw new Error(`no free port found on 127.0.0.1 between ${firstPort} and ${endPort - 1}`);
}

/** Keeps other processes that call {@link stablePort} off a port until this one ends. Only Linux has abstract sockets. */
function claim(port: number): Promise<boolean> {
  if (process.platform !== "linux") return Promise.resolve(true);
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy()).unref();
    server.once("error", () => resolve(false));
    server.listen(`\0revoada-port-${port}`, () => resolve(true));
  });
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}
