/** Compares an installed Traefik with the one in `traefik.yaml`. */
import { isDeepStrictEqual } from "node:util";
import { InvariantError, type ResourceRef } from "@revoada/fabric";
import { fieldOf } from "@revoada/utils";
import { readBundled } from "./bundled.ts";

export const traefikRef = { group: "apps", kind: "DaemonSet", namespace: "traefik", name: "traefik" } as ResourceRef;

/** Lets Traefik read its custom kinds. While it exists, masters add those that the cluster lacks. */
export const guardRoleRef = {
  group: "rbac.authorization.k8s.io",
  kind: "ClusterRole",
  name: "traefik-guards",
} as ResourceRef;

/** A selector cannot be changed, so it tells our DaemonSet from that of Traefik's chart. */
const selector = { "app.kubernetes.io/name": "traefik" };
/** Matches in any registry, because an owner may have copied the image. */
const versionedImage = /^((?:.+\/)?traefik):(v?\d+(?:\.\d+){0,2})(?:@.+)?$/;

/** A container whose Traefik is older than the bundled one. */
export interface OlderTraefik {
  readonly container: object;
  readonly tag: string;
  /** The bundled version in the container's repository. */
  readonly newImage: string;
}

export function fieldAt(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce((inner, name) => fieldOf(inner, name), value);
}

/** The tag of the bundled image, such as `v3.8.3`. */
export async function bundledTag(): Promise<string> {
  const tag = /^ +image: \S*traefik:(\S+)$/m.exec(await readBundled("traefik"))?.[1];
  if (tag === undefined) throw new InvariantError("traefik.yaml names no image");
  return tag;
}

/** A short tag such as `v3.8` moves, so only the numbers that it has count. */
function isOlder(tag: string, bundled: string): boolean {
  const numbersOf = (text: string): number[] => text.replace(/^v/, "").split(".").map(Number);
  const wanted = numbersOf(bundled);
  const differences = numbersOf(tag).map((number, place) => number - (wanted[place] ?? 0));
  return (differences.find((difference) => difference !== 0) ?? 0) < 0;
}

/** True for a DaemonSet that came from the manifest of some release. */
export function isFromManifest(daemonSet: unknown): boolean {
  const labels = fieldAt(daemonSet, "spec", "selector", "matchLabels") ?? {};
  return isDeepStrictEqual({ ...labels }, selector);
}

/** Finds an older Traefik in a pod or a template. Tags that are no version, such as `latest`, and images of other names are the owner's affair. */
export function olderTraefikIn(pod: unknown, bundled: string): OlderTraefik | undefined {
  const containers = fieldAt(pod, "spec", "containers");
  for (const container of Array.isArray(containers) ? (containers as object[]) : []) {
    const [, repository, tag] = versionedImage.exec(String(fieldOf(container, "image"))) ?? [];
    if (tag !== undefined && isOlder(tag, bundled)) return { container, tag, newImage: `${repository}:${bundled}` };
  }
  return undefined;
}
