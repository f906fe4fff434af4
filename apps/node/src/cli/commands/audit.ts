import { existsSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import type { AuditTrust, AuditVerdict } from "@revoada/audit";
import { readNodeFile } from "@revoada/host";
import { dataPaths } from "@revoada/host/client";
import { readFormerIds } from "@revoada/host/internal";
import { type AuditReport, NotInitialisedError } from "@revoada/host/internal/client";
import { searchAudit } from "@revoada/host/internal/methods";
import { CliValueError } from "../../errors.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { type Cell, counted, oneLine, type Paint, renderFacts, renderTable } from "../output.ts";
import { clientFlags, daemonDirectoryOf, numberFlag, parseDuration, show, withNode } from "./common.ts";

const jsonFlag: FlagSpec = { name: "json", summary: "as --output json" };
const defaultLimit = 100;

const filterFlags: readonly FlagSpec[] = [
  { name: "caller", value: "NAME", summary: "only calls by or as this user" },
  { name: "face", value: "NAME", summary: "only calls of this face; control is for operators' commands" },
  { name: "verb", value: "VERB", summary: "only this verb" },
  { name: "resource", value: "TEXT", summary: "only resources that contain this text" },
  {
    name: "outcome",
    value: "OUTCOME",
    summary: "only this outcome",
    choices: ["ok", "failed", "denied", "unauthenticated"],
  },
];

function timeFlag(invocation: Invocation, flag: string): number | undefined {
  const text = invocation.value(flag);
  if (text === undefined) return undefined;
  if (/^\d+[a-z]+$/.test(text)) return Date.now() - parseDuration(text, `--${flag}`);
  const [, day] = /^(\d{4}-\d\d-\d\d)(?:T[\d:.]+(?:Z|[+-]\d\d:\d\d))?$/.exec(text) ?? [];
  const timeMs = Date.parse(text);
  // Date.parse accepts 30 February.
  if (day !== undefined && !Number.isNaN(timeMs) && new Date(day).toISOString().startsWith(day)) return timeMs;
  const expected = "an age such as 2h, or a time such as 2027-03-01T12:00:00Z";
  throw new CliValueError(`--${flag}: expected ${expected}, got ${JSON.stringify(text)}`);
}

function lostText(lost: number | undefined, code: string | undefined): string {
  if (code === "rotated") return "earlier calls were deleted to make room";
  return lost === undefined ? "calls may be missing" : `${counted(lost, "call")} not recorded`;
}

function rowOf(record: AuditReport["records"][number]): readonly Cell[] {
  const {
    time,
    node,
    face,
    caller = "-",
    as,
    from = "-",
    verb,
    outcome,
    code,
    revision,
    bytes,
    resource = "-",
  } = record;
  return [
    ...[time, node, face, as === undefined ? caller : `${caller} as ${as}`, from, verb],
    outcome === "ok" ? outcome : { text: `${outcome} ${code ?? ""}`, style: outcome === "failed" ? "yellow" : "red" },
    ...[revision, bytes].map((number) => String(number ?? "-")),
    face === "audit" && verb === "gap" ? lostText(record.lost, code) : resource,
  ];
}

const showCommand: CommandSpec = {
  path: ["audit", "show"],
  summary: "show who called what, merged from the audit logs of all nodes",
  details: [
    "Needs no quorum and verifies nothing. Names each node whose records are missing, and then exits with 1.",
    "A node that joined with a worker or observer token may read only its own log.",
  ],
  flags: [
    { name: "since", value: "TIME", summary: "from this time (RFC 3339) or age, such as 2h" },
    { name: "until", value: "TIME", summary: "up to this time or age" },
    { name: "node", value: "NODE", repeatable: true, summary: "only the log of this node, by name or id" },
    ...filterFlags,
    { name: "limit", value: "N", summary: `how many of the newest records, up to 10000 (default: ${defaultLimit})` },
    jsonFlag,
    ...clientFlags,
  ],
  examples: [
    { command: "revoada audit show --since 1d --verb delete", meaning: "who deleted what since yesterday" },
    { command: "revoada audit show --face kubernetes --outcome denied", meaning: "what RBAC and admission refused" },
  ],
  run: (invocation) => {
    const { stderr, signal } = invocation.io;
    const sinceMs = timeFlag(invocation, "since");
    const untilMs = timeFlag(invocation, "until");
    if ((sinceMs ?? -Infinity) > (untilMs ?? Infinity)) throw new CliValueError("--since is later than --until");
    const limit = numberFlag(invocation, "limit", { least: 1, most: 10_000 }) ?? defaultLimit;
    const filters = Object.fromEntries(filterFlags.map(({ name }) => [name, invocation.value(name)]));
    const search = { ...filters, sinceMs, untilMs, limit, nodes: invocation.values("node") };
    return withNode(invocation, async (node) => {
      const parts = await Array.fromAsync(searchAudit.stream(node.control, search, { signal }));
      const records = parts.flatMap((part) => part.records);
      const nodes = parts.flatMap((part) => part.nodes);
      const headings = ["TIME", "NODE", "FACE", "CALLER", "FROM", "VERB", "OUTCOME", "REVISION", "BYTES", "RESOURCE"];
      show(invocation, { records, nodes }, (paint) =>
        records.length === 0 ? "no records\n" : renderTable(headings, records.map(rowOf), paint),
      );
      if (records.length === limit && invocation.value("limit") === undefined)
        stderr.write(`these are the newest ${limit} records; --limit shows more\n`);
      const warnings = nodes.flatMap(({ name, missing, error }) => {
        if (missing !== undefined) return [`no records of node ${name}: ${missing}`];
        return error === undefined ? [] : [`node ${name} cannot write its latest records: ${error}`];
      });
      for (const warning of warnings) stderr.write(`warning: ${oneLine(warning)}\n`);
      return warnings.length === 0 ? exitCodes.ok : exitCodes.failed;
    });
  },
};

/** The given keys, or else those of the data directory. */
async function trustedKeys(invocation: Invocation): Promise<readonly string[]> {
  const keys = invocation.values("key").map((key) => key.toLowerCase());
  const invalid = keys.find((key) => !/^[\da-f]{64}$/.test(key));
  if (invalid !== undefined)
    throw new CliValueError(`--key: expected a node's id of 64 hexadecimal digits, got ${JSON.stringify(invalid)}`);
  if (keys.length > 0) return keys;
  const paths = dataPaths(daemonDirectoryOf(invocation));
  const file = await readNodeFile(paths);
  if (file === undefined)
    throw new NotInitialisedError(paths.directory, "name the node that wrote the log with --key ID");
  return [file.node, ...(await readFormerIds(paths))];
}

/** Anchors belong to the main log alone. */
async function verifyWithCommands(directory: string, trust: AuditTrust): Promise<AuditVerdict> {
  const { verifyAuditDirectory } = await import("@revoada/audit");
  const main = await verifyAuditDirectory(directory, trust);
  const copy = join(directory, "commands");
  if (basename(directory) === "commands" && !existsSync(copy)) return main;
  const { problems, unproven } = await verifyAuditDirectory(copy, { keys: trust.keys }).catch((error: Error) => ({
    problems: [error.message],
    unproven: [],
  }));
  const merged = (own: readonly string[], more: readonly string[]): string[] => [
    ...own,
    ...more.map((text) => `commands: ${text}`),
  ];
  return {
    ...main,
    ok: main.ok && problems.length === 0,
    problems: merged(main.problems, problems),
    unproven: merged(
      main.unproven,
      unproven.filter((text) => !main.unproven.includes(text)),
    ),
  };
}

function verdictText(
  { ok, calls, firstSeq, lastSeq, seal, problems, unproven, gaps }: AuditVerdict,
  paint: Paint,
): string {
  const facts: (readonly [string, Cell])[] = [
    ["result", ok ? { text: "verified", style: "green" } : { text: "failed", style: "red" }],
    ["records", `${firstSeq} to ${lastSeq}, with ${counted(calls, "call")}`],
  ];
  if (ok && seal !== undefined) facts.push(["signed", `at ${seal.time} by ${seal.key}`], ["anchor", seal.anchor]);
  for (const text of problems) facts.push(["problem", { text, style: "red" }]);
  for (const { time, code, lost } of gaps) facts.push(["gap", `at ${time}, ${lostText(lost, code)}: ${code}`]);
  for (const text of unproven) facts.push(["unproven", { text, style: "yellow" }]);
  return renderFacts(facts, paint);
}

const verifyCommand: CommandSpec = {
  path: ["audit", "verify"],
  summary: "check a node's audit log for changed and removed records; needs no daemon",
  details: [
    "DIR is a copy of a log; the default is audit in the data directory. Exits with 1 if the log was changed.",
    "Whoever has the node's key can write a new log. Only an anchor that you kept elsewhere shows that.",
  ],
  arguments: [{ name: "DIR", required: false, completes: "directory" }],
  flags: [
    { name: "key", value: "ID", repeatable: true, summary: "the id of the node (default: that of the data directory)" },
    { name: "anchor", value: "SEQ:HASH", repeatable: true, summary: "an earlier anchor that the log must still hold" },
    jsonFlag,
    ...clientFlags,
  ],
  examples: [{ command: "revoada audit verify", meaning: "the log of this node" }],
  run: async (invocation) => {
    const [given] = invocation.arguments;
    const directory = resolve(invocation.io.workingDirectory, given ?? dataPaths(daemonDirectoryOf(invocation)).audit);
    const keys = await trustedKeys(invocation);
    const anchors = invocation.values("anchor");
    const found = await verifyWithCommands(directory, { keys, anchors });
    const unproven = [...found.unproven];
    if (invocation.values("key").length === 0) {
      unproven.push("without --key, the node's id is taken from the data directory");
      if (found.ok && found.seal?.key !== keys[0])
        unproven.push("only a key that the node has since replaced has signed");
    }
    if (anchors.length === 0)
      unproven.push("without --anchor, an older copy or a rewrite with the node's key passes too");
    const verdict = { ...found, unproven };
    show(invocation, verdict, (paint) => verdictText(verdict, paint));
    return verdict.ok ? exitCodes.ok : exitCodes.failed;
  },
};

/** The commands of `revoada audit`. */
export const auditCommands: readonly CommandSpec[] = [showCommand, verifyCommand];
