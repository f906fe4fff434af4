/** Measures the disk of this node. */
import { readdir } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import type { ServiceHost } from "@revoada/fabric";
import { type ClaimDirectory, programsKey, standbyKey } from "@revoada/pod-host/internal/keys";
import { claimDirectories } from "@revoada/pod-host/internal/volumes";
import { diskSpaceAt } from "@revoada/utils/node";
import type { DirectorySizes } from "./directory-sizes.ts";
import { linksAmong } from "./links.ts";
import type { NodeUsage, PathUsage, UsageOrder } from "./node-usage.ts";

/** In a claim: where `compose down --volumes` keeps what it has deleted. */
const deletedFolder = ".revoada-deleted";
/** The folders of the data directory that are measured by their parts. */
const ownFolders = ["content", "pods", "standby"];

const newMs = 15_000;

type Host = Pick<ServiceHost, "directory" | "service">;
type Files = Omit<NodeUsage, "diskBytes" | "freeBytes" | "pools">;

const noFiles: Files = {
  paths: [],
  deleted: [],
  pods: [],
  runtimeBytes: 0,
  contentBytes: 0,
  otherBytes: 0,
  unmeasured: [],
};

/** With the slash, `du` follows a link to another disk. Without it, it also takes a file. It counts a directory once. */
const spellings = (path: string): readonly string[] => [path, `${path}/`];

/** A directory is made just before its volume, and may be newer than what the asker has read. */
function provisionOf(directory: ClaimDirectory | undefined): PathUsage["provisioned"] {
  if (directory === undefined) return undefined;
  const { claim, isStaged, createdMs } = directory;
  return { claim, isNew: isStaged || Math.abs(Date.now() - createdMs) < newMs };
}

async function measureFiles(
  host: Host,
  meter: DirectorySizes,
  asked: readonly string[],
  livePaths: readonly string[],
): Promise<Files> {
  const directory = resolve(host.directory);
  const { images = [], logs = [], scratch = [] } = (await host.service(programsKey)?.diskPlaces?.()) ?? {};
  const own = new Map((await claimDirectories(host)).map((one) => [one.path, one]));
  const paths = [...new Set([...own.keys(), ...asked])];
  const roots = [...paths, ...livePaths];
  const content = join(directory, "content");
  // A runtime names the folder of its unpacked layers. The packed ones are beside that.
  const runtimes = images.map((one) => dirname(one));
  const others = (await readdir(directory)).flatMap((name) => (ownFolders.includes(name) ? [] : join(directory, name)));
  const groups = [
    others,
    logs.map(({ path }) => path),
    scratch.map(({ path }) => path),
    ...[...paths, content, ...runtimes].map(spellings),
    roots.map((root) => join(root, deletedFolder)),
  ];
  const [sizes, links] = await Promise.all([meter.measure(groups), linksAmong(paths)]);
  const sum = (some: readonly string[]): number => some.reduce((total, path) => total + (sizes.get(path) ?? 0), 0);
  const ofPod = (places: typeof logs, uid: string): number =>
    sum(places.flatMap(({ pod, path }) => (pod === uid ? path : [])));
  return {
    paths: paths.map((path) => ({
      path,
      bytes: sum(spellings(path)),
      linkedFrom: links.get(path),
      provisioned: provisionOf(own.get(path)),
    })),
    deleted: roots.map((path) => ({ path, bytes: sum([join(path, deletedFolder)]) })),
    pods: [...new Set([...logs, ...scratch].map(({ pod }) => pod))].map((uid) => ({
      uid,
      logBytes: ofPod(logs, uid),
      scratchBytes: ofPod(scratch, uid),
    })),
    runtimeBytes: sum(runtimes.flatMap(spellings)),
    contentBytes: sum(spellings(content)),
    otherBytes: sum(others),
    unmeasured: [...new Set(groups.flat().flatMap((path) => (sizes.has(path) ? [] : resolve(path))))],
  };
}

/** Answers within about five seconds, however large the volumes are. */
export async function measureNode(host: Host, meter: DirectorySizes, order: UsageOrder): Promise<NodeUsage> {
  const pools = (await host.service(standbyKey)?.poolUsage()) ?? [];
  const livePaths = pools.flatMap(({ state, livePath }) => (state === "used" ? (livePath ?? []) : []));
  const files = order.isPoolsOnly ? noFiles : await measureFiles(host, meter, order.paths, livePaths);
  const { totalBytes, freeBytes } = await diskSpaceAt(host.directory);
  const ofPools = pools.flatMap(({ id, isMeasured }) => (isMeasured ? [] : `the pool ${id}`));
  return { ...files, pools, diskBytes: totalBytes, freeBytes, unmeasured: [...ofPools, ...files.unmeasured] };
}
