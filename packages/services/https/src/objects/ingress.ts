/** What an Ingress asks for, and the answer in its annotation. */
import type { CatalogObject, Consistency, Fence } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { type CertificateStatus, ownName, statusAnnotation } from "../conventions.ts";
import type { Site } from "../core/facts.ts";
import { normalizeHost } from "../core/hosts.ts";
import type { HttpsHost } from "../host.ts";
import { annotationsOf, listAt, textAt, withAnnotations } from "./values.ts";

export const ingressKind = { group: "networking.k8s.io", kind: "Ingress" } as const;
/** Of the route of a challenge. In the app's namespace, its users could change it. */
export const routeNamespace = "kube-system";

const certManagerAnnotations = ["cert-manager.io/issuer", "cert-manager.io/cluster-issuer"];

/** All but the service's own. */
export async function listIngresses(
  { objects, signal }: HttpsHost,
  consistency: Consistency,
): Promise<readonly CatalogObject[]> {
  const { items } = await objects.list(ingressKind, { consistency, signal });
  return items.filter(
    ({ ref }) => ref.namespace !== undefined && (ref.namespace !== routeNamespace || ref.name !== ownName),
  );
}

export function siteOf({ ref: { namespace = "", name }, value }: CatalogObject): Site {
  const annotations = annotationsOf(value);
  const entries = listAt(value, "spec", "tls").map((entry) => ({
    secret: textAt(entry, "secretName"),
    hosts: listAt(entry, "hosts").map((host) => normalizeHost(textAt(host))),
  }));
  const routed = listAt(value, "spec", "rules").map((rule) => normalizeHost(textAt(rule, "host")));
  const hosts = [...routed, ...entries.flatMap((entry) => entry.hosts)].filter((host) => host !== "");
  const site = { namespace, name, hosts, wanted: [], delegated: [] };
  if (certManagerAnnotations.some((key) => key in annotations))
    return { ...site, delegated: entries.map(({ secret }) => secret) };
  const asks = annotations["kubernetes.io/tls-acme"];
  if (asks !== true && textAt(asks).toLowerCase() !== "true") return site;
  if (textAt(value, "metadata", "deletionTimestamp") !== "") return site;
  // Without an entry, it is refused and not ignored.
  return { ...site, wanted: entries.length > 0 ? entries : [{ secret: "", hosts }] };
}

/** An empty list removes the annotation. */
export async function annotate(
  { objects, signal }: HttpsHost,
  ingress: CatalogObject,
  certificates: readonly CertificateStatus[],
  fence?: Fence,
): Promise<void> {
  const text = certificates.length === 0 ? undefined : JSON.stringify(certificates);
  if (annotationsOf(ingress.value)[statusAnnotation] === text) return;
  await updateObject(
    objects,
    ingress.ref,
    (current) => {
      if (current?.createRevision !== ingress.createRevision) return "keep";
      const { [statusAnnotation]: _earlier, ...others } = annotationsOf(current.value);
      return withAnnotations(current.value, text === undefined ? others : { ...others, [statusAnnotation]: text });
    },
    { signal, ...(fence && { fence }) },
  );
}
