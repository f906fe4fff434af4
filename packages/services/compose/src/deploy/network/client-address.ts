/** Lets the published ports see their clients where the cluster's addresses allow it. */
import { isFabricError } from "@revoada/fabric";
import {
  apiAddressReason,
  type Condition,
  conditionOf,
  entrancesOf,
  type Event,
  type Node,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { publishedName } from "../../names.ts";
import { clientAddressKey, obstacles, unseenByMail, unseenClients } from "../../network/client-address.ts";
import { withNetworkEntry } from "../../record.ts";
import type { Translation } from "../../types.ts";
import { warn } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import { keyOf, type ProjectApi, unlessForbidden } from "../api/project-api.ts";
import { isRecordObject } from "../cluster/project-record.ts";
import { liveServicesOf, readLiveWorkloads } from "../cluster/workloads.ts";
import { needsDnsRecords } from "./address-advice.ts";
import { addressesOf, type ExposedObject, publishPorts, seesClients } from "./addresses.ts";

/** An address moves within a second or two. This leaves time for a node that first probes whether it is free. */
const followMs = 20_000;

const isPublished = (object: KubernetesObject): boolean => keyOf(object) === `Service ${publishedName}`;
const readPublished = (api: ProjectApi): Promise<ExposedObject | undefined> => api.get("Service", publishedName);

function floatingOf(service: ExposedObject | undefined): Condition | undefined {
  return conditionOf(service?.status?.conditions, "FloatingAddress");
}

function masqueraded(object: ExposedObject): ExposedObject {
  return isPublished(object) ? { ...object, spec: { ...object.spec, externalTrafficPolicy: "Cluster" } } : object;
}

/** Tells whether pods can run on a machine that visitors do not reach. Ports that see their clients would have no address there. */
function hasInnerMachines(nodes: readonly Node[]): boolean {
  const entrances = entrancesOf(nodes, () => false);
  const runsPods = ({ status }: Node): boolean => status?.runtimeHandlers?.some(({ name }) => name === "cri") === true;
  return entrances.length > 0 && nodes.some((node) => runsPods(node) && !entrances.includes(node));
}

/**
 * Whether it would cost availability if the address followed the pods. That of the APIs stays on masters, and is the last one left for an ingress
 * controller. Without a pool, the ports would be at the address of whichever machine an update has chosen.
 */
function mustNotFollow(
  service: ExposedObject | undefined,
  { clientAddress }: Translation,
  mayTakeApis: boolean,
  nodes: readonly Node[],
): boolean {
  const floating = floatingOf(service);
  if (floating !== undefined) return floating.reason === apiAddressReason && !mayTakeApis;
  return hasInnerMachines(nodes) || (addressesOf(service).length > 1 && clientAddress?.isTied !== true);
}

function obstacleOf(live: ExposedObject | undefined, nodes: readonly Node[]): keyof typeof obstacles {
  if (floatingOf(live) !== undefined) return "shared";
  return needsDnsRecords(nodes, addressesOf(live)) ? "public" : "no-pool";
}

/** Publishes the ports. Those that have never seen their clients' addresses give that up for a stable address, unless one is for mail. */
export async function publish(api: ProjectApi, translation: Translation, nodes: readonly Node[]): Promise<void> {
  if (translation.clientAddress?.isPromised !== false) return publishPorts(api, translation, nodes);
  const plain = { ...translation, objects: translation.objects.map(masqueraded) };
  const { isRequired = false } = translation.clientAddress;
  const before = await readPublished(api);
  const mayTakeApis = nodes.length === 1 && translation.urls.length === 0;
  if (before !== undefined) {
    // If it already sees them, an `up` has failed after this step.
    const staysPlain = mustNotFollow(before, translation, mayTakeApis && seesClients(before), nodes);
    if (staysPlain && isRequired) throw refusal(`ports: ${unseenByMail(obstacles[obstacleOf(before, nodes)])}`);
    return publishPorts(api, staysPlain ? plain : translation, nodes);
  }
  try {
    await publishPorts(api, translation, nodes);
  } catch (error) {
    // The ports may still fit on an address that follows other pods. If not, this is refused too.
    if (!isFabricError(error, "COMPOSE_REFUSED") || isRequired) throw error;
    return publishPorts(api, plain, nodes);
  }
  const live = await readPublished(api);
  if (live === undefined || !mustNotFollow(live, translation, mayTakeApis, nodes)) return;
  if (isRequired) {
    await api.delete(live);
    throw refusal(`ports: ${unseenByMail(obstacles[obstacleOf(live, nodes)])}`);
  }
  for (const service of plain.objects.filter(isPublished)) await api.apply(service);
}

function withState(translation: Translation, state: string): Translation {
  const objects = translation.objects.map((object) =>
    isRecordObject(object) ? withNetworkEntry(object, clientAddressKey, state) : object,
  );
  return { ...translation, objects };
}

/** The translation as {@link publish} has changed it. Its record keeps the next `up` from trying again, which could change the address. */
export async function asPublished(
  api: ProjectApi,
  translation: Translation,
  nodes: readonly Node[] = [],
): Promise<Translation> {
  if (translation.clientAddress?.isPromised !== false) return translation;
  const live = translation.objects.some(isPublished) ? await readPublished(api) : undefined;
  // This command leaves out the services that have ports, so nothing is promised yet.
  if (live === undefined) return withState(translation, "wanted");
  if (seesClients(live)) return translation;
  const obstacle = obstacleOf(live, nodes);
  warn(api.caller, `ports: ${unseenClients(obstacles[obstacle])}`);
  return withState({ ...translation, objects: translation.objects.map(masqueraded) }, obstacle);
}

/** The node that has last announced the floating address. Undefined if its event has expired. */
async function holderOf(api: ProjectApi, { metadata }: ExposedObject): Promise<string | undefined> {
  const fieldSelector = `involvedObject.name=${publishedName},reason=AddressAnnounced`;
  const events = (await api.list<Event>("Event", { fieldSelector }).catch(unlessForbidden)) ?? [];
  return events
    .filter(({ involvedObject }) => involvedObject.uid === metadata.uid)
    .toSorted((one, other) => (one.lastTimestamp ?? "").localeCompare(other.lastTimestamp ?? ""))
    .at(-1)?.source?.host;
}

/** The services with published ports that run, but not on this node. */
async function absentFrom(
  api: ProjectApi,
  { ports }: Pick<Translation, "ports">,
  node: string,
): Promise<readonly string[]> {
  return (await readLiveWorkloads(api))
    .flatMap(liveServicesOf)
    .filter(({ service }) => ports.some((port) => port.service === service))
    .filter(({ pods }) => pods.length > 0 && pods.every(({ spec }) => spec.nodeName !== node))
    .map(({ service }) => service);
}

/** Waits until a floating address that follows the pods has arrived. Until then, the ports refuse connections. */
export async function awaitFloatingAddress(api: ProjectApi, translation: Pick<Translation, "ports">): Promise<void> {
  const service = translation.ports.length === 0 ? undefined : await readPublished(api);
  if (service === undefined || !seesClients(service) || floatingOf(service) === undefined) return;
  let problem: string | undefined;
  await api.poll(followMs, async () => {
    const holder = await holderOf(api, service);
    const absent = holder === undefined ? [] : await absentFrom(api, translation, holder);
    problem =
      absent.length === 0
        ? undefined
        : `the ports of ${absent.join(", ")} refuse connections, as the address is on node ${holder}`;
    return problem === undefined;
  });
  if (problem !== undefined)
    warn(api.caller, `${problem}. See why with revoada address list, or set x-revoada.keep-client-address: false`);
}
