import type { DataImport } from "../../types.ts";
import { mountsPath } from "../followed/versions.ts";
import { refusal } from "../refusal.ts";
import { needsStart } from "../service-state.ts";
import { belongsTo } from "../up/untouched.ts";
import { type Running, serviceOf } from "../workloads.ts";

/**
 * Throws `COMPOSE_REFUSED` if a writable file gets a new copy while a service that the command leaves alone runs on the
 * earlier one. No later `up` would look at what it writes there.
 */
export function checkReplacedCopies(
  imports: readonly DataImport[],
  running: readonly Running[],
  untouched: readonly string[],
): void {
  const spared = running.map(({ workload }) => workload).filter((one) => belongsTo(untouched, one) && !needsStart(one));
  for (const { volume, replaces } of imports) {
    const user = replaces && spared.find(({ spec }) => mountsPath(spec.template.spec, replaces.subPath));
    if (user === undefined) continue;
    const service = serviceOf(user);
    throw refusal(
      `${volume} was edited, and ${service} may still write to its earlier copy. First update every service that mounts it, such as with: revoada compose up ${service}`,
    );
  }
}
