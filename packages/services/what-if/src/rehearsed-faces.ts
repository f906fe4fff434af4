import type { CatalogObject, ResourceSelector } from "@revoada/fabric";
import { fieldOf } from "@revoada/utils";

/**
 * The API group of each face whose controller runs in a dry run, by the face's name. These act through the catalog alone. That of systemd talks to
 * its pods, and one of a third party could change anything.
 */
export const rehearsedFaces: ReadonlyMap<string, string> = new Map([
  ["nomad", "nomad.revoada.dev"],
  ["supervisor", "supervisor.revoada.dev"],
]);

interface Schedules {
  /** The kind that has them. */
  readonly scheduled: string;
  isSchedule(this: void, object: CatalogObject): boolean;
}

/** The faces that have schedules of their own, by name. */
export const schedulingFaces: ReadonlyMap<string, Schedules> = new Map<string, Schedules>([
  ["nomad", { scheduled: "NomadJob", isSchedule: ({ value }) => Boolean(fieldOf(value["record"], "Periodic")) }],
  ["systemd", { scheduled: "Unit", isSchedule: ({ value }) => isTimer(fieldOf(value["status"], "record")) }],
]);

function isTimer(record: unknown): boolean {
  return String(fieldOf(record, "name")).endsWith(".timer");
}

/** What the face of systemd needs to tell the pods of its timers. */
export const unitSelectors: readonly ResourceSelector[] = ["Unit", "UnitFile"].map((kind) => ({
  group: "systemd.revoada.dev",
  kind,
}));
