/** Creates and grows a project's claims. Only the nodes know whether they can keep a volume, so a new claim is tried before a service changes. */
import { FabricError } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import {
  architectureOf,
  isArchitectureRefusal,
  type Node,
  nodeOfClaim,
  type PersistentVolumeClaim,
  stateOfPod,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { Translation } from "../../types.ts";
import { note } from "../api/caller.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { warningsAbout } from "../cluster/diagnostics.ts";
import { helperPod, idleContainer, tryHelper, usersOf, volumesOf } from "../cluster/helper-pods.ts";
import { containersIn, replicasOf, type Workload } from "../cluster/workloads.ts";
import { requestOf, resize } from "./claim-size.ts";

const deletionMs = 30_000;

async function isUnbound(api: ProjectApi, { kind, metadata }: PersistentVolumeClaim): Promise<boolean> {
  const live = await api.get<PersistentVolumeClaim>(kind, metadata.name);
  // A local claim has its node before that has published the volume.
  return !live?.spec?.volumeName && !(live && isLocal(live) && nodeOfClaim(live));
}

/** With the images of all services, it goes only to a machine whose architecture suits each of them. */
function claimPod(user: Workload, others: readonly Workload[] | undefined): Pod {
  const { image: first = "" } = containersIn(user)[0] ?? {};
  const pod = helperPod("claim", user, { ...idleContainer, image: first }, { volumes: volumesOf(user) });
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

async function bind(api: ProjectApi, claim: PersistentVolumeClaim, pod: Pod): Promise<void> {
  const { name } = claim.metadata;
  note(api.caller, `claim ${name}: creating its volume`);
  const { text } = stateOfPod(await tryHelper(api, pod));
  if (!(await isUnbound(api, claim))) return;
  const why = (await warningsAbout(api, claim)).join("; ") || text;
  const remedy = isArchitectureRefusal(why)
    ? "The services that share it need images for one architecture"
    : "Check --size, and run on each node: revoada doctor";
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
  containerNodes: readonly Node[],
): Promise<void> {
  const isMixed = new Set(containerNodes.flatMap((node) => architectureOf(node) ?? [])).size > 1;
  const created: PersistentVolumeClaim[] = [];
  try {
    for (const claim of claims) {
      const live = await api.get<PersistentVolumeClaim>(claim.kind, claim.metadata.name);
      if (live === undefined) created.push(await api.apply(claim));
      else if (!isLocal(claim) && requestOf(claim) !== requestOf(live)) await resize(api, claim, live);
      else await api.apply(claim);
    }
    for (const claim of created) {
      const [user, ...others] = usersOf(claim.metadata.name, workloads);
      if (user === undefined || (isLocal(claim) && !isMixed)) continue;
      // A service that does not start now has had no pull.
      const starting = others.filter((other) => replicasOf(other) > 0);
      if (!isLocal(claim) || replicasOf(user) > 0)
        await bind(api, claim, claimPod(user, isMixed ? starting : undefined));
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
