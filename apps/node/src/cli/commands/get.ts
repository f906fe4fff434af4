import type { ResourceFormat, Revision, StoredResource } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import type { NodeClient } from "../../client.ts";
import { dataDirectoryFlag } from "../../config/settings.ts";
import { CliValueError } from "../../errors.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { findKind, isListed, type KnownKind } from "../kinds.ts";
import { documentPrinter, type ListPrinter, namePrinter, nativePrinter, writePieces } from "../list-printers.ts";
import {
  allNamespacesFlag,
  atItsPlace,
  readOptions,
  renderAge,
  selectorsOf,
  staleFlag,
  targetsOf,
  type Target,
} from "../resource-access.ts";
import { listAll } from "../stored-resources.ts";
import { ResourceTable } from "../resource-table.ts";
import { kindArgument, namespaceFlag, onNode } from "./common.ts";

const formats = ["yaml", "json", "native", "wide", "name"] as const;

type Format = (typeof formats)[number];

function formatOf(invocation: Invocation): Format | undefined {
  return invocation.value("output") as Format | undefined;
}

/** The body of one resource alone, so that it can be piped on. */
function writeBody(invocation: Invocation, { format, body, ageMs }: StoredResource): void {
  const { stdout, stderr } = invocation.io;
  stdout.write(body);
  if (ageMs !== undefined) stderr.write(`${renderAge(ageMs)}\n`);
  if (format !== "native" && body.at(-1) !== 0x0a) stdout.write("\n");
}

async function getOne(invocation: Invocation, node: NodeClient, target: Target): Promise<void> {
  const output = formatOf(invocation);
  const isBody = output !== "wide" && output !== "name";
  const format = isBody ? output : "json";
  await atItsPlace(invocation, node, target, async (ref, known) => {
    const found = await node.face.get(ref, { ...(format === undefined ? {} : { format }), ...readOptions(invocation) });
    if (isBody && known.kind === "Secret") invocation.io.stdout.makePrivate?.();
    if (isBody) writeBody(invocation, found);
    else await printOne(invocation, printerOf(invocation, known), found);
  });
}

function printerOf(invocation: Invocation, known: KnownKind): ListPrinter<unknown> {
  const output = formatOf(invocation);
  if (output === undefined || output === "wide") return tableOf(invocation, known);
  if (output === "name") return namePrinter;
  if (known.kind === "Secret") invocation.io.stdout.makePrivate?.();
  return output === "native" ? nativePrinter : documentPrinter(output);
}

function printOne({ io }: Invocation, printer: ListPrinter<unknown>, resource: StoredResource): Promise<void> {
  return writePieces(io.stdout, printer.print([printer.rowOf(resource)]));
}

function tableOf(invocation: Invocation, known: KnownKind): ResourceTable {
  const isNative = known.isNamespaced === undefined && invocation.value("namespace") === undefined;
  const withNamespace = (invocation.has("all-namespaces") && known.isNamespaced !== false) || isNative;
  return new ResourceTable({ known, isWide: formatOf(invocation) === "wide", withNamespace, nowMs: Date.now });
}

async function getList(invocation: Invocation, node: NodeClient, { kind }: Target): Promise<void> {
  const { io } = invocation;
  const known = await findKind(invocation, node.face, kind);
  const format: ResourceFormat = formatOf(invocation) === "native" ? "native" : "json";
  const selectors = selectorsOf(invocation, known);
  const options = { format, ...readOptions(invocation) };
  const printer = printerOf(invocation, known);
  const listings = await Promise.all(
    selectors.map((selector) => listAll(node.face, selector, options, (resource) => printer.rowOf(resource), known)),
  );
  const items = listings.flatMap((one) => one.items);
  // Watch from the oldest list revision: a change may be repeated, but none is missed.
  const revision = Math.min(...listings.map((one) => one.revision)) as Revision;
  await writePieces(io.stdout, printer.print(items));
  const ageMs = Math.max(-1, ...listings.map((one) => one.ageMs ?? -1));
  if (ageMs >= 0) io.stderr.write(`${renderAge(ageMs)}\n`);
  if (invocation.has("watch")) return watch(invocation, node, known, revision, printer);
  if (items.length === 0 && formatOf(invocation) !== "json" && formatOf(invocation) !== "yaml")
    io.stderr.write(await nothingFound(invocation, node, known));
}

