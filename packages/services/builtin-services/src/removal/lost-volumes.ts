import { backupStateKey, readPathBackups } from "@revoada/backup/internal/service";
import { type NodeId, type PrivateCatalog, replicasOf } from "@revoada/fabric";
import { NodeRestrictedError } from "@revoada/fabric/internal";
import type { CoreContext } from "@revoada/host/internal/service";
import { claimText, isTrusted } from "@revoada/pod-host/internal/volumes";
import {
  nodeOfClaim,
  nodeOfVolume,
  nodesOfStandby,
  type PersistentVolume,
  type PersistentVolumeClaim,
  placeOfVolume,
  primaryOf,
  toAcceptLoss,
  volumeWaitAnnotation,
} from "@revoada/workload/internal/objects";
import { reading } from "../overview/overview.ts";
import { ownVolumesProtocol } from "./protocol.ts";
import type { LastBackup, LastBackups, LostVolume } from "./reports.ts";
import { listAll, type Stored, storedIn, storedOn } from "./stored.ts";

const askTimeoutMs = 2_000;

type Backups = (volume: PersistentVolume) => LastBackup;
type Copy = Exclude<LastBackup, string>;

const lacking = (copy: Copy | undefined, without: readonly string[] | undefined): Copy | undefined =>
  copy && without ? { ...copy, without } : copy;

async function readBackups(stored: Stored): Promise<Backups> {
  if ((await stored.catalog.get(backupStateKey)) === undefined) return () => "none";
  const { readBackupState, readClaimBackups } = await import("@revoada/backup/internal");
  const { copies, success } = await readBackupState(stored.catalog);
  const parts = new Map((await readClaimBackups(stored)).map((one) => [claimText(one), one.without]));
  // Earlier releases did not record which volumes a backup holds.
  const otherwise = copies === undefined && success !== undefined ? "unknown" : "none";
  return (volume) => lacking(copies?.[volume.metadata.uid ?? ""], parts.get(claimText(claimOf(volume)))) ?? otherwise;
}

/** The paths of all machines that apps write to. */
async function readPaths(stored: Stored): Promise<readonly LostVolume[]> {
  const paths = (await readPathBackups(stored)).filter(({ path }) => path !== undefined);
  if (paths.length === 0) return [];
  const { copies } = await (await import("@revoada/backup")).readBackupState(stored.catalog);
  return paths.map(({ name, without }) => ({
    volume: name,
    isPath: true,
    backup: lacking(copies?.[name], without) ?? "none",
  }));
}

function claimOf({ spec }: PersistentVolume): { readonly namespace: string; readonly name: string } {
  const { namespace = "default", name = "" } = spec?.claimRef ?? {};
  return { namespace, name };
}

function withBackup(volume: PersistentVolume, backupOf: Backups): LostVolume {
  const claim = volume.status?.phase === "Released" ? undefined : claimOf(volume);
  return { volume: volume.metadata.name, claim, backup: backupOf(volume) };
}

/** Reads the last whole backup, and the newest that has each volume. */
export async function lastBackupsIn(catalog: PrivateCatalog): Promise<LastBackups> {
  const stored = storedIn(catalog);
  const backupOf = await readBackups(stored);
  const { success } = await (await import("@revoada/backup")).readBackupState(catalog);
  const all = await listAll<PersistentVolume>(stored, { group: "", kind: "PersistentVolume" });
  return {
    whole: success === undefined ? "none" : { id: success.id, startedMs: success.startedMs },
    volumes: all.filter((one) => one.spec?.claimRef !== undefined).map((one) => withBackup(one, backupOf)),
    paths: await readPaths(stored),
  };
}

/** True for a standby volume that another node can take over, if need be with an operator's consent. */
function hasCopy(volume: PersistentVolume): boolean {
  const wait = volume.metadata.annotations?.[volumeWaitAnnotation] ?? "";
  return nodesOfStandby(volume).length > 1 || wait.endsWith(toAcceptLoss(claimOf(volume)));
}

/** The claims whose standby volumes have this primary, and a copy. Undefined if there are none. */
export async function copiedClaims(stored: Stored, node: string): Promise<readonly string[] | undefined> {
  const all = await listAll<PersistentVolume>(stored, { group: "", kind: "PersistentVolume" });
  const claims = all.filter((one) => primaryOf(one) === node && hasCopy(one)).map(claimOf);
  return claims.length === 0 ? undefined : claims.map(claimText);
}

async function volumesOn(
  stored: Stored,
  node: string,
  claims: readonly PersistentVolumeClaim[],
  backupOf: Backups,
): Promise<readonly LostVolume[]> {
  const homes = new Map(claims.map((claim) => [claim.metadata.uid, nodeOfClaim(claim)]));
  // A volume that allows several nodes has its data where its claim's first pod ran.
  const homeOf = (one: PersistentVolume): string | undefined => nodeOfVolume(one) ?? homes.get(one.spec?.claimRef?.uid);
  const all = await listAll<PersistentVolume>(stored, { group: "", kind: "PersistentVolume" });
  const lost = all
    .filter((one) => one.spec?.claimRef !== undefined && placeOfVolume(one) !== undefined && homeOf(one) === node)
    .filter((one) => !hasCopy(one))
    .map((one) => withBackup(one, backupOf));
  const order = ({ claim, volume }: LostVolume): string => (claim ? `${claim.namespace}/${claim.name}` : volume);
  return lost.toSorted((one, other) => (order(one) < order(other) ? -1 : 1));
}

/** The local volumes that have data on a node, and its paths that apps write to. */
export async function lostVolumes(stored: Stored, node: string): Promise<readonly LostVolume[]> {
  const claims = await listAll<PersistentVolumeClaim>(stored, { group: "", kind: "PersistentVolumeClaim" });
  const paths = (await readPaths(stored)).filter(({ volume }) => volume.startsWith(`${node}:`));
  return [...(await volumesOn(stored, node, claims, await readBackups(stored))), ...paths];
}

/** Needs no quorum. */
export function ownLastBackups(context: CoreContext): Promise<LastBackups> {
  if (!isTrusted(context, context.node.id)) throw new NodeRestrictedError("read backups");
  return lastBackupsIn(reading(context.cluster.catalog(), { consistency: "stale" }));
}

export async function ownVolumes(context: CoreContext): Promise<readonly LostVolume[]> {
  const { node, nodes, transport, logger } = context;
  const stored = storedOn(context, { consistency: "stale" });
  if (isTrusted(context, node.id)) return lostVolumes(stored, node.name);
  const voters = replicasOf(nodes.formation(), "voter");
  const alive = voters.filter((id) => nodes.list().some((one) => one.id === id && one.isAlive));
  // A node that has just started has not heard from any voter yet.
  for (const id of alive.length > 0 ? alive : voters.slice(0, 1)) {
    try {
      const answer = await transport.request(id, ownVolumesProtocol, new Uint8Array(), { timeoutMs: askTimeoutMs });
      return JSON.parse(Buffer.from(answer).toString()) as readonly LostVolume[];
    } catch (error) {
      logger.debug("a voter did not tell the backups of this node's volumes", { error });
    }
  }
  return volumesOn(stored, node.name, [], () => "unknown");
}

export async function answerOwnVolumes(context: CoreContext, peer: NodeId): Promise<Uint8Array> {
  const name = context.nodes.list().find(({ id }) => id === peer)?.name;
  const volumes = name === undefined ? [] : await lostVolumes(storedOn(context, { consistency: "stale" }), name);
  return Buffer.from(JSON.stringify(volumes));
}
