/** Which services must stay on one machine. */
import type { Context } from "../context.ts";
import { membersOf, podOwnerOf, replicasOf, type Service, startsFirst } from "../project.ts";
import { claimOf, mainClaim, type PlacedMount } from "./place.ts";

/** The path, if another machine would have other files or devices there. */
function machinePathOf({ kind, volume, place }: PlacedMount): string | undefined {
  if (place?.type === "host") return place.path;
  const isCommon = /^\/dev\/(null|zero|u?random|shm|fuse|net\/tun|log)$/.test(volume);
  return kind === "system" && /^\/dev(\/|$)/.test(volume) && !isCommon ? volume : undefined;
}

export function needsHardware({ fields }: Service): boolean {
  const reservations = fields.child("deploy").child("resources").child("reservations");
  return reservations.has("devices") || ["gpus", "platform", "runtime"].some((key) => fields.has(key));
}

/**
 * The services that get the main claim: those that mount it, and those without a reason to run elsewhere. They fail over
 * together, and start again in their order.
 */
export function servicesBesideData(context: Context, mounts: readonly PlacedMount[]): ReadonlySet<Service> {
  const users = new Set(mounts.filter((mount) => claimOf(mount) === mainClaim).map(({ service }) => service));
  const hasOwnPlace = (service: Service): boolean => {
    const { name } = service;
    const isTied = mounts.some((mount) => mount.service === service && (claimOf(mount) ?? machinePathOf(mount)));
    return needsHardware(service) || isTied || startsFirst(service) || context.settings.has(`services.${name}.node`);
  };
  // The cache that an image happens to declare is no reason to tie the whole app to one machine.
  const hasData = mounts.some((mount) => claimOf(mount) === mainClaim && !mount.isOfImage);
  const follows = (service: Service): boolean => {
    const members = membersOf(context, podOwnerOf(context, service));
    return members.some((member) => users.has(member)) || (hasData && !members.some(hasOwnPlace));
  };
  return new Set([...context.services.values()].filter((service) => replicasOf(service) <= 1 && follows(service)));
}

/** Services that share a pod, a path of a machine or one of the project's claims run on one machine. */
function groupsOf(
  context: Context,
  mounts: readonly PlacedMount[],
  besideData: ReadonlySet<Service>,
): ReadonlySet<readonly Service[]> {
  const groups = new Map<Service, readonly Service[]>();
  const join = (services: readonly Service[]): void => {
    const joined = [...new Set(services.flatMap((service) => groups.get(service) ?? service))];
    for (const service of joined) groups.set(service, joined);
  };
  for (const service of context.services.values()) join([service, podOwnerOf(context, service)]);
  const sharedBy = ({ place }: PlacedMount): string | undefined => {
    if (place?.type === "host") return place.path;
    return place?.type === "claim" && place.settingsPrefix !== undefined ? place.claim : undefined;
  };
  for (const [shared, users] of Map.groupBy(mounts, sharedBy))
    if (shared !== undefined)
      join([...users.map(({ service }) => service), ...(shared === mainClaim ? besideData : [])]);
  return new Set(groups.values());
}

function nodeOf(context: Context, group: readonly Service[], ties: readonly PlacedMount[]): string | undefined {
  const { settings, report, record, options } = context;
  const names = group.map(({ name }) => name);
  const asked = [...new Set(names.flatMap((name) => settings.get(`services.${name}.node`) ?? []))];
  if (asked.length > 1)
    report.refuse("node", `${names.join(", ")} share data or a pod, so they cannot run on ${asked.join(" and ")}`);
  const chosen = asked[0] ?? settings.get("node");
  const [tie] = ties;
  if (tie === undefined) {
    if (chosen && settings.has("max-loss")) report.warn("node", `${names.join(", ")} cannot fail over from ${chosen}`);
    return chosen;
  }
  const node = chosen ?? names.map((name) => record.nodes.get(name)).find(Boolean) ?? options.cluster?.defaultNode;
  const paths = [...new Set(ties.map(machinePathOf))].join(", ");
  if (node === undefined) {
    const message = `name the machine that has ${paths} with --node ${tie.service.name}=NODE`;
    return options.cluster === undefined ? report.warn(tie.origin, message) : report.refuse(tie.origin, message);
  }
  report.warn(tie.origin, `${names.join(", ")} must stay on node ${node} for ${paths}, and cannot fail over`);
  for (const { service } of ties) record.nodes.set(service.name, node);
  return node;
}

export function assignNodes(
  context: Context,
  mounts: readonly PlacedMount[],
  besideData: ReadonlySet<Service>,
): ReadonlyMap<Service, string> {
  const nodes = new Map<Service, string>();
  for (const group of groupsOf(context, mounts, besideData)) {
    const ties = mounts.filter((mount) => group.includes(mount.service) && machinePathOf(mount) !== undefined);
    const node = nodeOf(context, group, ties);
    if (node !== undefined) for (const service of group) nodes.set(service, node);
  }
  return nodes;
}