/** Reports an empty result, and suggests `-A` if other namespaces have matches. */
async function nothingFound(invocation: Invocation, node: NodeClient, known: KnownKind): Promise<string> {
  const { kind, group, isNamespaced } = known;
  if (isNamespaced !== true || invocation.has("all-namespaces")) return "no resources found\n";
  const selector = { kind, ...(group === undefined ? {} : { group }) };
  const elsewhere = await node.face.list(selector, { limit: 1, consistency: "stale", signal: invocation.io.signal });
  const where = `no resources found in namespace ${invocation.value("namespace") ?? "default"}`;
  return !elsewhere.items.some(({ ref }) => isListed(known, ref))
    ? `${where}\n`
    : `${where}; others have some, see -A\n`;
}

async function watch(
  invocation: Invocation,
  node: NodeClient,
  known: KnownKind,
  revision: Revision,
  printer: ListPrinter<unknown>,
): Promise<void> {
  const { signal, stdout, stderr } = invocation.io;
  const namespaces = selectorsOf(invocation, known).map(({ namespace }) => namespace);
  const selector = { kind: known.kind, ...(known.group === undefined ? {} : { group: known.group }) };
  const [only] = namespaces;
  const watched = namespaces.length === 1 && only !== undefined ? { ...selector, namespace: only } : selector;
  const events = node.face.watch(watched, { fromRevision: (revision + 1) as Revision, format: "json", signal });
  for await (const event of events) {
    if (event.type === "reset") {
      stderr.write(`the watch was reset (${event.reason}): changes were skipped, the current state follows\n`);
      continue;
    }
    if (!isListed(known, event.ref)) continue;
    if (!namespaces.includes(undefined) && !namespaces.includes(event.ref.namespace ?? "")) continue;
    if (event.type === "deleted") await writePieces(stdout, [`${formatResourceRef(event.ref)} deleted\n`]);
    else await printOne(invocation, printer, event);
  }
}

async function get(invocation: Invocation, node: NodeClient): Promise<void> {
  const targets = targetsOf(invocation.arguments);
  const named = targets.filter(({ name }) => name !== undefined);
  if (named.length > 0 && invocation.has("all-namespaces"))
    throw new CliValueError("--all-namespaces: a resource that is named is in one namespace");
  if (named.length > 0 && invocation.has("watch"))
    throw new CliValueError("--watch: watches a kind, leave the name out");
  for (const target of targets) await (target.name === undefined ? getList : getOne)(invocation, node, target);
}

/** `revoada get`. */
export const getCommand: CommandSpec = {
  path: ["get"],
  summary: "show one resource, or list all of a kind",
  details: [
    "Kinds may be plural, in lower case or short, as with kubectl: pods, po, deployments.apps.",
    "A single resource is shown as it was applied, a kind as a table.",
  ],
  arguments: [kindArgument, { name: "NAME", required: false, repeatable: true }],
  flags: [
    { ...namespaceFlag, summary: 'the namespace ("default" unless told)' },
    allNamespacesFlag,
    {
      name: "output",
      short: "o",
      value: "FORMAT",
      summary: "the format",
      choices: formats,
    },
    { name: "watch", short: "w", summary: "then show changes as they happen, until Ctrl-C" },
    staleFlag,
    dataDirectoryFlag,
  ],
  examples: [
    { command: "revoada get pods", meaning: "what runs, and on which node" },
    { command: "revoada get deploy -A -w", meaning: "deployments of all namespaces, and how they change" },
    { command: "revoada get deployment/web -n shop", meaning: "as it was applied" },
    { command: "revoada get configmap settings -o json", meaning: "as JSON" },
  ],
  run: onNode(get),
};
