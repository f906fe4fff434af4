/** The images of the histories, in the directory of a registry. */
import { copyFileSync, cpSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathOf } from "@revoada/harness";
import { copy, copyLibraries, publishImage } from "../apps/images.ts";

/** Nothing in this name says that the image is a proxy. */
export const frontImage = "histories/door:1";

function addEntryPoint(root: string): void {
  copyFileSync(join(import.meta.dirname, "service.sh"), join(root, "service"));
}

/** Publishes the host's nginx. */
export function publishFront(registry: string): void {
  publishImage(registry, {
    name: frontImage,
    config: { Entrypoint: ["/service"] },
    populate: (root) => {
      addEntryPoint(root);
      copy(root, pathOf("nginx"), "/usr/sbin/nginx");
      copyLibraries(root, pathOf("nginx"));
      mkdirSync(join(root, "var/lib/nginx"), { recursive: true });
    },
  });
}

function populateApp(root: string): void {
  addEntryPoint(root);
  mkdirSync(join(root, "www/cgi-bin"), { recursive: true });
  writeFileSync(join(root, "www/cgi-bin/app"), "#!/bin/sh\nexec /service answer\n", { mode: 0o755 });
}

/** The image that all other services of one history share. Its tags can move. */
export class AppImage {
  readonly #registry: string;
  readonly #repository: string;
  readonly #hasVolume: boolean;
  #releases = 0;

  constructor(registry: string, repository: string, hasVolume: boolean) {
    this.#registry = registry;
    this.#repository = repository;
    this.#hasVolume = hasVolume;
  }

  /** Publishes a release under the tag, unless the tag exists. */
  ensure(tag: number): void {
    if (!existsSync(this.#pathOf(String(tag)))) this.publish(tag);
  }

  /** Points the tag to a new release. The old one can still be pulled by its digest. */
  publish(tag: number): void {
    this.#releases += 1;
    const release = `release-${this.#releases}`;
    const hasVolume = this.#hasVolume;
    publishImage(this.#registry, {
      name: `${this.#repository}:${release}`,
      config: {
        Entrypoint: ["/service"],
        Env: ["PATH=/bin", `RELEASE=${this.#releases}`],
        Labels: { repository: this.#repository },
        ...(hasVolume && { Volumes: { "/state": {} } }),
      },
      populate: (root) => {
        populateApp(root);
        if (!hasVolume) return;
        mkdirSync(join(root, "state"));
        writeFileSync(join(root, "state/seed"), "from the image\n");
      },
    });
    cpSync(join(this.#pathOf(release), "index.json"), join(this.#pathOf(String(tag)), "index.json"));
  }

  #pathOf(tag: string): string {
    return join(this.#registry, this.#repository, tag);
  }
}
