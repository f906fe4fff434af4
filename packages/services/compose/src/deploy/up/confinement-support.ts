import { confinementOptions } from "@revoada/workload/internal/controller";
import { containersIn, dependenciesOf, dockerOptionsIn, type Workload } from "../workloads.ts";

/** Whether its pods have a setting that only nodes with `confinementHandler` apply. */
export function needsConfinement(workload: Workload): boolean {
  const options = containersIn(workload).map(({ name }) => dockerOptionsIn(workload, name));
  return (
    options.some((one) => confinementOptions.some((name) => name in one)) ||
    dependenciesOf(workload).some(({ optional }) => optional)
  );
}
