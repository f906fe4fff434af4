/** Creates and changes a project's claims. Only the nodes know whether they can keep a volume, so a new claim is tried before a service changes. */
import { FabricError } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import {
  architectureOf,
  isArchitectureRefusal,
  localClass,
  noCopyAnnotation,
  type Node,
  nodeOfClaim,
  type PersistentVolumeClaim,
  stateOfPod,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { hasOwnClass, isLocal } from "../../storage/claims.ts";
import type { Translation } from "../../types.ts";
import { note, warn } from "../api/caller.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { warningsAbout } from "../cluster/diagnostics.ts";
import { helperPod, idleContainer, tryHelper, usersOf, volumesOf } from "../cluster/helper-pods.ts";
import type { Step } from "../cluster/rollout.ts";
import { containersIn, replicasOf, type Workload } from "../cluster/workloads.ts";
import { adjust } from "./claim-requests.ts";
import { requestOf, resize } from "./claim-size.ts";

const deletionMs = 30_000;
/** The event of a refusal follows its effect. */
const eventMs = 2_000;

async function isUnbound(api: ProjectApi, { kind, metadata }: PersistentVolumeClaim): Promise<boolean> {
  const live = await api.get<PersistentVolumeClaim>(kind, metadata.name);
  // A local claim has its node before that has published the volume.
  return !live?.spec?.volumeName && !(live && isLocal(live) && nodeOfClaim(live));
}

/** With the images of all services, it goes only to a machine whose architecture suits each of them. It asks for the room of a new service. */
function claimPod(user: Workload, isNew: boolean, others: readonly Workload[] | undefined): Pod {
  const { image: first = "", resources } = containersIn(user)[0] ?? {};
  const container = {
    ...idleContainer,
    image: first,
    ...(isNew && others === undefined && resources && { resources }),
  };
  const pod = helperPod("claim", user, container, { volumes: volumesOf(user) });
  if (others === undefined) return pod;
  const all = [user, ...others];
  const images = new Set(all.flatMap(containersIn).map(({ image = "" }) => image));
  const containers = Array.from(images, (image, at) => ({ ...pod.spec.containers[0], name: `claim-${at}`, image }));
  const secrets = new Set(all.flatMap(({ spec }) => spec.template.spec.imagePullSecrets ?? []).map(({ name }) => name));
  const imagePullSecrets = [...secrets].flatMap((name) => (name ? { name } : []));
  // A service with a `platform` decides for those that share its data.
  const nodeSelector = Object.fromEntries(
    all.flatMap(({ spec }) => Object.entries(spec.template.spec.nodeSelector ?? {})),
  );
  return { ...pod, spec: { ...pod.spec, containers, imagePullSecrets, nodeSelector } };
}

/** Every machine that could run the pod has refused, or the class is missing, which a tenant learns only now. */
function isRefusal(state: string): boolean {
  return /refused by the provisioner|needs storageclass/.test(state);
}

/** Resolves with the reason if the claim gets no volume. Among mixed architectures, only a pod that starts shows that its machine suits. */
async function bind(
  api: ProjectApi,
  claim: PersistentVolumeClaim,
  pod: Pod,
  isMixed: boolean,
): Promise<string | undefined> {
  note(api.caller, `claim ${claim.metadata.name}: creating its volume`);
  const isOver = async (state: string): Promise<boolean> =>
    isRefusal(state) || (!isMixed && !(await isUnbound(api, claim)));
  const { text } = stateOfPod(await tryHelper(api, pod, isOver));
  if (!(await isUnbound(api, claim))) return undefined;
  const read = async (): Promise<string | false> => [...new Set(await warningsAbout(api, claim))].join("; ") || false;
  return (await api.poll(isRefusal(text) ? eventMs : 0, read)) ?? text;
}

function noVolume({ metadata }: PersistentVolumeClaim, why: string): FabricError {
  const remedy = isArchitectureRefusal(why)
    ? "The services that share it need images for one architecture"
    : "Run on each node: revoada doctor";
  return new FabricError("COMPOSE_NO_VOLUME", `the claim ${metadata.name} gets no volume: ${why}. ${remedy}`);
}

/** An unbound claim has no data, and would keep the next `up` from choosing another class or a smaller size. */
async function withdraw(api: ProjectApi, claim: PersistentVolumeClaim): Promise<void> {
  if (!(await isUnbound(api, claim))) return;
  await api.delete(claim);
  await api.poll(deletionMs, async () => (await api.get(claim.kind, claim.metadata.name)) === undefined);
}

function asLocal({
  apiVersion,
  kind,
  metadata: { name, labels = {} },
  spec,
}: PersistentVolumeClaim): PersistentVolumeClaim {
  return { apiVersion, kind, metadata: { name, labels }, spec: { ...spec, storageClassName: localClass } };
}

/** Tries a claim that has no volume yet. One that `mayBeLocal` becomes that if no machine of its pods can keep a pool. */
async function provide(
  api: ProjectApi,
  claim: PersistentVolumeClaim,
  steps: readonly Step[],
  { isMixed, mayBeLocal }: { readonly isMixed: boolean; readonly mayBeLocal: boolean },
): Promise<void> {
  const [user, ...others] = usersOf(
    claim.metadata.name,
    steps.map(({ workload }) => workload),
  );
  if (user === undefined || (isLocal(claim) && (!isMixed || replicasOf(user) === 0))) return;
  // A service that does not start now has had no pull.
  const starting = others.filter((other) => replicasOf(other) > 0);
  const isNew = steps.some(({ workload, live }) => workload === user && live === undefined);
  const why = await bind(api, claim, claimPod(user, isNew, isMixed ? starting : undefined), isMixed);
  if (why === undefined) return;
  if (!mayBeLocal || isArchitectureRefusal(why)) throw noVolume(claim, why);
  await withdraw(api, claim);
  if (!(await isUnbound(api, claim))) return;
  warn(api.caller, `claim ${claim.metadata.name}: has no copy and no history: ${why}`);
  await provide(api, await api.apply(asLocal(claim)), steps, { isMixed, mayBeLocal: false });
}

async function update(api: ProjectApi, claim: PersistentVolumeClaim, live: PersistentVolumeClaim): Promise<void> {
  if (hasOwnClass(claim)) await adjust(api, claim, live);
  else if (!isLocal(claim) && requestOf(claim) !== requestOf(live)) await resize(api, claim, live);
  else await api.apply(claim);
}

/** Creates or changes the claims. Rejects with `COMPOSE_NO_VOLUME` if a new one cannot be served by the class that a setting asks for. */
export async function applyClaims(
  api: ProjectApi,
  translation: Translation,
  steps: readonly Step[],
  containerNodes: readonly Node[],
): Promise<void> {
  const isMixed = new Set(containerNodes.flatMap((node) => architectureOf(node) ?? [])).size > 1;
  const unbound: PersistentVolumeClaim[] = [];
  try {
    for (const claim of claimsIn(translation)) {
      const live = await api.get<PersistentVolumeClaim>(claim.kind, claim.metadata.name);
      // A command that was killed may have left one without a volume.
      if (live === undefined || (hasOwnClass(live) && !live.spec?.volumeName)) unbound.push(await api.apply(claim));
      else await update(api, claim, live);
    }
    for (const claim of unbound) {
      const mayBeLocal = translation.mayBeLocal?.includes(claim.metadata.name) === true;
      await provide(api, claim, steps, { isMixed, mayBeLocal });
    }
  } catch (error) {
    for (const claim of unbound)
      await withdraw(api.uninterrupted(), claim).catch(ignore("the first error matters more"));
    throw error;
  }
}

export function claimsIn({ objects }: Translation): readonly PersistentVolumeClaim[] {
  return objects.filter((object): object is PersistentVolumeClaim => object.kind === "PersistentVolumeClaim");
}

/** Says which claims have no copy yet. Health does not, since a cluster of one machine is not faulty. */
export async function noteLoneData(api: ProjectApi): Promise<void> {
  const claims = await api.listOwn<PersistentVolumeClaim>("PersistentVolumeClaim");
  const [why] = claims.flatMap(({ metadata }) => metadata.annotations?.[noCopyAnnotation] ?? []);
  if (why !== undefined)
    note(api.caller, `the data is on one machine for now, and gets a copy as soon as it can: ${why}`);
}
