/** The output of `revoada df`. */
import type { Amounts, DiskUsage, Removable } from "@revoada/builtin-services/internal/client";
import { formatBytes, formatRoundedSpan } from "@revoada/utils";
import { oneLine, type Paint, renderTable } from "./output.ts";

const columns: readonly (readonly [string, keyof Amounts])[] = [
  ["DATA", "dataBytes"],
  ["HISTORY", "historyBytes"],
  ["COPIES", "copyBytes"],
  ["SET ASIDE", "setAsideBytes"],
  ["SPARE", "spareBytes"],
  ["IMAGES", "imageBytes"],
  ["LOGS", "logBytes"],
  ["OTHER", "otherBytes"],
  ["TOTAL", "totalBytes"],
];

function cellsOf(amounts: Amounts): readonly string[] {
  return columns.map(([, key]) => (amounts[key] === 0 ? "-" : formatBytes(amounts[key])));
}

function subjectOf({ kind, source, pool }: Removable): string {
  if (kind === "failover")
    return `writes to ${source} that were set aside${pool === undefined ? "" : ", in a former pool"}`;
  if (kind === "restore") return `what a restore replaced of ${source}`;
  if (kind === "history") return `the history of ${source}, and as much in each copy`;
  if (kind === "deletion") return `deleted volumes of the project ${source}`;
  return `a ${pool === undefined ? "directory" : "pool"}${source === undefined ? "" : ` of ${source}`} that nothing uses`;
}

function endOf({ kind, goesInMs, awaitsBackup, source }: Removable): string {
  if (kind === "history") return "goes as its points expire";
  if (goesInMs === undefined) return "stays until you delete it";
  const time = goesInMs > 0 ? ` in ${formatRoundedSpan(goesInMs)}` : "";
  if (awaitsBackup === true) return `goes${time && `${time},`} once a whole backup has all files of ${source}`;
  return `goes${time || " soon"}`;
}

/** Two lines for each: what it is and when it goes, and the command that deletes it now. */
export function renderRemovable(entries: readonly Removable[]): string {
  const texts = entries.map((entry) => {
    const { bytes, nodes, command, pool } = entry;
    const subject = `${subjectOf(entry)}${pool === undefined ? "" : ` (pool ${pool})`}`;
    const line = oneLine(`${formatBytes(bytes)} on ${nodes.join(", ")}: ${subject}; ${endOf(entry)}`);
    if (command === undefined) return `  ${line}\n`;
    return `  ${line}\n    ${oneLine(command.startsWith("revoada ") ? command : `${command}  # on ${nodes[0]}`)}\n`;
  });
  return texts.length === 0 ? "" : `\ncan be freed:\n${texts.join("")}`;
}

export function renderDiskUsage({ apps, machines, missing, removable, warnings }: DiskUsage, paint: Paint): string {
  const headings = columns.map(([heading]) => heading);
  const ofApps = apps.map((app) => [app.name, ...cellsOf(app)]);
  const ofMachines = machines.map((one) => [
    one.name,
    ...cellsOf(one),
    `${formatBytes(one.freeBytes)} of ${formatBytes(one.diskBytes)}`,
  ]);
  const notes = [...missing.map(({ name, why }) => `the figures lack node ${name}: ${why}`), ...warnings];
  return [
    renderTable(["APP", ...headings], ofApps, paint),
    "\n",
    renderTable(["MACHINE", ...headings, "FREE"], ofMachines, paint),
    renderRemovable(removable),
    notes.length === 0 ? "" : "\n",
    ...notes.map((note) => `warning: ${oneLine(note)}\n`),
  ].join("");
}
