import type { RegistryCredential } from "@revoada/fabric";

/** An image name with Docker's defaults filled in. */
export interface ImageReference {
  /** For example `docker.io`. */
  readonly registry: string;
  /** For example `library/nginx`. */
  readonly repository: string;
  /** `:tag` or `@digest`. */
  readonly version: string;
}

const referencePattern = /^([a-z0-9]+(?:(?:[./]|__?|-+)[a-z0-9]+)*)(:\w[\w.-]{0,127})?(@[a-z0-9]+:[0-9a-f]{32,})?$/;

function canonicalRegistry(host: string): string {
  return host.replace(/^(index|registry-1)\.docker\.io$/, "docker.io");
}

/** Undefined for an invalid name. A digest wins over a tag. */
export function parseImage(image: string): ImageReference | undefined {
  const [first = "", ...rest] = image.split("/");
  const hasRegistry = rest.length > 0 && (/[.:]/.test(first) || first === "localhost");
  const registry = hasRegistry ? canonicalRegistry(first) : "docker.io";
  const [, path, tag = ":latest", digest] = referencePattern.exec(hasRegistry ? rest.join("/") : image) ?? [];
  if (path === undefined) return undefined;
  const repository = registry === "docker.io" && !path.includes("/") ? `library/${path}` : path;
  return { registry, repository, version: digest ?? tag };
}

export function formatImage({ registry, repository, version }: ImageReference): string {
  return `${registry}/${repository}${version}`;
}

function covers(key: string, { registry, repository }: ImageReference): boolean {
  const [host = "", ...path] = key
    .replace(/^https?:\/\//, "")
    .replace(/(\/v[12])?\/?$/, "")
    .split("/");
  const wanted = canonicalRegistry(host).split(".");
  const labels = registry.split(".");
  const parts = repository.split("/");
  return (
    wanted.length === labels.length &&
    wanted.every((label, index) => label === "*" || label === labels[index]) &&
    path.every((part, index) => part === parts[index])
  );
}

/** The credentials that may be sent for an image, the most specific first. */
export function credentialsFor(
  image: ImageReference,
  credentials: readonly RegistryCredential[],
): readonly RegistryCredential[] {
  return credentials
    .filter(({ registry }) => covers(registry, image))
    .toSorted((a, b) => b.registry.length - a.registry.length);
}
