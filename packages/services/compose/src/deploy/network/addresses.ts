/** Publishes a project's ports, and reads the addresses that the cluster has given them. */
import { isDeepStrictEqual } from "node:util";
import { FabricError } from "@revoada/fabric";
import {
  allowAnnotation,
  type Condition,
  conditionOf,
  type Node,
  portListOf,
  type Service,
  withPortList,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { publishedName } from "../../names.ts";
import { isForMail } from "../../network/client-address.ts";
import type { Translation } from "../../types.ts";
import { warn } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import { keyOf, type ProjectApi } from "../api/project-api.ts";
import { adviceFor, needsDnsRecords } from "./address-advice.ts";

const addressMs = 20_000;
const reassignMs = 10_000;

interface Rule {
  readonly host?: string;
  readonly http?: { readonly paths: readonly { readonly backend: Backend }[] };
}

interface Backend {
  readonly service: { readonly name: string; readonly port: { readonly number: number } };
}

/** A LoadBalancer Service or an Ingress. */
export interface ExposedObject extends KubernetesObject {
  readonly spec?: {
    readonly ports?: readonly {
      readonly port: number;
      readonly protocol?: string;
      readonly targetPort?: number | string;
    }[];
    readonly externalTrafficPolicy?: string;
    readonly loadBalancerSourceRanges?: readonly string[];
    readonly rules?: readonly Rule[];
  };
  readonly status?: {
    readonly conditions?: readonly Condition[];
    readonly loadBalancer?: { readonly ingress?: readonly { readonly ip?: string; readonly hostname?: string }[] };
  };
}

export function addressesOf(object: ExposedObject | undefined): readonly string[] {
  return object?.status?.loadBalancer?.ingress?.flatMap(({ ip, hostname }) => ip ?? hostname ?? []) ?? [];
}

export function hostsOf({ spec }: ExposedObject): readonly string[] {
  return spec?.rules?.flatMap(({ host }) => host ?? []) ?? [];
}

function whyUnserved(service: ExposedObject | undefined): string | undefined {
  if (addressesOf(service).length > 0) return undefined;
  return service?.status?.conditions?.map(({ message }) => message).join("; ") || undefined;
}

export function seesClients(service: ExposedObject | undefined): boolean {
  return service?.spec?.externalTrafficPolicy === "Local";
}

function withRemedy(why: string, nodes: readonly Node[], { ports }: Pick<Translation, "ports">): string {
  const mayHide = !ports.some(isForMail);
  if (why.includes("externalTrafficPolicy"))
    return `${why}. For that, pass --node with such a machine${mayHide ? ", or set x-revoada.keep-client-address: false" : ""}`;
  // These name the machines that visitors need, or the setting that they lack.
  if (why.includes("visitors")) return why;
  const sharing = ". To share that one, set x-revoada.keep-client-address: false";
  return `${why}. ${adviceFor(nodes).taken}${mayHide && why.includes("already follows") ? sharing : ""}`;
}

/** A dry run assigns no address, so this writes changed ports, and takes them back if they get none. Rejects with `COMPOSE_REFUSED`. */
export async function publishPorts(
  api: ProjectApi,
  { objects, ports }: Translation,
  nodes: readonly Node[],
): Promise<void> {
  const wanted: ExposedObject | undefined = objects.find((object) => keyOf(object) === `Service ${publishedName}`);
  if (wanted === undefined) return;
  const read = () => api.get<ExposedObject>("Service", publishedName);
  const before = await read();
  const listed = portListOf((before ?? wanted) as Service);
  // An apply removes only what an apply has set, and a rollback or restore may have added the allow list.
  if (listed.portList !== undefined && portListOf(wanted as Service).portList === undefined)
    await api.apply(withPortList(wanted as Service, listed));
  const { spec } = await api.apply(wanted);
  // The status does not say which spec it is about, so an earlier problem could be taken for a new one.
  if (isDeepStrictEqual(spec, before?.spec) || whyUnserved(before) !== undefined) return;
  const hasVerdict = (service: ExposedObject | undefined): boolean =>
    whyUnserved(service) !== undefined || (before === undefined && addressesOf(service).length > 0);
  await api.poll(before === undefined ? addressMs : reassignMs, async () => hasVerdict(await read()));
  const why = whyUnserved(await read());
  if (why === undefined) return;
  if (before?.spec === undefined) await api.delete(wanted);
  else {
    // Only our own fields: a later apply would remove any others, such as the cluster IP.
    const own = Object.entries(before.spec).filter(
      ([name]) => name === "loadBalancerIP" || name in (wanted.spec ?? {}),
    );
    const { [allowAnnotation]: _, ...annotations } = wanted.metadata.annotations ?? {};
    const metadata = { ...wanted.metadata, annotations };
    await api.apply(withPortList({ ...wanted, metadata, spec: Object.fromEntries(own) }, listed));
  }
  throw refusal(`the published ports get no address: ${withRemedy(why, nodes, { ports })}`);
}

/** The address of the published ports, if there are any. Rejects with `COMPOSE_NO_ADDRESS`. */
export async function awaitAddress(
  api: ProjectApi,
  { ports }: Pick<Translation, "ports">,
  nodes: readonly Node[] = [],
): Promise<string | undefined> {
  if (ports.length === 0) return undefined;
  const read = () => api.get<ExposedObject>("Service", publishedName);
  await api.poll(addressMs, async () => addressesOf(await read()).length > 0);
  const service = await read();
  const [address] = addressesOf(service);
  const conditions = service?.status?.conditions ?? [];
  if (address === undefined) {
    const why = whyUnserved(service) ?? "no load balancer has assigned one";
    throw new FabricError(
      "COMPOSE_NO_ADDRESS",
      `the services run, but their ports have no address: ${withRemedy(why, nodes, { ports })}`,
    );
  }
  const advice = adviceFor(nodes, addressesOf(service));
  // A single server has nowhere to fail over to, and no pool to get.
  const isSettled = nodes.length === 1 && needsDnsRecords(nodes);
  if (conditionOf(conditions, "FloatingAddress") === undefined && !isSettled)
    warn(api.caller, seesClients(service) ? advice.following : advice.fixed);
  return address;
}

/** A line for each published port. */
export function describePorts({ ports }: Pick<Translation, "ports">, address: string): readonly string[] {
  return ports.map(({ service: name, published, target, protocol }) => {
    const scheme = protocol === "TCP" ? schemeOf(target) : protocol.toLowerCase();
    return `${name}: ${scheme}://${address}:${published}`;
  });
}

/** Compose does not say what a port speaks, so this goes by the usual ports of web servers. */
function schemeOf(port: number): string {
  if (port % 1000 === 443) return "https";
  return [80, 3000, 3001, 5000, 9000].includes(port) || (port >= 8000 && port < 8100) ? "http" : "tcp";
}
