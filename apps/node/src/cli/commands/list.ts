import type { PlainValue, ResourceSelector, Revision, StoredResource } from "@revoada/fabric";
import { formatResourceRef, parseResourceSelector, type ResourceWatchEvent } from "@revoada/fabric/internal";
import { writeJson } from "@revoada/format";
import { toPlain } from "@revoada/utils";
import type { NodeClient } from "../../client.ts";
import { CliValueError } from "../../errors.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { findKind, isListed, type KnownKind } from "../kinds.ts";
import { renderDocument, renderItem, writePieces } from "../list-printers.ts";
import { oneLine, painter, tableLines, type Cell } from "../output.ts";
import { readOptions, renderAge, staleFlag } from "../resource-access.ts";
import { listAll, valueOf } from "../stored-resources.ts";
import { clientFlags, kindArgument, namespaceFlag, numberFlag, onNode, outputOf } from "./common.ts";

const selectorFlag = { ...namespaceFlag, summary: 'only this namespace ("" for none)' };

async function kindOf(invocation: Invocation, node: NodeClient): Promise<Partial<KnownKind>> {
  const [word] = invocation.arguments;
  return word === undefined ? {} : findKind(invocation, node.face, word);
}

function selectorOf(invocation: Invocation, { kind, group }: Partial<KnownKind>): ResourceSelector {
  const namespace = invocation.value("namespace");
  return parseResourceSelector({
    ...(kind === undefined ? {} : { kind }),
    ...(group === undefined ? {} : { group }),
    ...(namespace === undefined ? {} : { namespace }),
  });
}

async function list(invocation: Invocation, node: NodeClient): Promise<void> {
  const known = await kindOf(invocation, node);
  const selector = selectorOf(invocation, known);
  const options = { format: "json", ...readOptions(invocation) } as const;
  const { stdout, environment } = invocation.io;
  const format = outputOf(invocation);
  if (format !== undefined) {
    const { items, ...fields } = await listAll(
      node.face,
      selector,
      options,
      (one) => renderItem(itemOf(one), format),
      known,
    );
    await writePieces(stdout, renderDocument({ ...fields, items: [] }, items, format));
    return;
  }
  const { ageMs, items: rows } = await listAll(node.face, selector, options, rowOf, known);
  const paint = painter(stdout, environment);
  const headings = ["KIND", "NAMESPACE", "NAME", "REVISION"];
  await writePieces(stdout, rows.length === 0 ? ["no resources\n"] : tableLines(headings, rows, paint));
  if (ageMs !== undefined) stdout.write(`${paint("dim", renderAge(ageMs))}\n`);
}

function itemOf(resource: StoredResource): PlainValue {
  const { ref, revision, lease } = resource;
  return toPlain({ ref, revision, lease, value: valueOf(resource) });
}

function rowOf({ ref, revision }: StoredResource): readonly Cell[] {
  return [
    ref.group === undefined ? ref.kind : `${ref.kind}.${ref.group}`,
    ref.namespace ?? "-",
    ref.name,
    String(revision),
  ];
}

/** `revoada list`. */
export const listCommand: CommandSpec = {
  path: ["list"],
  summary: "list resources of all kinds and namespaces, or some of them",
  arguments: [{ ...kindArgument, required: false }],
  flags: [selectorFlag, staleFlag, ...clientFlags],
  examples: [
    { command: "revoada list", meaning: "everything" },
    { command: "revoada list deployments -n shop -o json", meaning: "one kind in one namespace, as JSON" },
  ],
  run: onNode(list),
};

function eventLine(event: ResourceWatchEvent): string {
  if (event.type === "reset") return `reset     revision ${event.revision}: ${event.reason}\n`;
  return `${event.type.padEnd(8)}  revision ${event.revision}  ${oneLine(formatResourceRef(event.ref))}\n`;
}

function eventValue(event: ResourceWatchEvent): unknown {
  if (event.type !== "added" && event.type !== "modified") return event;
  const { body, format, ...rest } = event;
  return { ...rest, value: valueOf({ ref: event.ref, format, body }) };
}

async function watch(invocation: Invocation, node: NodeClient): Promise<void> {
  if (outputOf(invocation) === "yaml") throw new CliValueError("--output: watch writes lines, expected json");
  const { io } = invocation;
  const fromRevision = numberFlag(invocation, "from-revision", { least: 0, most: Number.MAX_SAFE_INTEGER });
  const known = await kindOf(invocation, node);
  const events = node.face.watch(selectorOf(invocation, known), {
    ...(fromRevision === undefined ? {} : { fromRevision: fromRevision as Revision }),
    format: "json",
    signal: io.signal,
  });
  try {
    for await (const event of events) {
      if (event.type !== "reset" && !isListed(known, event.ref)) continue;
      const isJson = outputOf(invocation) === "json";
      io.stdout.write(isJson ? `${writeJson(toPlain(eventValue(event)))}\n` : eventLine(event));
      await io.stdout.flushed?.();
    }
  } catch (error) {
    if (!io.signal.aborted) throw error;
  }
}

/** `revoada watch`. */
export const watchCommand: CommandSpec = {
  path: ["watch"],
  summary: "show changes of resources as they happen, until Ctrl-C",
  details: [
    "Resources that were applied together change in one revision, with a line each.",
    "To resume, give the revision of the last line to --from-revision, not the next one: its lines come again, and none is missed.",
    'If the output is read too slowly, a line "reset" and the current state replace the changes that were missed.',
  ],
  arguments: [{ ...kindArgument, required: false }],
  flags: [
    selectorFlag,
    {
      name: "from-revision",
      value: "REVISION",
      summary: "start with the changes of this revision instead of the current state",
    },
    ...clientFlags,
  ],
  examples: [
    { command: "revoada watch", meaning: "everything that changes" },
    { command: "revoada watch deployments -o json", meaning: "one JSON object a line" },
  ],
  run: onNode(watch),
};
