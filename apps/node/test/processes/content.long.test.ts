import { execFile, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { eventually, until } from "@revoada/harness";
import { Lan, whyNoNamespaces } from "@revoada/harness/machines";
import { expect, test } from "vitest";
import { Daemon, solo, workspace } from "./daemons.ts";
import { untilAllActive, untilReady } from "./test-node.ts";

const hasTools = ["skopeo", "umoci"].every((tool) => spawnSync(tool, ["--version"]).status === 0);

const cli = async (node: Daemon, ...words: string[]) => (await node.run(words)).out.trim();

/** Builds the image `oci:image:1`, and returns a function that runs command lines beside it. */
async function buildImage(cwd: string) {
  const run = async (line: string) => {
    const [program = "", ...words] = line.split(" ");
    return (await promisify(execFile)(program, words, { cwd, env: { PATH: process.env["PATH"], HOME: cwd } })).stdout;
  };
  writeFileSync(join(cwd, "payload"), randomBytes(3_000_000));
  writeFileSync(join(cwd, "small"), "");
  for (const step of [
    "init --layout image",
    "new --image image:1",
    "insert --rootless --image image:1 payload /payload",
    ...[2, 3, 4, 5, 6].map((number) => `insert --rootless --image image:1 small /${number}`),
  ])
    await run(`umoci ${step}`);
  return run;
}

function contentFiles({ directory }: Daemon): Buffer[] {
  const store = join(directory, "content");
  const entries = existsSync(store) ? readdirSync(store, { recursive: true, withFileTypes: true }) : [];
  return entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => readFileSync(join(parentPath, name)));
}

test("an image, a file and a large resource outlive the node that took them, and no store has a Secret", async ({
  skip,
}) => {
  skip(!hasTools, "skopeo and umoci are not installed");
  const folder = workspace();
  const run = await buildImage(folder);
  const start = (name: string, ...words: string[]) =>
    new Daemon(join(folder, name), "--listen", "127.0.0.1:0", ...words);
  const registry = ["--registry", "127.0.0.1:0"];
  const first = start("first", "--bootstrap", ...registry);
  await first.until(({ consensus }) => consensus.quorum);
  const joining = ["--join", join(first.directory, "join-token")];
  const last = start("last", ...joining, ...registry);
  const others = [start("second", ...joining), start("third", ...joining)];
  const nodes = [first, last, ...others];
  await untilAllActive(...nodes);
  expect(others.flatMap(contentFiles)).toEqual([]);

  for (const node of [first, last]) await node.said(/serving the registry/);
  const hostOf = async (node: Daemon) => new URL(await cli(node, "image", "registry")).host;
  await run(
    `skopeo copy --dest-tls-verify=false --dest-creds me:${await cli(first, "image", "token")} oci:image:1 docker://${await hostOf(first)}/app:1`,
  );
  await cli(first, "content", "add", join(folder, "payload"));
  const apply = (kind: string, name: string, data: object) => {
    const body = Buffer.from(
      JSON.stringify({ apiVersion: "v1", kind, metadata: { name, namespace: "default" }, data }),
    );
    return first.ask(({ face }) => face.apply({ format: "json", body }));
  };
  const planted = randomBytes(24).toString("base64");
  const bulk = randomBytes(1_500_000).toString("base64");
  await apply("ConfigMap", "large", { bulk });
  await apply("Secret", "small", { planted });
  await expect(apply("Secret", "large", { planted, bulk })).rejects.toMatchObject({ code: "CATALOG_TOO_LARGE" });
  await cli(first, "snapshot", "save", join(folder, "backup"));
  first.signal("SIGKILL");
  await first.ended();

  await run(`skopeo copy --src-tls-verify=false docker://${await hostOf(last)}/app:1 oci:pulled:1`);
  expect(await run("skopeo inspect --format {{.Digest}} oci:pulled:1")).toBe(
    await run("skopeo inspect --format {{.Digest}} oci:image:1"),
  );
  await last.until(({ consensus }) => consensus.quorum);
  await until("three copies of the file", async () => /copies +3/.test(await cli(last, "content", "stat", "payload")));
  await cli(last, "snapshot", "restore", "--yes", join(folder, "backup"));
  expect((await cli(last, "get", "ConfigMap", "large", "-o", "json")).includes(bulk), "lost write").toBe(true);
  // Blobs are still being copied, so a file can be renamed between the listing and the read.
  const files = await eventually(() => nodes.flatMap(contentFiles));
  expect(files.filter((file) => file.includes(planted))).toEqual([]);
  // Compression or encryption would hide the text, so every blob is accounted for: manifest, config, six layers, file and ConfigMap.
  const blobs = nodes.flatMap(({ directory }) => readdirSync(join(directory, "content", "blobs")));
  expect(new Set(blobs.map((name) => name.replace(/\.partial$/, ""))).size).toBe(10);
});

test("beyond loopback the registry uses the cluster's certificate and needs a token for pulls", async ({ skip }) => {
  skip(!hasTools, "skopeo and umoci are not installed");
  skip(whyNoNamespaces() !== undefined, whyNoNamespaces());
  using lan = new Lan({ left: 2, right: 0 });
  for (const [index, host] of lan.hosts.entries()) lan.address(host, `10.98.0.${index + 1}`);
  const folder = workspace();
  const run = await buildImage(folder);
  const place = { directory: join(folder, "node"), namespace: lan.hosts[0]!.namespace };
  const node = new Daemon(place, ...solo, "--registry", "0.0.0.0:5000");
  await untilReady(node);
  await node.said(/serving the registry/);
  await run("skopeo copy oci:image:1 docker-archive:app.tar:revoada.internal/app:1");
  await cli(node, "image", "import", join(folder, "app.tar"));
  mkdirSync(join(folder, "certs"));
  writeFileSync(join(folder, "certs", "ca.crt"), await cli(node, "image", "registry", "--ca"));
  const pull = `ip netns exec ${lan.hosts[1]!.namespace} skopeo copy --src-cert-dir certs docker://10.98.0.1:5000/app:1 dir:pulled`;
  await expect(run(pull)).rejects.toThrow(/unauthorized|invalid username/);
  await run(`${pull} --src-creds me:${await cli(node, "image", "token", "--pull-only")}`);
  expect(await cli(node, "image", "rm", "--yes", "revoada.internal/app:1")).toBe("removed revoada.internal/app:1");
});
