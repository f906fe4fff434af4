import { existsSync } from "node:fs";
import { cp, lstat, readdir, readFile, realpath, rename, rmdir } from "node:fs/promises";
import { basename, join } from "node:path";
import { isKeyFile } from "@revoada/access/internal";
import { isFabricError } from "@revoada/fabric";
import { auditOffline, DataDirectory } from "@revoada/host/internal";
import { DataUnavailableError, foundedMark, resetMark } from "@revoada/host/internal/client";
import { csi, devicePlugins, nfs } from "@revoada/pod-host";
import {
  containerDirectory,
  keepVolumes,
  processDirectory,
  removeContainers,
  removePodNetwork,
  stopProcesses,
} from "@revoada/pod-host/internal";
import { unmountPools } from "@revoada/standby/internal";
import { ignore, unlessCode, unlessMissing } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { isOwnMount, parseMountTable, removeTree } from "@revoada/utils/runtime";
import { removeDevices, removePluginMounts } from "@revoada/workload/internal/agent";
import { ResetRefusedError } from "../errors.ts";

export interface ResetOptions {
  readonly dryRun: boolean;
  readonly deleteVolumes: boolean;
  /** Keep the images, files and encryption keys, for a snapshot that needs them. */
  readonly keepContent?: boolean;
  /** Go on if programs cannot be stopped. */
  readonly force: boolean;
  readonly graceMs: number;
}

/** A file or directory, relative to the data directory. */
export interface ResetEntry {
  readonly path: string;
  readonly holds: string;
}

/** What a reset did, or would do. */
export interface ResetReport {
  readonly done: boolean;
  /** The name that the node joins under next, unless it is given another. */
  readonly name?: string;
  /** The pods whose programs are stopped if they still run. */
  readonly pods: number;
  readonly removed: readonly ResetEntry[];
  readonly kept: readonly ResetEntry[];
  /** Why programs may still run after a forced reset. */
  readonly problems: readonly string[];
}

const claims = "pods/volumes/claims";
const standbyPools = "standby/pools";
const keyFile = "encryption.key";
/** A directory without any of these never was a node's. */
const evidence = ["node.rvd", "identity.key", "expect.rvd", resetMark];

const lasting: readonly ResetEntry[] = [
  { path: "manifests", holds: "static pods and units" },
  { path: "forks", holds: "logs that were set aside" },
];

const content: ResetEntry = { path: "content", holds: "this node's copies of images and files" };
const snapshots: ResetEntry = { path: "snapshots", holds: "recent snapshots of all resources" };

/** In the order of removal. The node file goes last, so that a directory whose reset was interrupted neither starts nor joins. */
const nodeState: readonly ResetEntry[] = [
  { path: "wal", holds: "the log" },
  { path: "store", holds: "this node's copy of all resources" },
  { path: "ballast", holds: "room for a full disk" },
  { path: "backup-work", holds: "the cache of restic" },
  { path: "https", holds: "temporary files of lego" },
  { path: "apps", holds: "the time of the last check of apps" },
  { path: "notify", holds: "the last outage that was reported" },
  { path: "reboot", holds: "the last order to reboot" },
  { path: "faces", holds: "files of served APIs" },
  { path: "pods/volumes/pods", holds: "files that end with their pod, such as emptyDir volumes" },
  { path: "pods/processes", holds: "logs and records of processes" },
  { path: "pods/containers", holds: "logs and records of containers" },
  { path: "pods/network", holds: "records of the pod network" },
  { path: "peers", holds: "addresses of other nodes" },
  { path: "former-address.json", holds: "the node's former address" },
  { path: "stamp", holds: "what tells this directory from a copy" },
  { path: foundedMark, holds: "the mark of a new cluster" },
  { path: "join-token", holds: "the first join token" },
  { path: "expect.rvd", holds: "the agreed genesis" },
  { path: "former-ids", holds: "ids before key rotations" },
  { path: "identity.next.key", holds: "the node's next key" },
  { path: "identity.key", holds: "the node's key" },
  { path: "node.rvd", holds: "its membership" },
];

/**
 * Makes the directory of a stopped node ready to join or found a cluster. Safe to repeat. Rejects with `NODE_RESET_REFUSED`, before it deletes
 * anything, if the daemon runs or programs cannot be stopped.
 */
export async function resetNode(directory: string, options: ResetOptions): Promise<ResetReport> {
  if (!evidence.some((name) => existsSync(join(directory, name))))
    throw new ResetRefusedError(directory, "it is not the data directory of a node");
  await using data = await DataDirectory.open(directory).catch((error: unknown) => {
    throw isFabricError(error, "DISK_LOCKED")
      ? new ResetRefusedError(directory, "its daemon runs; stop it first (as a service: systemctl stop revoada)")
      : error;
  });
  const suffix = `.before-reset-${Date.now()}`;
  const plan = await planReset(data, options, suffix);
  if (options.dryRun) return { ...plan, done: false, problems: [] };
  const problems = await stopPrograms(directory, options);
  await removePluginMounts(join(directory, "pods/volumes"), [csi(), nfs()]).catch((error: Error) => {
    throw new ResetRefusedError(directory, `its volumes cannot be unmounted (${error.message})`);
  });
  await unmountPools(directory);
  await removeDevices(join(directory, "pods/volumes"), devicePlugins());
  await refuseMounts(directory, plan.removed);
  await auditOffline(data.paths, "reset", options.deleteVolumes ? "with volumes" : undefined);
  try {
    await writeDurably(join(directory, resetMark), [], { mode: 0o600 });
    if (!options.deleteVolumes) await keepVolumes(join(directory, claims));
    // The next cluster would overwrite the keys.
    const keys = join(directory, keyFile);
    if (options.keepContent === true && existsSync(keys)) await rename(keys, keys + suffix);
    if (existsSync(data.paths.audit)) await setAuditAside(data.paths.audit, data.paths.audit + suffix);
    for (const { path } of plan.removed) await removeEntry(join(directory, path));
  } catch (error) {
    throw new DataUnavailableError(directory, "reset", error);
  }
  return { ...plan, done: true, problems };
}

