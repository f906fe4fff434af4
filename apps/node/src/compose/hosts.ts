/** Whether a project's hosts answer. Without a health check a pod is ready before its program listens, and the ingress controller follows later still. */
import { FabricError, isFabricError } from "@revoada/fabric";
import { addressesOf, asksForCertificate, certificateOf, certificateProblem, type Exposed } from "./addresses.ts";
import { Progress } from "./messages.ts";
import type { HostGaps } from "./preflight.ts";
import type { ProjectApi } from "./project-api.ts";
import { notFoundPage, type Visit, whyNoAnswer } from "./visit.ts";

const httpsPort = 443;
/** For the controller and the certificate, once the app listens. Outlasts a failed order and the next. */
const routeMs = 120_000;

export interface HostCheck {
  readonly gaps: HostGaps;
  /** For the app. Its first start can take many minutes. */
  readonly timeoutMs: number;
  /** If true, only the app is asked, through the API. */
  readonly skipsVisit: boolean;
}

interface Route {
  readonly ingress: string;
  readonly host: string;
  readonly service: string;
  readonly port: number;
}

interface Fault {
  readonly text: string;
  /** `app` if the app itself is silent, `final` if waiting cannot help. */
  readonly type: "app" | "route" | "final";
}

function routesOf({ metadata, spec }: Exposed): readonly Route[] {
  return (spec?.rules ?? []).flatMap(({ host, http }) => {
    const service = http?.paths[0]?.backend.service;
    if (host === undefined || service === undefined) return [];
    return { ingress: metadata.name, host, service: service.name, port: service.port.number };
  });
}

/** Undefined if the app is silent. */
async function askApp(api: ProjectApi, { service, port }: Route): Promise<Pick<Visit, "ownNotFound"> | undefined> {
  const { signal } = api.io;
  try {
    const path = `${api.pathOf("Service", service)}:${port}/proxy/`;
    return { ownNotFound: await notFoundPage(await api.client.open(path, { accepted: 404, signal })) };
  } catch (error) {
    signal.throwIfAborted();
    // A redirect or a refusal is an answer too. For a user who may not use the proxy, the visit decides.
    return isFabricError(error, "KUBERNETES_UNREACHABLE") ? undefined : { ownNotFound: undefined };
  }
}

async function visit(
  api: ProjectApi,
  route: Route,
  gaps: HostGaps,
  ownNotFound: string | undefined,
): Promise<Fault | undefined> {
  const ingress = await api.get<Exposed>("Ingress", route.ingress);
  if (ingress === undefined) return { type: "final", text: "its Ingress was removed by another command" };
  const addresses = addressesOf(ingress);
  if (addresses.length === 0) {
    if (gaps.controller !== undefined) return { type: "final", text: gaps.controller };
    const text =
      "no ingress controller has taken its Ingress. For Traefik, see why with: kubectl -n traefik get pods; kubectl -n traefik logs daemonset/traefik";
    return { type: "route", text };
  }
  const needsCertificate = gaps.https === undefined || !asksForCertificate(ingress);
  const host = route.host.replace("*", "any");
  const faults = await Promise.all(
    addresses.map((address) =>
      whyNoAnswer({ address, port: httpsPort, host, needsCertificate, ownNotFound }, api.io.signal),
    ),
  );
  // Without a floating address each master has its own, and one may be down.
  const [fault] = faults;
  if (fault === undefined || faults.includes(undefined)) return undefined;
  const problem = needsCertificate ? certificateProblem(ingress, route.host) : undefined;
  const isRefused = problem !== undefined && certificateOf(ingress, route.host)?.state === "refused";
  return { type: isRefused ? "final" : "route", text: problem === undefined ? fault : `${problem}; ${fault}` };
}

async function faultOf(api: ProjectApi, route: Route, { gaps, skipsVisit }: HostCheck): Promise<Fault | undefined> {
  const app = await askApp(api, route);
  const silence = `no answer on port ${route.port}. If that is the app's port for plain HTTP, see why with: revoada compose logs`;
  const ofApp: Fault | undefined = app === undefined ? { type: "app", text: silence } : undefined;
  if (skipsVisit) return ofApp;
  const ofVisit = await visit(api, route, gaps, app?.ownNotFound);
  return ofVisit?.type === "route" ? (ofApp ?? ofVisit) : ofVisit;
}

/** Resolves with why the host does not answer in the end, if so. */
async function awaitRoute(api: ProjectApi, route: Route, check: HostCheck): Promise<string | undefined> {
  const progress = new Progress(api.io);
  let fault: Fault | undefined;
  let listensSinceMs = performance.now();
  await api.poll(check.timeoutMs, async () => {
    fault = await faultOf(api, route, check);
    if (fault === undefined || fault.type === "final") return true;
    if (fault.type === "app") listensSinceMs = performance.now();
    progress.show(route.host, `waiting: ${fault.text}`);
    return performance.now() - listensSinceMs > routeMs;
  });
  return fault && `${route.host}: ${fault.text}`;
}

/** Waits until each host answers. Rejects with `COMPOSE_NO_ANSWER`. */
export async function awaitHosts(api: ProjectApi, check: HostCheck): Promise<void> {
  const routes = (await api.listOwn<Exposed>("Ingress")).flatMap(routesOf);
  const faults = (await Promise.all(routes.map((route) => awaitRoute(api, route, check)))).filter(Boolean);
  if (faults.length > 0)
    throw new FabricError("COMPOSE_NO_ANSWER", `the services run, but visitors cannot reach ${faults.join("; ")}`);
}
