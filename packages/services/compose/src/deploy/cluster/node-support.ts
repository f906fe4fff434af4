/** Refuses the settings that a node of 0.6.0 cannot apply. */
import { confinementHandler, confinementOptions } from "@revoada/workload/internal/controller";
import { type Node, umaskHandler } from "@revoada/workload/internal/objects";
import { isScheduled } from "../../pod/schedule.ts";
import type { Translation } from "../../types.ts";
import { refusal } from "../api/errors.ts";
import {
  containerNodes,
  containersIn,
  dependenciesOf,
  dockerOptionsIn,
  isWorkload,
  serviceOf,
  type Workload,
} from "./workloads.ts";

function refuseOutdated(nodes: readonly Node[], consequence: string, handler: string): void {
  const names = containerNodes(nodes)
    .filter(({ status }) => !status?.runtimeHandlers?.some(({ name }) => name === handler))
    .map(({ metadata }) => metadata.name);
  if (names.length > 0) throw refusal(`${consequence} on these nodes: ${names.join(", ")}. Upgrade Revoada there`);
}

/** The releases that know `umask` are also those that follow the annotations of a schedule, and have it in their history. */
export function checkNewerKeys({ objects }: Translation, nodes: readonly Node[]): void {
  const masked = objects
    .filter(isWorkload)
    .find((one) => containersIn(one).some(({ name }) => dockerOptionsIn(one, name).umask !== undefined));
  if (masked !== undefined) refuseOutdated(nodes, `${serviceOf(masked)} could not start with its umask`, umaskHandler);
  const confined = objects.filter(isWorkload).find(needsConfinement);
  if (confined !== undefined)
    refuseOutdated(nodes, `${serviceOf(confined)} could not start with all of its settings`, confinementHandler);
  const job = objects.find(isScheduled);
  if (job !== undefined) refuseOutdated(nodes, `${serviceOf(job)} would not keep to its schedule`, umaskHandler);
}

/** Whether its pods have a setting that only nodes with `confinementHandler` apply. */
function needsConfinement(workload: Workload): boolean {
  const options = containersIn(workload).map(({ name }) => dockerOptionsIn(workload, name));
  return (
    options.some((one) => confinementOptions.some((name) => name in one)) ||
    dependenciesOf(workload).some(({ optional }) => optional)
  );
}
