/** Asks the machines and `what-if` about reboots, and changes nothing. */
import type { ClusterNode, ServiceHost } from "@revoada/fabric";
import { announcedRebootMs } from "@revoada/fabric/internal";
import { hasReplica } from "@revoada/service-kit/internal";
import { recordOf } from "@revoada/standby/internal";
import { messageOf } from "@revoada/utils";
import { whatIfKey } from "@revoada/what-if/internal";
import { nodeProblemKeys, shuttingDown, standbyKind, volumeHoldKind } from "@revoada/workload/internal/objects";
import { downtimeOf, quorumObstacle, volumeObstacle } from "./core/judge.ts";
import { RebootError } from "./errors.ts";
import { serviceName } from "./gossip.ts";
import { machineCall } from "./machine/call.ts";
import { isUpgradeTurn } from "./turn.ts";

const backupDuty = "revoada.backup";
const concurrency = 16;

/** What a reboot of one machine would mean now. */
export interface PlannedReboot {
  readonly name: string;
  /** Absent if the machine does not answer. */
  readonly bootId?: string | undefined;
  /** What would be down until it is back, each with its cause. */
  readonly down: readonly string[];
  /** Why it must not reboot now. */
  readonly obstacles: readonly string[];
}

/** Workers go first. The node where the command was typed goes last, so that its terminal lasts, and the leader before it. */
export function inOrder(
  { nodes }: Pick<ServiceHost, "nodes">,
  chosen: readonly ClusterNode[],
  last?: string,
): readonly string[] {
  const rank = ({ id, name }: ClusterNode): number => {
    if (name === last) return 3;
    if (id === nodes.leader()) return 2;
    return nodes.formation().nodes.get(id)?.replica === "voter" ? 1 : 0;
  };
  return chosen.toSorted((one, other) => rank(one) - rank(other)).map(({ name }) => name);
}

function memberObstacle(host: ServiceHost, member: ClusterNode, isNeeded: boolean): string | undefined {
  const { id, name, isAlive, facts } = member;
  if (!isAlive) return isNeeded ? `${name} is down` : undefined;
  if (facts.get("restarting") === "1" || facts.get(nodeProblemKeys.notReady) === shuttingDown)
    return `${name} is stopping`;
  // Any replica may become the leader, and has to go on with the run.
  if (facts.has(serviceName) || !hasReplica(host, id)) return undefined;
  return `${name} is starting, or runs without the service reboot`;
}

/** Work that a reboot of any machine could interrupt. */
async function workObstacles({ catalog, objects, signal }: ServiceHost): Promise<readonly string[]> {
  const leases = (await catalog.leases.list({ signal })).flatMap((lease) => {
    if (isUpgradeTurn(lease)) return "a package upgrade is restarting a daemon";
    return lease.duty === backupDuty ? `a ${lease.holder} is running` : [];
  });
  const holds = (await objects.list(volumeHoldKind, { signal })).items.map(
    ({ ref }) => `data in the namespace ${ref.namespace} is being restored, rolled back or moved`,
  );
  return [...leases, ...holds];
}

async function inspect(host: ServiceHost, name: string): Promise<Pick<PlannedReboot, "bootId" | "obstacles">> {
  const member = host.nodes.list().find((one) => one.name === name);
  if (member === undefined) return { obstacles: [`${name} is no longer a member`] };
  if (!member.isAlive) return { obstacles: [`${name} is down`] };
  try {
    const { bootId, obstacle } = await machineCall.ask(host, member.id, { verb: "inspect" });
    return { bootId, obstacles: obstacle === undefined ? [] : [`${name} ${obstacle}`] };
  } catch (error) {
    host.signal.throwIfAborted();
    return { obstacles: [`${name} does not answer: ${messageOf(error)}`] };
  }
}

/** With `needsAll`, any member that is down is an obstacle. */
export async function plan(
  host: ServiceHost,
  names: readonly string[],
  needsAll: boolean,
): Promise<readonly PlannedReboot[]> {
  const { nodes, objects, signal } = host;
  const whatIf = host.service(whatIfKey);
  if (whatIf === undefined)
    throw new RebootError("REBOOT_REFUSED", `${host.node.name} runs without the service what-if`);
  const common = [
    ...nodes.list().map((member) => memberObstacle(host, member, needsAll)),
    ...(await workObstacles(host)),
  ];
  // Their run was cancelled, and a shutdown can be delayed.
  const told = nodes.list().filter(({ isAlive, facts }) => isAlive && announcedRebootMs(facts) > 0);
  const alive = new Set(nodes.list().flatMap(({ name, isAlive }) => (isAlive ? name : [])));
  const records = (await objects.list(standbyKind, { signal })).items.flatMap((item) => recordOf(item) ?? []);
  const asked = names.filter((name) => alive.has(name));
  // Without names, it predicts the loss of each machine alone.
  const predictions =
    asked.length === 0 ? [] : await whatIf.ask(asked.length === 1 ? { nodes: asked } : {}, { signal });
  const planOne = async (name: string): Promise<PlannedReboot> => {
    const { bootId, obstacles: own } = await inspect(host, name);
    const prediction = predictions.find(({ lost }) => lost[0] === name);
    const ofQuorum = prediction === undefined ? `${name} is down` : quorumObstacle(name, prediction);
    const ofTold = told.flatMap((other) => (other.name === name ? [] : `${other.name} has been told to reboot`));
    const ofVolumes = records.map((record) => volumeObstacle(name, record, alive));
    const all = [...own, ofQuorum, ...common, ...ofTold, ...ofVolumes];
    const down = prediction === undefined || ofQuorum !== undefined ? [] : downtimeOf(prediction);
    return { name, bootId, down, obstacles: [...new Set(all)].filter((one) => one !== undefined) };
  };
  const planned: PlannedReboot[] = [];
  for (let first = 0; first < names.length; first += concurrency)
    planned.push(...(await Promise.all(names.slice(first, first + concurrency).map(planOne))));
  return planned;
}

/** The first few of many. */
export function someOf(texts: readonly string[]): string {
  const maxNamed = 5;
  const more = texts.length > maxNamed ? `; and ${texts.length - maxNamed} more` : "";
  return texts.slice(0, maxNamed).join("; ") + more;
}

/** Why the machine has to wait, if it does. */
export function whyNot({ name, down, obstacles }: PlannedReboot, allowsDowntime: boolean): string | undefined {
  if (obstacles.length > 0) return someOf(obstacles);
  if (down.length === 0 || allowsDowntime) return undefined;
  return `without --allow-downtime, a reboot of ${name} may not take down ${someOf(down)}`;
}
