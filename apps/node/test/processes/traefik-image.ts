import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathOf } from "@revoada/harness";
import { buildImage } from "@revoada/harness/machines";

/** Builds the image that the manifest names, from this machine's `traefik`. */
export function buildTraefikImage(archive: string, manifest: string): void {
  buildImage(archive, {
    name: `docker.io/library/${/image: (\S+)/.exec(manifest)?.[1]}`,
    config: { Entrypoint: ["/traefik"] },
    populate: (root) => {
      copyFileSync(pathOf("traefik"), join(root, "traefik"));
      // The build of conda-forge needs the dynamic loader.
      for (const file of spawnSync("ldd", ["/bin/sh"], { encoding: "utf8" }).stdout.match(/\/\S+/g) ?? []) {
        mkdirSync(join(root, dirname(file)), { recursive: true });
        copyFileSync(file, join(root, file));
      }
    },
  });
}

/** The manifest as it was up to release 0.6.0. */
export function manifestWithoutGuards(manifest: string): string {
  const documents = manifest.split("---\n").filter((text) => !text.includes("traefik-guards"));
  return documents.join("---\n").replace(/^.*--providers\.kubernetescrd.*\n/m, "");
}
