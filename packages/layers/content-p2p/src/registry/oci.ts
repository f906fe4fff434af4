/** Names, digests, manifests and error codes of the OCI distribution and image specifications. */
import { createHash } from "node:crypto";
import { describeValue } from "@revoada/fabric/internal";
import type { ByteSource } from "@revoada/utils";
import { ContentError } from "../errors.ts";

export const manifestType = "application/vnd.oci.image.manifest.v1+json";
export const indexType = "application/vnd.oci.image.index.v1+json";
export const manifestTypes: readonly string[] = [
  manifestType,
  indexType,
  "application/vnd.docker.distribution.manifest.v2+json",
  "application/vnd.docker.distribution.manifest.list.v2+json",
];
export const maxManifestBytes: number = 4 * 1024 * 1024;
/** A manifest's references are checked in one catalog transaction. */
const maxReferences = 1_000;

/** The registry host under which pods name images that were pushed to the cluster. */
const clusterRegistryHost = "revoada.internal";

/** An error of the distribution API. */
export class RegistryError extends ContentError {
  readonly status: number;
  readonly ociCode: string;

  constructor(status: number, ociCode: string, message: string) {
    super(status === 404 ? "CONTENT_NOT_FOUND" : "CONTENT_INVALID_IMAGE", message);
    this.status = status;
    this.ociCode = ociCode;
  }
}

export function parseRepository(name: string): string {
  if (name.length <= 255 && /^[a-z0-9]+(?:(?:[._/]|__|-+)[a-z0-9]+)*$/.test(name)) return name;
  throw new RegistryError(400, "NAME_INVALID", `invalid repository name ${describeValue(name)}`);
}

export function isTag(text: string): boolean {
  return /^\w[\w.-]{0,127}$/.test(text);
}

export function parseTag(text: string): string {
  if (isTag(text)) return text;
  throw new RegistryError(400, "MANIFEST_INVALID", `invalid tag ${describeValue(text)}`);
}

/** Tells a digest from a tag, which has no colon. */
export function isDigest(reference: string): boolean {
  return reference.includes(":");
}

export function parseDigest(text: unknown): string {
  if (typeof text === "string" && /^(?:sha256:[0-9a-f]{64}|sha512:[0-9a-f]{128})$/.test(text)) return text;
  throw new RegistryError(400, "DIGEST_INVALID", `expected a sha256 or sha512 digest, got ${describeValue(text)}`);
}

/** Computes a digest with the algorithm of `like`. */
export async function digestOf(source: ByteSource, like = "sha256:"): Promise<string> {
  const algorithm = like.slice(0, like.indexOf(":"));
  const hash = createHash(algorithm);
  for await (const chunk of source) hash.update(chunk);
  return `${algorithm}:${hash.digest("hex")}`;
}

export function checkDigest(actual: string, expected: string): void {
  if (actual !== expected) throw new RegistryError(400, "DIGEST_INVALID", `expected ${expected}, got ${actual}`);
}

/** The repository in which images of another registry are kept: `HOST/NAME`, with `_` before a port. */
export function repositoryOf(host: string, name: string): string {
  return parseRepository(host === clusterRegistryHost ? name : `${host.toLowerCase().replace(":", "_")}/${name}`);
}

/** A repository and a tag or digest. */
export interface ImageName {
  readonly repository: string;
  readonly reference: string;
}

/** Parses an image name as Docker and Kubernetes do: `nginx` is `docker.io/library/nginx:latest`. */
export function parseImageName(text: string): ImageName {
  const [, path = "", tag = "latest", digest] = /^(.*?)(?::([^:/@]*))?(?:@(.*))?$/s.exec(text) ?? [];
  const [, host = "docker.io", name = path] = /^([^/]*[.:][^/]*|localhost)\/(.*)$/s.exec(path) ?? [];
  const repository = repositoryOf(host, host === "docker.io" && !name.includes("/") ? `library/${name}` : name);
  return { repository, reference: digest === undefined ? parseTag(tag) : parseDigest(digest) };
}

