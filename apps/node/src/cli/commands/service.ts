import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { isFabricError } from "@revoada/fabric";
import { ignore, messageOf } from "@revoada/utils";
import { connectNode } from "../../client.ts";
import { loadConfig } from "../../config/config.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { serviceConfigFile } from "../../config/settings.ts";
import { ServiceError } from "../../errors.ts";
import { configFileOf } from "../../service/installed-unit.ts";
import { readIfPresent } from "../../service/system.ts";
import { ownCommand } from "../../service/unit.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { askLastBackups, unknownBackups } from "../last-backups.ts";
import { confirmLoss, hasConsent, yesFlag } from "../losses.ts";
import { durationFlag, sourcesOf } from "./common.ts";

const defaultPatienceMs = 30_000;

const flags: readonly FlagSpec[] = [
  {
    name: "config",
    value: "FILE",
    summary: `the settings of the node (default: ${serviceConfigFile})`,
    completes: "file",
  },
  {
    name: "root",
    value: "DIR",
    summary: "operate on another root directory, such as a disk image",
    completes: "directory",
  },
];

/** Loads the configuration file only: the service will not see this shell's flags and variables. */
function settingsOf(invocation: Invocation, config: string): Promise<NodeConfig> {
  const root = invocation.value("root") ?? "/";
  const file = resolve(root, `.${config}`);
  return loadConfig({
    ...sourcesOf(invocation),
    flag: (name) => (name === "config" ? file : undefined),
    flags: () => [],
    environment: {},
  });
}

function hostOf(invocation: Invocation): { readonly root: string; readonly command: readonly string[] } {
  return { root: resolve(invocation.value("root") ?? "/"), command: ownCommand() };
}

/** Before the first step, so that none is left half done. An image may belong to any user. */
function requireRoot(invocation: Invocation, verb: string): void {
  if (hostOf(invocation).root === "/" && process.getuid?.() !== 0)
    throw new ServiceError(`only root can ${verb} the service`);
}

function configOf(invocation: Invocation, fallback: string = serviceConfigFile): string {
  return resolve(invocation.io.workingDirectory, invocation.value("config") ?? fallback);
}

/** `revoada service install`. */
export const serviceInstallCommand: CommandSpec = {
  path: ["service", "install"],
  summary: "install the node as a systemd service",
  details: [
    "Writes, enables and starts revoada.service. It runs as a dynamic user, or as root if the settings enable a pod runtime.",
    "Run it again if the revoada executable moves.",
  ],
  flags,
  examples: [
    { command: "revoada service install --config /etc/revoada.yaml", meaning: "systemctl status revoada shows it" },
  ],
  run: async (invocation) => {
    requireRoot(invocation, "install");
    const { installService } = await import("../../service/install.ts");
    const config = configOf(invocation);
    const done = await installService(await settingsOf(invocation, config), config, hostOf(invocation));
    invocation.io.stdout.write(
      `${done.unit} is installed, ${done.isStarted ? "and runs" : "and starts with the host"}${done.isRoot ? " as root" : ""}\n`,
    );
  },
};

/**
 * Not even `--force` passes this, because the new daemon would refuse too. Settings that this release refuses end `--check` here, and an upgrade at
 * its full check of them.
 */
export async function refuseOldReleasesOf(invocation: Invocation, config: string): Promise<void> {
  const settings = await settingsOf(invocation, config).catch((error: unknown) => {
    if (invocation.has("check") && isFabricError(error, "CONFIG_INVALID")) throw error;
    return undefined;
  });
  if (settings === undefined) return;
  const { refuseOldReleases } = await import("../../service/old-releases.ts");
  await refuseOldReleases(settings.dataDir);
}

