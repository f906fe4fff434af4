import { watch } from "node:fs";
import { lstat, readdir } from "node:fs/promises";
import { join } from "node:path";
import { isFabricError } from "@revoada/fabric";
import { ignore, keepWatching, KeyedMutex, Notifier, retry, unlessMissing, waitAtMost } from "@revoada/utils";
import type { CsiContext } from "./context.ts";
import { CsiError } from "./core/errors.ts";
import { isDriverName } from "./core/requests.ts";
import { registryOf } from "./kubelet-directory.ts";
import { announceDrivers, checkTopology, type Driver, followOwn } from "./node-objects.ts";
import { call } from "./protocol.ts";

/** Covers the handshake after a restart of the daemon. */
const driverWaitMs = 3_000;

/** One socket in the registry directory. */
interface Registration {
  readonly gone: AbortController;
  /** Set as soon as it has answered, so that volumes can be unmounted without a quorum. */
  driver?: Driver | undefined;
  state: "new" | "failed" | "accepted";
}

async function askDriver(registrar: string, signal: AbortSignal): Promise<Driver> {
  const { type, name, endpoint, supportedVersions } = await call(registrar, "GetInfo", {}, signal);
  if (type !== "CSIPlugin") throw new CsiError("CSI_INVALID", `plugins of the type "${type}" are not supported`);
  if (!isDriverName(name)) throw new CsiError("CSI_INVALID", `the driver name "${name}" is invalid`);
  if (!supportedVersions.some((version) => /^v?1\./.test(version)))
    throw new CsiError("CSI_INVALID", `driver ${name} supports CSI ${supportedVersions.join(", ")}, but not 1.x`);
  const socket = endpoint.replace(/^unix:\/\//, "") || registrar;
  if (!socket.startsWith("/")) throw new CsiError("CSI_INVALID", `the endpoint "${endpoint}" is not an absolute path`);
  const { nodeId, maxVolumesPerNode, accessibleTopology } = await call(socket, "NodeGetInfo", {}, signal);
  if (nodeId === "") throw new CsiError("CSI_INVALID", `driver ${name} reports no node id`);
  const { capabilities } = await call(socket, "NodeGetCapabilities", {}, signal);
  const abilities = capabilities.flatMap(({ rpc }) => rpc?.type ?? []);
  // The count of a CSINode has 32 bits.
  const maxVolumes = Math.min(maxVolumesPerNode, 2 ** 31 - 1);
  return { name, socket, abilities, nodeId, maxVolumes, topology: accessibleTopology?.segments ?? {} };
}

/** Registers the drivers whose sockets appear in `plugins_registry`, and tells the cluster of them. */
export class DriverRegistry {
  readonly #context: CsiContext;
  /** By name and inode: a driver that restarts makes a new socket under the old name. */
  readonly #sockets = new Map<string, Registration>();
  readonly #changed = new Notifier();
  readonly #mutex = new KeyedMutex();

  constructor(context: CsiContext) {
    this.#context = context;
  }

  async start(): Promise<void> {
    const context = this.#context;
    const scan = (): Promise<void> => this.#mutex.run("scan", () => this.#scan());
    const rescan = (): void => void retry("failed to look for CSI drivers", context, scan);
    watch(registryOf(context.root), { signal: context.signal, persistent: false }, rescan).on("error", rescan);
    await scan();
    for (const kind of ["Node", "CSINode"] as const)
      void keepWatching("failed to announce CSI drivers", context, () =>
        followOwn(context, kind, () => this.#announce()),
      );
  }

  /** Rejects with `CSI_UNAVAILABLE` unless the driver registers soon. */
  async require(name: string): Promise<Driver> {
    const find = (): Driver | undefined =>
      [...this.#sockets.values()].findLast(({ driver }) => driver?.name === name)?.driver;
    const over = new AbortController();
    await waitAtMost(
      driverWaitMs,
      this.#changed.until(() => find() !== undefined, over.signal),
      this.#context,
    );
    over.abort();
    const driver = find();
    if (driver !== undefined) return driver;
    throw new CsiError(
      "CSI_UNAVAILABLE",
      `driver ${name} has not registered in ${registryOf(this.#context.root)} on this node`,
    );
  }

  async #scan(): Promise<void> {
    const directory = registryOf(this.#context.root);
    const found = new Map<string, string>();
    for (const name of await readdir(directory)) {
      const stats = await lstat(join(directory, name)).catch(unlessMissing);
      if (stats?.isSocket() === true && !name.startsWith("."))
        found.set(`${name}/${stats.ino}/${stats.mtimeMs}`, join(directory, name));
    }
    for (const [id, path] of found) if (!this.#sockets.has(id)) this.#add(id, path);
    for (const [id, { gone }] of this.#sockets) {
      if (found.has(id)) continue;
      gone.abort();
      this.#sockets.delete(id);
      this.#announceSoon();
    }
  }

  #add(id: string, path: string): void {
    const registration: Registration = { gone: new AbortController(), state: "new" };
    const signal = AbortSignal.any([this.#context.signal, registration.gone.signal]);
    const logger = this.#context.logger.child({ socket: path });
    this.#sockets.set(id, registration);
    void retry("failed to register a CSI driver", { ...this.#context, logger, signal }, async () => {
      try {
        const driver = await askDriver(path, signal);
        registration.driver = driver;
        this.#changed.notify();
        await checkTopology(this.#context, driver);
        registration.state = "accepted";
        await this.#announce();
        await call(path, "NotifyRegistrationStatus", { pluginRegistered: true }, signal);
        logger.info("registered a CSI driver", { driver: driver.name });
      } catch (error) {
        const isRefused = isFabricError(error, "CSI_INVALID");
        if (registration.state === "new" && (isRefused || registration.driver === undefined)) {
          registration.state = "failed";
          this.#announceSoon();
        }
        // The registrar exits on a refusal, so a missing quorum must not count as one.
        if (isRefused)
          await call(path, "NotifyRegistrationStatus", { error: error.message }, signal).catch(
            ignore("the registrar has gone"),
          );
        throw error;
      }
    });
  }

  #announceSoon(): void {
    void retry("failed to announce CSI drivers", this.#context, () => this.#announce());
  }

  #announce(): Promise<void> {
    return this.#mutex.run("announce", () => {
      const all = [...this.#sockets.values()];
      const accepted = all.flatMap(({ driver, state }) => (state === "accepted" && driver ? [driver] : []));
      return announceDrivers(
        this.#context,
        accepted,
        all.some(({ state }) => state === "new"),
      );
    });
  }
}
