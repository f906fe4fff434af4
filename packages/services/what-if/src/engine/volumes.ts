/** What becomes of the volumes of the lost machines. */
import { whyVolumeStays } from "@revoada/workload/internal";
import { claimRefsOf } from "@revoada/workload/internal/controller";
import {
  controllerOf,
  fencingAnnotation,
  ifGone,
  isReclaimable,
  nodeOfClaim,
  nodeOfVolume,
  pathOfVolume,
  type PersistentVolume,
  type PersistentVolumeClaim,
  primaryOf,
  refOf,
  splitRemedy,
  isAdjustable,
  standbyIdOf,
  standbyProvisioner,
  type StorageClass,
  volumeWaitAnnotation,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { VolumeForecast } from "../prediction.ts";
import type { DryRun } from "./dry-run.ts";
import { isOutsideAddress } from "./file-servers.ts";
import type { Move } from "./moves.ts";
import type { Obstacle, Outages } from "./outages.ts";
import type { World } from "./world.ts";

const projectLabel = "compose.revoada.dev/project";
const noMaxLoss = "has no maxLoss";

/** A claim whose data is on a lost machine, or is mounted there. */
export interface AffectedVolume extends Pick<VolumeForecast, "id" | "subject" | "type" | "from"> {
  readonly path: string;
  readonly volume: PersistentVolume | undefined;
  readonly standbyId: string | undefined;
}

type Fate = Obstacle | Pick<VolumeForecast, "to" | "awayMs" | "lostWritesMs">;

export function volumeIdsOf(pod: Pod): readonly string[] {
  return claimRefsOf(pod).map(({ namespace, name }) => `volume/${namespace}/${name}`);
}

/** The node that has the data on its own disk. `mountedOn` is the lost node of a pod that has the claim. */
function homeOf(
  claim: PersistentVolumeClaim,
  volume: PersistentVolume | undefined,
  mountedOn: string | undefined,
): string | undefined {
  if (volume !== undefined && standbyIdOf(volume) !== undefined) return primaryOf(volume);
  if (volume === undefined || pathOfVolume(volume) === undefined) return nodeOfClaim(claim);
  return nodeOfVolume(volume) ?? nodeOfClaim(claim) ?? mountedOn;
}

/** Volumes that were kept when their claim was deleted. */
export function forecastRetainedVolumes({ index, lost }: World, outages: Outages): void {
  for (const { ref, object: volume } of index.ofKind<PersistentVolume>("PersistentVolume")) {
    const node = nodeOfVolume(volume) ?? "";
    const isKept = volume.status?.phase === "Released" && !isReclaimable(volume) && pathOfVolume(volume) !== undefined;
    if (!isKept || !lost.has(node)) continue;
    outages.add(
      "volume",
      { id: `volume/${ref.name}`, subject: `the released volume ${ref.name}` },
      {
        reason: "local-volume",
        cause: `its only copy is on node ${node}`,
        remedy: `save its files, and run: kubectl delete persistentvolume ${ref.name}`,
      },
    );
  }
}

/** Ask before the dry run. */
export function affectedVolumes({ index, lost, baseline }: World): readonly AffectedVolume[] {
  const stranded = [...baseline.pods.values()].filter(({ node }) => lost.has(node));
  const mounts = new Map(stranded.flatMap(({ pod, node }) => volumeIdsOf(pod).map((id) => [id, node] as const)));
  return [...index.ofKind<PersistentVolumeClaim>("PersistentVolumeClaim")].flatMap(({ ref, object: claim }) => {
    // An ephemeral volume ends with its pod.
    if (controllerOf(claim)?.kind === "Pod") return [];
    const path = `${ref.namespace}/${ref.name}`;
    const id = `volume/${path}`;
    const volume = index.usable<PersistentVolume>({ kind: "PersistentVolume", name: claim.spec?.volumeName ?? "" });
    const standbyId = volume && standbyIdOf(volume);
    const home = homeOf(claim, volume, mounts.get(id));
    const from = home ?? mounts.get(id);
    if (from === undefined || !lost.has(from)) return [];
    const plainType = home === undefined ? "shared" : "local";
    return {
      id,
      subject: `volume ${path}`,
      type: standbyId === undefined ? plainType : "standby",
      from,
      path,
      volume,
      standbyId,
    };
  });
}

function isOfProject(index: World["index"], path: string): boolean {
  const [namespace = "", name = ""] = path.split("/");
  return (
    index.usable({ kind: "PersistentVolumeClaim", namespace, name })?.metadata.labels?.[projectLabel] !== undefined
  );
}

function consentRemedy({ index }: World, wait: string, path: string): string {
  if (wait.includes("independent-volumes"))
    return 'if its volumes may come back from different moments, give the pod revoada.dev/independent-volumes: "true"';
  if (wait.includes("singleton")) return "remove the annotation revoada.dev/singleton from its pod";
  if (wait.includes("damaged")) return `revoada volume verify ${path}`;
  const allow = (amount: string): string =>
    !isOfProject(index, path)
      ? `give it a class with ${amount} maxLoss: revoada volume convert ${path} --class CLASS`
      : `give the project ${amount} maxLoss: revoada compose up --max-loss DURATION`;
  if (wait.includes(noMaxLoss)) return allow("a");
  return `let the copy catch up (see revoada volume ls), or ${allow("a larger")}`;
}

/** Undefined for a volume that only waits because no pod asks for it, or none could follow it. */
function standbyFate({ world, standby, promotedMs }: DryRun, affected: AffectedVolume): Fate | undefined {
  const { standbyId = "", volume, path } = affected;
  const record = standby?.record(standbyId);
  const awayMs = promotedMs.get(standbyId);
  if (awayMs !== undefined) return { to: record?.primary, awayMs, lostWritesMs: record?.untoldLossMs ?? 0 };
  if (record?.settings.copies === 0) return localFate(world, affected);
  const reports = world.baseline.snapshot.standbyReports.get(standbyId);
  const hasCopy = record?.standbys.some(
    ({ node, snapshot }) => snapshot !== undefined && world.isAlive(node) && reports?.has(node),
  );
  if (hasCopy !== true)
    return {
      reason: "no-copy",
      cause: "no other machine that answers has a whole copy",
      remedy: "see revoada volume ls: wait for the copy, repair its machine, or raise the copies of its class",
    };
  const wait = volume && world.index.usable(refOf(volume))?.metadata.annotations?.[volumeWaitAnnotation];
  if (wait === undefined || wait.endsWith(ifGone(affected.from))) return undefined;
  const cause = splitRemedy(wait).cause.replace(/^waiting for [^;]*; /, "a failover would wait for your consent: ");
  const remedy = consentRemedy(world, wait, path);
  return { reason: "needs-consent", cause, remedy, ...(wait.includes(noMaxLoss) && { isIntended: true }) };
}

function sharedFate(run: DryRun, { id, subject, volume }: AffectedVolume, users: readonly Move[]): Fate | undefined {
  const [unfenced] = users.flatMap(({ pod }) => whyVolumeStays(run.controllers.view, pod) ?? []);
  if (unfenced !== undefined)
    return {
      reason: "shared-volume",
      cause: splitRemedy(unfenced).cause.replace(/^it /, "the lost node "),
      remedy: `if a detach revokes a node's access, annotate its StorageClass with ${fencingAnnotation}=detach; otherwise use a standby volume`,
    };
  const [replacement] = users.flatMap((move) => move.replacement ?? []);
  if (replacement !== undefined && !isOutsideAddress(run.world, volume?.spec?.nfs?.server ?? ""))
    run.world.unknowns.doubt(`whether the storage behind ${subject} depends on the lost machine`, [id]);
  return replacement && { to: replacement.node, awayMs: replacement.startedMs, lostWritesMs: 0 };
}

/** Prefers a class with `maxLoss`, since no other fails over by itself. */
function conversionRemedy({ index }: World, path: string): string {
  if (isOfProject(index, path)) return "revoada compose up --storage-class none --max-loss 1m";
  const classes = [...index.ofKind<StorageClass>("StorageClass", "storage.k8s.io")].filter(
    ({ object }) => object.provisioner === standbyProvisioner && !isAdjustable(object.parameters),
  );
  const best = classes.find(({ object }) => object.parameters?.["maxLoss"] !== undefined) ?? classes[0];
  const command = `revoada volume convert ${path} --class ${best?.ref.name ?? "standby"}`;
  return best === undefined ? `create the StorageClass of docs/standby-volumes.md, then run: ${command}` : command;
}

function localFate(world: World, { from, path }: AffectedVolume): Obstacle {
  return {
    reason: "local-volume",
    cause: `its only copy is on node ${from}`,
    remedy: conversionRemedy(world, path),
  };
}

/** Leaves out a volume that could move, and stays only because its pod does. That pod's outage tells why. */
export function forecastVolumes(
  run: DryRun,
  volumes: readonly AffectedVolume[],
  moves: readonly Move[],
  outages: Outages,
): readonly VolumeForecast[] {
  const fateOf = (volume: AffectedVolume): Fate | undefined => {
    if (volume.type === "local") return localFate(run.world, volume);
    const users = moves.filter(({ pod }) => volumeIdsOf(pod).includes(volume.id));
    return (
      outages.inherited("quorum") ??
      (volume.type === "standby" ? standbyFate(run, volume) : sharedFate(run, volume, users))
    );
  };
  return volumes.flatMap((volume): readonly VolumeForecast[] => {
    const { id, subject, type, from } = volume;
    const fate = fateOf(volume);
    if (fate === undefined) return [];
    if (!("reason" in fate)) return [{ id, subject, type, from, outcome: "moves", ...fate }];
    outages.add("volume", volume, fate);
    return [{ id, subject, type, from, outcome: "down" }];
  });
}
