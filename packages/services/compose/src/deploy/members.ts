import { FabricError } from "@revoada/fabric";
import { hint } from "@revoada/utils";
import { note } from "./caller.ts";
import type { ProjectApi } from "./project-api.ts";
import { type Member, membersOf, readRunning } from "./workloads.ts";

export async function readMembers(api: ProjectApi, names: readonly string[]): Promise<readonly Member[]> {
  return (await readRunning(api))
    .flatMap(membersOf)
    .filter(({ service }) => names.length === 0 || names.includes(service));
}

/** The named services, or all. Rejects with `FACE_RESOURCE_NOT_FOUND`. */
export async function selectServices(api: ProjectApi, names: readonly string[]): Promise<readonly Member[]> {
  const members = await readMembers(api, names);
  const unknown = names.find((name) => !members.some(({ service }) => service === name));
  const notUp = `the project ${api.namespace} is not up at ${api.client.origin}`;
  if (unknown !== undefined) {
    const known = (await readMembers(api, [])).map(({ service }) => service);
    const message = `there is no service ${unknown}${hint(unknown, known)}, known: ${known.join(", ")}`;
    throw new FabricError("FACE_RESOURCE_NOT_FOUND", known.length === 0 ? notUp : message);
  }
  if (members.length === 0) note(api.caller, notUp);
  return members;
}
