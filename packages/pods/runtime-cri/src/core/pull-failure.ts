import { clusterRegistry } from "./image-identity.ts";
import type { ImageReference } from "./image-reference.ts";

/** How containerd and CRI-O report a registry's 401 or 403. */
const denied = /unauthorized|forbidden|denied|authentication required|authorization failed/i;
const unreachable = /dial tcp|no such host|i\/o timeout|handshake timeout|timeout awaiting|connection re(fused|set)/i;
const credentialsRemedy = "give the pod imagePullSecrets: a node's config.json and credential providers are not used";

/** The agent tells this cause by its words. */
export const foreignCause = "the image is not built for this machine's architecture";

/** An archive can have an index with platforms that were not exported. The pull then fails at the manifest of this machine's. */
const missingManifest =
  /content descriptor \S+ \(\S*manifest\.v\d\S*\).*not found|content at \S+\/manifests\/\S+ not found/;

export function lacksPlatform(detail: string): boolean {
  return /no match for platform|no image found in (manifest list|image index)/i.test(detail);
}

export function isRateLimit(detail: string): boolean {
  return /too many requests|\btoomanyrequests:/i.test(detail);
}

function causeOf(detail: string, registry: string): string {
  if (/no space left|disk quota exceeded/i.test(detail)) return "the disk is full";
  if (lacksPlatform(detail)) return foreignCause;
  if (isRateLimit(detail)) return `${registry} limits the rate of pulls`;
  if (/x509:/.test(detail)) return `the certificate of ${registry} is not trusted`;
  if (/HTTP response to HTTPS client/.test(detail)) return `${registry} does not speak HTTPS`;
  if (unreachable.test(detail)) return `${registry} cannot be reached`;
  if (/\b50\d (Internal Server|Bad Gateway|Service|Gateway)/i.test(detail)) return `${registry} is out of service`;
  // Docker Hub answers 401 for a repository that does not exist.
  if (denied.test(detail)) return `${registry} denies access, or has no such image`;
  if (/not found|(manifest|name) unknown/i.test(detail)) return `${registry} has no such image or tag`;
  return `the pull from ${registry} failed`;
}

/** True for a {@link pullFailure} that a copy from another machine may get around. A registry that denies access has the last word. */
export function isRegistryFailure(message: string): boolean {
  return /^\S+ (cannot be reached|is out of service|limits the rate of pulls|has no such image or tag):/.test(message);
}

/** Leads with the cause, which the runtime's own `detail` has at the end of a long chain. The agent reads it to tell whether a pinned image is gone. */
export function pullFailure(name: string, { registry }: ImageReference, detail: string, hasLogin: boolean): string {
  // Image names and URLs may contain any word, such as "forbidden".
  const words = detail
    .split(" ")
    .filter((word) => word === "i/o" || !word.includes("/"))
    .join(" ");
  const remedy = !hasLogin && denied.test(words) ? `; ${credentialsRemedy}` : "";
  const cause = registry === clusterRegistry && missingManifest.test(detail) ? foreignCause : causeOf(words, registry);
  return `${cause}: failed to pull image "${name}": ${detail}${remedy}`;
}
