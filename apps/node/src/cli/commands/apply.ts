import { catalogLimits } from "@revoada/catalog";
import { maxLargeValueBytes, mayBeLarge } from "@revoada/content-p2p/internal";
import { applyCompleted, type CompletedApply } from "@revoada/control/client";
import type { AppliedResource, ObjectValue, ResourceDocument } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { resourceKey } from "@revoada/fabric/objects";
import { defaultFormats, encodeStored } from "@revoada/format";
import { withNamespaces } from "../../apply-manifests.ts";
import type { NodeClient } from "../../client.ts";
import { CliUsageError, CliValueError } from "../../errors.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import type { Manifest } from "../file-formats.ts";
import { manifestFlags, readManifests, withNames } from "../manifests.ts";
import { oneLine, renderTable, type Style } from "../output.ts";
import { pluginsOf } from "../plugins.ts";
import { ignoreNotFound, resourceReader, valueOf } from "../stored-resources.ts";
import { facesByGroup, type Findings, reviewManifests } from "../review.ts";
import {
  clientFlags,
  defaultNamespace,
  fenceFlag,
  fenceOf,
  namespaceFlag,
  parseLease,
  show,
  withNode,
} from "./common.ts";

const outcomeStyles: Readonly<Record<AppliedResource["outcome"], Style>> = {
  created: "green",
  updated: "yellow",
  unchanged: "dim",
};

function warn({ io }: Invocation, text: string): void {
  io.stderr.write(`warning: ${oneLine(text)}\n`);
}

/** Prints the warnings, and throws `FORMAT_INVALID` for the first invalid resource. */
function report(invocation: Invocation, { errors, warnings }: Findings): void {
  for (const warning of [...warnings, ...(invocation.has("allow-invalid") ? errors : [])]) warn(invocation, warning);
  if (errors.length === 0 || invocation.has("allow-invalid")) return;
  const more = errors.length === 1 ? "" : ` (and ${errors.length - 1} more invalid)`;
  throw new CliUsageError("FORMAT_INVALID", `${errors[0]}${more}`);
}

/** Keeps the metadata and status that controllers added, since a face's file format can only express `spec`. */
async function withStoredFields(node: NodeClient, manifest: Manifest, signal: AbortSignal): Promise<Manifest> {
  const documents: ResourceDocument[] = [];
  for (const document of manifest.documents) {
    const stored = await node.face.get(document.ref, { signal }).catch(ignoreNotFound);
    const spec = (document.value as ObjectValue)["spec"] ?? null;
    documents.push(stored ? { ...document, value: { ...(valueOf(stored) as ObjectValue), spec } } : document);
  }
  return { ...manifest, documents };
}

/** Refuses resources that the catalog cannot store, and names their file. */
function checkSizes(manifests: readonly Manifest[]): void {
  for (const { source, format, documents } of manifests) {
    for (const document of documents) {
      const bytes = encodeStored(format, document).length;
      const maxBytes = mayBeLarge(resourceKey(document.ref)) ? maxLargeValueBytes : catalogLimits.valueBytes;
      if (bytes > maxBytes)
        throw new CliUsageError(
          "CATALOG_TOO_LARGE",
          `${source}: ${formatResourceRef(document.ref)} takes ${bytes} bytes, at most ${maxBytes} can be stored`,
        );
    }
  }
}

/** The documents of each transaction. There is only one unless the resources exceed the catalog's limit. */
function batchesOf(manifests: readonly Manifest[]): readonly Pick<CompletedApply, "format" | "documents">[] {
  const formats = new Set(manifests.map(({ format }) => format));
  if (formats.has("native") && formats.size > 1)
    throw new CliValueError("files in the native format cannot be applied together with other formats");
  const [only = "yaml"] = formats;
  const format = formats.size === 1 ? only : "yaml";
  const all = manifests.flatMap(({ documents }) => documents);
  const batches = Map.groupBy(all, (_, index) => Math.floor(index / catalogLimits.operations));
  return Array.from(batches.values(), (documents) => ({ format, documents }));
}

