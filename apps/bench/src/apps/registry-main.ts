/**
 * `registry-main.ts DIRECTORY ADDRESS PORT [PEM]`: a read-only registry. `DIRECTORY/REPOSITORY/TAG` is the OCI layout of one image.
 * With the file of a key and its certificate, it speaks HTTPS.
 */
import { createReadStream, existsSync, globSync, readFileSync, statSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { basename, join } from "node:path";

const [directory = "", address, port, pemFile] = process.argv.slice(2);

function digestOfTag(repository: string, tag: string): string | undefined {
  const index = join(directory, repository, tag, "index.json");
  if (!existsSync(index)) return undefined;
  return (JSON.parse(readFileSync(index, "utf8")) as { manifests: { digest: string }[] }).manifests[0]?.digest;
}

function fileOf(url: string): string | undefined {
  const [, repository = "", reference = ""] = /^\/v2\/([\w/-]+)\/(?:manifests|blobs)\/(\w[\w.:-]*)/.exec(url) ?? [];
  const digest = reference.startsWith("sha256:") ? reference : digestOfTag(repository, reference);
  return digest && globSync(join(directory, repository, "*/blobs", digest.replace(":", "/")))[0];
}

const answer: RequestListener = ({ method, url = "" }, response) => {
  const file = fileOf(url);
  if (file === undefined) return void response.writeHead(404).end();
  response.writeHead(200, {
    "content-type": url.includes("/manifests/")
      ? "application/vnd.oci.image.manifest.v1+json"
      : "application/octet-stream",
    "content-length": statSync(file).size,
    "docker-content-digest": `sha256:${basename(file)}`,
  });
  if (method === "HEAD") response.end();
  else createReadStream(file).pipe(response);
};

const pem = pemFile === undefined ? undefined : readFileSync(pemFile);
const server = pem === undefined ? createServer(answer) : createSecureServer({ key: pem, cert: pem }, answer);
server.listen(Number(port), address);
