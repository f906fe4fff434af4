/** Only the nodes know whether they can keep a volume, so `up` tries a new claim before it changes a service. */
import { FabricError } from "@revoada/fabric";
import { ignore } from "@revoada/fabric/unstable/failures";
import type { PersistentVolumeClaim } from "@revoada/workload/objects";
import { stateOfPod } from "@revoada/workload/unstable/programs";
import type { Translation } from "../../types.ts";
import { note } from "../caller.ts";
import { warningsAbout } from "../evidence.ts";
import { helperPod, idleContainer, tryHelper, usersOf, volumesOf } from "../helper-pods.ts";
import type { ProjectApi } from "../project-api.ts";
import { containersIn, type Workload } from "../workloads.ts";
import { requestOf, resize } from "./size.ts";

const deletionMs = 30_000;

async function isUnbound(api: ProjectApi, { kind, metadata }: PersistentVolumeClaim): Promise<boolean> {
  return !(await api.get<PersistentVolumeClaim>(kind, metadata.name))?.spec?.volumeName;
}

async function bind(api: ProjectApi, claim: PersistentVolumeClaim, user: Workload): Promise<void> {
  const { name } = claim.metadata;
  const { image = "" } = containersIn(user)[0] ?? {};
  const pod = helperPod("claim", user, { ...idleContainer, image }, { volumes: volumesOf(user) });
  note(api.caller, `claim ${name}: creating its volume`);
  const { text } = stateOfPod(await tryHelper(api, pod));
  if (!(await isUnbound(api, claim))) return;
  const why = (await warningsAbout(api, claim)).join("; ") || text;
  const remedy = "Check --size, and run on each node: revoada doctor";
  throw new FabricError("COMPOSE_NO_VOLUME", `the claim ${name} gets no volume: ${why}. ${remedy}`);
}

/** An unbound claim has no data, and would keep the next `up` from choosing another class or a smaller size. */
async function withdraw(api: ProjectApi, claim: PersistentVolumeClaim): Promise<void> {
  if (!(await isUnbound(api, claim))) return;
  await api.delete(claim);
  await api.poll(deletionMs, async () => (await api.get(claim.kind, claim.metadata.name)) === undefined);
}

/** Creates or grows the claims. Rejects with `COMPOSE_NO_VOLUME` if a new one cannot be served by the class that it names. */
export async function applyClaims(
  api: ProjectApi,
  claims: readonly PersistentVolumeClaim[],
  workloads: readonly Workload[],
): Promise<void> {
  const created: PersistentVolumeClaim[] = [];
  try {
    for (const claim of claims) {
      const live = await api.get<PersistentVolumeClaim>(claim.kind, claim.metadata.name);
      if (live === undefined) created.push(await api.apply(claim));
      else if (!isLocal(claim) && requestOf(claim) !== requestOf(live)) await resize(api, claim, live);
      else await api.apply(claim);
    }
    for (const claim of created) {
      const [user] = usersOf(claim.metadata.name, workloads);
      if (user !== undefined && !isLocal(claim)) await bind(api, claim, user);
    }
  } catch (error) {
    for (const claim of created)
      await withdraw(api.uninterrupted(), claim).catch(ignore("the first error matters more"));
    throw error;
  }
}

/** A local claim always gets its directory, and its size is not enforced. */
export function isLocal({ spec }: PersistentVolumeClaim): boolean {
  return (spec?.storageClassName ?? "local-path") === "local-path";
}

export function claimsIn({ objects }: Translation): readonly PersistentVolumeClaim[] {
  return objects.filter((object): object is PersistentVolumeClaim => object.kind === "PersistentVolumeClaim");
}

/** `COMPOSE_NOT_CONVERTED`, so that neither a user nor a script takes the data for protected. */
export function unconverted({ conversions }: Translation): FabricError | undefined {
  if (conversions.length === 0) return undefined;
  const states = conversions.map(({ claim, state }) => `the claim ${claim}: ${state}`).join("; ");
  const commands = conversions.map(({ command }) => command).join("; ");
  const settings = [...new Set(conversions.map(({ setting = "max-loss" }) => setting))].join(" or ");
  const message = `the app runs, but ${settings} does not apply to ${states}. Set it to none, or run on a master: ${commands}`;
  return new FabricError("COMPOSE_NOT_CONVERTED", message);
}
