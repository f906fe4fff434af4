/** Gives the claims of an existing project the class that a new one gets. The cluster does the work, so an interrupted `up` leaves nothing half done. */
import { FabricError, isFabricError } from "@revoada/fabric";
import {
  controllerOf,
  convertToAnnotation,
  isPodFinished,
  type PersistentVolumeClaim,
  requestStateOf,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { hasOwnClass, isLocal, ownClass } from "../../storage/claims.ts";
import type { ClaimConversion } from "../../types.ts";
import { note, warn } from "../api/caller.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { isHelper } from "../cluster/helper-pods.ts";
import type { Step } from "../cluster/rollout.ts";
import { belongsTo, claimsOf, dependenciesOf, isJob, type LiveWorkload, serviceOf } from "../cluster/workloads.ts";
import type { DeployOptions } from "./options.ts";
import type { Survey } from "./survey.ts";
import { ask, awaitAnswer, describeWish, warnOfOutgrownSize } from "../data/claim-requests.ts";
import { checkEphemeralData } from "../data/image-volumes.ts";

const kind = "PersistentVolumeClaim";

/** A conversion, as one `up` finds it. */
export interface PlannedConversion extends ClaimConversion {
  /** The services that it restarts. */
  readonly restarted: readonly LiveWorkload[];
  /** Why this `up` cannot do it. */
  readonly obstacle: string | undefined;
}

/** A conversion stops every pod of its claim, and this `up` may restart only the services that it deploys. */
async function whyNotNow(
  api: ProjectApi,
  { untouched }: Survey,
  { claim, restarted }: Pick<PlannedConversion, "claim" | "restarted">,
  { noStart = false, flags = {} }: DeployOptions,
): Promise<string | undefined> {
  const isDeployed = (pod: Pod): boolean =>
    api.owns(pod) && controllerOf(pod)?.kind === "ReplicaSet" && !belongsTo(untouched, pod) && !noStart;
  const spared = (await api.list<Pod>("Pod")).find(
    (pod) => claimsOf(pod.spec).includes(claim) && !isPodFinished(pod) && !isHelper(pod) && !isDeployed(pod),
  );
  if (spared !== undefined) return `this up does not restart ${serviceOf(spared)}, which uses it`;
  try {
    await checkEphemeralData(api, restarted, flags);
    return undefined;
  } catch (error) {
    if (isFabricError(error, "COMPOSE_REFUSED")) return error.message;
    throw error;
  }
}

/** One that has failed while it copied may do so again, and then gets no restart of its own. */
function earlierFailure(
  live: PersistentVolumeClaim | undefined,
  restarted: readonly LiveWorkload[],
  steps: readonly Step[],
): string | undefined {
  const { hasStoppedPods = false, why } = (live && requestStateOf(live)) ?? {};
  const restartsAnyway = restarted.every((one) => steps.every((step) => step.live !== one || step.isChanged));
  if (!hasStoppedPods || restartsAnyway) return undefined;
  return `its last conversion failed (${why}). To try again, run: revoada compose up --force-recreate`;
}

/** Changes nothing. */
export async function planConversions(
  api: ProjectApi,
  found: Survey,
  steps: readonly Step[],
  options: DeployOptions,
): Promise<readonly PlannedConversion[]> {
  const planned: PlannedConversion[] = [];
  for (const conversion of found.translation.conversions) {
    const { claim } = conversion;
    const local = found.claims.find((one) => one.metadata.name === claim && isLocal(one));
    const restarts = local !== undefined;
    const restarted = found.running.filter(({ pods }) =>
      pods.some((pod) => restarts && claimsOf(pod.spec).includes(claim) && !isPodFinished(pod)),
    );
    const obstacle =
      found.whyNoPools ??
      (restarts ? await whyNotNow(api, found, { claim, restarted }, options) : undefined) ??
      earlierFailure(local, restarted, steps);
    planned.push({ ...conversion, restarted, obstacle });
  }
  return planned;
}

/** Writes the changed services that are down anyway, so that they start once. Those that wait for a migration are left to the rollout. */
async function updateStopped(api: ProjectApi, { restarted }: PlannedConversion, steps: readonly Step[]): Promise<void> {
  const unwritten = new Set(steps.filter(({ isChanged }) => isChanged).map(({ workload }) => workload.metadata.name));
  for (const { workload, live, start } of steps.filter(({ isChanged }) => isChanged)) {
    const isDown = live !== undefined && restarted.includes(live) && !isJob(workload) && start === undefined;
    if (!isDown || dependenciesOf(workload).some(({ name }) => unwritten.has(name))) continue;
    await api.apply(workload);
    unwritten.delete(workload.metadata.name);
  }
}

/** Resolves with the reason if the claim stays as it is. */
async function convert(
  api: ProjectApi,
  conversion: PlannedConversion,
  steps: readonly Step[],
): Promise<string | undefined> {
  const { claim: name, obstacle } = conversion;
  if (obstacle !== undefined) return obstacle;
  await ask(api, name, ownClass.metadata.name);
  const onCopying = async (): Promise<void> => {
    note(api.caller, `claim ${name}: moving its files into a standby volume, with its services stopped`);
    await updateStopped(api, conversion, steps);
  };
  const why = await awaitAnswer(api, name, { onCopying });
  const live = await api.get<PersistentVolumeClaim>(kind, name);
  if (live === undefined || !hasOwnClass(live)) return why ?? "the request was withdrawn";
  if (why === undefined) note(api.caller, `claim ${name}: is a standby volume with a history, ${describeWish(live)}`);
  else warnOfOutgrownSize(api, name, why);
  return undefined;
}

/** Warns of a claim that stays as it is. If a setting does not apply for that, resolves with `COMPOSE_NOT_CONVERTED`, so that no script takes the data for protected. */
export async function convertClaims(
  api: ProjectApi,
  conversions: readonly PlannedConversion[],
  steps: readonly Step[],
): Promise<FabricError | undefined> {
  const reasons = await Promise.all(conversions.map((conversion) => convert(api, conversion, steps)));
  const unmet: string[] = [];
  for (const [at, { claim, state, setting }] of conversions.entries()) {
    if (reasons[at] === undefined) continue;
    if (setting === undefined) warn(api.caller, `claim ${claim}: ${state}: ${reasons[at]}`);
    else unmet.push(`${setting} does not apply to the claim ${claim}, which ${state}: ${reasons[at]}`);
  }
  return unmet.length === 0
    ? undefined
    : new FabricError("COMPOSE_NOT_CONVERTED", `the app runs, but ${unmet.join("; ")}`);
}

/** Waits for the conversions that an interrupted `up` has asked for. */
export async function awaitConversions(api: ProjectApi): Promise<void> {
  for (const { metadata } of await api.listOwn<PersistentVolumeClaim>(kind)) {
    if (metadata.annotations?.[convertToAnnotation] === undefined) continue;
    note(api.caller, `claim ${metadata.name}: waiting for its conversion`);
    await awaitAnswer(api, metadata.name);
  }
}
