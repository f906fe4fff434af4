/** What a deployment will do, for people. */
import { formatBytes } from "@revoada/utils";
import { droppedCopies } from "../followed/update.ts";
import { describeFollowed } from "../followed/versions.ts";
import { isRecordObject } from "../removal.ts";
import { isWorkload, serviceOf } from "../workloads.ts";
import type { Step } from "./plan.ts";
import { obsoleteOf, type Survey } from "./survey.ts";

/** One line of a plan. */
export interface Change {
  /** Such as `service web`, `claim data` or `volume ./data`. */
  readonly subject: string;
  /** What happens to it, for people: `create`, `recreate`, `start`, `keep`, `remove`, `import 2.0 MiB`. */
  readonly action: string;
}

function actionOf({ live, isChanged, isStart }: Step): string {
  if (live === undefined) return "create";
  if (isStart) return "start";
  return isChanged ? "recreate" : "keep";
}

/** Without `steps`, the namespace is new, and so is every service. */
export function changesOf(found: Survey, steps: readonly Step[] | undefined): readonly Change[] {
  const { translation, imports } = found;
  const workloads = translation.objects.filter(isWorkload);
  const all = steps ?? workloads.map((workload) => ({ workload, live: undefined, isChanged: true }));
  const obsolete = obsoleteOf(found).map(({ workload }) => serviceOf(workload));
  const names = all.map(({ workload }) => serviceOf(workload));
  return [
    ...imports.flatMap(({ volume, bytes, isCopy, origin }) =>
      isCopy
        ? []
        : { subject: `volume ${volume}`, action: `import ${formatBytes(bytes)}${origin ? ` from ${origin}` : ""}` },
    ),
    ...found.followed.map((one) => ({ subject: `volume ${one.volume}`, action: describeFollowed(one) })),
    ...droppedCopies(found.record, translation.objects.find(isRecordObject)).map(({ volume }) => ({
      subject: `volume ${volume}`,
      action: "delete its read-only copy",
    })),
    ...obsolete
      .filter((name) => !names.includes(name))
      .map((name) => ({ subject: `service ${name}`, action: "remove" })),
    ...all.map((step) => {
      const name = serviceOf(step.workload);
      // It has changed its kind, as from a Job of an earlier release.
      return { subject: `service ${name}`, action: obsolete.includes(name) ? "recreate" : actionOf(step) };
    }),
  ];
}
