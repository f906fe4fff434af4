import { once } from "node:events";
import { existsSync } from "node:fs";
import { chmod, mkdir, mkdtemp, rename, rm, writeFile } from "node:fs/promises";
import { connect, createServer, type Server, type Socket } from "node:net";
import { dirname, join } from "node:path";
import { FabricError, type ServedFaceContext, type StartedFace } from "@revoada/fabric";

import { ignore, machineClock } from "@revoada/utils";
import { BusConnection } from "../bus/connection.ts";
import { auditEventOf } from "./audit.ts";
import { type Client, ClusterView, type Update } from "./cluster-view.ts";
import { FileMirror } from "./file-mirror.ts";
import { resolveObject } from "./object-tree.ts";
import { serviceName } from "./paths.ts";
import { signalsOfNotice, signalsOfUpdate } from "./signals.ts";

const maxConnections = 256;
/** sun_path holds 107 bytes, of which the temporary name of the socket takes 10. */
const maxDirectoryBytes = 97;

function unusable(directory: string, reason: string): FabricError {
  return new FabricError(
    "SYSTEMD_DIRECTORY_UNUSABLE",
    `cannot serve the bus in ${directory}: ${reason}; choose another with --face 'systemd?directory=PATH'`,
  );
}

/** The face deletes files below its directory, so it takes only one that no systemd uses. */
async function claimDirectory(directory: string): Promise<void> {
  if (Buffer.byteLength(directory) > maxDirectoryBytes) throw unusable(directory, "the path is too long for a socket");
  const marker = join(directory, ".revoada");
  const foreign = ["bus", "systemd", "config"].find((name) => existsSync(join(directory, name)));
  if (foreign !== undefined && !existsSync(marker)) throw unusable(directory, `${foreign} belongs to another program`);
  const probe = connect(join(directory, "bus"));
  const isServed = await once(probe, "connect").then(() => true, ignore("nothing listens there", false));
  probe.destroy();
  if (isServed) throw unusable(directory, "another process serves a bus there");
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await writeFile(marker, "");
}

/** Binds in a private directory first, so that the socket is never open to other users. */
async function listen(server: Server, path: string): Promise<void> {
  const temporary = join(await mkdtemp(`${dirname(path)}/.`), "s");
  try {
    await once(server.listen(temporary), "listening");
    await chmod(temporary, 0o600);
    await rename(temporary, path);
  } catch (error) {
    server.close();
    throw error;
  } finally {
    await rm(dirname(temporary), { recursive: true, force: true });
  }
}

/** The clients of this node's bus. */
class Clients {
  readonly #view: ClusterView;
  readonly #busId: string;
  readonly #connections = new Map<Client, BusConnection>();
  #count = 0;

  constructor(view: ClusterView) {
    this.#view = view;
    this.#busId = view.context.random.bytes(16).toHex();
    view.on("update", (update) => this.#broadcast(update));
    view.once("update", () => this.#dropStaleReferences());
  }

  async serve(socket: Socket): Promise<void> {
    const view = this.#view;
    const { node, clock, logger, audit } = view.context;
    this.#count += 1;
    const name = `${node.name}/${this.#busId.slice(0, 8)}.${this.#count}`;
    const client: Client = {
      view,
      name,
      // It is compared with the times of files.
      connectedMs: machineClock(clock).wallMs(),
      jobs: new Set(),
      isSubscribed: false,
      hasReferences: false,
    };
    const connection = new BusConnection(socket, {
      uniqueName: `:1.${this.#count}`,
      serviceName,
      busId: this.#busId,
      logger,
      resolve: (call) => resolveObject(client, call),
      onAnswer: (...answer) => audit?.record({ ...auditEventOf(...answer), revision: view.revision }),
      onRefused: () => audit?.record({ verb: "AUTH", outcome: "unauthenticated" }),
    });
    this.#connections.set(client, connection);
    await connection.serve();
    this.#connections.delete(client);
    if (client.hasReferences) view.disconnect(name);
  }

  closeAll(): void {
    for (const connection of this.#connections.values()) connection.close();
  }

  /** Clients of the daemon's previous run may still keep units loaded. */
  #dropStaleReferences(): void {
    const { table, context } = this.#view;
    const names = new Set(table.all().flatMap(({ state }) => state.refs));
    for (const client of this.#connections.keys()) names.delete(client.name);
    for (const name of names) if (name.startsWith(`${context.node.name}/`)) this.#view.disconnect(name);
  }

  #broadcast(update: Update): void {
    // A client must not wait forever for a JobRemoved that was missed.
    if (update.hasGap) return this.closeAll();
    const hasSubscriber = [...this.#connections].some(
      ([client, connection]) => client.isSubscribed || client.hasReferences || connection.isDirect,
    );
    const all = hasSubscriber ? signalsOfUpdate(this.#view, update) : undefined;
    for (const [{ jobs }, connection] of this.#connections) {
      const own = update.notices.filter(
        (notice) =>
          (notice.type === "JobNew" && jobs.has(notice.job)) ||
          (notice.type === "JobRemoved" && jobs.delete(notice.job)),
      );
      for (const signal of all ?? own.flatMap((notice) => signalsOfNotice(this.#view, notice))) connection.emit(signal);
    }
  }
}

/** Serves `org.freedesktop.systemd1` on the socket `bus` in a directory. */
export async function serveBus(context: ServedFaceContext, directory: string): Promise<StartedFace> {
  await claimDirectory(directory);
  const path = join(directory, "bus");
  const mirror = new FileMirror(directory, context.logger);
  mirror.clear();
  const stop = new AbortController();
  const clients = new Clients(
    new ClusterView({ ...context, signal: AbortSignal.any([context.signal, stop.signal]) }, mirror),
  );
  const server = createServer((socket) => void clients.serve(socket));
  server.maxConnections = maxConnections;
  server.on("error", (error) => context.logger.warn("the D-Bus socket failed", { error }));
  const close = async (): Promise<void> => {
    if (stop.signal.aborted) return;
    stop.abort();
    server.close();
    clients.closeAll();
    await rm(path, { force: true });
  };
  await listen(server, path).catch((error: unknown) => close().then(() => Promise.reject(error)));
  return { endpoints: [{ type: "unix", path }], [Symbol.asyncDispose]: close };
}
