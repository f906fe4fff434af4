/** The APIServices of the groups that this server serves itself. Nothing here depends on them, but clients look them up. */
import type { ServedFaceContext } from "@revoada/fabric";
import { WorkQueue } from "@revoada/workload/controller";
import { at, type KubeObject, listAt, textAt } from "../api/object.ts";
import { refOf } from "../kinds/kind.ts";
import type { KindRegistry } from "../kinds/registry.ts";
import type { Informer } from "../store/informer.ts";
import type { Store } from "../store/store.ts";
import { withIdentity } from "./identity.ts";
import { isPrimaryServer, onBecomingPrimary } from "./primary-server.ts";

/** `onstart` for a built-in group and `true` for a custom one. Backup tools skip objects with this label. */
export const automanagedLabel = "kube-aggregator.kubernetes.io/automanaged";

function localApiService(name: string, isCustom: boolean): KubeObject {
  const dot = name.indexOf(".");
  return {
    apiVersion: "apiregistration.k8s.io/v1",
    kind: "APIService",
    metadata: { name, labels: { [automanagedLabel]: isCustom ? "true" : "onstart" } },
    spec: {
      group: name.slice(dot + 1),
      version: name.slice(0, dot),
      groupPriorityMinimum: isCustom ? 1_000 : 17_000,
      versionPriority: isCustom ? 100 : 15,
    },
  };
}

/** The metrics API has none, so that metrics-server can create its own. The core group's name `v1.` is not a valid catalog key. */
export function builtinApiServices({ groups }: KindRegistry): readonly KubeObject[] {
  return groups
    .filter(({ name, isCustom }) => !isCustom && name !== "" && name !== "metrics.k8s.io")
    .flatMap(({ name, versions }) => versions.map(({ version }) => localApiService(`${version}.${name}`, false)));
}

function serviceNamesOf(definition: KubeObject | undefined): readonly string[] {
  return listAt(definition, "spec", "versions")
    .filter((version) => at(version, "served") === true)
    .map((version) => `${textAt(version, "name")}.${textAt(definition, "spec", "group")}`);
}

/** Keeps an APIService for each served version of a custom group. One that a user has made or redirected is left alone. */
export function registerCustomGroups(
  {
    apiServices,
    definitions,
    store,
  }: { readonly apiServices: Informer; readonly definitions: Informer; readonly store: Store },
  context: ServedFaceContext,
): void {
  const { signal } = context;
  const definitionsFor = definitions.groupBy(serviceNamesOf);
  const isOurs = (service: KubeObject | undefined): boolean =>
    service?.metadata.labels?.[automanagedLabel] === "true" && at(service, "spec", "service") === undefined;
  const queue = new WorkQueue(context, async (name) => {
    if (!isPrimaryServer(context)) return;
    const ref = refOf(apiServices.kind, "", name);
    const isServed = definitionsFor(name).length > 0;
    const found = await store.get(apiServices.kind, "", name, { freshness: "any", signal });
    if (isServed && found === undefined)
      await store.write([{ ref, expect: 0, object: withIdentity(localApiService(name, true), context) }], signal);
    else if (!isServed && found !== undefined && isOurs(found.object))
      await store.write([{ ref, expect: found.revision }], signal);
  });
  definitions.onChange(({ object, previous }) => {
    for (const name of [object, previous].flatMap(serviceNamesOf)) queue.add(name);
  });
  apiServices.onChange(({ ref, object }) => {
    if (object === undefined || isOurs(object)) queue.add(ref.name);
  });
  onBecomingPrimary(context, () => {
    for (const name of [...definitions.all()].flatMap(serviceNamesOf)) queue.add(name);
    for (const service of apiServices.all()) if (isOurs(service)) queue.add(service.metadata.name ?? "");
  });
}
