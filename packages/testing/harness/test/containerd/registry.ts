import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buildImage } from "@revoada/harness/machines";

/** A registry on loopback with one image, whose variable `ORIGIN` is its repository. */
export async function startRegistry(directory: string, repository: string, login?: string) {
  const archive = join(directory, `${repository.replaceAll("/", "-")}.tar`);
  buildImage(archive, { name: repository, config: { Env: ["PATH=/bin", `ORIGIN=${repository}`] } });
  const read = (path: string) => execFileSync("tar", ["-xOf", archive, path], { maxBuffer: 2 ** 26 });
  const [manifest] = JSON.parse(read("index.json").toString()).manifests;
  const logins: (string | undefined)[] = [];
  const server = createServer(({ url = "", headers }, response) => {
    logins.push(headers.authorization);
    if (login !== undefined && headers.authorization !== `Basic ${btoa(login)}`)
      return response.writeHead(401, { "www-authenticate": 'Basic realm="test"' }).end();
    if (!url.startsWith(`/v2/${repository}/`)) return response.writeHead(404).end();
    const digest: string = /sha256:\w+/.exec(url)?.[0] ?? manifest.digest;
    const body = read(`blobs/${digest.replace(":", "/")}`);
    return response
      .writeHead(200, {
        "content-type": manifest.mediaType,
        "content-length": body.length,
        "docker-content-digest": digest,
      })
      .end(body);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    host: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    logins,
    digest: `@${manifest.digest}`,
    [Symbol.dispose]: () => void server.close(),
  };
}
