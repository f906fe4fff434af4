import * as verbs from "@revoada/builtin-services/internal/content-methods";
import type { ImageInfo } from "@revoada/content-p2p/internal";
import { FabricError } from "@revoada/fabric";
import { dayMs, formatAge, formatBytes } from "@revoada/utils";
import type { CommandSpec, Invocation } from "../command.ts";
import { withContent } from "../content-client.ts";
import { askLastBackups } from "../last-backups.ts";
import { confirmLoss, hasConsent, yesFlag } from "../losses.ts";
import { renderTable } from "../output.ts";
import { clientFlags, durationFlag, show, withNode } from "./common.ts";

const importImage: CommandSpec = {
  path: ["image", "import"],
  summary: "import container images from an archive",
  details: [
    "Takes what docker save, podman save, ctr image export and skopeo write, also compressed with gzip or zstd.",
  ],
  arguments: [{ name: "FILE", required: true, completes: "file" }],
  flags: [
    { name: "name", value: "IMAGE", summary: "the image's name in pods (default: as in the archive)" },
    ...clientFlags,
  ],
  examples: [
    { command: "revoada image import nginx.tar", meaning: "pods can then use it without a registry" },
    { command: "revoada image import - --name revoada.internal/app:1", meaning: "from standard input" },
  ],
  run: withContent(async (client, invocation) => {
    const [file = ""] = invocation.arguments;
    const images = await client.upload(verbs.importImages, { name: invocation.value("name") }, file);
    show(invocation, { images }, () => images.map(({ name, digest }) => `imported ${name} ${digest}\n`).join(""));
  }),
};

const list: CommandSpec = {
  path: ["image", "ls"],
  summary: "list the images that were pushed or imported",
  flags: clientFlags,
  examples: [{ command: "revoada image ls", meaning: "by the names that pods use" }],
  run: withContent(async (client, invocation) => {
    const images = await client.call(verbs.listImages, undefined);
    const rows = images.map(({ name, digest, size, pushedMs }) => [
      name,
      digest.slice(0, 19),
      formatBytes(size),
      formatAge(pushedMs, Date.now()),
    ]);
    show(invocation, { images }, (paint) =>
      rows.length === 0 ? "no images\n" : renderTable(["IMAGE", "DIGEST", "SIZE", "AGE"], rows, paint),
    );
  }),
};

async function confirmRemoval(
  invocation: Invocation,
  images: readonly Pick<ImageInfo, "name" | "pushedMs">[],
): Promise<void> {
  if (images.length === 0) return;
  const { whole } = await withNode(invocation, (node) => askLastBackups(invocation, node));
  const losses = images.map(({ name, pushedMs }) => ({
    what: `the image ${name}`,
    backup: typeof whole === "object" && whole.startedMs < pushedMs ? ("none" as const) : whole,
  }));
  await confirmLoss(invocation, { heading: "this deletes", losses }, "Delete?");
}

/** An image that keeps another tag is not lost. Only a digest can name a part that the list lacks, such as one platform. */
async function lostByRemoval(
  all: readonly ImageInfo[],
  given: string,
): Promise<readonly Pick<ImageInfo, "name" | "pushedMs">[]> {
  const name = (await import("@revoada/workload/internal/objects")).fullImageName(given);
  const [repository, digest] = name.split("@");
  if (digest !== undefined) {
    const named = all.filter((one) => one.digest === digest && one.name.replace(/[:@][^/]*$/, "") === repository);
    return named.length > 0 ? named : [{ name, pushedMs: Date.now() }];
  }
  const image = all.find((one) => one.name === name);
  if (image === undefined) throw new FabricError("CONTENT_NOT_FOUND", `there is no image ${name}`);
  return all.some((one) => one !== image && one.digest === image.digest) ? [] : [image];
}

const remove: CommandSpec = {
  path: ["image", "rm"],
  summary: "remove an image from the cluster",
  details: ["Layers that no other image uses are deleted when a node needs the space, or with content gc."],
  arguments: [{ name: "IMAGE", required: true }],
  flags: [yesFlag, ...clientFlags],
  examples: [
    { command: "revoada image rm revoada.internal/app:1", meaning: "one tag; a digest removes all of its tags" },
  ],
  run: withContent(async (client, invocation) => {
    const [name = ""] = invocation.arguments;
    if (!hasConsent(invocation))
      await confirmRemoval(invocation, await lostByRemoval(await client.call(verbs.listImages, undefined), name));
    const removed = await client.call(verbs.removeImage, { name });
    show(invocation, { removed }, () => `removed ${removed}\n`);
  }),
};

const prune: CommandSpec = {
  path: ["image", "prune"],
  summary: "remove the images that have no tag",
  details: [
    "An image stays when its tag is moved, because pods may name it by digest. This does not check whether any do.",
  ],
  flags: [
    { name: "older-than", value: "DURATION", summary: "only those pushed before (default: 24h)" },
    yesFlag,
    ...clientFlags,
  ],
  examples: [{ command: "revoada image prune --older-than 7d", meaning: "keep the builds of the last week" }],
  run: withContent(async (client, invocation) => {
    const beforeMs = Date.now() - (durationFlag(invocation, "older-than") ?? dayMs);
    const isDue = ({ name, pushedMs }: ImageInfo): boolean => name.includes("@") && pushedMs < beforeMs;
    if (!hasConsent(invocation))
      await confirmRemoval(invocation, (await client.call(verbs.listImages, undefined)).filter(isDue));
    const removed = await client.call(verbs.pruneImages, { ageMs: Date.now() - beforeMs });
    show(invocation, { removed }, () => removed.map((name) => `removed ${name}\n`).join("") || "nothing to remove\n");
  }),
};

const token: CommandSpec = {
  path: ["image", "token"],
  printsSecrets: true,
  summary: "print a password for the registry of every node",
  details: ["Run it on a master, and log in with any user name. revoada credential revoke ends a token early."],
  flags: [
    { name: "pull-only", summary: "do not allow pushing and deleting" },
    { name: "ttl", value: "DURATION", summary: "how long the token is valid (default: 24h)" },
    ...clientFlags,
  ],
  examples: [
    {
      command: "revoada image token | docker login 127.0.0.1:5000 -u me --password-stdin",
      meaning: "before docker push",
    },
  ],
  run: withContent(async (client, invocation) => {
    const access = invocation.has("pull-only") ? "pull" : "push";
    const issued = await client.call(verbs.registryToken, {
      access,
      ttlMs: durationFlag(invocation, "ttl") ?? dayMs,
    });
    show(invocation, issued, () => `${issued.token}\n`);
  }),
};

const registry: CommandSpec = {
  path: ["image", "registry"],
  summary: "print the URLs of this node's registry",
  flags: [{ name: "ca", summary: "print the certificate authority of its HTTPS URLs instead" }, ...clientFlags],
  examples: [
    { command: "revoada image registry --ca > ca.crt", meaning: "for the certs.d directory of Docker or Podman" },
  ],
  run: withContent(async (client, invocation) => {
    if (invocation.has("ca")) {
      const certificate = await client.call(verbs.registryAuthority, undefined);
      return show(invocation, { certificate }, () => `${certificate.trimEnd()}\n`);
    }
    const urls = await client.call(verbs.registryUrls, undefined);
    show(invocation, { urls }, () => `${urls.join("\n") || "no registry is served; see revoada up --registry"}\n`);
  }),
};

/** The commands of `revoada image`. */
export const imageCommands: readonly CommandSpec[] = [importImage, list, remove, prune, token, registry];
