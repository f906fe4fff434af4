import { formerPools } from "@revoada/builtin-services/internal/methods";
import { type MoveProgress, type VolumeLine, volumeList, volumeMove } from "@revoada/pod-host/internal/client";
import { formatAge, formatBytes, ignore } from "@revoada/utils";
import { CliValueError } from "../../errors.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { renderRemovable } from "../disk-tables.ts";
import { type Cell, renderTable } from "../output.ts";
import { ProgressBar } from "../progress.ts";
import { parseClaim } from "./claim-argument.ts";
import { clientFlags, namespaceFlag, onNode, outputOf, show, withNode } from "./common.ts";
import { volumeCopyCommand } from "./volume-copy.ts";
import { volumeFileCommands } from "./volume-files.ts";
import { historyCommands } from "./volume-history.ts";
import { standbyCommands } from "./volume-standby.ts";

/** Between two lines of progress where there is no terminal. */
const lineMs = 5_000;
const jsonFlag: FlagSpec = { name: "json", summary: "as --output json" };

function rowOf(line: VolumeLine): readonly Cell[] {
  const { namespace, name, kind = "-", node = "-", capacityBytes, usedBytes, users, state, reason = state } = line;
  const sizeText = (bytes: number | undefined): string => (bytes === undefined ? "-" : formatBytes(bytes));
  const sizes = [line.isUnlimited === true ? "no limit" : sizeText(capacityBytes), sizeText(usedBytes)];
  const style = state === "bound" ? "green" : "yellow";
  return [`${namespace}/${name}`, kind, node, ...sizes, users.join(",") || "-", { text: reason, style }];
}

function copiesText({ copies }: VolumeLine): string {
  if (copies === undefined) return "-";
  const texts = copies.map(
    ({ node, ageMs }) => `${node} (${ageMs === undefined ? "none yet" : `${Math.ceil(ageMs / 1000)} s`})`,
  );
  return texts.join(", ") || "none";
}

function verifiedCell({ copies, verifiedAtMs, damagedOn = [] }: VolumeLine): Cell {
  if (copies === undefined) return "-";
  if (damagedOn.length > 0) return { text: `damaged on ${damagedOn.join(",")}`, style: "red" };
  return verifiedAtMs === undefined ? "never" : `${formatAge(verifiedAtMs, Date.now())} ago`;
}

function tableOf(volumes: readonly VolumeLine[], paint: Parameters<typeof renderTable>[2]): string {
  const hasCopies = volumes.some(({ copies }) => copies !== undefined);
  const headings = [
    "CLAIM",
    "KIND",
    "NODE",
    "SIZE",
    "USED",
    "USERS",
    "STATE",
    ...(hasCopies ? ["COPIES", "VERIFIED"] : []),
  ];
  const rows = volumes.map((line) => [...rowOf(line), ...(hasCopies ? [copiesText(line), verifiedCell(line)] : [])]);
  const notes = volumes.flatMap(({ namespace, name, setAside = [] }) =>
    setAside.map(
      ({ node, path, isDifference }) =>
        `${namespace}/${name}: ${isDifference ? "files that differed" : "lost writes"} are set aside on ${node} in ${path}\n`,
    ),
  );
  return renderTable(headings, rows, paint) + (notes.length === 0 ? "" : `\n${notes.join("")}`);
}

const listCommand: CommandSpec = {
  path: ["volume", "ls"],
  summary: "list all claims, with the place, size and users of their volumes, and former pools",
  flags: [{ ...namespaceFlag, summary: "only the claims of this namespace" }, jsonFlag, ...clientFlags],
  examples: [{ command: "revoada volume ls", meaning: "USED is measured on the node of a local volume" }],
  run: onNode(async (invocation, node) => {
    const [answer, pools] = await Promise.all([
      volumeList.call(node.control, undefined, { signal: invocation.io.signal }),
      formerPools
        .call(node.control, undefined, { signal: invocation.io.signal })
        .catch(ignore("the claims are listed without them, as by a daemon of an earlier release", [])),
    ]);
    const isWanted = (namespace: string | undefined): boolean =>
      namespace === (invocation.value("namespace") ?? namespace);
    const volumes = answer.volumes.filter(({ namespace }) => isWanted(namespace));
    const former = pools.filter(({ source }) => isWanted(source?.split("/")[0]));
    show(
      invocation,
      { volumes, formerPools: former },
      (paint) => (volumes.length === 0 ? "no claims\n" : tableOf(volumes, paint)) + renderRemovable(former),
    );
  }),
};

