/** Grows a claim of a class that the user has named. Such a claim never shrinks, so a mistyped size must not last. */
import { FabricError } from "@revoada/fabric";
import { ignore, parseQuantity } from "@revoada/utils";
import type { Event, PersistentVolumeClaim } from "@revoada/workload/internal/objects";
import { note, warn } from "../api/caller.ts";
import type { ProjectApi } from "../api/project-api.ts";

const growthMs = 20_000;

export const requestOf = (claim: PersistentVolumeClaim | undefined): string | undefined =>
  claim?.spec?.resources?.requests?.["storage"]?.toString();

const bytesOf = (size: string | number | undefined): number => parseQuantity(size) ?? 0;

async function resizeFailures(api: ProjectApi, { metadata }: PersistentVolumeClaim): Promise<readonly Event[]> {
  const fieldSelector = `involvedObject.name=${metadata.name},reason=VolumeResizeFailed`;
  return api.list<Event>("Event", { fieldSelector }).catch(ignore("the capacity tells enough", []));
}

/** Changes the request of a bound claim. If its volume cannot follow, takes that back and rejects with `COMPOSE_NO_VOLUME`. */
export async function resize(
  api: ProjectApi,
  claim: PersistentVolumeClaim,
  live: PersistentVolumeClaim,
): Promise<void> {
  const { name } = claim.metadata;
  const wanted = requestOf(claim);
  const present = live.status?.capacity?.["storage"];
  const known = (await resizeFailures(api, claim)).map((event) => JSON.stringify(event));
  await api.apply(claim);
  if (present === undefined || bytesOf(wanted) <= bytesOf(present)) return;
  note(api.caller, `claim ${name}: growing to ${wanted}`);
  const hasGrown = async (): Promise<boolean> => {
    const now = await api.get<PersistentVolumeClaim>(claim.kind, name);
    return bytesOf(now?.status?.capacity?.["storage"]) >= bytesOf(wanted);
  };
  if (await api.poll(growthMs, hasGrown)) return;
  const failure = (await resizeFailures(api, claim)).find((event) => !known.includes(JSON.stringify(event)));
  if (failure === undefined) return warn(api.caller, `claim ${name}: still has ${present}; see revoada health`);
  const earlier = { ...claim, spec: { ...claim.spec, resources: { requests: { storage: present } } } };
  await api.uninterrupted().apply(earlier).catch(ignore("the failure to grow matters more"));
  throw new FabricError(
    "COMPOSE_NO_VOLUME",
    `the claim ${name} stays at ${present}, and cannot have ${wanted}: ${failure.message}`,
  );
}
