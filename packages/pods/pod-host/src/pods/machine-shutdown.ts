/** Makes systemd leave the programs to this daemon when it shuts the machine down. */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { chmod, mkdir, readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import type { Clock, Logger } from "@revoada/fabric";
import { replaceFile } from "@revoada/fabric/node";
import { unlessMissing } from "@revoada/utils";

const run = promisify(execFile);
const timeoutMs = 20_000;
/** Exists only under systemd, and is empty after a boot. */
const runtimeUnits = "/run/systemd/system";
/** The prefixes of containers' units under the systemd cgroup driver. */
const containerScopes = ["cri-containerd-.scope", "crio-.scope"];
const extensionMs = 60_000;
const extensionIntervalMs = 15_000;

/** True if systemd is rebooting or powering off the machine, rather than stopping only this daemon. */
export function isMachineShuttingDown(): Promise<boolean> {
  return new Promise((resolve) => {
    // The exit code is nonzero for every state but "running".
    execFile("systemctl", ["is-system-running"], { timeout: timeoutMs }, (_, state) =>
      resolve(state.trim() === "stopping"),
    );
  });
}

async function systemctl(...words: readonly string[]): Promise<string> {
  return (await run("systemctl", words, { timeout: timeoutMs })).stdout.trim();
}

/** The service whose main process this is. */
async function ownService(): Promise<string | undefined> {
  const groups = await readFile("/proc/self/cgroup", "utf8");
  const service = /^\d+:(?:name=systemd)?:.*\/([^/\n]+\.service)(?:\/|$)/m.exec(groups)?.[1];
  if (service === undefined) return undefined;
  const mainPid = await systemctl("show", "--value", "--property=MainPID", service);
  return Number(mainPid) === process.pid ? service : undefined;
}

/** By path. Units stop in the reverse of the order that `Before=` and `After=` give. */
function dropInsOf(service: string, notifyAccess: string): ReadonlyMap<string, string> {
  const pathFor = (unit: string): string => join(runtimeUnits, `${unit}.d`, `50-${service}-shutdown.conf`);
  const own = [
    "[Unit]",
    // runc removes a container through D-Bus, and volumes may be on the network.
    "After=containerd.service crio.service dbus.service network.target remote-fs.target",
    "[Service]",
    `NotifyAccess=${notifyAccess === "none" ? "main" : notifyAccess}`,
  ];
  const dropIns = new Map([[pathFor(service), `${own.join("\n")}\n`]]);
  for (const scope of containerScopes) dropIns.set(pathFor(scope), `[Unit]\nBefore=${service}\n`);
  return dropIns;
}

/**
 * Has systemd stop this daemon before the containers and what they need. It would signal all of them at once.
 *
 * The daemon does this itself, so that it holds for any unit file, and for containers that already run.
 */
export async function orderShutdown(): Promise<void> {
  const service = process.getuid?.() === 0 && existsSync(runtimeUnits) ? await ownService() : undefined;
  if (service === undefined) return;
  const notifyAccess = await systemctl("show", "--value", "--property=NotifyAccess", service);
  let isLoaded = (await systemctl("show", "--value", "--property=NeedDaemonReload", service)) === "no";
  for (const [path, text] of dropInsOf(service, notifyAccess)) {
    if ((await readFile(path, "utf8").catch(unlessMissing)) === text) continue;
    await mkdir(dirname(path), { recursive: true });
    replaceFile(path, text);
    // The daemon's umask would hide it from `systemctl cat`.
    await chmod(dirname(path), 0o755);
    await chmod(path, 0o644);
    isLoaded = false;
  }
  if (!isLoaded || notifyAccess === "none") await systemctl("daemon-reload");
}

/** Keeps extending the service's `TimeoutStopSec=` until it is disposed of. A daemon that hangs is still killed. */
export function delayShutdown({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }): Disposable {
  // The variable is missing if the service got its `NotifyAccess=` after its start.
  const env = { NOTIFY_SOCKET: "/run/systemd/notify", ...process.env };
  // Async, because `execFile` throws ENOMEM at once, which would end the daemon from a timer.
  const notify = async (): Promise<unknown> =>
    run("systemd-notify", [`EXTEND_TIMEOUT_USEC=${extensionMs * 1000}`], { env, timeout: timeoutMs });
  let cancel: () => void;
  const extend = (): void => {
    cancel = clock.schedule(extensionIntervalMs, extend);
    notify().catch((error: unknown) => logger.warn("failed to ask systemd for more time to stop the pods", { error }));
  };
  extend();
  return { [Symbol.dispose]: () => cancel() };
}