/** Shows the steps of a move on standard error, and returns the last of each claim. */
async function follow(invocation: Invocation, steps: AsyncIterable<MoveProgress>): Promise<readonly MoveProgress[]> {
  const { stderr } = invocation.io;
  const results: MoveProgress[] = [];
  let shown: { readonly label: string; readonly bar: ProgressBar; dueMs: number } | undefined;
  try {
    for await (const progress of steps) {
      const { step, namespace, name, bytes, totalBytes } = progress;
      if (step === "moved" || step === "unchanged") {
        results.push(progress);
        continue;
      }
      const label = `${step === "stopping" ? "stopping the pods of" : step} ${namespace}/${name}`;
      if (shown?.label !== label) shown = { label, bar: new ProgressBar(stderr, label), dueMs: 0 };
      shown.bar.update(bytes, totalBytes);
      if (stderr.isTerminal || outputOf(invocation) !== undefined || performance.now() < shown.dueMs) continue;
      const amount = `: ${formatBytes(bytes)} of ${formatBytes(Math.max(bytes, totalBytes))}`;
      stderr.write(`${label}${shown.dueMs === 0 ? "" : amount}\n`);
      shown.dueMs = performance.now() + lineMs;
    }
  } finally {
    shown?.bar.clear();
  }
  return results;
}

function resultLine({ step, namespace, name, from, to, bytes, isIncremental }: MoveProgress): string {
  const outcome = isIncremental === true ? "no write was lost" : `${formatBytes(bytes)}, verified`;
  return step === "moved"
    ? `${namespace}/${name} moved from ${from} to ${to}: ${outcome}\n`
    : `${namespace}/${name} is already on ${to}\n`;
}

const moveCommand: CommandSpec = {
  path: ["volume", "move"],
  summary: "move the local or standby volumes of claims to another node",
  details: [
    "Stops the claim's pods, copies and verifies the data, and lets them start on the target. Their other local volumes",
    "move too. The source then deletes a directory that it provisioned. If the move is interrupted, the pods start on",
    "the source again. Both nodes need GNU tar. Run this on a master.",
    "A standby volume is copied and verified while its pods run. They stop only for the last changes.",
  ],
  arguments: [{ name: "CLAIM", required: true, repeatable: true }],
  flags: [{ name: "to", value: "NODE", summary: "the target, by name or id" }, namespaceFlag, jsonFlag, ...clientFlags],
  examples: [
    { command: "revoada volume move data-db-0 --to attic", meaning: "a claim of the namespace default" },
    { command: "revoada volume move shop/db wiki/pages --to attic", meaning: "one after the other" },
  ],
  run: (invocation) => {
    const { stdout, signal } = invocation.io;
    const to = invocation.value("to");
    if (!to) throw new CliValueError("name the target with --to NODE");
    const claims = invocation.arguments.map((text) => parseClaim(invocation, text));
    return withNode(invocation, async (node) => {
      const volumes: MoveProgress[] = [];
      for (const claim of claims) {
        if (volumes.some(({ namespace, name }) => namespace === claim.namespace && name === claim.name)) continue;
        const results = await follow(invocation, volumeMove.stream(node.control, { claim, to }, { signal }));
        if (outputOf(invocation) === undefined) stdout.write(results.map(resultLine).join(""));
        volumes.push(...results);
      }
      show(invocation, { volumes }, () => "");
    });
  },
};

/** The commands of `revoada volume`. */
export const volumeCommands: readonly CommandSpec[] = [
  listCommand,
  moveCommand,
  ...historyCommands,
  ...volumeFileCommands,
  volumeCopyCommand,
  ...standbyCommands,
];
