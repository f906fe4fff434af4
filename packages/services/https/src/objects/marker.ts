/** The ConfigMap from which any user can tell that the service is on and who owns a host, and the right to read it. */
import { isDeepStrictEqual } from "node:util";
import type { Fence, ObjectValue, ResourceRef } from "@revoada/fabric";
import { enabledRef, ownerKey, ownName } from "../conventions.ts";
import type { Claim } from "../core/facts.ts";
import type { HttpsHost } from "../host.ts";
import { challengeOf, type Settings } from "../settings.ts";
import { newObject } from "./values.ts";

/** Keeps the ConfigMap below 200 kB. The claims of further hosts hold all the same. */
const maxOwners = 2_000;
const apiGroup = "rbac.authorization.k8s.io";
const roleRef = { ...enabledRef, group: apiGroup, kind: "Role" };
const bindingRef = { ...enabledRef, group: apiGroup, kind: "RoleBinding" };
const role = { rules: [{ apiGroups: [""], resources: ["configmaps"], resourceNames: [ownName], verbs: ["get"] }] };
const binding = {
  roleRef: { apiGroup, kind: "Role", name: ownName },
  subjects: [{ apiGroup, kind: "Group", name: "system:authenticated" }],
};

export async function ensureMarker(
  { objects, clock, signal }: HttpsHost,
  settings: Settings,
  claims: readonly Claim[],
  fence?: Fence,
): Promise<void> {
  const ensure = async (ref: ResourceRef, body: ObjectValue): Promise<void> => {
    const current = await objects.get(ref, { consistency: "stale", signal });
    const value = { ...(current?.value ?? newObject(ref, clock.wallMs(), {})), ...body };
    if (isDeepStrictEqual(value, current?.value)) return;
    await objects.write({ writes: [{ type: "put", ref, value }], ...(fence && { fence }) }, { signal });
  };
  await ensure(roleRef, role);
  await ensure(bindingRef, binding);
  const owners = claims.map(({ host, namespace }) => [ownerKey(host), namespace] as const);
  // Sorted, so that the same are left out each time.
  const listed = Object.fromEntries(owners.toSorted(([one], [other]) => (one < other ? -1 : 1)).slice(0, maxOwners));
  await ensure(enabledRef, { data: { server: settings.server, challenge: challengeOf(settings), ...listed } });
}

export async function removeMarker({ objects, signal }: HttpsHost): Promise<void> {
  await objects.write(
    { writes: [enabledRef, roleRef, bindingRef].map((ref) => ({ type: "delete", ref })) },
    { signal },
  );
}
