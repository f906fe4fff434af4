import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, realpathSync, rmSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { removeContainers, removePodNetwork, stopProcesses } from "@revoada/pod-host/internal";
import { unmountPools } from "@revoada/standby/internal";
import { messageOf } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { removeTree } from "@revoada/utils/runtime";
import type { NodeConfig } from "../config/node-config.ts";
import { ServiceError } from "../errors.ts";
import { exemptFromNeedrestart, needrestartRulePath } from "./needrestart.ts";
import { hasSystemd, readIfPresent } from "./system.ts";
import { renderUnit, stateDirectoryOf } from "./unit.ts";

export const unitName = "revoada.service";
/** The grace period for pods when the service is removed. */
const graceMs = 10_000;

/** The host that the service is for. */
export interface ServiceHost {
  /** The root of its file system: `/`, or that of an image that is being made. */
  readonly root: string;
  /** The program and its first arguments, as absolute paths. */
  readonly command: readonly string[];
}

/** Where the unit is, below a root directory. */
export function unitPath(root: string): string {
  return join(root, "etc", "systemd", "system", unitName);
}

/** The text of this machine's unit. An empty file is what an interrupted installation leaves. */
export function installedUnit(): string | undefined {
  return readIfPresent(unitPath("/")) || undefined;
}

/** Throws `NODE_SERVICE_FAILED`. */
export function systemctl(root: string, ...words: readonly string[]): void {
  const where = root === "/" ? [] : [`--root=${root}`];
  try {
    execFileSync("systemctl", [...where, ...words], { stdio: ["ignore", "ignore", "pipe"] });
  } catch (error) {
    const said = (error as { readonly stderr?: Buffer }).stderr?.toString().trim();
    throw new ServiceError(`systemctl ${words.join(" ")} failed: ${said || String(error)}`, error);
  }
}

/** Replaces a unit whole or not at all: systemd takes an empty one as masked. Rejects with `NODE_SERVICE_FAILED`. */
export async function writeUnit(path: string, text: string): Promise<void> {
  await writeDurably(path, [Buffer.from(text)], { mode: 0o644 }).catch((error: unknown) => {
    throw new ServiceError(`cannot write ${path}: ${messageOf(error)}`, error);
  });
}

/** False when installing into an image. */
function isLive(root: string): boolean {
  return root === "/" && hasSystemd();
}

/** The first path component that non-root users cannot access. */
function closedPart(path: string): string | undefined {
  for (let part = path; ; part = dirname(part)) {
    const needed = part === path ? 0o004 : 0o001;
    if ((statSync(part).mode & needed) === 0) return part;
    if (part === dirname(part)) return undefined;
  }
}

/** The service runs as root only if the settings name a runtime or a routing mode, or `voteOnly`: `revoada reboot` needs root there too. */
export function runsAsRoot(config: NodeConfig): boolean {
  const { processes = "off", containers = "off", podNetwork = "auto", publicAddress = "none" } = config;
  const forwards = podNetwork === "auto" ? publicAddress !== "none" : podNetwork !== "off";
  return processes !== "off" || containers !== "off" || forwards || config.voteOnly === true;
}

/** Throws `NODE_SERVICE_FAILED` if the service could not run. The settings file need not exist yet. */
export function checkService(settings: NodeConfig, config: string, host: ServiceHost): { readonly isRoot: boolean } {
  if (runsAsRoot(settings)) return { isRoot: true };
  const files = [...host.command.filter((word) => word.startsWith("/")), join(host.root, config)];
  for (const path of files.filter((file) => existsSync(file))) {
    const closed = closedPart(path);
    if (closed !== undefined)
      throw new ServiceError(
        `the service does not run as root and cannot read ${path}: ${closed} is closed to other users`,
      );
  }
  if (stateDirectoryOf(settings.dataDir) === undefined)
    throw new ServiceError(
      `dataDir is ${settings.dataDir}: a service that does not run as root keeps its data below /var/lib`,
    );
  return { isRoot: false };
}

/** Installs and starts the service of a node; says whether it runs. An installed one is replaced and restarted. */
export async function installService(
  config: NodeConfig,
  configFile: string,
  host: ServiceHost,
): Promise<{ readonly unit: string; readonly isStarted: boolean; readonly isRoot: boolean }> {
  const { isRoot } = checkService(config, configFile, host);
  const path = unitPath(host.root);
  const text = renderUnit({ command: host.command, config: configFile, dataDirectory: config.dataDir, isRoot });
  mkdirSync(dirname(path), { recursive: true });
  await writeUnit(path, text);
  await exemptFromNeedrestart(host.root).catch((error: unknown) => {
    throw new ServiceError(`cannot write ${needrestartRulePath(host.root)}: ${messageOf(error)}`, error);
  });
  const isStarted = isLive(host.root);
  if (isStarted) systemctl(host.root, "daemon-reload");
  systemctl(host.root, "enable", unitName);
  if (isStarted) systemctl(host.root, "restart", unitName);
  return { unit: path, isStarted, isRoot };
}

/** For a dynamic user, systemd keeps the data below `/var/lib/private` and leaves a link. No other link is followed. */
async function purge(data: string, root: string): Promise<void> {
  const real = existsSync(data) ? realpathSync(data) : data;
  if (real.startsWith(join(realpathSync(root), "var/lib/private/"))) await removeTree(real);
  await removeTree(resolve(data));
}

/** Stops the service and the programs that it ran, and removes its unit. The data directory stays unless `purge`. */
export async function removeService(
  config: NodeConfig,
  host: ServiceHost,
  options: { readonly purge: boolean },
): Promise<{ readonly unit: string }> {
  const path = unitPath(host.root);
  const isStarted = isLive(host.root);
  if (isStarted) systemctl(host.root, "stop", unitName);
  systemctl(host.root, "disable", unitName);
  const data = join(host.root, config.dataDir);
  await stopProcesses(data, graceMs);
  // The containers and links of this machine do not belong to an image.
  if (host.root === "/") await removeContainers(data, graceMs).then(() => removePodNetwork(data));
  await unmountPools(data);
  rmSync(path);
  rmSync(needrestartRulePath(host.root), { force: true });
  if (isStarted) systemctl(host.root, "daemon-reload");
  if (options.purge) await purge(data, host.root);
  return { unit: path };
}
