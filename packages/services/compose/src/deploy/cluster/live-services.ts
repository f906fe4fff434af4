/** Looks services up by their names in the Compose file. */
import { FabricError } from "@revoada/fabric";
import { hint } from "@revoada/utils";
import { note } from "../api/caller.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { type LiveService, liveServicesOf, readLiveWorkloads } from "./workloads.ts";

export async function readLiveServices(api: ProjectApi, names: readonly string[]): Promise<readonly LiveService[]> {
  return (await readLiveWorkloads(api))
    .flatMap(liveServicesOf)
    .filter(({ service }) => names.length === 0 || names.includes(service));
}

/** The named services, or all. Rejects with `FACE_RESOURCE_NOT_FOUND`. */
export async function selectServices(api: ProjectApi, names: readonly string[]): Promise<readonly LiveService[]> {
  const members = await readLiveServices(api, names);
  const unknown = names.find((name) => !members.some(({ service }) => service === name));
  const notUp = `the project ${api.namespace} is not up at ${api.client.origin}`;
  if (unknown !== undefined) {
    const known = (await readLiveServices(api, [])).map(({ service }) => service);
    const message = `there is no service ${unknown}${hint(unknown, known)}, known: ${known.join(", ")}`;
    throw new FabricError("FACE_RESOURCE_NOT_FOUND", known.length === 0 ? notUp : message);
  }
  if (members.length === 0) note(api.caller, notUp);
  return members;
}
