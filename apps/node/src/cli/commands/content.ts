import { realpath, stat, writeFile } from "node:fs/promises";
import { basename, resolve } from "node:path";
import type { BlobLine } from "@revoada/builtin-services/internal/client";
import * as verbs from "@revoada/builtin-services/internal/content-methods";
import { isFabricError } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { CliFileError } from "@revoada/host/internal/client";
import { formatAge, formatBytes, unlessMissing } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import type { CommandSpec, Invocation } from "../command.ts";
import { withContent, type ContentClient } from "../content-client.ts";
import { askLastBackups } from "../last-backups.ts";
import { confirmLoss, hasConsent, yesFlag } from "../losses.ts";
import { counted, renderFacts, renderTable } from "../output.ts";
import { ProgressBar } from "../progress.ts";
import { clientFlags, show, withNode } from "./common.ts";

const blobArgument = { name: "NAME|HASH", required: true } as const;

const sizeOf = ({ size }: BlobLine): string => (size === undefined ? "-" : formatBytes(size));
const namesOf = ({ names, hash }: BlobLine): string => names.filter((name) => name !== hash).join(", ") || "-";
const localOf = ({ local, pinned }: BlobLine): string => (pinned ? `${local}, pinned` : local);
const ago = (ms: number | undefined): string => (ms === undefined ? "-" : `${formatAge(ms, Date.now())} ago`);

const add: CommandSpec = {
  path: ["content", "add"],
  summary: "store a file in the cluster and print its BLAKE3 hash",
  details: ["The file is copied to as many nodes as there are voters. An existing name is moved to the new content."],
  arguments: [{ name: "FILE", required: true, completes: "file" }],
  flags: [
    { name: "name", value: "NAME", summary: "its name in the cluster (default: the file's name)" },
    { name: "hash", value: "HASH", summary: "refuse the file unless it has this BLAKE3 hash" },
    ...clientFlags,
  ],
  examples: [
    { command: "revoada content add model.bin", meaning: "under the name model.bin" },
    { command: "revoada content add - --name site.tar", meaning: "from standard input" },
  ],
  run: withContent(async (client, invocation) => {
    const [file = ""] = invocation.arguments;
    const name = invocation.value("name") ?? (file === "-" ? undefined : basename(file));
    const added = await client.upload(verbs.addFile, { name, hash: invocation.value("hash") }, file);
    show(invocation, added, () => `${added.hash}\n`);
  }),
};

async function download(client: ContentClient, invocation: Invocation): Promise<void> {
  const [blob = "", file = "-"] = invocation.arguments;
  const { stdout, stderr, workingDirectory } = invocation.io;
  const bar = file === "-" && stdout.isTerminal ? undefined : new ProgressBar(stderr, blob);
  let done = 0;
  const chunks = async function* (): AsyncGenerator<Uint8Array> {
    try {
      for await (const { size, bytes } of client.stream(verbs.getBlob, { blob })) {
        done += bytes.length;
        bar?.update(done, size);
        yield bytes;
      }
    } finally {
      bar?.clear();
    }
  };
  if (file === "-") {
    for await (const chunk of chunks()) {
      stdout.write(chunk);
      await stdout.flushed?.();
    }
    return;
  }
  await save(resolve(workingDirectory, file), chunks()).catch((error: unknown) => {
    throw isFabricError(error) || invocation.io.signal.aborted ? error : new CliFileError("write", file, error);
  });
  show(invocation, { file, bytes: done }, () => `${formatBytes(done)} saved to ${file}\n`);
}

/** Replaces a file atomically. A device or pipe is written to, since a rename would destroy it. */
async function save(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  const existing = await stat(path).catch(unlessMissing);
  if (existing?.isFile() === false) return writeFile(path, chunks);
  if (existing === undefined) return writeDurably(path, chunks, { mode: 0o666 & ~process.umask() });
  return writeDurably(await realpath(path), chunks, { mode: existing.mode & 0o777 });
}

const get: CommandSpec = {
  path: ["content", "get"],
  summary: "fetch a blob from the nodes that have it, and verify it",
  details: ["FILE appears whole or not at all. Without it, the blob goes to standard output."],
  arguments: [blobArgument, { name: "FILE", required: false, completes: "file" }],
  flags: clientFlags,
  examples: [{ command: "revoada content get model.bin ./model.bin", meaning: "on any node" }],
  run: withContent(download),
};

const list: CommandSpec = {
  path: ["content", "ls"],
  summary: "list the cluster's files and this node's pinned blobs",
  flags: [
    { name: "all", short: "a", summary: "also this node's other blobs: layers, values, cached copies" },
    ...clientFlags,
  ],
  examples: [{ command: "revoada content ls --all", meaning: "everything that takes space here" }],
  run: withContent(async (client, invocation) => {
    const blobs = await client.call(verbs.listBlobs, { all: invocation.has("all") });
    const rows = blobs.map((blob) => [shortId(blob.hash), namesOf(blob), sizeOf(blob), localOf(blob)]);
    show(invocation, { blobs }, (paint) =>
      rows.length === 0 ? "no content\n" : renderTable(["HASH", "NAME", "SIZE", "LOCAL"], rows, paint),
    );
  }),
};

