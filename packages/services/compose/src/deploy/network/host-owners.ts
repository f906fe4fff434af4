/** A host is served by one project. It moves to another with its certificate, for a user who has rights in both. */
import { enabledRef, marksOfIssuedSecret, ownerOfHost } from "@revoada/https";
import type { ConfigMap, Secret } from "@revoada/workload/internal/objects";
import { certificateName, projectLabel } from "../../names.ts";
import type { Translation } from "../../types.ts";
import { warn } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import { ProjectApi, unlessForbidden } from "../api/project-api.ts";
import { serviceOf } from "../cluster/workloads.ts";
import { type ExposedObject, hostsOf } from "./addresses.ts";
import { asksForCertificate, certificateOf } from "./hosts.ts";

/** How long automatic HTTPS may take to notice that a host has moved. */
const settleMs = 10_000;

/** A host that another namespace no longer serves. The Secret of its certificate still reserves it there. */
export interface HostMove {
  readonly host: string;
  readonly from: string;
  readonly secret: Secret;
  /** The project's Ingress for the host. */
  readonly ingress: ExposedObject;
}

function apiIn(namespace: string, { client, caller }: ProjectApi): ProjectApi {
  return new ProjectApi(client, namespace, caller);
}

/** The flags of `up` that leave the Ingress's service its other hosts. */
function flagsWithout(host: string, ingress: ExposedObject): string {
  const service = serviceOf(ingress);
  const others = (ingress.spec?.rules ?? []).filter((rule) => rule.host !== host);
  const flags = others.map(
    (rule) => `--host ${service}:${rule.http?.paths[0]?.backend.service.port.number}=${rule.host}`,
  );
  return flags.join(" ") || `--host ${service}=none`;
}

function howToMove(host: string, rival: ExposedObject): string {
  const { namespace = "", name, labels } = rival.metadata;
  if (labels?.[projectLabel] === undefined)
    return `To move it here, first remove it there: kubectl -n ${namespace} edit ingress ${name}`;
  const compose = `revoada compose -p ${namespace}`;
  return `To move it here, first run "${compose} up ${flagsWithout(host, rival)}" in that project's directory, or "${compose} down"`;
}

/** Lists the Ingresses that could serve a host, or returns undefined if the user may not see those of its owner. */
async function ingressesFor(api: ProjectApi, owner: string | undefined): Promise<readonly ExposedObject[] | undefined> {
  const { client, caller } = api;
  const all = await client
    .call<{ readonly items: ExposedObject[] }>("/apis/networking.k8s.io/v1/ingresses", { signal: caller.signal })
    .catch(unlessForbidden);
  // The challenges of automatic HTTPS have an Ingress in kube-system.
  if (all !== undefined) return all.items.filter(({ metadata }) => metadata.namespace !== "kube-system");
  return owner === undefined ? [] : apiIn(owner, api).list<ExposedObject>("Ingress").catch(unlessForbidden);
}

/** Resolves with the move that the host needs, if any, or with why the project cannot have it. */
async function checkHost(
  api: ProjectApi,
  host: string,
  ingress: ExposedObject,
  from: string | undefined,
): Promise<HostMove | string | undefined> {
  const ingresses = await ingressesFor(api, from);
  const rival = ingresses?.find((one) => one.metadata.namespace !== api.namespace && hostsOf(one).includes(host));
  if (rival !== undefined)
    return `${host} is served by the Ingress ${rival.metadata.namespace}/${rival.metadata.name}. ${howToMove(host, rival)}`;
  if (from === undefined) return undefined;
  const name = certificateName(host);
  const secrets = await apiIn(from, api)
    .list<Secret>("Secret", { fieldSelector: `metadata.name=${name}` })
    .catch(unlessForbidden);
  if (ingresses === undefined || secrets === undefined)
    return `${host} belongs to the namespace ${from}, in which you lack the role edit. Its owner can release it: remove it from the project, and run "kubectl -n ${from} delete secret ${name}"`;
  const secret = secrets.find(({ type, metadata }) => type === "kubernetes.io/tls" && marksOfIssuedSecret(metadata));
  return secret && { host, from, secret, ingress };
}

/** Refuses a new host that another namespace has: two Ingresses with one host would take each other's visitors. Changes nothing. */
export async function checkHosts(api: ProjectApi, { objects }: Translation): Promise<readonly HostMove[]> {
  const wanted: readonly ExposedObject[] = objects.filter(({ kind }) => kind === "Ingress");
  if (wanted.length === 0) return [];
  const served = (await api.list<ExposedObject>("Ingress")).flatMap(hostsOf);
  const marker = await apiIn(enabledRef.namespace, api)
    .get<ConfigMap>(enabledRef.kind, enabledRef.name)
    .catch(unlessForbidden);
  const moves: HostMove[] = [];
  for (const ingress of wanted)
    for (const host of hostsOf(ingress)) {
      const owner = ownerOfHost(marker?.data, host);
      const found = await checkHost(api, host, ingress, owner === api.namespace ? undefined : owner);
      if (typeof found === "object") moves.push(found);
      // Otherwise anybody could block the updates of a running app.
      else if (found !== undefined && !served.includes(host))
        throw refusal(`${found}. To do without it here, add ${flagsWithout(host, ingress)}`);
    }
  return moves;
}

/** The copy comes first, so that no new certificate is ordered. The next `up` finishes an interrupted move. */
async function moveCertificate(api: ProjectApi, { host, from, secret }: HostMove): Promise<void> {
  const { name } = secret.metadata;
  const metadata = { name, namespace: api.namespace, ...marksOfIssuedSecret(secret.metadata) };
  const copy = { ...secret, apiVersion: "v1", metadata };
  if ((await api.get("Secret", name)) === undefined) await api.apply(copy);
  await apiIn(from, api).delete(secret);
  warn(api.caller, `${host} has moved here from the project ${from}, with its certificate`);
}

/** Call it once the project's Ingresses exist, so that no host is free for a third in between. */
export async function moveHosts(api: ProjectApi, moves: readonly HostMove[]): Promise<void> {
  for (const move of moves) await moveCertificate(api.uninterrupted(), move);
  // A refusal from before the move would be taken for final.
  for (const { host, ingress } of moves.filter((move) => asksForCertificate(move.ingress)))
    await api.poll(settleMs, async () => {
      const live = await api.get<ExposedObject>("Ingress", ingress.metadata.name);
      return live === undefined || (certificateOf(live, host)?.state ?? "refused") !== "refused";
    });
}
