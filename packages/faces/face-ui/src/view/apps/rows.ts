/** Narrows apps to what one user may read. States and times come with the row; each text needs the rights to all that it may name. */
import type { App, AppFault, AppUrl } from "@revoada/fabric";
import { type Cache, maxListLength } from "@revoada/workload/internal/objects";
import type { AppLink, AppRow, ProgramName } from "../../protocol.ts";
import { certificateOf, secretIdOf, type StoredCertificate } from "./certificates.ts";
import { ingresses, routeOf } from "./routes.ts";

const withheld = "your roles do not let you see why";

/** What one user may read. An empty namespace stands for the whole cluster. */
export interface AppRights {
  /** The ids of the programs that the user may list, or that consist of pods only. */
  readonly programs: ReadonlySet<string>;
  /** Those that the user may not list. */
  readonly hiddenPrograms: readonly ProgramName[];
  /** True if texts may name machines, and the programs and volumes of any namespace. */
  readonly maySeeProblems: boolean;
  mayList(resource: string, namespace?: string, group?: string): boolean;
  mayGetSecret(namespace: string, name: string): boolean;
}

/** Where the facts about certificates come from. */
export interface CertificateSources {
  readonly cache: Cache;
  readonly certificates: ReadonlyMap<string, StoredCertificate> | undefined;
  readonly nowMs: number;
}

/** What the faults of an app may name. */
interface Subject {
  readonly namespace: string;
  readonly hasUrls: boolean;
  /** Those with its certificates. An empty name stands for all. */
  readonly secrets: readonly string[];
}

function maySeeUrls(namespace: string, rights: AppRights): boolean {
  return rights.mayList("ingresses", namespace, ingresses.group);
}

function maySeeApp({ namespace, programs, urls }: App, rights: AppRights): boolean {
  // Also while the page has not read a program yet.
  if (rights.mayList("*", namespace, "*")) return true;
  if (!rights.mayList("pods", namespace)) return false;
  if (programs.length > 0)
    return programs.every((one) => rights.programs.has([one.face, one.kind, one.namespace, one.name].join("/")));
  // It has the name of an Ingress that leads to no program. Without a quorum it has no URLs either, and may have the name of any program.
  const hidesProgram = rights.hiddenPrograms.some((one) => namespace === "" || one.namespace === namespace);
  return maySeeUrls(namespace, rights) && (urls.length > 0 || !hidesProgram);
}

/** The links of an app whose faults the user may read. */
function readableLinks(
  { namespace, hasUrls, secrets }: Subject,
  rights: AppRights,
): Readonly<Record<AppFault["link"], boolean>> {
  const urls = maySeeUrls(namespace, rights);
  // Any fault may name the URL that has failed.
  const pod = urls || !hasUrls;
  const route = urls && rights.mayList("services", namespace);
  return {
    address: route && rights.maySeeProblems && rights.mayList("services"),
    proxy: route && rights.maySeeProblems && rights.mayList("ingressclasses", "", ingresses.group),
    certificate: urls && secrets.every((name) => rights.mayGetSecret(namespace, name)),
    service: route && rights.mayList("endpointslices", namespace, "discovery.k8s.io"),
    pod,
    volume: pod && rights.mayList("persistentvolumeclaims", namespace),
    job: pod && rights.mayList("jobs", namespace, "batch"),
  };
}

function linkOf(app: App, url: AppUrl, rights: AppRights, { cache, certificates, nowMs }: CertificateSources): AppLink {
  const route = routeOf(cache, app, url);
  const isReadable = route !== undefined && rights.mayGetSecret(route.namespace, route.secret ?? "");
  const stored = isReadable ? certificates?.get(secretIdOf(route)) : undefined;
  return {
    url: url.url,
    address: url.address,
    status: url.status,
    certificate: route && certificateOf(route, stored, nowMs),
  };
}

function protectionOf(app: App, rights: AppRights): Pick<AppRow, "backup" | "survival"> {
  if (!rights.mayList("persistentvolumeclaims", app.namespace)) return {};
  const { backup = { state: "unknown" }, survival = { state: "unknown" } } = app;
  const { maySeeProblems } = rights;
  return {
    ...(rights.mayList("persistentvolumes") && { backup: { ...backup, why: maySeeProblems ? backup.why : undefined } }),
    ...(rights.mayList("nodes") && { survival: { ...survival, why: maySeeProblems ? survival.why : undefined } }),
  };
}

function rowOf(app: App, rights: AppRights, sources: CertificateSources): AppRow {
  const { id, name, namespace, state, sinceMs, isMuted, mutedUntilMs, fault, unchecked } = app;
  const secrets = app.urls.map((url) => routeOf(sources.cache, app, url)?.secret ?? "").filter(Boolean);
  const links = readableLinks({ namespace, hasUrls: app.urls.length > 0, secrets }, rights);
  // Earlier faults do not say which link they were about.
  const maySeeAll = Object.values(links).every(Boolean);
  const maySeeMachines = rights.mayList("nodes");
  const isReadable = fault !== undefined && links[fault.link] && (maySeeMachines || fault.cause === undefined);
  return {
    ...{ id, name, state, sinceMs, isMuted, mutedUntilMs },
    why: fault && (isReadable ? fault.message : withheld),
    planned: app.planned && (maySeeMachines ? app.planned : "a planned change"),
    unchecked: unchecked.length === 0 || links.service ? unchecked.slice(0, maxListLength) : [withheld],
    urls: maySeeUrls(namespace, rights)
      ? app.urls.slice(0, maxListLength).map((url) => linkOf(app, url, rights, sources))
      : [],
    history: maySeeAll ? app.history : app.history?.map((change) => ({ atMs: change.atMs, state: change.state })),
    ...protectionOf(app, rights),
  };
}

/** True if the user may read a fault of any app of a namespace, whichever link it is about. */
export function maySeeAnyFault(namespace: string, rights: AppRights): boolean {
  return Object.values(readableLinks({ namespace, hasUrls: true, secrets: [""] }, rights)).every(Boolean);
}

/** The rows of the apps that a user may see. */
export function appRows(apps: readonly App[], rights: AppRights, sources: CertificateSources): readonly AppRow[] {
  return apps.filter((app) => maySeeApp(app, rights)).map((app) => rowOf(app, rights, sources));
}