async function apply(invocation: Invocation): Promise<void> {
  if (!invocation.has("file")) throw new CliUsageError("CLI_MISSING_FLAG", "apply needs -f FILE, -f DIRECTORY or -f -");
  const lease = invocation.value("lease");
  const fence = fenceOf(invocation);
  const terms = { ...(lease === undefined ? {} : { lease: parseLease(lease, "--lease") }), ...fence };
  const files = await readManifests(invocation);
  return withNode(invocation, async (node) => {
    const manifests: Manifest[] = [];
    const { signal } = invocation.io;
    const read = await withNames(files, resourceReader(node.face, { signal }));
    for (const warning of read.flatMap(({ warnings = [] }) => warnings))
      invocation.io.stderr.write(`warning: ${warning}\n`);
    const facesOf = facesByGroup(await pluginsOf(invocation), {
      documents: read.flatMap(({ documents }) => documents),
      read: resourceReader(node.face, { consistency: "stale", signal }),
    });
    const placed = await withNamespaces(node, facesOf, read, {
      namespace: invocation.value("namespace"),
      onWarning: (warning) => warn(invocation, warning),
      signal,
    });
    report(invocation, await reviewManifests(facesOf, placed));
    for (const manifest of placed)
      manifests.push(manifest.isConverted ? await withStoredFields(node, manifest, signal) : manifest);
    checkSizes(manifests);
    const source = manifests.length === 1 ? (manifests[0] as Manifest).source : invocation.values("file").join(", ");
    const applied: AppliedResource[] = [];
    try {
      for (const batch of batchesOf(manifests)) {
        const input = { ...batch, ...terms, source, facesOf, formats: defaultFormats() };
        applied.push(...(await applyCompleted(node.face, input, { signal })));
      }
    } finally {
      // If a later transaction fails, the user needs to know what the earlier ones wrote.
      if (applied.length > 0) showApplied(invocation, applied);
    }
  });
}

function showApplied(invocation: Invocation, applied: readonly AppliedResource[]): void {
  show(invocation, applied, (paint) =>
    renderTable(
      ["RESOURCE", "OUTCOME", "REVISION"],
      applied.map(({ ref, outcome, revision }) => [
        formatResourceRef(ref),
        { text: outcome, style: outcomeStyles[outcome] },
        String(revision),
      ]),
      paint,
    ),
  );
}

/** `revoada apply`. */
export const applyCommand: CommandSpec = {
  path: ["apply"],
  summary: "create or update resources from files",
  details: [
    "Takes manifests (YAML, JSON, HCL), Nomad jobs, systemd units, supervisor configuration and Procfiles.",
    `All files are checked before anything is written. Up to ${catalogLimits.operations} resources are applied in one transaction.`,
    `Resources of Kubernetes that name no namespace go to --namespace, or to "${defaultNamespace}".`,
  ],
  flags: [
    ...manifestFlags,
    { ...namespaceFlag, summary: "the namespace of resources that name none" },
    {
      name: "lease",
      value: "LEASE",
      summary: "attach the resources to this lease: they are deleted when it ends",
    },
    { name: "allow-invalid", summary: "store resources that their face would refuse, with a warning" },
    fenceFlag,
    ...clientFlags,
  ],
  examples: [
    { command: "revoada apply -f web.yaml", meaning: "every document of a file" },
    { command: "revoada apply -f manifests/", meaning: "every file of a directory" },
    { command: "revoada apply -f web.nomad.hcl --var count=3", meaning: "a Nomad job" },
    { command: "kubectl get deployment web -o yaml | revoada apply -f -", meaning: "from a pipe" },
    { command: "revoada apply -f host.yaml --lease 1042", meaning: "deleted when lease 1042 ends" },
  ],
  run: apply,
};
