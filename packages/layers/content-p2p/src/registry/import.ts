/** Imports the archives of `docker save`, `podman save`, `ctr image export` and `skopeo copy`. */
import type { ContentHash } from "@revoada/fabric";
import type { ByteSource } from "@revoada/utils";
import { readAll } from "../async.ts";
import { ContentError } from "../errors.ts";
import type { Backend } from "./http.ts";
import {
  checkDigest,
  digestOf,
  formatImageName,
  isDigest,
  isForeign,
  isTag,
  manifestType,
  maxManifestBytes,
  parseImageName,
  parseJson,
  parseManifest,
  type Descriptor,
  type ImageName,
  type Manifest,
} from "./oci.ts";
import { compressionOf, normalizePath, readArchive } from "./tar.ts";
import { withUpload, type DigestedBlob } from "./upload.ts";

/** An image that was imported. */
export interface ImportedImage {
  readonly name: string;
  readonly digest: string;
}

/** A manifest with the checked blobs and manifests that it refers to. */
interface Image {
  readonly blob: DigestedBlob;
  readonly manifest: Manifest;
  readonly layers: readonly DigestedBlob[];
  readonly children: readonly Image[];
}

interface Root {
  readonly descriptor: Descriptor;
  readonly name: string | undefined;
}

const maxEntries = 10_000;

function invalid(message: string): ContentError {
  return new ContentError("CONTENT_INVALID_IMAGE", message);
}

const layoutPath = (digest: string): string => `blobs/${digest.replace(":", "/")}`;

/** The files of an archive, as pinned blobs. */
class Archive {
  readonly #node: Backend["node"];
  /** A string is the target of a link. */
  readonly #files = new Map<string, DigestedBlob | string>();
  readonly #pinned: { readonly hash: ContentHash; readonly unpin: () => void }[] = [];
  #manifests = 0;

  constructor(node: Backend["node"]) {
    this.#node = node;
  }

  async unpack(source: ByteSource): Promise<void> {
    let entries = 0;
    for await (const entry of readArchive(source)) {
      if (++entries > maxEntries) throw invalid(`the archive has more than ${maxEntries} files; is it an image?`);
      this.#files.set(entry.path, "body" in entry ? await this.#store(entry.body) : entry.target);
    }
  }

