/** The points of `down`, which are all that still has the services and their digests afterwards. */
import { recordName } from "../../names.ts";
import { type Running, serviceOf } from "../workloads.ts";
import type { Guarded } from "./rollback-guard.ts";
import { takePoint } from "./take-point.ts";
import { noteUnfinished, settleUpdate } from "./unfinished.ts";

/** People also take an app down because an update has broken it. So this point becomes the default only by a later update. */
export async function pointBeforeDown(guarded: Guarded, running: readonly Running[]): Promise<void> {
  if (running.length === 0) return;
  await settleUpdate(guarded, await guarded.api.get("ConfigMap", recordName), running);
  await takePoint(guarded, { reason: "interim", note: "down" });
}

/** The project lacks these services until an `up` has brought them back or confirmed their removal. */
export async function pointBeforeRemoval(
  guarded: Guarded,
  removed: readonly Running[],
  running: readonly Running[],
): Promise<void> {
  const record = await guarded.api.get("ConfigMap", recordName);
  if (record === undefined || removed.length === 0) return;
  const services = removed.map(({ workload }) => serviceOf(workload));
  const unfinished = await settleUpdate(guarded, record, running);
  const note = services.map((service) => `${service}: down`).join(", ");
  const point = await takePoint(guarded, { reason: unfinished === undefined ? "update" : "interim", note });
  if (point !== undefined) await noteUnfinished(guarded.api, [...(unfinished ?? []), ...services]);
}
