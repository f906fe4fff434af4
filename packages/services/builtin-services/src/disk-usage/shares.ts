/** Assigns each byte that a node has measured to an app and a purpose. */
import { basename } from "node:path";
import type { PoolUsage } from "@revoada/pod-host/internal/keys";
import { shellWord } from "@revoada/utils";
import { isWithin } from "@revoada/utils/runtime";
import {
  nodeOfVolume,
  pathOfVolume,
  type PersistentVolume,
  placeOfVolume,
  resumeAfterAnnotation,
  seedOf,
  standbyPlace,
  timeOf,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { Facts } from "./facts.ts";
import type { NodeUsage, PathUsage } from "./node-usage.ts";
import { nameOf, noApp, type Owners } from "./owners.ts";
import type { Amounts, Removable } from "./reports.ts";

/** A smaller history is worth more than its room. */
const largeHistoryBytes = 256 * 2 ** 20;
const deletionLabel = "compose.revoada.dev/deletion";

/** What one thing takes on one node. */
export interface Share extends Partial<Omit<Amounts, "totalBytes">> {
  readonly app: string;
  /** Describes its `setAsideBytes`, or else its `historyBytes`. */
  readonly removable?: Omit<Removable, "app" | "nodes" | "bytes"> | undefined;
}

/** One node, with what is known of the cluster. */
export interface Scene {
  readonly node: string;
  readonly usage: NodeUsage;
  readonly facts: Facts;
  readonly owners: Owners;
}

function claimOf({ spec }: PersistentVolume): string | undefined {
  const { namespace = "default", name } = spec?.claimRef ?? {};
  return name === undefined ? undefined : `${namespace}/${name}`;
}

/** The directories and files that a node is asked to measure. */
export function pathsOn(node: string, { volumes, paths, replaced }: Facts): readonly string[] {
  return [
    ...volumes.flatMap((volume) => (nodeOfVolume(volume) === node ? (pathOfVolume(volume) ?? []) : [])),
    ...paths.flatMap((one) => (one.node === node ? one.path : [])),
    ...replaced.flatMap((one) => (one.node === node ? one.place : [])),
  ].filter((path) => path.startsWith("/"));
}

function expiryOf(entry: Facts["replaced"][number] | undefined): Pick<Removable, "goesInMs" | "awaitsBackup"> {
  if (entry === undefined || entry.hold === "owner") return {};
  return { goesInMs: entry.leftMs, awaitsBackup: entry.hold === "backup" };
}

/** Divides the files of a claim into data, and the volumes that `compose down --volumes` keeps. */
function claimShares(
  { usage, facts, owners }: Scene,
  claim: string | undefined,
  root: string | undefined,
  bytes: number,
): readonly Share[] {
  const app = owners.ofClaim(claim);
  const [namespace = "", name] = claim?.split("/") ?? [];
  const endsMs = facts.jobs
    .filter(({ metadata }) => metadata.namespace === namespace && metadata.labels?.[deletionLabel] !== undefined)
    .filter(({ spec }) => spec.template.spec?.volumes?.some((one) => one.persistentVolumeClaim?.claimName === name))
    .map(
      ({ metadata }) =>
        (timeOf(metadata.creationTimestamp) ?? 0) + 1000 * (Number(metadata.annotations?.[resumeAfterAnnotation]) || 0),
    );
  const setAsideBytes = Math.min(bytes, usage.deleted.find(({ path }) => path === root)?.bytes ?? 0);
  // An empty directory takes one block.
  if (endsMs.length === 0 && setAsideBytes <= 4_096) return [{ app, dataBytes: bytes }];
  const goesInMs = endsMs.length === 0 ? undefined : Math.max(0, Math.max(...endsMs) - facts.nowMs);
  // It deletes those in all claims of the project.
  const command = `revoada compose -p ${shellWord(namespace)} discard`;
  return [
    {
      app,
      dataBytes: bytes - setAsideBytes,
      setAsideBytes,
      removable: { kind: "deletion", source: namespace, goesInMs, command },
    },
  ];
}

function poolShares(scene: Scene, pool: PoolUsage): readonly Share[] {
  const { id, claim: source, state, dataBytes, historyBytes, copyBytes, setAsideBytes, spareBytes, hasSetAside } = pool;
  const app = scene.owners.ofClaim(source);
  if (state === "used") {
    const command = `revoada volume discard ${shellWord(source ?? "")}`;
    const removable =
      hasSetAside && source !== undefined ? ({ kind: "failover", source, command } as const) : undefined;
    const ofFiles = dataBytes > 0 ? claimShares(scene, source, pool.livePath, dataBytes) : [];
    const isLarge = historyBytes >= largeHistoryBytes && source !== undefined;
    const points = isLarge ? ({ kind: "history", source, command: `${command} --history` } as const) : undefined;
    return [
      ...ofFiles,
      { app, historyBytes, removable: points },
      { app, copyBytes, setAsideBytes, spareBytes, removable },
    ];
  }
  const common = { source, pool: id, command: `revoada volume discard --pool ${id}` };
  if (state === "unused") return [{ app, setAsideBytes, removable: { kind: "unused", ...common } }];
  if (hasSetAside) return [{ app, setAsideBytes, removable: { kind: "failover", ...common } }];
  const entry = scene.facts.replaced.find(({ place }) => place === standbyPlace(id));
  // Backups list it at their next look.
  const expiry = entry === undefined ? { goesInMs: scene.facts.keepMs, awaitsBackup: true } : expiryOf(entry);
  return [{ app, setAsideBytes, removable: { kind: "restore", ...common, ...expiry } }];
}

/** Tells whether a directory that no volume names may get one, or still stands in for a copy. */
function isUnderWay({ usage, facts }: Scene, { path, provisioned }: PathUsage): boolean {
  const { claim, isNew = false } = provisioned ?? {};
  const isUnbound = facts.claims.some(
    (one) =>
      nameOf(one) === claim && !one.spec?.volumeName && !facts.volumes.some((volume) => claimOf(volume) === claim),
  );
  return isNew || isUnbound || facts.held.has(claim ?? "") || usage.pools.some(({ seed }) => seed === path);
}

function pathShares(scene: Scene, measured: PathUsage): readonly Share[] {
  const { node, facts, owners } = scene;
  const { path, linkedFrom, provisioned } = measured;
  const volume = facts.volumes.find((one) => {
    // A volume that is being converted has its files only in its seed.
    const place = seedOf(one) ?? placeOfVolume(one) ?? "";
    // An operator's volume may name a part of a provisioned directory, and the data directory may have had another path.
    return provisioned === undefined
      ? place === path && nodeOfVolume(one) === node
      : place.split("/").includes(basename(path));
  });
  if (volume !== undefined) return claimShares(scene, claimOf(volume), path, measured.bytes);
  const ownerOfPath = (used: string): string =>
    owners.ofPath(node, used, facts.paths.find((one) => one.node === node && one.path === used)?.namespaces ?? []);
  const user = facts.paths.find((one) => one.node === node && isWithin(one.path, path));
  if (user !== undefined) return [{ app: ownerOfPath(user.path), dataBytes: measured.bytes }];
  // Its owner may have gone back to it. The files behind a link count where that is.
  const command = linkedFrom === undefined ? `rm -rf ${shellWord(path)}` : undefined;
  const linked = scene.usage.paths.filter((one) => linkedFrom?.includes(one.path));
  const bytes = linked.reduce((rest, one) => Math.max(0, rest - one.bytes), measured.bytes);
  if (linked.length > 0) return [{ app: noApp, dataBytes: bytes }];
  const entry = facts.replaced.find((one) => one.node === node && one.place === path);
  if (entry !== undefined) {
    const { name: source } = entry;
    const app = source.startsWith(`${node}:/`) ? ownerOfPath(source.slice(node.length + 1)) : owners.ofClaim(source);
    // Its owner has deleted it.
    if (bytes === 0 && provisioned === undefined && !scene.usage.unmeasured.includes(path)) return [];
    return [{ app, setAsideBytes: bytes, removable: { kind: "restore", source, command, ...expiryOf(entry) } }];
  }
  if (provisioned === undefined) return [{ app: noApp, dataBytes: bytes }];
  const source = provisioned.claim;
  const app = owners.ofClaim(source);
  if (isUnderWay(scene, measured)) return [{ app, copyBytes: bytes }];
  return [{ app, setAsideBytes: bytes, removable: { kind: "unused", source, command } }];
}

/** Takes from each path what was also measured as another path in it. */
function withoutNested(paths: readonly PathUsage[]): readonly PathUsage[] {
  const isBelow = (inner: PathUsage, outer: PathUsage): boolean => inner !== outer && isWithin(inner.path, outer.path);
  return paths.map((outer) => {
    const inside = paths.filter((one) => isBelow(one, outer));
    const children = inside.filter((one) => !inside.some((other) => isBelow(one, other)));
    return {
      ...outer,
      bytes: Math.max(
        0,
        children.reduce((rest, { bytes }) => rest - bytes, outer.bytes),
      ),
    };
  });
}

function runsImage({ status }: Pod, names: readonly string[]): boolean {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].some(({ image, imageID }) => {
    const digest = /@sha256:[\da-f]+$/.exec(imageID ?? "")?.[0];
    const endings = [`/${image}`, `/${image}:latest`, ...(digest === undefined ? [] : [digest])];
    return names.some((name) => endings.some((ending) => `/${name}`.endsWith(ending)));
  });
}

