/** Reads and writes the record of who may visit, with the Secrets and NetworkPolicies of its guards. No `down` deletes them. */
import { isDeepStrictEqual } from "node:util";
import {
  accessLabel,
  accessObject,
  type AccessRecord,
  accessRecordName,
  composeServiceOf,
  type ConfigMap,
  emptyAccess,
  guardOf,
  hasAccess,
  isAccessRecord,
  lanOf,
  type Node,
  parseAccess,
  type Secret,
  withGuard,
  withLiveAccess,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { namesUsedBy } from "../../access/access.ts";
import { secretsOf } from "../../access/steps.ts";
import { publishedName, recordName } from "../../names.ts";
import type { AccessFacts, Translation } from "../../types.ts";
import { note } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import { keyOf, ProjectApi, unlessForbidden } from "../api/project-api.ts";
import { serviceOf } from "../cluster/workloads.ts";
import { originOf } from "../local/origin.ts";
import { chosenClass, describeGuard, type IngressClass } from "./guards.ts";

export interface FoundAccess extends AccessFacts {
  /** The cluster's IngressClasses, or undefined if the user may not list them. */
  readonly classes: readonly IngressClass[] | undefined;
}

/** What {@link installAccess} writes. */
export interface PlannedAccess {
  readonly lan?: readonly string[];
  /** The record comes last. */
  readonly objects: readonly KubernetesObject[];
}

export const isAccessObject = ({ metadata }: KubernetesObject): boolean => accessLabel in (metadata.labels ?? {});

async function readRecords(api: ProjectApi): Promise<readonly ConfigMap[]> {
  const query = { labelSelector: accessLabel };
  const all = await api.client
    .call<{ readonly items: ConfigMap[] }>("/api/v1/configmaps", { query, signal: api.caller.signal })
    .catch(unlessForbidden);
  const records = all?.items.map((item) => ({ ...item, kind: "ConfigMap" })) ?? (await api.list("ConfigMap", query));
  return records.filter(isAccessRecord);
}

/** The record of an export stands in for the project's own, if that says nothing. */
function withExported(
  { namespace }: ProjectApi,
  stored: readonly ConfigMap[],
  exported?: AccessRecord,
): readonly ConfigMap[] {
  const own = stored.find(({ metadata }) => metadata.namespace === namespace);
  const present = own === undefined ? emptyAccess : parseAccess(own);
  if (exported === undefined || present === undefined || hasAccess(present)) return stored;
  return [...stored.filter((one) => one !== own), accessObject(namespace, exported)];
}

/** The project's record as it is now, for an export. Undefined if it says nothing. Rejects with `COMPOSE_REFUSED`. */
export async function presentRecord(api: ProjectApi): Promise<AccessRecord | undefined> {
  const stored = await api.get<ConfigMap>("ConfigMap", accessRecordName);
  const before = stored !== undefined && isAccessRecord(stored) ? parseAccess(stored) : emptyAccess;
  if (before === undefined)
    throw refusal(`the ConfigMap ${accessRecordName} is damaged, or of a later release. It says who may visit`);
  const record = withLiveAccess(before, await api.listOwn("Ingress", "Service"));
  return hasAccess(record) ? record : undefined;
}

export async function readAccess(
  api: ProjectApi,
  nodes: readonly Node[] | undefined,
  exported: AccessRecord | undefined,
): Promise<FoundAccess> {
  const [records, live, classes] = await Promise.all([
    readRecords(api),
    api.listOwn("Ingress", "Service"),
    api.list<IngressClass>("IngressClass").catch(unlessForbidden),
  ]);
  return {
    records: withExported(api, records, exported),
    live,
    classes,
    nodes,
    ingressClass: chosenClass(classes ?? [])?.metadata.name,
  };
}

/** The passwords of an earlier `--login` are in this namespace, or in that of the project's former name. */
async function earlierLogin(api: ProjectApi, name: string, { records }: AccessFacts): Promise<readonly Secret[]> {
  if ((await api.get("Secret", name)) !== undefined) return [];
  for (const { metadata } of records.filter((record) => JSON.stringify(record).includes(name))) {
    const other = new ProjectApi(api.client, metadata.namespace ?? "", api.caller);
    const secret = await other.get<Secret>("Secret", name).catch(unlessForbidden);
    const copy = { name, namespace: api.namespace, labels: { [accessLabel]: "true" } };
    if (secret !== undefined) return [{ ...secret, metadata: copy }];
  }
  throw refusal(`this cluster lacks the passwords of an earlier --login, in the Secret ${name}. Pass --login again`);
}

/** Changes nothing. Rejects with `COMPOSE_REFUSED`. */
export async function planAccessObjects(
  api: ProjectApi,
  { objects }: Translation,
  found: AccessFacts,
): Promise<PlannedAccess> {
  const own = objects.filter(isAccessObject);
  if (own.length === 0) return { objects: [] };
  const live = await api.get("ConfigMap", accessRecordName);
  if (live !== undefined && !isAccessObject(live))
    throw refusal(`the ${keyOf(live)} exists, and is not of this project. Delete it, or choose another name with -p`);
  const needed = new Set(secretsOf(objects.flatMap(guardOf)));
  const lacking = needed.difference(new Set(own.map(({ metadata }) => metadata.name)));
  const copies = await Promise.all(Array.from(lacking, (name) => earlierLogin(api, name, found)));
  return { objects: [...copies.flat(), ...own], lan: lanOf(found.nodes ?? []) };
}

/** Call it before the Services and Ingresses are written. What leads past a new guard goes now, because a rollout may fail before the rest is removed. */
export async function installAccess(api: ProjectApi, { objects }: Translation, planned: PlannedAccess): Promise<void> {
  const stored = planned.objects.find(isAccessRecord);
  const record = stored && parseAccess(stored);
  if (record === undefined) return;
  for (const object of planned.objects) await api.apply(object);
  const live = await api.listOwn("Ingress", "Service");
  const wanted = new Set(objects.map(keyOf));
  const isGuardedLive = (service: string): boolean =>
    live.some((one) => composeServiceOf(one) === service && guardOf(one).length > 0);
  const isBypass = (object: KubernetesObject): boolean => {
    if (keyOf(object) === `Service ${publishedName}`)
      return Object.values(record.services).some((one) => one.hiddenPorts);
    const service = composeServiceOf(object) ?? "";
    return object.kind === "Ingress" && (record.services[service]?.guard.length ?? 0) > 0 && !isGuardedLive(service);
  };
  for (const object of live.filter((one) => !wanted.has(keyOf(one)) && isBypass(one))) await api.delete(object);
  for (const service of objects.filter((object) => object.kind === "Service" && guardOf(object).length === 0)) {
    const former = live.filter((one) => keyOf(one) === keyOf(service)).flatMap(guardOf);
    // The apply that follows removes only what an apply has set, and a rollback or restore may have added the guard.
    if (former.length > 0) await api.apply(withGuard(service, former));
  }
  for (const service of objects.filter((object) => guardOf(object).length > 0))
    note(api.caller, `${serviceOf(service)}: ${describeGuard(guardOf(service), planned.lan)}`);
}

/** Deletes the Secrets and NetworkPolicies that neither the record nor a Service needs any more. */
export async function pruneAccess(api: ProjectApi, planned: PlannedAccess): Promise<void> {
  const stored = planned.objects.find(isAccessRecord);
  const record = stored && parseAccess(stored);
  if (record === undefined) return;
  const steps = (await api.listOwn("Service")).flatMap(guardOf);
  const used = new Set([...namesUsedBy(record), ...steps.map(({ name }) => name), ...secretsOf(steps)]);
  for (const kind of ["Secret", "NetworkPolicy"])
    for (const object of await api.list(kind, { labelSelector: accessLabel }))
      if (!used.has(object.metadata.name)) await api.delete(object);
}

/** Records the owner's annotations of Ingresses that are about to be deleted. */
export async function keepAnnotations(api: ProjectApi, objects: readonly KubernetesObject[]): Promise<void> {
  if (!objects.some(({ kind }) => kind === "Ingress")) return;
  const stored = await api.get<ConfigMap>("ConfigMap", accessRecordName);
  const before = stored === undefined ? emptyAccess : parseAccess(stored);
  // The next `up` refuses a record that it cannot read.
  if (before === undefined) return;
  const after = withLiveAccess(before, objects);
  if (isDeepStrictEqual(after, before) || (stored === undefined && !hasAccess(after))) return;
  const main = objects.find((object) => keyOf(object) === `ConfigMap ${recordName}`);
  const directory = after.directory || ((main && originOf(main).directory) ?? "");
  await api.apply(accessObject(api.namespace, { ...after, directory }));
}
