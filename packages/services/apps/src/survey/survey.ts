/** Groups programs, Ingresses and Services into apps. */
import type { App, CatalogObject, ResourceSelector } from "@revoada/fabric";
import { addressPoolRef } from "@revoada/workload/internal/objects";
import { programSelectors } from "@revoada/workload/internal/programs";
import type { Part } from "./part.ts";
import { projectLabel, readParts, type Surroundings } from "./parts.ts";
import { isWeb, projectOf, type Published, serviceKind, Services, sliceKind } from "./services.ts";
import { classKind, ingressKind, type Url, Urls } from "./urls.ts";

/** The objects that a survey reads. */
export const surveySelectors: readonly ResourceSelector[] = [
  ...programSelectors,
  serviceKind,
  sliceKind,
  ingressKind,
  classKind,
  { group: addressPoolRef.group, kind: addressPoolRef.kind },
];

export type Identity = Pick<App, "id" | "namespace" | "isProject">;

/** An app, as its objects describe it. */
export interface Surveyed extends Identity {
  readonly parts: Part[];
  readonly urls: Url[];
  readonly published: Published[];
  /** True if it serves the Ingresses of others. */
  isProxy: boolean;
}

export interface Survey {
  readonly apps: ReadonlyMap<string, Surveyed>;
  /** The ids of the apps of each Ingress's URL and published Service, by its key. */
  readonly owners: ReadonlyMap<string, readonly string[]>;
}

const project = (namespace: string): Identity => ({ id: namespace, namespace, isProject: true });
const named = (namespace: string, name: string): Identity => ({
  id: `${namespace}/${name}`,
  namespace,
  isProject: false,
});

function identityOf({ program: { face, namespace, name }, labels }: Part): Identity {
  if (face === "kubernetes") return projectLabel in labels ? project(namespace) : named(namespace, name);
  return { id: `${face}:${namespace === "" ? "" : `${namespace}/`}${name}`, namespace: "", isProject: false };
}

/** `earlier` keeps an Ingress with its app after the Service between them was deleted or changed. */
export async function survey(surroundings: Surroundings, earlier: Survey | undefined): Promise<Survey> {
  const parts = await readParts(surroundings);
  const apps = new Map<string, Surveyed>();
  const owners = new Map<string, readonly string[]>();
  const appOf = ({ id, namespace, isProject }: Identity): Surveyed => {
    const app = apps.getOrInsertComputed(id, () => ({
      id,
      namespace,
      isProject,
      parts: [],
      urls: [],
      published: [],
      isProxy: false,
    }));
    return app;
  };
  for (const part of parts) appOf(identityOf(part)).parts.push(part);
  const ownersOf = (key: string, object: CatalogObject, service: string, selected: readonly Part[]): Surveyed[] => {
    const { namespace = "default", name } = object.ref;
    const ofProject = projectOf(object);
    const ids = [...(earlier?.owners.get(key) ?? []), named(namespace, service).id, named(namespace, name).id];
    const [guessed] = ids.flatMap((id) => apps.get(id) ?? []);
    const found = [...new Set(selected.map((part) => appOf(identityOf(part))))];
    if (found.length === 0 && ofProject !== undefined) found.push(appOf(project(ofProject)));
    if (found.length === 0 && guessed !== undefined) found.push(guessed);
    owners.set(
      key,
      found.map(({ id }) => id),
    );
    return found;
  };
  const services = new Services(surroundings.cache, parts);
  for (const url of new Urls(surroundings.cache, services)) {
    const { key, ingress, service, backend } = url;
    const found = ownersOf(key, ingress, service, backend.parts);
    // An Ingress is an app of its own if nothing is behind it, or something outside the cluster.
    const former = earlier?.apps.get(earlier.owners.get(key)?.[0] ?? "");
    if (found.length === 0) found.push(appOf(former ?? named(ingress.ref.namespace ?? "default", ingress.ref.name)));
    owners.set(
      key,
      found.map(({ id }) => id),
    );
    for (const app of found) app.urls.push(url);
    await surroundings.pause();
  }
  const proxied = new Set([...apps.values()].flatMap(({ urls }) => urls.flatMap(({ addresses }) => addresses)));
  for (const one of services.published()) {
    const { namespace, name } = one.service.ref;
    for (const app of ownersOf(`${namespace}/${name}`, one.service, name, one.backend.parts)) {
      app.published.push(one);
      app.isProxy ||= isWeb(one.service.value) && one.addresses.some((address) => proxied.has(address));
    }
  }
  // A project that `compose down` is removing has only Services for a moment.
  for (const [id, app] of apps) if (app.parts.length + app.urls.length === 0) apps.delete(id);
  return { apps, owners };
}