const describe: CommandSpec = {
  path: ["content", "stat"],
  summary: "show a blob's size, names and number of copies",
  arguments: [blobArgument],
  flags: [{ name: "verify", summary: "check this node's copy against its hash first" }, ...clientFlags],
  examples: [{ command: "revoada content stat model.bin --verify", meaning: "fails if the local copy is damaged" }],
  run: withContent(async (client, invocation) => {
    const blob = await client.call(verbs.statBlob, {
      blob: invocation.arguments[0] ?? "",
      verify: invocation.has("verify"),
    });
    const facts = {
      hash: blob.hash,
      names: namesOf(blob),
      size: sizeOf(blob),
      copies: String(blob.copies),
      local: localOf(blob),
      used: ago(blob.usedMs),
      verified: ago(blob.verifiedMs),
    };
    show(invocation, blob, (paint) => renderFacts(Object.entries(facts), paint));
  }),
};

const providers: CommandSpec = {
  path: ["content", "providers"],
  summary: "list the nodes that have a blob",
  arguments: [blobArgument],
  flags: clientFlags,
  examples: [{ command: "revoada content providers model.bin", meaning: "each has just confirmed it" }],
  run: withContent(async (client, invocation) => {
    const lines = await client.call(verbs.listProviders, { blob: invocation.arguments[0] ?? "" });
    const rows = lines.map(({ name, node, zone, complete }) => [
      name,
      shortId(node),
      zone,
      complete ? "complete" : "partial",
    ]);
    show(invocation, { providers: lines }, (paint) => renderTable(["NODE", "ID", "ZONE", "COPY"], rows, paint));
  }),
};

const pin: CommandSpec = {
  path: ["content", "pin"],
  summary: "fetch a blob and keep it on this node",
  arguments: [blobArgument],
  flags: clientFlags,
  examples: [{ command: "revoada content pin model.bin", meaning: "it is not evicted until it is unpinned" }],
  run: withContent(async (client, invocation) => {
    const [blob = ""] = invocation.arguments;
    const bar = new ProgressBar(invocation.io.stderr, blob);
    let pinned: BlobLine | undefined;
    try {
      for await (const item of client.stream(verbs.pinBlob, { blob })) {
        if ("result" in item) pinned = item.result;
        else bar.update(item.done, item.size);
      }
    } finally {
      bar.clear();
    }
    show(invocation, pinned, () => `pinned ${pinned?.hash}\n`);
  }),
};

const unpin: CommandSpec = {
  path: ["content", "unpin"],
  summary: "let this node evict a pinned blob again",
  arguments: [blobArgument],
  flags: clientFlags,
  examples: [{ command: "revoada content unpin model.bin", meaning: "the cluster's copies stay" }],
  run: withContent(async (client, invocation) => {
    const blob = await client.call(verbs.unpinBlob, { blob: invocation.arguments[0] ?? "" });
    show(invocation, blob, () => `unpinned ${blob.hash}\n`);
  }),
};

/** A file that keeps another name is not lost, and a blob without one is only this node's copy. */
async function confirmRemoval(client: ContentClient, invocation: Invocation): Promise<void> {
  const [blob = ""] = invocation.arguments;
  const all = await client.call(verbs.listBlobs, { all: false });
  const { hash, names = [] } =
    all.find((one) => one.names.includes(blob)) ?? all.find((one) => one.hash === blob.toLowerCase()) ?? {};
  if (names.length === 0 || (blob !== hash && names.includes(blob) && names.length > 1)) return;
  const { whole } = await withNode(invocation, (node) => askLastBackups(invocation, node));
  const losses = [{ what: `the file ${names.join(", ")}`, backup: whole }];
  const notes = typeof whole === "object" ? ["that backup lacks a file that was added later"] : [];
  await confirmLoss(invocation, { heading: "this deletes", losses, notes }, "Delete?");
}

const remove: CommandSpec = {
  path: ["content", "rm"],
  summary: "remove a file from the cluster",
  details: [
    "A hash removes all of its names. Other nodes delete their copies when they need the space, or with content gc.",
  ],
  arguments: [blobArgument],
  flags: [yesFlag, ...clientFlags],
  examples: [{ command: "revoada content rm model.bin", meaning: "with this node's pin and copy" }],
  run: withContent(async (client, invocation) => {
    if (!hasConsent(invocation)) await confirmRemoval(client, invocation);
    const removal = await client.call(verbs.removeBlob, { blob: invocation.arguments[0] ?? "" });
    show(invocation, removal, () => `removed ${removal.names.join(", ") || removal.hash}\n`);
  }),
};

const collect: CommandSpec = {
  path: ["content", "gc"],
  summary: "delete the blobs that this node does not have to keep",
  details: ["Blobs that are pinned, in use, or one of the cluster's required copies always stay."],
  flags: [
    { name: "all", short: "a", summary: "also those used within the strategy's content.gcRetentionMs" },
    ...clientFlags,
  ],
  examples: [{ command: "revoada content gc --all", meaning: "free as much as possible" }],
  run: withContent(async (client, invocation) => {
    const freed = await client.call(verbs.collectBlobs, { all: invocation.has("all") });
    show(invocation, freed, () => `deleted ${counted(freed.blobs, "blob")}, ${formatBytes(freed.bytes)}\n`);
  }),
};

/** The commands of `revoada content`. */
export const contentCommands: readonly CommandSpec[] = [
  add,
  get,
  list,
  describe,
  providers,
  pin,
  unpin,
  remove,
  collect,
];
