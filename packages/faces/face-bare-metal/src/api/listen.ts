import { once } from "node:events";
import { chmodSync, lstatSync, rmSync } from "node:fs";
import { createServer, type RequestListener, type Server } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { type FaceEndpoint, InvalidValueError } from "@revoada/fabric";

const maxConnections = 512;
const maxSocketPathBytes = 107;

/** The HTTP servers of the face. */
export class Listeners {
  readonly endpoints: FaceEndpoint[] = [];
  readonly #servers: Server[] = [];

  async onTcp(host: string, port: number, listener: RequestListener): Promise<void> {
    const server = this.#create(listener).listen(port, host.replaceAll(/[[\]]/g, ""));
    await once(server, "listening");
    this.endpoints.push({ type: "tcp", url: `http://${host}:${(server.address() as AddressInfo).port}` });
  }

  /** Only the daemon's user and root can connect. */
  async onSocket(path: string, listener: RequestListener): Promise<void> {
    if (Buffer.byteLength(path) > maxSocketPathBytes)
      throw new InvalidValueError("socket", path, `a path of at most ${maxSocketPathBytes} bytes`);
    if (await isStaleSocket(path)) rmSync(path);
    await once(this.#create(listener).listen(path), "listening");
    chmodSync(path, 0o600);
    this.endpoints.push({ type: "unix", path });
  }

  async close(): Promise<void> {
    await Promise.all(
      this.#servers.map((server) => new Promise((resolve) => server.close(resolve).closeAllConnections())),
    );
  }

  #create(listener: RequestListener): Server {
    // An interactive supervisorctl keeps its connection and does not reconnect. supervisord allows half an hour too.
    const server = createServer({ keepAliveTimeout: 30 * 60_000, requestTimeout: 30_000 }, listener);
    server.maxConnections = maxConnections;
    this.#servers.push(server);
    return server;
  }
}

/** True for the socket of a daemon that was killed. */
async function isStaleSocket(path: string): Promise<boolean> {
  if (!lstatSync(path, { throwIfNoEntry: false })?.isSocket()) return false;
  const probe = connect(path);
  return once(probe, "connect")
    .then(
      () => false,
      (error: NodeJS.ErrnoException) => error.code === "ECONNREFUSED",
    )
    .finally(() => probe.destroy());
}