/** The next node's key cannot continue the audit log. If the log has a disk of its own, the link or the mount point stays. */
async function setAuditAside(path: string, aside: string): Promise<void> {
  try {
    if (!(await lstat(path)).isSymbolicLink()) return await rename(path, aside);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EBUSY") throw error;
  }
  const names = (await readdir(path)).filter((name) => /^(\d{16}\.jsonl|head\.json|running|commands)$/.test(name));
  for (const name of names) await cp(join(path, name), join(aside, name), { recursive: true });
  for (const name of names) await removeTree(join(path, name));
}

async function planReset(
  data: DataDirectory,
  { deleteVolumes, keepContent = false }: ResetOptions,
  suffix: string,
): Promise<Omit<ResetReport, "done" | "problems">> {
  const { directory } = data.paths;
  const exists = ({ path }: ResetEntry): boolean => existsSync(join(directory, path));
  const name = await data.readName().catch(ignore("the name is shown as unreadable"));
  const nameFile = { path: "name", holds: `the node's name, ${name ?? "unreadable"}` };
  const volumes = (await namesIn(join(directory, claims))).map((one) => {
    const [namespace, claim] = one.split("_");
    return {
      path: `${claims}/${one}`,
      holds: claim === undefined ? "a volume" : `the volume of claim ${namespace}/${claim}`,
    };
  });
  const pools = (await namesIn(join(directory, standbyPools))).filter((one) => one.endsWith(".img"));
  volumes.push(
    ...pools.map((one) => ({ path: `${standbyPools}/${one}`, holds: "a standby volume, or a copy of one" })),
  );
  const keepsName = !deleteVolumes && name !== undefined;
  const keys = await planKeys(directory, keepContent, suffix);
  const kept = [
    ...(deleteVolumes ? [] : volumes),
    ...[...(deleteVolumes ? [] : [snapshots]), ...(keepContent ? [content] : [])].filter(exists),
    ...[...(keepsName ? [nameFile] : []), ...lasting].filter(exists),
    ...keys.kept,
    ...[{ path: "audit", holds: "the audit log" }].filter(exists).map((one) => ({ ...one, path: one.path + suffix })),
  ];
  const removed = [
    ...(deleteVolumes ? [...volumes, snapshots] : []),
    ...(keepContent ? [] : [content]),
    ...(keepsName ? [] : [nameFile]),
    ...keys.removed,
    ...nodeState,
  ].filter(exists);
  const pods = await Promise.all(
    [processDirectory(directory), containerDirectory(directory)].map((runtime) => namesIn(join(runtime, "pods"))),
  );
  return { ...(keepsName ? { name } : {}), pods: pods.flat().length, removed, kept };
}

/** A stopped node cannot know whether another machine still has the keys, so the plan says what their loss would mean. */
async function planKeys(
  directory: string,
  isKept: boolean,
  suffix: string,
): Promise<Pick<ResetReport, "kept" | "removed">> {
  const names = (await namesIn(directory)).filter((one) => isKeyFile(one, keyFile));
  const unfinished = names.filter((one) => one.endsWith(".tmp")).map((path) => ({ path, holds: "a copy of the keys" }));
  const files = names.filter((one) => !one.endsWith(".tmp"));
  const holds = "the keys to the Secrets in snapshots";
  if (isKept)
    return { kept: files.map((one) => ({ path: one === keyFile ? one + suffix : one, holds })), removed: unfinished };
  const loss = `${holds}, which are lost unless another master or a backup has the keys; --keep-content keeps them`;
  return { kept: [], removed: [...files.map((path) => ({ path, holds: loss })), ...unfinished] };
}

async function namesIn(directory: string): Promise<readonly string[]> {
  return existsSync(directory) ? (await readdir(directory)).toSorted() : [];
}

async function stopPrograms(directory: string, { graceMs, force }: ResetOptions): Promise<readonly string[]> {
  const results = await Promise.allSettled([
    stopProcesses(directory, graceMs),
    removeContainers(directory, graceMs).then(() => removePodNetwork(directory)),
  ]);
  const problems = results.flatMap((one) => (one.status === "rejected" ? [(one.reason as Error).message] : []));
  if (problems.length === 0 || force) return problems;
  throw new ResetRefusedError(
    directory,
    `its programs cannot be stopped (${problems.join("; ")}); start their runtime, or add --force if none runs`,
  );
}

/** A mount below a directory that is removed may be a volume, which the removal would empty. */
async function refuseMounts(directory: string, removed: readonly ResetEntry[]): Promise<void> {
  const table = (await readFile("/proc/self/mountinfo", "utf8").catch(unlessMissing)) ?? "";
  const root = await realpath(directory);
  for (const { path: point } of parseMountTable(table).filter((mount) => !isOwnMount(mount))) {
    if (removed.some(({ path }) => point.startsWith(`${join(root, path)}/`)))
      throw new ResetRefusedError(directory, `a file system is mounted at ${point}; unmount it first`);
  }
}

/** The log or the store may have a disk of its own, so directories of those names are emptied through a link or a mount point, which stays. */
async function removeEntry(path: string): Promise<void> {
  if (!["wal", "store"].includes(basename(path))) return removeTree(path);
  for (const name of await readdir(path)) if (name !== "lost+found") await removeTree(join(path, name));
  await rmdir(path).catch(unlessCode("EBUSY", "ENOTEMPTY", "ENOTDIR"));
}
