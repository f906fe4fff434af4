/** `revoada service upgrade`: lets the service run this installation. The package calls it after each installation. */
import { spawnSync } from "node:child_process";
import { existsSync, readlinkSync } from "node:fs";
import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { version } from "@revoada/host/internal/client";
import { compareVersions } from "@revoada/topology/internal";
import { ServiceError, UpgradeDeferredError } from "../errors.ts";
import { systemctl, unitName, unitPath, writeUnit } from "./install.ts";
import { upgradedUnit } from "./installed-unit.ts";
import { awaitStatus, type RestartOptions, restartSafely } from "./restart.ts";
import { hasSystemd, isActive, unitProperty } from "./system.ts";

export interface UpgradeOptions extends Omit<RestartOptions, "restart" | "isRunning"> {
  /** The text of the installed unit. */
  readonly unit: string;
  /** The settings file that it names. */
  readonly config: string;
  /** This program and its first arguments. */
  readonly command: readonly string[];
  readonly mayRestart: boolean;
  readonly allowsDowngrade: boolean;
}

/** Checks in a process of its own, which like the service has neither this shell's variables nor its directory. Throws `NODE_UPGRADE_DEFERRED`. */
export function requireValidSettings([program = "", ...words]: readonly string[], config: string): void {
  const validate = [...words, "config", "validate", "--config", config];
  const env = { PATH: process.env["PATH"] };
  const { status, stderr, error } = spawnSync(program, validate, { cwd: "/", env, encoding: "utf8", timeout: 120_000 });
  if (status === 0) return;
  throw new UpgradeDeferredError(
    `${version} would not start with ${config}`,
    `Correct that, then run: revoada service upgrade\n${error?.message ?? stderr.trim()}`,
  );
}

/** True if the unit has changed. */
async function upgradeUnit(options: UpgradeOptions): Promise<boolean> {
  const { text, isEdited } = upgradedUnit(options.unit, options);
  if (text === options.unit) return false;
  await writeUnit(unitPath("/"), text);
  if (hasSystemd()) systemctl("/", "daemon-reload");
  options.say(`${unitName} now starts ${options.command.join(" ")}`);
  if (isEdited) options.say("it has lines of your own, so the rest stays; revoada service install would replace it");
  return true;
}

/** Each installation of the package has its own Node, so this also tells two builds of one version apart. */
function runsThisNode(pid: number): boolean {
  const link = `/proc/${pid}/exe`;
  return existsSync(link) && readlinkSync(link) === process.execPath;
}

function refuseDowngrade(status: NodeStatus): void {
  if (compareVersions(status.version, version) <= 0) return;
  throw new UpgradeDeferredError(
    `it runs ${status.version}, whose data ${version} may not be able to read`,
    `Install ${status.version} again, or read "Go back" in docs/upgrading.md and run: revoada service upgrade --allow-downgrade`,
  );
}

/** Rejects with `NODE_UPGRADE_DEFERRED` if the daemon had to be left running, and with `NODE_SERVICE_FAILED` if the new one does not work. */
export async function upgradeService(options: UpgradeOptions): Promise<void> {
  const { say, force } = options;
  const isRunning = isActive(unitName);
  const before = isRunning
    ? await awaitStatus(force ? { ...options, patienceMs: 0 } : options).catch((error: unknown) => {
        if (!force || options.signal.aborted) throw error;
        return undefined;
      })
    : undefined;
  if (before !== undefined && !options.allowsDowngrade) refuseDowngrade(before);
  const isUnitNew = await upgradeUnit(options);
  if (!isRunning) return say(`${unitName} is not running; it will run ${version} from its next start`);
  if (!isUnitNew && before?.version === version && runsThisNode(before.pid)) return say(`this node runs ${version}`);
  if (!options.mayRestart) return say(`the daemon was not restarted. To run ${version}, run: revoada service upgrade`);
  const service = {
    restart: () => systemctl("/", "restart", unitName),
    isRunning: () => unitProperty(unitName, "SubState") === "running",
  };
  const after = await restartSafely({ ...options, ...service }, before);
  if (after.version !== version)
    throw new ServiceError(`the new daemon reports ${after.version}, not ${version}: see systemctl cat ${unitName}`);
  say(`this node runs ${version}`);
}
