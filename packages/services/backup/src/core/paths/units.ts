/**
 * The state directories of systemd units. Where they are depends on the accounts of the machine, and no unit is tied to the machine that has its files.
 * So backups cannot bring them back, and name them as gaps.
 */
import type { KubernetesObject } from "@revoada/workload/objects";
import type { PathUse } from "./uses.ts";

export const unitGroup = "systemd.revoada.dev";
/** On a static pod: its unit files. */
export const bootAnnotation: string = `${unitGroup}/units`;

const reason = "the StateDirectory= of a unit; back it up on its node";

interface UnitFile {
  readonly path?: unknown;
  readonly text?: unknown;
}

function bootFiles(plan: string): readonly UnitFile[] {
  try {
    const { files } = JSON.parse(plan) as { readonly files: Readonly<Record<string, UnitFile>> };
    return Object.entries(files).map(([path, { text }]) => ({ path, text }));
  } catch {
    // No unit runs from it.
    return [];
  }
}

function filesOf(object: KubernetesObject): readonly UnitFile[] {
  const { spec, status } = object as {
    readonly spec?: UnitFile;
    readonly status?: { readonly record?: { readonly source?: { readonly files?: readonly UnitFile[] } } };
  };
  if (object.kind === "UnitFile") return [spec ?? {}];
  // A transient unit has its file only here.
  if (object.kind === "Unit") return [status?.record?.source?.files ?? []].flat();
  const plan = object.metadata.annotations?.[bootAnnotation];
  return plan === undefined ? [] : bootFiles(plan);
}

/** For objects of the kinds `UnitFile`, `Unit` and `Pod`. Each use is named `default/UNIT`. */
export function usesOfUnits(objects: readonly KubernetesObject[]): readonly PathUse[] {
  return objects.flatMap(filesOf).flatMap((file) => {
    const [, unit] = /^[^/]+\/([^/]+?)(\.d\/.*)?$/.exec(String(file?.path)) ?? [];
    if (unit === undefined || !/^[ \t]*StateDirectory[ \t]*=[ \t]*\S/m.test(String(file.text))) return [];
    return { namespace: "default", name: `default/${unit}`, external: reason, isAdmitted: true };
  });
}
