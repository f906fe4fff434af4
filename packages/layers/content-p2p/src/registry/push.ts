/** The endpoints that write manifests, and those that delete. */
import { readAll } from "../async.ts";
import { selectReference } from "./garbage.ts";
import { bodyOf, reply, type Backend, type Call } from "./http.ts";
import { isDigest, maxManifestBytes, parseDigest, parseManifest, parseTag, RegistryError } from "./oci.ts";
import { withUpload } from "./upload.ts";

const maxTagsPerPush = 100;

export async function putManifest({ node, repositories }: Backend, call: Call): Promise<void> {
  const { request, response, url, repository, id } = call;
  const expected = isDigest(id) ? parseDigest(id) : undefined;
  const tags = (expected === undefined ? [id] : url.searchParams.getAll("tag")).map(parseTag);
  if (tags.length > maxTagsPerPush)
    throw new RegistryError(414, "UNSUPPORTED", `at most ${maxTagsPerPush} tags can be pushed at once`);
  const bytes = await readAll(bodyOf(request), "the manifest", maxManifestBytes);
  const manifest = parseManifest(bytes, request.headers["content-type"]);
  const digest = await withUpload(node, { source: [bytes], digest: expected }, async (blob) => {
    await repositories.putManifest(repository, blob, manifest, tags);
    return blob.digest;
  });
  if (manifest.subject !== undefined) response.setHeader("oci-subject", manifest.subject);
  if (expected !== undefined && tags.length > 0) response.setHeader("oci-tag", tags);
  reply(response, 201, { location: `/v2/${repository}/manifests/${digest}`, "docker-content-digest": digest });
}

export async function deleteManifest({ repositories }: Backend, { response, repository, id }: Call): Promise<void> {
  if (isDigest(id)) parseDigest(id);
  if (!(await repositories.delete(repository, (records) => selectReference(records, id))))
    throw new RegistryError(404, "MANIFEST_UNKNOWN", `manifest ${id} is not in ${repository}`);
  reply(response, 202);
}

export async function deleteBlob({ repositories }: Backend, { response, repository, id }: Call): Promise<void> {
  const digest = parseDigest(id);
  if (!(await repositories.delete(repository, ({ blob }) => blob.filter(({ value }) => value.digest === digest))))
    throw new RegistryError(404, "BLOB_UNKNOWN", `blob ${digest} is not in ${repository}`);
  reply(response, 202);
}
