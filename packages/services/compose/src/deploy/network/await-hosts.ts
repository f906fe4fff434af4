/** Whether a project's hosts answer. Without a health check a pod is ready before its program listens, and the ingress controller follows later still. */
import { type Answer, answerOf, checkAnnotation, guardIn, isPlainPath } from "@revoada/apps/internal";
import { FabricError, isFabricError } from "@revoada/fabric";
import { Progress } from "../api/caller.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { serviceOf } from "../cluster/workloads.ts";
import { addressesOf, type ExposedObject } from "./addresses.ts";
import type { HostGaps } from "./host-gaps.ts";
import { asksForCertificate, certificateOf, certificateProblem } from "./hosts.ts";
import { visitHost, whyPartial } from "./visit.ts";

const httpsPort = 443;
/** How long the ingress controller and the certificate may take once the app listens. Outlasts a failed order and the next. */
const routeMs = 120_000;
/** How long the controller on the other machines may take once one answers. */
const partialMs = 10_000;

export interface HostCheck {
  /** By default, those of all services. */
  readonly urls?: readonly string[];
  readonly gaps: HostGaps;
  /** How long the app may take to listen. Its first start can take many minutes. */
  readonly timeoutMs: number;
  /** If true, only the app is asked, through the API. */
  readonly skipsVisit: boolean;
}

/** What is known of the hosts, none of which has failed. */
export interface HostsChecked {
  /** True if a host has answered, and none is in doubt. */
  readonly isUp: boolean;
  /** Each host that was not checked, and why. */
  readonly unchecked: readonly string[];
}

interface Route {
  readonly ingress: string;
  readonly host: string;
  /** The path to request, or undefined if the host's check is off. */
  readonly path: string | undefined;
  /** The service's name in the Compose file. */
  readonly program: string;
  readonly service: string;
  readonly port: number;
}

interface Fault {
  readonly text: string;
  /** `app` if the app itself is silent, `doubt` if it may be answering, `partial` if only some addresses answer, `final` if waiting cannot help. */
  readonly type: "app" | "route" | "doubt" | "partial" | "final";
}

function routesOf(ingress: ExposedObject): readonly Route[] {
  const { metadata, spec } = ingress;
  const check = metadata.annotations?.[checkAnnotation] ?? "/";
  const path = check === "off" ? undefined : isPlainPath(check) ? check : "/";
  return (spec?.rules ?? []).flatMap(({ host, http }) => {
    const service = http?.paths[0]?.backend.service;
    if (host === undefined || service === undefined) return [];
    const program = serviceOf(ingress);
    return { ingress: metadata.name, host, path, program, service: service.name, port: service.port.number };
  });
}

/** Asks the app through the API's proxy. Resolves with undefined if the API or the app answers 403, so that the visit decides. */
async function askApp(api: ProjectApi, { service, port, path = "/" }: Route): Promise<Answer | "silent" | undefined> {
  const { signal } = api.caller;
  // Resolved first, so that no `..` leads out of the proxy's path.
  const { pathname, searchParams } = new URL(`http://app${path}`);
  const accepts = (status: number): boolean => status !== 403 && status < 502;
  const call = { query: Object.fromEntries(searchParams), accepts, signal };
  try {
    return await answerOf(await api.client.open(`${api.pathOf("Service", service)}:${port}/proxy${pathname}`, call));
  } catch (error) {
    signal.throwIfAborted();
    return isFabricError(error, "KUBERNETES_UNREACHABLE") ? "silent" : undefined;
  }
}

