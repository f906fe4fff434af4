import type { RunStatus } from "@revoada/fabric";
import { containersOf } from "../../helpers/pods.ts";
import type { Pod } from "../../types/pod.ts";
import { isUnresolved } from "./fields.ts";
import { describeIsolation, unenforcedFields } from "./isolation.ts";
import { processOptionsOf } from "./process-options.ts";

/** What a pod of processes asks for in vain, beyond what the notes of its runs say. */
export function isolationNotes(pod: Pod, runs: ReadonlyMap<string, RunStatus>): readonly string[] {
  const fields = unenforcedFields(pod.spec).filter(({ dependsOnNode }) => dependsOnNode !== true);
  const unisolated = containersOf(pod).flatMap((container) => {
    const run = runs.get(container.name);
    if (run?.state !== "running" || run.isIsolated === true) return [];
    const options = processOptionsOf(pod, container);
    const names = isUnresolved(options) ? [] : describeIsolation(options.isolation ?? {});
    return names.length === 0 ? [] : `not enforced, because ${container.name} was started without: ${names.join(", ")}`;
  });
  return [
    ...[...Map.groupBy(fields, ({ problem }) => problem)].map(
      ([problem, all]) => `${problem}: ${all.map(({ path }) => path).join(", ")}`,
    ),
    ...unisolated,
  ];
}

/** A container runtime refuses the profiles that it cannot apply, but ignores SELinux options on a node without SELinux. */
export function seLinuxNotes(pod: Pod, hasSeLinux: () => boolean): readonly string[] {
  const isAsked = [pod.spec, ...containersOf(pod)].some(
    ({ securityContext }) => Object.keys(securityContext?.seLinuxOptions ?? {}).length > 0,
  );
  return isAsked && !hasSeLinux() ? ["not enforced, because this node has no SELinux: seLinuxOptions"] : [];
}
