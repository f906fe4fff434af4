/** The points of `down`, which are all that still has the services and their digests afterwards. */
import { recordName } from "../../names.ts";
import { type LiveWorkload, serviceOf } from "../cluster/workloads.ts";
import type { ProjectWithHistory } from "./project-history.ts";
import { takePoint } from "./take-point.ts";
import { noteUnfinished, settleUpdate } from "./unfinished-update.ts";

/** People also take an app down because an update has broken it. So this point becomes the default only by a later update. */
export async function pointBeforeDown(project: ProjectWithHistory, running: readonly LiveWorkload[]): Promise<void> {
  if (running.length === 0) return;
  await settleUpdate(project, await project.api.get("ConfigMap", recordName), running);
  await takePoint(project, { reason: "interim", note: "down" });
}

/** The project lacks these services until an `up` has brought them back or confirmed their removal. */
export async function pointBeforeRemoval(
  project: ProjectWithHistory,
  removed: readonly LiveWorkload[],
  running: readonly LiveWorkload[],
): Promise<void> {
  const record = await project.api.get("ConfigMap", recordName);
  if (record === undefined || removed.length === 0) return;
  const services = removed.map(({ workload }) => serviceOf(workload));
  const unfinished = await settleUpdate(project, record, running);
  const note = services.map((service) => `${service}: down`).join(", ");
  const point = await takePoint(project, { reason: unfinished === undefined ? "update" : "interim", note });
  if (point !== undefined) await noteUnfinished(project.api, [...(unfinished ?? []), ...services]);
}