/** `revoada service upgrade`. */
export const serviceUpgradeCommand: CommandSpec = {
  path: ["service", "upgrade"],
  summary: "restart the service with this release, once that does not cost the quorum",
  details: [
    "Installing the package runs this. It checks the settings, points the unit at this program and restarts the daemon; programs keep running.",
    "Nodes that hold a copy of the log take turns, so it may run on all machines at once. A service that is stopped stays stopped.",
  ],
  flags: [
    { name: "timeout", value: "DURATION", summary: "how long to wait for a missing voter (default: 30s)" },
    { name: "force", summary: "restart without checking the quorum or the settings" },
    { name: "allow-downgrade", summary: "also replace a daemon of a newer release" },
    { name: "no-restart", summary: "only update the unit" },
    { name: "check", summary: "only refuse a cluster or a supervisor that is too old, or an invalid settings file" },
  ],
  examples: [
    { command: "revoada service upgrade", meaning: "after npm install, or if the package said that it waits" },
    { command: "revoada service upgrade --timeout 1h", meaning: "restart when a voter that is down has come back" },
  ],
  run: async (invocation) => {
    const { io } = invocation;
    const patienceMs = durationFlag(invocation, "timeout") ?? defaultPatienceMs;
    const { installedUnit, unitName } = await import("../../service/install.ts");
    const unit = installedUnit();
    if (unit === undefined) throw new ServiceError(`there is no ${unitName}: run revoada init or revoada join`);
    if (process.getuid?.() !== 0) throw new ServiceError("only root can upgrade the service");
    const config = configFileOf(unit);
    if (config !== undefined) await refuseOldReleasesOf(invocation, config);
    if (invocation.has("check")) return;
    // Early, because needrestart runs right after apt, and must not restart a daemon that has to wait.
    const { exemptFromNeedrestart } = await import("../../service/needrestart.ts");
    await exemptFromNeedrestart("/").catch((error: unknown) =>
      io.stderr.write(`warning: needrestart may restart the daemon out of turn: ${messageOf(error)}\n`),
    );
    if (config === undefined) throw new ServiceError(`${unitName} names no --config: restart it yourself`);
    const { requireValidSettings, upgradeService } = await import("../../service/upgrade.ts");
    if (!invocation.has("force")) requireValidSettings(ownCommand(), config);
    await upgradeService({
      unit,
      config,
      command: ownCommand(),
      dataDirectory: (await settingsOf(invocation, config)).dataDir,
      patienceMs,
      force: invocation.has("force"),
      allowsDowngrade: invocation.has("allow-downgrade"),
      mayRestart: !invocation.has("no-restart"),
      say: (line) => io.stdout.write(`${line}\n`),
      signal: io.signal,
    });
  },
};

async function confirmPurge(invocation: Invocation, directory: string): Promise<void> {
  if (!existsSync(directory)) return;
  await using node = await connectNode(directory, { signal: invocation.io.signal }).catch(
    ignore("its daemon is stopped"),
  );
  const { whole } = node === undefined ? unknownBackups : await askLastBackups(invocation, node);
  const what = `${directory}, with this machine's volumes, keys and copy of the cluster's resources`;
  await confirmLoss(invocation, { heading: "this deletes", losses: [{ what, backup: whole }] }, "Delete it?");
}

/** `revoada service remove`. */
export const serviceRemoveCommand: CommandSpec = {
  path: ["service", "remove"],
  summary: "stop the node and its pods, and remove the systemd service",
  details: ["The node stays a member of its cluster. To remove it permanently, run revoada leave first."],
  flags: [
    ...flags,
    { name: "purge", summary: "also delete the data directory, with the volumes in it, after asking" },
    yesFlag,
  ],
  examples: [{ command: "revoada service remove --purge", meaning: "keeps only the configuration file" }],
  run: async (invocation) => {
    const { removeService, unitPath } = await import("../../service/install.ts");
    requireRoot(invocation, "remove");
    const path = unitPath(hostOf(invocation).root);
    const installed = readIfPresent(path);
    if (installed === undefined)
      throw new ServiceError(`there is no ${path}. To delete the data of a stopped node, see revoada reset --help`);
    const config = await settingsOf(invocation, configOf(invocation, configFileOf(installed)));
    const purge = invocation.has("purge");
    if (purge && !hasConsent(invocation)) await confirmPurge(invocation, join(hostOf(invocation).root, config.dataDir));
    const { unit } = await removeService(config, hostOf(invocation), { purge });
    invocation.io.stdout.write(`${unit} is removed; ${config.dataDir} is ${purge ? "deleted" : "left as it is"}\n`);
  },
};