/** The name by which a pod refers to an image; the inverse of {@link parseImageName}. */
export function formatImageName({ repository, reference }: ImageName): string {
  const [, host, port, name] = /^([^/_]*\.[^/_]*|localhost)(?:_(\d+))?\/(.*)$/.exec(repository) ?? [];
  const hasHost = host !== undefined && (host !== "docker.io" || name?.includes("/") === true);
  const path = hasHost
    ? `${host}${port === undefined ? "" : `:${port}`}/${name}`
    : `${clusterRegistryHost}/${repository}`;
  return `${path}${isDigest(reference) ? "@" : ":"}${reference}`;
}

export interface Descriptor {
  readonly mediaType?: string;
  readonly digest: string;
  readonly size: number;
  readonly urls?: readonly string[];
  readonly annotations?: Readonly<Record<string, unknown>>;
}

/** What the registry needs to know of an image manifest or index. */
export interface Manifest {
  readonly mediaType: string;
  /** The config and the layers. */
  readonly blobs: readonly Descriptor[];
  readonly manifests: readonly Descriptor[];
  readonly subject: string | undefined;
  readonly artifactType: unknown;
  readonly annotations: unknown;
}

/** True for layers that clients download from elsewhere, and need not push. */
export function isForeign({ mediaType, urls = [] }: Descriptor): boolean {
  return urls.length > 0 || /nondistributable|foreign/.test(mediaType ?? "");
}

function invalid(reason: string): RegistryError {
  return new RegistryError(400, "MANIFEST_INVALID", `invalid manifest: ${reason}`);
}

/** Parsing takes time by the number of values, and each follows a comma or a bracket. */
const maxValues = 100_000;

export function parseJson(bytes: Uint8Array): unknown {
  const text = new TextDecoder().decode(bytes);
  if (text.split(/[,[{]/, maxValues + 1).length > maxValues) throw invalid(`it has more than ${maxValues} values`);
  try {
    return JSON.parse(text);
  } catch {
    throw invalid("it is not JSON");
  }
}

function parseDescriptors(list: unknown, field: string): Descriptor[] {
  if (!Array.isArray(list) || list.length > maxReferences)
    throw invalid(`${field} must be a list of at most ${maxReferences} descriptors`);
  return list.map((item: Partial<Descriptor> | null | undefined) => {
    const { size = -1, digest, urls } = item ?? {};
    if (!Number.isSafeInteger(size) || size < 0) throw invalid(`${field} lacks a size`);
    return { ...item, size, digest: parseDigest(digest), urls: Array.isArray(urls) ? urls : [] };
  });
}

/** Parses a manifest. `contentType` is used if the manifest does not name its own media type. */
export function parseManifest(bytes: Uint8Array, contentType = ""): Manifest {
  const fields = (parseJson(bytes) ?? {}) as Readonly<Record<string, unknown>>;
  const { schemaVersion, config, layers, manifests, subject, artifactType, annotations } = fields;
  if (schemaVersion !== 2) throw invalid(`schemaVersion is ${describeValue(schemaVersion)}, expected 2`);
  const declared = manifestTypes.find((type) => type === contentType.split(";")[0]?.trim());
  const named = fields["mediaType"] ?? declared ?? (config === undefined ? indexType : manifestType);
  const mediaType = manifestTypes.find((type) => type === named);
  if (mediaType === undefined) throw invalid(`unsupported media type ${describeValue(named)}`);
  if (declared !== undefined && declared !== mediaType)
    throw invalid(`it is ${mediaType}, but was sent as ${declared}`);
  const isIndex = /index|list/.test(mediaType);
  const blobs = isIndex ? [] : [...parseDescriptors([config], "config"), ...parseDescriptors(layers ?? [], "layers")];
  return {
    mediaType,
    blobs,
    manifests: isIndex ? parseDescriptors(manifests ?? [], "manifests") : [],
    subject: parseDescriptors(subject ? [subject] : [], "subject")[0]?.digest,
    artifactType: artifactType || blobs[0]?.mediaType,
    annotations,
  };
}
