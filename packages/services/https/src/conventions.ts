/** What a Kubernetes client can see of the service. */
import { hash } from "node:crypto";
import type { ResourceRef } from "@revoada/fabric";
import { isRecord } from "@revoada/utils";

export const statusAnnotation = "revoada.dev/https";
export const managerLabel = "app.kubernetes.io/managed-by";
/** The name of the service's own objects, and the value of their {@link managerLabel}. */
export const ownName = "revoada-https";
export const states = ["pending", "issued", "failing", "refused"] as const;

/** The command that turns the service on, for messages. */
export const enableCommand = "revoada https enable --email ADDRESS --accept-terms";

/** A ConfigMap with `server`, `challenge` and the owners of hosts. While the service is on, it exists and every user may read it. */
export const enabledRef: ResourceRef & { readonly namespace: string } = {
  kind: "ConfigMap",
  namespace: "kube-public",
  name: ownName,
};

/** A digest, so that the ConfigMap lists no host. */
export function ownerKey(host: string): string {
  return `owner.${hash("sha256", host).slice(0, 24)}`;
}

/** The namespace that may have certificates for exactly this host, by the `data` of {@link enabledRef}. Undefined if none is listed. */
export function ownerOfHost(data: Readonly<Record<string, string>> | undefined, host: string): string | undefined {
  return data?.[ownerKey(host)];
}

/** The labels and annotations that a copy of a Secret needs to be renewed. Undefined unless the service has made it. */
export function marksOfIssuedSecret(metadata: {
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
}): { readonly labels: Record<string, string>; readonly annotations: Record<string, string> } | undefined {
  if (metadata.labels?.[managerLabel] !== ownName) return undefined;
  const own = Object.entries(metadata.annotations ?? {}).filter(([name]) => name.startsWith(`${statusAnnotation}-`));
  return { labels: { [managerLabel]: ownName }, annotations: Object.fromEntries(own) };
}

/** The certificate of one Secret. Times are in RFC 3339. */
export interface CertificateStatus {
  readonly secret: string;
  readonly hosts: readonly string[];
  /** `failing` is tried again at `nextTry`. `refused` waits for a change of the Ingress, its Secret or the settings. */
  readonly state: "pending" | "issued" | "failing" | "refused";
  readonly message?: string | undefined;
  readonly nextTry?: string | undefined;
  /** The end of the certificate that the Secret holds now. */
  readonly notAfter?: string | undefined;
  readonly renewAt?: string | undefined;
}

function isStatus(value: unknown): value is CertificateStatus {
  if (!isRecord(value)) return false;
  const { secret, hosts, state, message = "", nextTry = "", notAfter = "", renewAt = "" } = value;
  return (
    Array.isArray(hosts) &&
    states.some((one) => one === state) &&
    [secret, message, nextTry, notAfter, renewAt, ...hosts].every((text) => typeof text === "string")
  );
}

/** Reads the state of an Ingress's certificates from its annotations. Empty until the service has seen it. */
export function certificatesOf(
  annotations: Readonly<Record<string, unknown>> | undefined,
): readonly CertificateStatus[] {
  const text = annotations?.[statusAnnotation];
  if (typeof text !== "string") return [];
  try {
    const parsed: unknown = JSON.parse(text);
    return Array.isArray(parsed) ? parsed.filter(isStatus) : [];
  } catch (error) {
    if (error instanceof SyntaxError) return [];
    throw error;
  }
}