  async roots(): Promise<Root[]> {
    if (this.#files.has("index.json")) {
      const { manifests } = parseManifest(await this.#read(this.#file("index.json")));
      return manifests.map((descriptor) => ({ descriptor, name: annotatedName(descriptor) }));
    }
    if (!this.#files.has("manifest.json"))
      throw invalid("the archive is not an image: it has no index.json or manifest.json");
    const entries = parseJson(await this.#read(this.#file("manifest.json")));
    if (!Array.isArray(entries)) throw invalid("manifest.json is not a list of images");
    const roots: Root[] = [];
    for (const entry of entries as (Record<string, unknown> | null)[]) {
      const { Config, Layers, RepoTags } = entry ?? {};
      if (typeof Config !== "string" || !Array.isArray(Layers)) throw invalid("manifest.json lacks Config or Layers");
      const descriptor = await this.#convertDockerImage(Config, Layers.map(String));
      const names = Array.isArray(RepoTags) && RepoTags.length > 0 ? RepoTags.map(String) : [undefined];
      roots.push(...names.map((name) => ({ descriptor, name })));
    }
    return roots;
  }

  /** Checks an image. An index may list platforms that were not exported, which are left out, but at least one must be whole. */
  async image(descriptor: Descriptor): Promise<Image> {
    if (++this.#manifests > maxEntries) throw invalid(`the archive refers to more than ${maxEntries} manifests`);
    const blob = await this.#verified(descriptor);
    const manifest = parseManifest(await this.#read(blob), descriptor.mediaType);
    const included = manifest.blobs.filter((layer) => !isForeign(layer) || this.#has(layer));
    const layers = await Promise.all(included.map((layer) => this.#verified(layer)));
    const children: Image[] = [];
    for (const child of manifest.manifests) if (await this.#isExported(child)) children.push(await this.image(child));
    if (manifest.manifests.length > 0 && children.length === 0)
      throw invalid(`the archive has no complete platform of ${blob.digest}`);
    return { blob, manifest: { ...manifest, manifests: children.map((child) => child.blob) }, layers, children };
  }

  /** Deletes the files that the node does not have to keep. What cannot be deleted now is left to the collector. */
  async release(): Promise<void> {
    for (const { unpin } of this.#pinned) unpin();
    await Promise.allSettled(this.#pinned.map(({ hash }) => this.#node.remove(hash)));
  }

  /** Archives of Docker before version 25 have no manifest of the image itself, so one is written. */
  async #convertDockerImage(configPath: string, layerPaths: readonly string[]): Promise<Descriptor> {
    const describe = (blob: DigestedBlob, mediaType: string): Descriptor => {
      this.#files.set(layoutPath(blob.digest), blob);
      return { mediaType, digest: blob.digest, size: blob.size };
    };
    const { rootfs } = (parseJson(await this.#read(this.#file(configPath))) ?? {}) as {
      rootfs?: { diff_ids?: unknown[] };
    };
    const layers: Descriptor[] = [];
    for (const blob of layerPaths.map((path) => this.#file(path))) {
      const compression = compressionOf(await readAll(this.#node.read(blob.hash, { end: 4 }), "a magic", 4));
      if (compression === undefined) checkDigest(blob.digest, String(rootfs?.diff_ids?.[layers.length]));
      layers.push(describe(blob, `application/vnd.oci.image.layer.v1.tar${compression ? `+${compression}` : ""}`));
    }
    const config = describe(this.#file(configPath), "application/vnd.oci.image.config.v1+json");
    const manifest = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: manifestType, config, layers }));
    return describe(await this.#store([manifest]), manifestType);
  }

  async #isExported(descriptor: Descriptor): Promise<boolean> {
    if (!this.#has(descriptor)) return false;
    const { blobs } = parseManifest(await this.#read(await this.#verified(descriptor)), descriptor.mediaType);
    return blobs.every((layer) => isForeign(layer) || this.#has(layer));
  }

  #has({ digest }: Descriptor): boolean {
    return this.#files.has(layoutPath(digest));
  }

  async #verified({ digest, size }: Descriptor): Promise<DigestedBlob> {
    const blob = this.#file(layoutPath(digest));
    const actual = digest.startsWith("sha256:") ? blob.digest : await digestOf(this.#node.read(blob.hash), digest);
    if (actual !== digest || blob.size !== size)
      throw invalid(`${layoutPath(digest)} in the archive does not match its digest and size`);
    return { ...blob, digest };
  }

  #file(path: string): DigestedBlob {
    const entry = this.#files.get(normalizePath(path));
    const file = typeof entry === "string" ? this.#files.get(entry) : entry;
    if (typeof file !== "object") throw invalid(`the archive lacks ${path}`);
    return file;
  }

  #read({ hash }: DigestedBlob): Promise<Buffer> {
    return readAll(this.#node.read(hash), "a manifest", maxManifestBytes);
  }

  #store(source: ByteSource): Promise<DigestedBlob> {
    return withUpload(this.#node, { source }, async (blob) => {
      this.#pinned.push({ hash: blob.hash, unpin: this.#node.pin(blob.hash) });
      return blob;
    });
  }
}

/** The OCI annotation may hold a whole name or only a tag. */
function annotatedName({ annotations }: Descriptor): string | undefined {
  const name = annotations?.["io.containerd.image.name"] ?? annotations?.["org.opencontainers.image.ref.name"];
  return typeof name === "string" && !isTag(name) ? name : undefined;
}

/** The images to import: the named ones, or the only one under the given name. */
function select(roots: readonly Root[], name: ImageName | undefined): (readonly [Descriptor, ImageName])[] {
  const named = roots.flatMap((root) => (root.name === undefined ? [] : [[root.descriptor, root.name] as const]));
  const candidates =
    named.length > 0 ? named.map(([descriptor]) => descriptor) : roots.map(({ descriptor }) => descriptor);
  const [first] = candidates;
  if (first === undefined) throw invalid("the archive has no image");
  if (name === undefined && named.length === 0) throw invalid("the archive does not name its image; give it a name");
  if (name === undefined) return named.map(([descriptor, text]) => [descriptor, parseImageName(text)]);
  if (candidates.some(({ digest }) => digest !== first.digest))
    throw invalid("the archive has several images, which cannot share one name");
  return [[first, name]];
}

async function publish(backend: Backend, repository: string, image: Image, tags: readonly string[]): Promise<void> {
  for (const child of image.children) await publish(backend, repository, child, []);
  for (const layer of image.layers) await backend.repositories.putBlob(repository, layer);
  await backend.repositories.putManifest(repository, image.blob, image.manifest, tags);
}

/** Checks a whole archive, then publishes its images. */
export async function importImages(backend: Backend, source: ByteSource, name?: string): Promise<ImportedImage[]> {
  const given = name === undefined ? undefined : parseImageName(name);
  const archive = new Archive(backend.node);
  try {
    await archive.unpack(source);
    const images: (readonly [Image, ImageName])[] = [];
    for (const [descriptor, imageName] of select(await archive.roots(), given)) {
      if (isDigest(imageName.reference)) checkDigest(descriptor.digest, imageName.reference);
      images.push([await archive.image(descriptor), imageName]);
    }
    for (const [image, { repository, reference }] of images)
      await publish(backend, repository, image, isDigest(reference) ? [] : [reference]);
    return images.map(([image, imageName]) => ({ name: formatImageName(imageName), digest: image.blob.digest }));
  } finally {
    await archive.release();
  }
}
