/** What a node does with its local volumes when it is called. */
import { access } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import type { Duplex, NodeId } from "@revoada/fabric";
import type { Schema } from "@revoada/service-kit";
import { ignore, sleepOrThrow } from "@revoada/utils";
import { measureDirectories } from "@revoada/workload/internal/agent";
import { nodeOfVolume, pathOfVolume, type PersistentVolume } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { programsKey } from "../keys.ts";
import { whyDiskMissing } from "../pods/volume-disk.ts";
import { hasGnuTar, pack } from "./archive.ts";
import { callRemote, fromMessage, type HeldClaim, serveStream, toMessage, type VolumeCall } from "./calls.ts";
import { claimText, isTrusted, volumeDirectory, type VolumeNode } from "./context.ts";
import { requireHold, retireCopy } from "./copies.ts";
import { VolumeError } from "./errors.ts";
import { fetchCopy, spareBytes } from "./fetch.ts";
import { readDirectoryFiles } from "./files/from-directory.ts";
import { standbyKey } from "./standby-access.ts";

const pollMs = 100;
/** How long the programs of a pod that was deleted by force may take to end. */
const releaseMs = 60_000;

/** What a node tells about its disk. */
export interface Inspection {
  readonly hasTar: boolean;
  readonly spareBytes: number;
  /** The bytes on disk of each path. */
  readonly sizes: readonly (number | "missing" | "unknown")[];
}

const inspectionSchema: Schema<unknown, Inspection> = (v) =>
  v.object({
    hasTar: v.boolean(),
    spareBytes: v.number(),
    sizes: v.array(v.fallback(v.union([v.number(), v.picklist(["missing", "unknown"])]), "unknown")),
  });

async function inspect(
  context: VolumeNode,
  { paths, withinMs }: Extract<VolumeCall, { verb: "inspect" }>,
  signal: AbortSignal,
): Promise<Inspection> {
  const late = new AbortController();
  const cancel = context.clock.schedule(withinMs, () => late.abort());
  // With the slash, du follows a link to a volume on another disk.
  const directories = paths.map((path) => `${path}/`);
  const measured = await measureDirectories(directories, "bytes", AbortSignal.any([signal, late.signal]))
    .catch(ignore("the sizes are shown as unknown"))
    .finally(cancel);
  const sizes: Inspection["sizes"][number][] = [];
  for (const path of directories) {
    const code = await access(path).catch((error: NodeJS.ErrnoException) => error.code);
    sizes.push(code === "ENOENT" ? "missing" : (measured?.get(path) ?? "unknown"));
  }
  return { hasTar: await hasGnuTar(signal), spareBytes: await spareBytes(context), sizes };
}

/** Waits until no program of this node uses a held claim, and returns its directory. */
async function idleDirectory(
  context: VolumeNode,
  { claim, hold }: HeldClaim,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { objects, node, clock } = context;
  const { volume } = await requireHold(context, claim, hold);
  const deadlineMs = clock.monotonicMs() + releaseMs;
  while ((await context.service(programsKey)?.usesClaim?.(claim)) === true) {
    if (clock.monotonicMs() > deadlineMs)
      throw new VolumeError("VOLUME_BUSY", `a program on node ${node.name} may still use claim ${claimText(claim)}`);
    await sleepOrThrow(pollMs, { clock, signal });
  }
  const stored = await objects.get({ kind: "PersistentVolume", name: volume });
  if (stored === undefined) return undefined;
  const found = objectOf<PersistentVolume>(stored);
  // The hold has its source from the claim, which users of the namespace can change.
  const home = nodeOfVolume(found) ?? node.name;
  if (home !== node.name)
    throw new VolumeError("VOLUME_REFUSED", `claim ${claimText(claim)} has its data on node ${home}`);
  const path = pathOfVolume(found);
  if (path === undefined || dirname(resolve(path)) === volumeDirectory(context, "claims")) return path;
  // The copy of an empty mount point would pass for the volume.
  const absence = await whyDiskMissing(found, path, volumeDirectory(context, "disks"));
  if (absence === undefined) return path;
  throw new VolumeError("VOLUME_REFUSED", `claim ${claimText(claim)} has no data on node ${node.name}: ${absence}`);
}

async function* filesOfPoint(
  context: VolumeNode,
  call: Extract<VolumeCall, { verb: "files" }>,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  await using point = await context.service(standbyKey)?.openPoint?.(call.claim, call.point, signal);
  if (point === undefined) throw new VolumeError("VOLUME_REFUSED", `node ${context.node.name} keeps no history`);
  yield* readDirectoryFiles(point.path, call, signal);
}

/** Only the target of a hold may read a volume, and only from its source: a worker chooses the paths of its own volumes. */
async function mayCall(context: VolumeNode, call: VolumeCall, from: NodeId): Promise<boolean> {
  if (call.verb !== "send") return isTrusted(context, from);
  const { source, target } = await requireHold(context, call.claim, call.hold);
  return source === context.node.name && context.nodes.list().some(({ id, name }) => id === from && name === target);
}

async function* answer(
  context: VolumeNode,
  call: VolumeCall,
  from: NodeId,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  if (!(await mayCall(context, call, from)))
    throw new VolumeError("VOLUME_REFUSED", `node ${context.node.name} does not ${call.verb} volumes for this node`);
  if (call.verb === "inspect") return yield toMessage(await inspect(context, call, signal));
  if (call.verb === "files") return yield* filesOfPoint(context, call, signal);
  if (call.verb === "fetch") {
    for await (const progress of fetchCopy(context, call, signal)) yield toMessage(progress);
    return;
  }
  const path = await idleDirectory(context, call, signal);
  if (call.verb === "release") return path === undefined ? undefined : retireCopy(context, call.claim, call.hold, path);
  if (path === undefined) throw new VolumeError("VOLUME_NOT_FOUND", `claim ${claimText(call.claim)} has no volume`);
  yield* pack(path, signal);
}

export function serveVolumeCall(context: VolumeNode, stream: Duplex): Promise<void> {
  return serveStream(context, stream, (call, signal) => answer(context, call, stream.peer, signal));
}

/** Calls this node or another. */
export function callNode(
  context: VolumeNode,
  name: string,
  call: VolumeCall,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  const { node } = context;
  return name === node.name ? answer(context, call, node.id, signal) : callRemote(context, name, call, signal);
}

/** Measures directories of a node for at most `withinMs`. */
export async function inspectNode(
  context: VolumeNode,
  name: string,
  { signal, ...call }: { readonly paths: readonly string[]; readonly withinMs: number; readonly signal: AbortSignal },
): Promise<Inspection> {
  for await (const message of callNode(context, name, { verb: "inspect", ...call }, signal))
    return fromMessage(inspectionSchema, message);
  throw new VolumeError("VOLUME_INTERRUPTED", `node ${name} does not answer`);
}
