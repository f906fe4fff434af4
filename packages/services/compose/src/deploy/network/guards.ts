/** Whether the cluster can enforce a project's guards. Where it cannot, their routes would stay closed, so `up` refuses. */
import { unlessCode } from "@revoada/utils";
import {
  type Deployment,
  entrancesOf,
  forwardAuthFault,
  guardOf,
  guardsFeature,
  type GuardStep,
  lanOf,
  lanWord,
  type Node,
  type ProjectIngress,
  type Service,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { publishedName } from "../../names.ts";
import type { Translation } from "../../types.ts";
import { refusal } from "../api/errors.ts";
import { ProjectApi, unlessForbidden } from "../api/project-api.ts";
import { serviceOf } from "../cluster/workloads.ts";
import { type ExposedObject, seesClients } from "./addresses.ts";

export interface IngressClass extends KubernetesObject {
  readonly spec?: { readonly controller?: string };
}

const isTraefik = ({ spec }: IngressClass): boolean => spec?.controller === "traefik.io/ingress-controller";

/** The class that an Ingress gets if it names none, or else one of Traefik's. */
export function chosenClass(classes: readonly IngressClass[]): IngressClass | undefined {
  const defaults = classes.filter(
    ({ metadata }) => metadata.annotations?.["ingressclass.kubernetes.io/is-default-class"] === "true",
  );
  const candidates = defaults.length > 0 ? defaults : classes;
  return candidates.find(isTraefik) ?? candidates[0];
}

async function knowsMiddlewares(api: ProjectApi, ofTraefik: ProjectApi): Promise<boolean> {
  const { client, caller } = api;
  const kinds = await client
    .call("/apis/traefik.io/v1alpha1", { signal: caller.signal })
    .catch(unlessCode("FACE_RESOURCE_NOT_FOUND"));
  const daemonSet = await ofTraefik.get<Deployment>("DaemonSet", "traefik").catch(unlessForbidden);
  const flags = daemonSet?.spec.template.spec.containers.flatMap(({ args = [] }) => args).join() ?? "";
  // One without flags for its providers has them in a file.
  return kinds !== undefined && (/kubernetescrd/i.test(flags) || !/kubernetesingress/i.test(flags));
}

/** Why Traefik would see a node in place of every visitor. */
async function whyClientsAreHidden(ofTraefik: ProjectApi, nodes: readonly Node[]): Promise<string | undefined> {
  const service = await ofTraefik.get<ExposedObject>("Service", "traefik").catch(unlessForbidden);
  if (service !== undefined && !seesClients(service))
    return `the Service ${ofTraefik.namespace}/traefik hides them. Set its externalTrafficPolicy to Local`;
  const entrances = entrancesOf(nodes, () => false);
  const runsTraefik = ({ metadata, status }: Node): boolean =>
    "node-role.kubernetes.io/control-plane" in (metadata.labels ?? {}) &&
    status?.runtimeHandlers?.some(({ name }) => name === "cri") === true;
  if (entrances.length === 0 || entrances.some(runsTraefik)) return undefined;
  const names = entrances.map(({ metadata }) => metadata.name).join(", ");
  return `they come in at ${names}, which forwards them to Traefik under its own. Use --login, or give a master that runs containers a public address`;
}

const networksIn = (guard: readonly GuardStep[]): readonly unknown[] =>
  guard.flatMap(({ options }) => options["sourceRange"] ?? []);

/** Masters would make no middleware for such a step. */
async function checkForwardAuth(
  { client, caller, namespace }: ProjectApi,
  guarded: readonly KubernetesObject[],
  nodes: readonly Node[],
): Promise<void> {
  const addressesIn = (service: KubernetesObject): readonly string[] =>
    guardOf(service)
      .flatMap(({ type, options }) => (type === "forward-auth" ? String(options["address"]) : []))
      .filter((address) => !URL.parse(address)?.hostname.endsWith(`.${namespace}.svc.cluster.local.`));
  if (guarded.flatMap(addressesIn).length === 0) return;
  const list = async <T>(path: string): Promise<readonly T[] | undefined> =>
    (await client.call<{ readonly items: T[] }>(path, { signal: caller.signal }).catch(unlessForbidden))?.items;
  const ingresses = await list<ProjectIngress>("/apis/networking.k8s.io/v1/ingresses");
  const cluster = {
    nodes,
    ingresses: ingresses ?? [],
    services: ingresses && (await list<Service>("/api/v1/services")),
  };
  for (const service of guarded)
    for (const address of addressesIn(service)) {
      const fault = forwardAuthFault(address, namespace, cluster);
      if (fault !== undefined)
        throw refusal(`the forward auth of ${serviceOf(service)} cannot ask ${URL.parse(address)?.host}: ${fault}`);
    }
}

/** Any node may come to lead, also one that runs no containers. Only an agent reports an architecture. */
const dropsGuards = ({ status }: Node): boolean =>
  Boolean(status?.nodeInfo?.["architecture"]) && status?.declaredFeatures?.includes(guardsFeature) !== true;

/** Changes nothing. Rejects with `COMPOSE_REFUSED`. Without any ingress controller, the hosts wait for one. */
export async function checkGuards(
  api: ProjectApi,
  { objects, ingressNamespace = "traefik" }: Translation,
  nodes: readonly Node[] | undefined,
  classes: readonly IngressClass[] | undefined,
): Promise<void> {
  const guarded = objects.filter((object) => guardOf(object).length > 0);
  const limited = guarded.filter((service) => networksIn(guardOf(service)).length > 0);
  const ports = objects.find(({ metadata }) => metadata.name === publishedName) as ExposedObject | undefined;
  const hasNoLan = nodes !== undefined && lanOf(nodes).length === 0;
  const needsLan = limited.some((service) => networksIn(guardOf(service)).includes(lanWord));
  if (hasNoLan && needsLan)
    throw refusal(`allow: no machine is in a private subnet, so ${lanWord} admits nobody. Name the networks instead`);
  if (guarded.length === 0 && ports?.spec?.loadBalancerSourceRanges === undefined) return;
  const outdated = (nodes ?? []).filter(dropsGuards).map(({ metadata }) => metadata.name);
  if (outdated.length > 0)
    throw refusal(
      `a rollback or restore on these nodes would drop the guards: ${outdated.join(", ")}. Upgrade Revoada there`,
    );
  await checkForwardAuth(api, guarded, nodes ?? []);
  if (guarded.length === 0 || classes?.length === 0) return;
  const names = guarded.map(serviceOf).join(", ");
  const chosen = chosenClass(classes ?? []);
  if (chosen !== undefined && !isTraefik(chosen))
    throw refusal(
      `the guard of ${names} needs Traefik, and the IngressClass ${chosen.metadata.name} is another controller's. Pass --public for each, with that controller's annotations on its Ingress`,
    );
  const ofTraefik = new ProjectApi(api.client, ingressNamespace, api.caller);
  if (!(await knowsMiddlewares(api, ofTraefik)))
    throw refusal(`this Traefik cannot guard ${names} yet. Run on a master: revoada manifest traefik --update`);
  const why = limited.length === 0 ? undefined : await whyClientsAreHidden(ofTraefik, nodes ?? []);
  if (why !== undefined)
    throw refusal(`the allow list of ${limited.map(serviceOf).join(", ")} would not see visitors' addresses: ${why}`);
}

/** Who passes a guard, for people. */
export function describeGuard(guard: readonly GuardStep[], lan: readonly string[] = []): string {
  const named = (network: unknown): string =>
    network === lanWord && lan.length > 0 ? `${lanWord} (${lan.join(", ")})` : String(network);
  const conditions = guard.map((step) => {
    if (step.type === "allow") return `an address in ${networksIn([step]).map(named).join(" or ")}`;
    return step.type === "login" ? "a password" : `the consent of ${URL.parse(String(step.options["address"]))?.host}`;
  });
  return conditions.length === 0 ? "anybody may visit" : `visitors need ${conditions.join(" and ")}`;
}
