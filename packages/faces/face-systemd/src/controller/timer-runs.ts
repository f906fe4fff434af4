import { type FaceControllerContext, Informer } from "@revoada/workload/controller";
import type { ScheduledRun } from "@revoada/workload/internal";
import { runsOnMachine, withAllFiles } from "../core/placement.ts";
import { UnitTable } from "../core/unit-table.ts";
import { group, objectRef } from "../names.ts";
import { readFiles, unitOf } from "../store.ts";
import { ownFault } from "../stored-shapes.ts";
import { newPod } from "./pods.ts";

const units = { group, kind: "Unit" };
const link = { id: "0".repeat(32), group: "next" };

/** The pods that the active timers will ask for. */
export async function scheduledRuns(context: FaceControllerContext): Promise<readonly ScheduledRun[]> {
  const isSound = (object: Parameters<typeof ownFault>[0]): boolean => ownFault(object) === undefined;
  const informer = new Informer(context, [units, { group, kind: "UnitFile" }], undefined, isSound);
  await informer.synced();
  const loaded = informer.list(units).flatMap((one) => unitOf(one) ?? []);
  const table = withAllFiles(new UnitTable(readFiles(informer), loaded));
  const options = { configMap: "shim", nowMs: context.clock.wallMs() };
  return loaded
    .filter(({ type, active, shown }) => type === "timer" && active === "active" && shown.sub !== "elapsed")
    .flatMap((timer) => {
      const unit = table.get(timer.settings.Unit);
      if (unit === undefined || !runsOnMachine(unit) || unit.loadError !== undefined) return [];
      const { kind, name } = objectRef("Unit", unit.name);
      return { kind, name, programs: [timer.name, unit.name], pod: newPod(table, unit, link, options) };
    });
}
