import { type ProjectHistory, readHistory } from "@revoada/compose/deploy";
import { type AppPoint, describeEmpty, pointTable } from "@revoada/workload/internal/objects";
import type { Invocation } from "../cli/command.ts";
import { show } from "../cli/commands/common.ts";
import { renderTable } from "../cli/output.ts";
import { note, warn } from "./messages.ts";
import { withProject } from "./open-project.ts";

/** With twelve digits of its digest, as Docker shows one. */
const short = (image: string): string => image.replace(/@sha256:([\da-f]{12})[\da-f]*$/, "@$1");

function changedImages({ images, obstacle }: AppPoint, earlier: AppPoint["images"] = {}): string {
  if (obstacle !== undefined) return "(unknown)";
  if (Object.keys(images).length === 0) return "(down)";
  const changed = Object.entries(images).filter(([service, image]) => earlier[service] !== image);
  const gone = Object.keys(earlier).filter((service) => images[service] === undefined);
  const parts = [
    ...changed.map(([service, image]) => `${service}=${short(image)}`),
    ...gone.map((service) => `no ${service}`),
  ];
  return parts.join(", ") || "-";
}

function tableOf(found: ProjectHistory): readonly [readonly string[], readonly (readonly string[])[]] {
  const points = found.points.map((point) => {
    const notes = [point.note, point.obstacle && `cannot be brought back: ${point.obstacle}`];
    return { ...point, note: notes.filter(Boolean).join("; ") };
  });
  const { headings, rows } = pointTable({ ...found, points }, Date.now());
  const images = points.map((point, index) => changedImages(point, points[index - 1]?.images));
  return [headings.toSpliced(-1, 0, "IMAGES"), rows.map((row, index) => row.toSpliced(-1, 0, images[index] ?? ""))];
}

/** `revoada compose history`. */
export async function history(invocation: Invocation): Promise<void> {
  const { io } = invocation;
  const found = await withProject(invocation, readHistory);
  for (const warning of found.warnings ?? []) warn(io, warning);
  if (invocation.value("format") === "json") return io.stdout.write(`${JSON.stringify(found)}\n`);
  show(invocation, found, (paint) => renderTable(...tableOf(found), paint));
  if (invocation.has("output")) return;
  if (found.points.length === 0) note(io, describeEmpty(found));
  if (found.defaultPoint !== undefined)
    note(io, `without --to, revoada compose rollback goes to point ${found.defaultPoint}`);
}
