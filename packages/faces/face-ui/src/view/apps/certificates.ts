import { X509Certificate } from "node:crypto";
import { type CatalogObject, isFabricError, type ServedFaceContext } from "@revoada/fabric";
import { at, listAt, type Route, textAt } from "@revoada/workload/internal/objects";
import type { AppCertificate } from "../../protocol.ts";

const warningMs = 14 * 24 * 3_600_000;
/** Where `@revoada/https` reports on the certificates of an Ingress. */
const statusAnnotation = "revoada.dev/https";

/** All that is kept of a Secret. */
export type StoredCertificate = X509Certificate | "missing" | "unreadable" | "undecryptable";

/** Identifies the Secret of a route. */
export function secretIdOf({ namespace, secret }: Route): string {
  return `${namespace}/${secret}`;
}

function fileIn({ value }: CatalogObject, name: string): string {
  const text = at(value, "stringData", name);
  if (typeof text === "string") return text;
  const encoded = at(value, "data", name);
  return typeof encoded === "string" ? Buffer.from(encoded, "base64").toString() : "";
}

function certificateIn(secret: CatalogObject | undefined): StoredCertificate {
  if (secret === undefined) return "missing";
  if (fileIn(secret, "tls.key") === "") return "unreadable";
  try {
    return new X509Certificate(fileIn(secret, "tls.crt"));
  } catch {
    return "unreadable";
  }
}

/** A fault of one Secret must not hide everybody's certificates. */
async function readCertificate(
  namespace: string,
  name: string,
  { objects, signal }: ServedFaceContext,
): Promise<StoredCertificate> {
  // The catalog rejects a malformed name.
  if (!/^[a-z\d][a-z\d.-]{0,252}$/.test(name)) return "missing";
  try {
    return certificateIn(await objects.get({ kind: "Secret", namespace, name }, { consistency: "stale", signal }));
  } catch (error) {
    if (isFabricError(error, "ACCESS_SECRET_UNREADABLE")) return "undecryptable";
    throw error;
  }
}

/** Reads only the Secrets that routes name. An informer would keep all the cluster's keys in memory. */
export async function readCertificates(
  routes: readonly Route[],
  context: ServedFaceContext,
): Promise<ReadonlyMap<string, StoredCertificate>> {
  const found = new Map<string, StoredCertificate>();
  for (const route of routes) {
    const { namespace, secret: name = "" } = route;
    if (name === "" || found.has(secretIdOf(route))) continue;
    found.set(secretIdOf(route), await readCertificate(namespace, name, context));
  }
  return found;
}

function issuanceOf({ ingress, secret }: Route): unknown {
  const text = at(ingress.value, "metadata", "annotations", statusAnnotation);
  if (typeof text !== "string") return undefined;
  try {
    return listAt(JSON.parse(text)).find((one) => at(one, "secret") === secret);
  } catch {
    return undefined;
  }
}

function inspect(certificate: X509Certificate, host: string, nowMs: number): AppCertificate {
  const startMs = certificate.validFromDate.getTime();
  const expiresMs = certificate.validToDate.getTime();
  const [, issuer] = /^O=(.{1,64})/m.exec(certificate.issuer) ?? /^CN=(.{1,64})/m.exec(certificate.issuer) ?? [];
  const facts = { issuer, expiresMs };
  const sample = host.replace(/[^\w.-]/g, "x");
  // Browsers ignore the subject's common name.
  if (host !== "" && certificate.checkHost(sample, { subject: "never" }) === undefined)
    return { ...facts, state: "Wrong name", tone: "bad", why: `it is not for ${host}` };
  if (nowMs > expiresMs) return { ...facts, state: "Expired", tone: "bad" };
  if (nowMs < startMs) return { ...facts, state: "Not yet valid", tone: "bad" };
  // Renewal is usually due with a third of the life left, and some certificates live for six days.
  if (expiresMs - nowMs < Math.min(warningMs, (expiresMs - startMs) / 4))
    return { ...facts, state: "Expires soon", tone: "warning" };
  if (certificate.issuer === certificate.subject) return { expiresMs, state: "Self-signed", tone: "warning" };
  return { ...facts, state: "Valid", tone: "good" };
}

/** Undefined if no certificate is known to exist. */
function existing(
  route: Route,
  stored: StoredCertificate | undefined,
  issuance: unknown,
  nowMs: number,
): AppCertificate | undefined {
  if (stored === "missing") return undefined;
  if (stored === "unreadable")
    return { state: "Unreadable", tone: "bad", why: `the Secret ${route.secret} lacks a certificate or its key` };
  if (stored === "undecryptable")
    return { state: "Unreadable", tone: "bad", why: `the Secret ${route.secret} cannot be decrypted` };
  if (stored !== undefined) return inspect(stored, route.host, nowMs);
  const expiresMs = Date.parse(textAt(issuance, "notAfter"));
  if (Number.isNaN(expiresMs)) return undefined;
  return nowMs > expiresMs
    ? { expiresMs, state: "Expired", tone: "bad" }
    : { expiresMs, state: "Issued", tone: "good" };
}

/** Without `stored`, it tells only what the Ingress itself says. */
export function certificateOf(route: Route, stored: StoredCertificate | undefined, nowMs: number): AppCertificate {
  if (!route.secret) return { state: "The controller's default", tone: "idle" };
  const issuance = issuanceOf(route);
  const why = textAt(issuance, "message");
  const isFailing = ["failing", "refused"].includes(textAt(issuance, "state"));
  const current = existing(route, stored, issuance, nowMs);
  if (current !== undefined) {
    if (!isFailing) return current;
    return current.tone === "good" ? { ...current, state: "Not renewed", tone: "warning", why } : { ...current, why };
  }
  if (isFailing) return { state: "Not issued", tone: "bad", why };
  if (issuance !== undefined) return { state: "Requested", tone: "warning", why };
  if (stored === undefined) return { state: "Unknown", tone: "idle" };
  const isAutomatic = at(route.ingress.value, "metadata", "annotations", "kubernetes.io/tls-acme") === "true";
  const advice = isAutomatic ? ". To see why, run: revoada https status" : "";
  return { state: "Missing", tone: "bad", why: `there is no Secret ${route.secret}${advice}` };
}
