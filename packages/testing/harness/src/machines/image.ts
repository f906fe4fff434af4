import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { chmodSync, copyFileSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The content of an image besides busybox. */
export interface ImageRecipe {
  /** The full name, with registry and tag. */
  readonly name: string;
  /** `Entrypoint`, `Cmd`, `User` and so on, as in the OCI image specification. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** What the image states. Default: this machine's, which is that of its busybox. */
  readonly architecture?: string;
  /** Adds files to the root directory. */
  readonly populate?: (root: string) => void;
  /** Default and least: 6. Each further layer adds the file `/layers/NUMBER`, except each tenth: those are all the same, as empty layers are. */
  readonly layerCount?: number;
}

export const busybox = "/bin/busybox";

/** Spreads `work/root` over layers, of which one deletes a file of another, and returns their contents. */
function layersOf(work: string, count: number): readonly Buffer[] {
  // Each machine of a test builds its own, and a failover needs the same bytes on all.
  const pack = (folder: string, ...words: readonly string[]): Buffer =>
    execFileSync("tar", ["--sort=name", "--mtime=@1700000000", "--anchored", "-cC", join(work, folder), ...words], {
      maxBuffer: Infinity,
    });
  mkdirSync(join(work, "single/layers"), { recursive: true });
  const single = (path: string): Buffer => {
    writeFileSync(join(work, "single", path), "");
    return pack("single", path);
  };
  const layers = [
    pack("root", "--no-recursion", "./bin", `.${busybox}`),
    pack("root", `--exclude=.${busybox}`, "./bin"),
    single("deleted"),
    pack("root", "./etc"),
    pack("root", "--exclude=./bin", "--exclude=./etc", "."),
    single(".wh.deleted"),
  ];
  for (let number = layers.length + 1; number <= count; number += 1)
    layers.push(number % 10 === 0 ? Buffer.alloc(1024) : single(`layers/${number}`));
  return layers;
}

/** Writes an OCI archive of an image with the host's static busybox. */
export function buildImage(archive: string, recipe: ImageRecipe): void {
  const { name, config, architecture, populate, layerCount = 6 } = recipe;
  const work = `${archive}.build`;
  const root = join(work, "root");
  for (const folder of ["bin", "etc", "tmp", "usr", "../blobs/sha256"])
    mkdirSync(join(root, folder), { recursive: true });
  chmodSync(join(root, "tmp"), 0o1777);
  writeFileSync(join(root, "etc/passwd"), "root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/sh\n");
  writeFileSync(join(root, "etc/group"), "root:x:0:\nnogroup:x:65534:\n");
  copyFileSync(busybox, join(root, busybox));
  for (const applet of execFileSync(busybox, ["--list"], { encoding: "utf8" }).trim().split("\n"))
    if (applet !== "busybox") symlinkSync("busybox", join(root, "bin", applet));
  populate?.(root);

  const addBlob = (type: string, content: Buffer | string): { mediaType: string; digest: string; size: number } => {
    const hash = createHash("sha256").update(content).digest("hex");
    writeFileSync(join(work, "blobs/sha256", hash), content);
    return {
      mediaType: `application/vnd.oci.image.${type}`,
      digest: `sha256:${hash}`,
      size: Buffer.byteLength(content),
    };
  };
  const layers = layersOf(work, layerCount).map((content) => addBlob("layer.v1.tar", content));
  const image = {
    architecture: architecture ?? (process.arch === "x64" ? "amd64" : process.arch),
    os: "linux",
    config: { Env: ["PATH=/usr/sbin:/usr/bin:/bin"], ...config },
    rootfs: { type: "layers", diff_ids: layers.map(({ digest }) => digest) },
  };
  const manifest = { schemaVersion: 2, config: addBlob("config.v1+json", JSON.stringify(image)), layers };
  const entry = {
    ...addBlob("manifest.v1+json", JSON.stringify(manifest)),
    annotations: { "io.containerd.image.name": name },
  };
  writeFileSync(join(work, "index.json"), JSON.stringify({ schemaVersion: 2, manifests: [entry] }));
  writeFileSync(join(work, "oci-layout"), JSON.stringify({ imageLayoutVersion: "1.0.0" }));
  // Docker before 25 reads only this file.
  const pathOf = ({ digest }: { readonly digest: string }): string => `blobs/${digest.replace(":", "/")}`;
  const legacy = { Config: pathOf(manifest.config), RepoTags: [name], Layers: layers.map(pathOf) };
  writeFileSync(join(work, "manifest.json"), JSON.stringify([legacy]));
  execFileSync("tar", ["-cf", archive, "-C", work, "oci-layout", "index.json", "manifest.json", "blobs"]);
  rmSync(work, { recursive: true });
}
