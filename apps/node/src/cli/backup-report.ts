import type { BackupReport } from "@revoada/backup";
import { formatBytes } from "@revoada/utils";
import type { Invocation } from "./command.ts";
import { show } from "./commands/common.ts";
import { counted, oneLine, type Paint, renderTable } from "./output.ts";

export const timeText = (timeMs: number): string => `${new Date(timeMs).toISOString().slice(0, 19)}Z`;

export function renderReport(done: string, report: BackupReport, paint: Paint, source?: string): string {
  const { id, startedMs, bytes, volumes, blobs, notes } = report;
  const rows = volumes.map((one) => [one.name, one.node, formatBytes(one.bytes), one.method]);
  const content = blobs === 0 ? "" : `, ${counted(blobs, "blob")} of images and files`;
  return [
    rows.length === 0 ? "" : renderTable(["VOLUME", "NODE", "SIZE", "COPIED"], rows, paint),
    ...notes.map((note) => `${paint("yellow", oneLine(note))}\n`),
    `${done} ${source ?? `backup ${id} of ${timeText(startedMs)}`}: ${formatBytes(bytes)}, ${counted(volumes.length, "volume")}${content}\n`,
  ].join("");
}

export function showReport(invocation: Invocation, done: string, report: BackupReport): void {
  show(invocation, report, (paint) => renderReport(done, report, paint));
}
