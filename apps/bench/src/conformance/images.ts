import { createHash } from "node:crypto";
import { chmodSync, cpSync, createReadStream, existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import type { DebianArchive } from "./debian.ts";
import { runTool } from "./run-tool.ts";

const documents = "/usr/local/apache2/htdocs";
/** Each is a layer, above one with all else. */
const layerFolders = ["./etc", "./usr/local", "./tmp", "./agnhost", "./sample-apiserver"];
/** As process 1, a program without a handler would ignore SIGTERM. */
const untilStopped = (command: string): string[] => ["sh", "-c", `trap "exit 0" TERM INT; ${command} & wait`];
const webServer = { Cmd: untilStopped(`httpd -f -p 80 -h ${documents}`) };

/** By the last part of an image's repository. All stand-ins share their layers. */
const configs: Readonly<Record<string, object>> = {
  agnhost: { Entrypoint: ["/agnhost"], Cmd: ["pause"] },
  busybox: { Cmd: ["sh"] },
  etcd: {},
  httpd: webServer,
  "jessie-dnsutils": { Cmd: ["sh"] },
  nautilus: { Entrypoint: ["/agnhost"], Cmd: ["test-webserver"] },
  nginx: webServer,
  nonewprivs: { Cmd: ["nnp"] },
  pause: { Entrypoint: untilStopped("sleep 1000000") },
  // The original is of 1.17, which did not know this feature and its beta API.
  "sample-apiserver": { Entrypoint: ["/sample-apiserver", "--feature-gates=APIPriorityAndFairness=false"] },
};

interface Ingredients {
  readonly debian: DebianArchive;
  /** Of Kubernetes. */
  readonly source: string;
  /** The programs built from it. */
  readonly bin: string;
  readonly signal: AbortSignal;
}

async function populate(root: string, { debian, source, bin, signal }: Ingredients): Promise<void> {
  await debian.unpackWithDependencies(["busybox", "bind9-dnsutils", "curl", "libc-bin", "netcat-openbsd"], root);
  await debian.unpack(["etcd-server"], root);
  const place = (path: string): string => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    return join(root, path);
  };
  cpSync(join(bin, "agnhost"), place("agnhost"));
  cpSync(join(bin, "sample-apiserver"), place("sample-apiserver"));
  cpSync(join(bin, "nonewprivs"), place("usr/local/bin/nnp"));
  chmodSync(place("usr/local/bin/nnp"), 0o6755);
  cpSync(join(source, "test/images/nautilus/html"), root, { recursive: true });
  for (const name of ["localhost.crt", "localhost.key"])
    cpSync(join(source, "test/images/agnhost/porter", name), place(name));
  writeFileSync(place(`${documents}/index.html`), "It works\n");
  writeFileSync(place("etc/passwd"), "root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/:/bin/sh\n");
  writeFileSync(place("etc/group"), "root:x:0:\nnogroup:x:65534:\n");
  writeFileSync(place("etc/nsswitch.conf"), "hosts: files dns\n");
  mkdirSync(place("tmp"));
  chmodSync(place("tmp"), 0o1777);
  symlinkSync("agnhost", place("agnhost-2"));
  symlinkSync("nc.openbsd", place("bin/nc"));
  symlinkSync("/usr/bin/etcd", place("usr/local/bin/etcd"));
  for (const applet of (await runTool(["chroot", root, "/bin/busybox", "--list"], { signal })).trim().split("\n"))
    if (!["bin", "usr/bin"].some((folder) => existsSync(join(root, folder, applet))))
      symlinkSync("busybox", place(`bin/${applet}`));
}

/** Writes one archive, in the format of `docker save`, with a stand-in for each image that conformance tests run. */
export async function buildImages(archive: string, work: string, ingredients: Ingredients): Promise<void> {
  const { source, bin, signal } = ingredients;
  const root = join(work, "root");
  const content = join(work, "content");
  for (const folder of [root, content]) mkdirSync(folder, { recursive: true });
  await populate(root, ingredients);
  const layers: string[] = [];
  const digests: string[] = [];
  const rest = [...layerFolders.map((folder) => `--exclude=${folder}`), "."];
  for (const members of [rest, ...layerFolders.map((folder) => [folder])]) {
    const file = `layer${layers.length}.tar`;
    await runTool(["tar", "-cf", join(content, file), "--exclude=./usr/share", "-C", root, ...members], { signal });
    const hash = createHash("sha256");
    await pipeline(createReadStream(join(content, file)), hash);
    layers.push(file);
    digests.push(`sha256:${hash.digest("hex")}`);
  }
  const rootfs = { type: "layers", diff_ids: digests };

  const names = await runTool([join(bin, "e2e.test"), "--list-images"], { cwd: source, signal });
  const manifest = names.split("\n").flatMap((name, index) => {
    const own = configs[basename(name).replace(/:.*/, "")];
    if (own === undefined) return [];
    // The label gives each image an id of its own.
    const config = { Env: ["PATH=/usr/local/bin:/usr/bin:/bin"], Labels: { name }, ...own };
    const architecture = process.arch === "x64" ? "amd64" : process.arch;
    writeFileSync(join(content, `${index}.json`), JSON.stringify({ os: "linux", architecture, config, rootfs }));
    return [{ Config: `${index}.json`, RepoTags: [name], Layers: layers }];
  });
  writeFileSync(join(content, "manifest.json"), JSON.stringify(manifest));
  await runTool(
    ["tar", "-cf", archive, "-C", content, "manifest.json", ...layers, ...manifest.map(({ Config }) => Config)],
    { signal },
  );
}
