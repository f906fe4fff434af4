/** Under Docker, a container that starts reads the edits of its mounted files. Here only `up` sends them. */
import { isFabricError } from "@revoada/fabric";
import type { VolumeMount } from "@revoada/workload/internal/objects";
import { warn } from "../../api/caller.ts";
import { refusal } from "../../api/errors.ts";
import { keyOf, ProjectApi } from "../../api/project-api.ts";
import { containersIn, isWorkload, liveServicesOf, type LiveWorkload, type Workload } from "../../cluster/workloads.ts";
import { followedVersionAt } from "../../data/read-only-copies/versions.ts";
import { survey } from "../../deployment/survey.ts";
import type { ComposeProgram } from "../../local/compose-program.ts";

/** Changes with the content of the local files. Undefined for a mount of anything else. */
function versionOf(workload: Workload, { name, subPath = "" }: VolumeMount): string | undefined {
  const volume = workload.spec.template.spec.volumes?.find((one) => one.name === name);
  if (volume?.projected !== undefined) return name;
  return subPath.startsWith("copies/") ? subPath : followedVersionAt(workload, subPath);
}

/** The paths at which `wanted` has other local files than a container of `live`. */
export function editedPaths(live: Workload, wanted: Workload, container: string): readonly string[] {
  const mountsIn = (workload: Workload): readonly VolumeMount[] =>
    containersIn(workload).find(({ name }) => name === container)?.volumeMounts ?? [];
  const isEdited = (mount: VolumeMount): boolean => {
    const next = mountsIn(wanted).find(({ mountPath }) => mountPath === mount.mountPath);
    return next !== undefined && versionOf(wanted, next) !== versionOf(live, mount);
  };
  return mountsIn(live)
    .filter(isEdited)
    .map(({ mountPath }) => mountPath);
}

function hasLocalFiles({ workload }: LiveWorkload): boolean {
  const mounts = containersIn(workload).flatMap(({ volumeMounts = [] }) => volumeMounts);
  return mounts.some((mount) => versionOf(workload, mount) !== undefined);
}

/** Rejects with `COMPOSE_REFUSED` if one of these would start with files that have been edited since. */
export async function checkEditedFiles(
  api: ProjectApi,
  program: ComposeProgram,
  starting: readonly LiveWorkload[],
): Promise<void> {
  const members = starting.filter(hasLocalFiles).flatMap(liveServicesOf);
  if (members.length === 0) return;
  const silent = new ProjectApi(api.client, api.namespace, { ...api.caller, report: () => undefined });
  const options = { services: members.map(({ service }) => service), noDeps: true };
  const found = await survey(silent, program, await program.project(), options).catch((error: unknown) => {
    // A project that cannot be updated must still be able to restart.
    if (!isFabricError(error, "COMPOSE_REFUSED", "COMPOSE_INVALID")) throw error;
    warn(api.caller, "services start with the files of their last up. See why with: revoada compose up --dry-run");
  });
  const workloads = found?.translation.objects.filter(isWorkload) ?? [];
  const edited = members.flatMap(({ service, container, workload }) => {
    const wanted = workloads.find((one) => keyOf(one) === keyOf(workload));
    return wanted === undefined ? [] : editedPaths(workload, wanted, container).map((path) => ({ service, path }));
  });
  if (edited.length === 0) return;
  const paths = edited.map(({ service, path }) => `${service}:${path}`).join(", ");
  const names = [...new Set(edited.map(({ service }) => service))].join(" ");
  const remedy = `Run: revoada compose up ${names}. To start with the earlier files, add -p ${api.namespace}`;
  throw refusal(`only up sends the edited files of ${paths}. ${remedy}`);
}