/** Images share layers, and a runtime tells only their packed sizes. So its directory is divided by those, and each image equally among its apps. */
function imageShares({ node, usage, facts, owners }: Scene): readonly Share[] {
  const images = facts.nodes.find(({ metadata }) => metadata.name === node)?.status?.images ?? [];
  const pods = facts.pods.filter(({ spec }) => spec.nodeName === node);
  const packedBytes = images.reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0) || 1;
  const shares = images.flatMap(({ names = [], sizeBytes = 0 }) => {
    const apps = new Set(pods.filter((pod) => runsImage(pod, names)).map(({ metadata }) => owners.ofPod(metadata.uid)));
    return [...apps].map((app) => ({
      app,
      imageBytes: Math.floor((usage.runtimeBytes * (sizeBytes / packedBytes)) / apps.size),
    }));
  });
  const restBytes = shares.reduce((rest, { imageBytes }) => rest - imageBytes, usage.runtimeBytes);
  return [...shares, { app: noApp, imageBytes: restBytes + usage.contentBytes }];
}

export function sharesOn(scene: Scene): readonly Share[] {
  const { usage, owners } = scene;
  return [
    ...usage.pools.flatMap((pool) => poolShares(scene, pool)),
    ...withoutNested(usage.paths).flatMap((path) => pathShares(scene, path)),
    ...usage.pods.map(({ uid, logBytes, scratchBytes }) => ({
      app: owners.ofPod(uid),
      logBytes,
      dataBytes: scratchBytes,
    })),
    ...imageShares(scene),
    { app: noApp, otherBytes: usage.otherBytes },
  ];
}
