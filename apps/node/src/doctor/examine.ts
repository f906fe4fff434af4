import { networkDirectory } from "@revoada/pod-host/internal";
import { addressList, networkCheck } from "@revoada/pod-host/internal/client";
import { hasChosenWireGuard } from "@revoada/pod-network/internal";
import type { Command } from "@revoada/service-kit";
import { ignore, messageOf } from "@revoada/utils";
import { connectNode } from "../client.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { unitName } from "../service/install.ts";
import { isActive } from "../service/system.ts";
import { checkAddress } from "./address.ts";
import { checkClock } from "./clock.ts";
import { checkContainers } from "./containers.ts";
import { checkDisk, checkSync } from "./disk.ts";
import { type CheckName, type Finding, type NamedFinding, warning } from "./finding.ts";
import { checkFirewall } from "./firewall/check.ts";
import { checkCgroups, checkKernel } from "./kernel.ts";
import { checkNetwork } from "./network.ts";
import { checkNode } from "./node.ts";
import { checkPaths } from "./paths.ts";
import { checkPorts } from "./ports.ts";
import { checkPrograms } from "./programs.ts";
import { checkStandby } from "./standby.ts";
import type { Subject } from "./subject.ts";

const answerMs = 5_000;

/** A vote-only node needs nothing that these look for. */
const forPrograms: readonly CheckName[] = ["cgroups", "standby"];

const checks: Record<CheckName, (subject: Subject) => readonly Finding[] | Promise<readonly Finding[]>> = {
  kernel: checkKernel,
  cgroups: checkCgroups,
  disk: checkDisk,
  sync: checkSync,
  clock: checkClock,
  address: checkAddress,
  network: checkNetwork,
  paths: checkPaths,
  ports: checkPorts,
  firewall: checkFirewall,
  programs: checkPrograms,
  standby: checkStandby,
  containers: checkContainers,
  node: checkNode,
};

/** Asks the node with these settings, if it runs and this user may. */
export async function findSubject(settings: NodeConfig): Promise<Subject> {
  const isEncrypted = settings.podNetwork === undefined && hasChosenWireGuard(networkDirectory(settings.dataDir));
  const config: NodeConfig = isEncrypted ? { ...settings, podNetwork: "wireguard" } : settings;
  const signal = AbortSignal.timeout(answerMs);
  await using node = await connectNode(config.dataDir, { signal }).catch(
    ignore("the check of the node reports that it does not answer"),
  );
  const status = await node?.status().catch(ignore("the check of the node reports that it does not answer"));
  const ask = async <Report>(method: Command<void, Report>): Promise<Report | undefined> =>
    node && method.call(node.control, undefined, { signal });
  const { pool = [] } = (await ask(addressList).catch(ignore("the node may have no quorum"))) ?? {};
  const network = await ask(networkCheck).catch(ignore("the node may run no pods"));
  const isRunning = node !== undefined || isActive(unitName);
  return { config, status, network, isRunning, isRoot: process.getuid?.() === 0, hasPool: pool.length > 0 };
}

/** Runs checks, and leaves the machine as it was. One that breaks does not hide the others. */
export async function examine(subject: Subject, names: readonly CheckName[]): Promise<readonly NamedFinding[]> {
  const findings: NamedFinding[] = [];
  for (const check of names) {
    if (subject.config.voteOnly === true && forPrograms.includes(check)) continue;
    try {
      for (const finding of await checks[check](subject)) findings.push({ check, ...finding });
    } catch (error) {
      const remedy = `correct that, or leave the check out with --skip ${check}`;
      findings.push({ check, ...warning(`not checked: ${messageOf(error)}`, remedy) });
    }
  }
  return findings;
}
