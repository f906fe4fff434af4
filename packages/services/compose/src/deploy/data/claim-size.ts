/** Checks and changes the size of a claim. A claim never shrinks, so a mistyped size must not last. */
import { FabricError } from "@revoada/fabric";
import { formatBytes, ignore, parseQuantity } from "@revoada/utils";
import type { Event, Node, PersistentVolumeClaim } from "@revoada/workload/internal/objects";
import { note, warn } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import type { ProjectApi } from "../api/project-api.ts";

const growthMs = 20_000;
/** A local claim's size is not enforced, and an estimate that is merely too high does no harm. */
const typoFactor = 10;
/** No size up to this is taken for a typo, however small the disk. It is above the default size. */
const leastTypoBytes = 2 ** 36;

export const requestOf = (claim: PersistentVolumeClaim | undefined): string | undefined =>
  claim?.spec?.resources?.requests?.["storage"]?.toString();

const bytesOf = (size: string | number | undefined): number => parseQuantity(size) ?? 0;

/** A new local claim gets any size at once, and could then never become a standby volume. */
export function checkLocalSize(claim: PersistentVolumeClaim, nodes: readonly Node[]): void {
  const diskBytes = Math.max(0, ...nodes.map(({ status }) => bytesOf(status?.capacity?.["ephemeral-storage"])));
  if (diskBytes > 0 && bytesOf(requestOf(claim)) > Math.max(leastTypoBytes, typoFactor * diskBytes))
    throw refusal(
      `the claim ${claim.metadata.name} cannot have ${requestOf(claim)}: the largest disk has ${formatBytes(diskBytes)}. Check its size`,
    );
}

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