async function visit(
  api: ProjectApi,
  route: Route,
  gaps: HostGaps,
  own: Answer | undefined,
): Promise<Fault | undefined> {
  const ingress = await api.get<ExposedObject>("Ingress", route.ingress);
  if (ingress === undefined) return { type: "final", text: "its Ingress was removed by another command" };
  const addresses = addressesOf(ingress);
  if (addresses.length === 0) {
    if (gaps.controller !== undefined) return { type: "final", text: gaps.controller };
    const text =
      "no ingress controller has taken its Ingress. For Traefik, see why with: kubectl -n traefik get pods; kubectl -n traefik logs daemonset/traefik";
    return { type: "route", text };
  }
  const needsCertificate = gaps.https === undefined || !asksForCertificate(ingress);
  const { program, path = "/" } = route;
  const backend = await api.get("Service", route.service);
  const guard = guardIn(
    (name) => ingress.metadata.annotations?.[name],
    (name) => backend?.metadata.annotations?.[name],
  );
  const target = { guard, port: httpsPort, host: route.host.replace("*", "any"), path, program, needsCertificate, own };
  const visits = await Promise.all(addresses.map((address) => visitHost({ ...target, address }, api.caller.signal)));
  const unanswered = visits.filter((one) => one.type !== "answers");
  // Without a floating address each master has its own, and one may be down.
  if (unanswered.length < visits.length) {
    const text = whyPartial(addresses, visits);
    return text === undefined ? undefined : { type: "partial", text };
  }
  const doubt = unanswered.find(({ type }) => type === "unknown");
  if (doubt !== undefined) return { type: "doubt", text: doubt.why };
  const fault = unanswered[0]?.why ?? "";
  const problem = needsCertificate ? certificateProblem(ingress, route.host) : undefined;
  const isRefused = problem !== undefined && certificateOf(ingress, route.host)?.state === "refused";
  return { type: isRefused ? "final" : "route", text: problem === undefined ? fault : `${problem}; ${fault}` };
}

async function faultOf(api: ProjectApi, route: Route, { gaps, skipsVisit }: HostCheck): Promise<Fault | undefined> {
  const app = await askApp(api, route);
  const silence = `no answer on port ${route.port}. If that is the app's port for plain HTTP, see why with: revoada compose logs`;
  const ofApp: Fault | undefined = app === "silent" ? { type: "app", text: silence } : undefined;
  if (skipsVisit) return ofApp;
  const ofVisit = await visit(api, route, gaps, app === "silent" ? undefined : app);
  return ofVisit === undefined || ofVisit.type === "final" || ofVisit.type === "partial" ? ofVisit : (ofApp ?? ofVisit);
}

/** Resolves with why the host does not answer in the end, if so. */
async function awaitRoute(api: ProjectApi, route: Route, check: HostCheck): Promise<Fault | undefined> {
  const progress = new Progress(api.caller);
  let fault: Fault | undefined;
  let listensSinceMs = performance.now();
  let partialSinceMs = Infinity;
  await api.poll(check.timeoutMs, async () => {
    fault = await faultOf(api, route, check);
    if (fault === undefined || fault.type === "final") return true;
    if (fault.type === "app") listensSinceMs = performance.now();
    progress.show(route.host, `waiting: ${fault.text}`);
    partialSinceMs = fault.type === "partial" ? Math.min(partialSinceMs, performance.now()) : Infinity;
    return performance.now() > Math.min(listensSinceMs + routeMs, partialSinceMs + partialMs);
  });
  return fault && { ...fault, text: `${route.host}: ${fault.text}` };
}

/** Waits until each host answers whose check is not off. Rejects with `COMPOSE_NO_ANSWER`. */
export async function awaitHosts(api: ProjectApi, check: HostCheck): Promise<HostsChecked> {
  const routes = (await api.listOwn<ExposedObject>("Ingress"))
    .flatMap(routesOf)
    .filter(({ host }) => check.urls?.includes(`https://${host}`) ?? true);
  const asked = routes.filter(({ path }) => path !== undefined);
  const found = await Promise.all(asked.map((route) => awaitRoute(api, route, check)));
  const faults = found.flatMap((fault) =>
    fault === undefined || fault.type === "doubt" || fault.type === "partial" ? [] : fault.text,
  );
  if (faults.length > 0)
    throw new FabricError("COMPOSE_NO_ANSWER", `the services run, but visitors cannot reach ${faults.join("; ")}`);
  const doubts = check.skipsVisit
    ? asked.map(({ host }) => `${host}: --skip-host-check was given`)
    : found.flatMap((fault) => fault?.text ?? []);
  const off = routes.flatMap(({ host, path }) => (path === undefined ? `${host}: its check is off` : []));
  return { isUp: asked.length > 0 && doubts.length === 0, unchecked: [...doubts, ...off] };
}
