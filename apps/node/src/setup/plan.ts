/** Decides what `init` and `join` do, and changes nothing. */
import { existsSync } from "node:fs";
import { shortId } from "@revoada/fabric/internal";
import { parseJoinToken } from "@revoada/host/internal";
import { messageOf, splitAddress } from "@revoada/utils";
import type { ConfigSources } from "../config/config.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { checkCombination } from "../daemon/check-settings.ts";
import { findSubject } from "../doctor/examine.ts";
import type { Subject } from "../doctor/subject.ts";
import { ConfigInvalidError, SetupRefusedError } from "../errors.ts";
import { facePlugin } from "../face-packages.ts";
import { packageService } from "../service-packages.ts";
import { checkService, installedUnit, installService, systemctl, unitName } from "../service/install.ts";
import { hasSystemd, isActive, runsWith, unitProperty } from "../service/system.ts";
import { ownCommand, readsConfig } from "../service/unit.ts";
import { containerdSteps } from "./containerd.ts";
import { withEncryption } from "./encryption.ts";
import { requireIpv4 } from "./ipv4.ts";
import { checkEntrance, enterCluster, presentMembership } from "./membership.ts";
import { checkJoinPool, checkPool } from "./pool.ts";
import { listenTowards, natWarning } from "./reach-cluster.ts";
import { rejoinSteps } from "./rejoin.ts";
import { addSettings, defaultListenOf, type MachineSettings, machineSettings, withSettings } from "./settings-file.ts";
import type { Step } from "./step.ts";
import { unserved } from "./vote-only.ts";
import { checkPublicAddress } from "./visitors.ts";

export interface SetupOrder {
  readonly sources: ConfigSources;
  /** Undefined to found a cluster. */
  readonly token: string | undefined;
  readonly pool: readonly string[];
  readonly signal: AbortSignal;
}

interface SetupPlan {
  /** What the owner has set. The settings of `subject` also have what the node has chosen by itself. */
  readonly config: NodeConfig;
  readonly subject: Subject;
  readonly steps: readonly Step[];
  readonly warning: string | undefined;
}

/** Rejects if the input is wrong, or contradicts what the machine has. */
export async function planSetup(order: SetupOrder): Promise<SetupPlan> {
  const { sources, pool, signal } = order;
  const token = order.token === undefined ? undefined : parseJoinToken(order.token);
  const peers = token?.addresses.map((address) => splitAddress(address).host) ?? [];
  const unit = installedUnit();
  const machine = { listen: defaultListenOf(token === undefined ? pool : peers), hasService: unit !== undefined };
  const asked = await machineSettings(sources, machine);
  if (asked.conflict !== undefined) throw asked.conflict;
  if (unit !== undefined && !readsConfig(unit, asked.path))
    throw new SetupRefusedError(`${unitName} does not read ${asked.path}: name its settings with --config`);
  const member = await presentMembership(asked.config, token);
  // A member stays where its peers know it.
  const listen = member?.listen ?? (token && (await listenTowards(token, signal))) ?? machine.listen;
  const found = await machineSettings(sources, { ...machine, listen });
  const settings = member === undefined && token === undefined ? withEncryption(found) : found;
  const { config } = settings;
  if (member === undefined) requireIpv4(config);
  checkCombination(config);
  if (unit === undefined) checkService(config, settings.path, { root: "/", command: ownCommand() });
  if (token === undefined) checkPool(pool, config, peers);
  else checkJoinPool(pool, config, peers);
  if (member === undefined) checkPublicAddress(config, peers);
  checkFiles(config);
  await checkFaces(config);
  await checkServicePackages(config);
  if (member === undefined) await checkEntrance(config, token, signal);
  const subject = await findSubject(config);
  if (subject.isRunning && !isActive(unitName))
    throw new SetupRefusedError(`a node runs in ${config.dataDir} outside ${unitName}: stop it first`);
  if (subject.isRunning && member === undefined)
    throw new SetupRefusedError(`${unitName} runs, but ${config.dataDir} has no node: stop it first`);
  const verb = token === undefined ? "found a cluster" : `join cluster ${shortId(token.clusterId)}`;
  const steps = [
    ...nodeSteps(settings, member === undefined ? verb : undefined, order),
    ...(await containerdSteps(config)),
  ];
  const rejoin = member && order.token !== undefined ? rejoinSteps(config.dataDir, order.token, subject.status) : [];
  return {
    config,
    subject: { ...subject, hasPool: subject.hasPool || pool.length > 0 },
    steps: [...steps, ...serviceSteps(settings, steps.length > 0), ...rejoin],
    warning: member === undefined ? natWarning(config, peers) : undefined,
  };
}

/** Why this user cannot set this machine up. A dry run works all the same, and says so. */
export function whyCannotSetUp(): string | undefined {
  if (process.getuid?.() !== 0) return "only root can install a service";
  return hasSystemd() ? undefined : "systemd does not run here: let your service manager run revoada up instead";
}

function checkFiles(config: NodeConfig): void {
  for (const name of ["addressHook", "rebootCommand", "resolvConf"] as const) {
    const path = config[name];
    if (path !== undefined && !existsSync(path)) throw new ConfigInvalidError(name, `there is no ${path}`);
  }
}

async function checkFaces({ faces = [] }: NodeConfig): Promise<void> {
  try {
    for (const face of faces) await (await facePlugin(face)).serve?.();
  } catch (error) {
    throw new ConfigInvalidError("faces", messageOf(error));
  }
}

async function checkServicePackages({ services = [] }: NodeConfig): Promise<void> {
  try {
    for (const service of services) await packageService(service);
  } catch (error) {
    throw new ConfigInvalidError("services", messageOf(error));
  }
}

/** The cluster comes first, because only it can tell whether a token is still valid. */
function nodeSteps(
  { path, config, additions, note }: MachineSettings,
  entrance: string | undefined,
  order: SetupOrder,
): Step[] {
  const written = { ...additions };
  const enter: Step = {
    summary: `${entrance}, at ${config.advertise ?? config.listen} with the data in ${config.dataDir}`,
    async run({ signal }) {
      const { isLimited } = await enterCluster(config, order.token, signal);
      // Such a node may serve no API.
      if (isLimited && written.faces !== undefined) written.faces = unserved(written.faces);
    },
  };
  const names = Object.keys(additions);
  const action = existsSync(path) ? `add ${names.join(", ")} to ${path}` : `write ${path}`;
  const write: Step = {
    summary: note === undefined ? action : `${action}\n${note}`,
    content: withSettings("", additions),
    run: () => addSettings(path, written),
  };
  return [...(entrance === undefined ? [] : [enter]), ...(names.length === 0 ? [] : [write])];
}

/** A unit that exists is kept, with whatever its operator has changed. */
function serviceSteps({ path, config }: MachineSettings, hasChanges: boolean): readonly Step[] {
  if (installedUnit() === undefined) {
    const run = async (): Promise<void> => {
      await installService(config, path, { root: "/", command: ownCommand() });
    };
    return [{ summary: `install and start ${unitName}`, run }];
  }
  if (!hasChanges && runsWith(unitName, path) && unitProperty(unitName, "UnitFileState") === "enabled") return [];
  const run = async (): Promise<void> => {
    systemctl("/", "daemon-reload");
    systemctl("/", "enable", unitName);
    systemctl("/", "restart", unitName);
  };
  return [{ summary: isActive(unitName) ? `restart ${unitName}; programs keep running` : `start ${unitName}`, run }];
}
