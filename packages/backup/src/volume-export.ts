/** Copies volumes on the node that has them. It never sees the repository. */
import type { FileHandle } from "node:fs/promises";
import { isFabricError } from "@revoada/fabric";
import { freeBytesAt } from "@revoada/fabric/node";
import { dayMs } from "@revoada/fabric/util";
import type { Pod } from "@revoada/workload/objects";
import type { Call } from "./calls.ts";
import { notFrozen, type VolumeEntry } from "./core/manifest.ts";
import { freezeAnnotation, mayFreeze, usesAny } from "./core/volumes.ts";
import { BackupError } from "./errors.ts";
import { betweenHooks, hasHook } from "./hooks.ts";
import type { BackupHost } from "./host.ts";
import { listObjects, volumesOf } from "./objects.ts";
import { chunksOf, scratchFile } from "./scratch.ts";
import { changeMark, hasUnsoundMark, isEmptyDirectory, measure } from "./volume-files.ts";

const unfrozenAdvice = `back up a dump instead, with ${freezeAnnotation}: "false"`;

export interface ExportOrder {
  readonly volumes: readonly VolumeEntry[];
  readonly maxFreezeMs: number;
  /** What is left of the time for the hooks of the namespace. A master that gives it gets a {@link HookTime}. */
  readonly hookBudgetMs?: number;
}

/** How long the hooks have run. */
interface HookTime {
  readonly hookMs: number;
}

/** Precedes the bytes of each volume. */
export interface ArchiveStart {
  readonly totalBytes: number;
  /** Otherwise the size is an estimate. */
  readonly isExact?: boolean;
  readonly isEmpty?: boolean;
}

type Copy = (mayChange: boolean, signal: AbortSignal) => Promise<void>;

/** Rethrows, with the way out if the machine has no freezer. */
export function explainFreezer(error: unknown): never {
  if (!isFabricError(error, "RUNTIME_UNSUPPORTED")) throw error;
  throw new BackupError("BACKUP_FAILED", `${error.message}; ${unfrozenAdvice}`);
}

/** Runs the hooks of the volumes' pods, then `plan`, then its copy with the pods frozen. Returns the method. */
async function quiesced(host: BackupHost, order: ExportOrder, call: Call, plan: () => Promise<Copy>): Promise<string> {
  const { clock, nodeName, transport } = host;
  const { maxFreezeMs, hookBudgetMs } = order;
  const volumes = volumesOf(host);
  const isUser = (pod: Pod): boolean => pod.spec.nodeName === nodeName && usesAny(pod, order.volumes);
  const users = (await listObjects<Pod>(host, "Pod")).filter(isUser);
  const running = new Set(users.filter((pod) => !mayFreeze(pod)).map(({ metadata }) => metadata.uid));
  const isFrozen = (pod: Pod): boolean => isUser(pod) && !running.has(pod.metadata.uid);
  const deadline = new AbortController();
  const signal = AbortSignal.any([call.signal, deadline.signal]);
  const onSpent = async (hookMs: number): Promise<void> => {
    if (hookBudgetMs !== undefined) await call.emit?.({ hookMs } satisfies HookTime);
  };
  const hooks = { clock, transport, signal, onSpent, agents: volumes.agents, timeoutMs: maxFreezeMs };
  return betweenHooks(users, { ...hooks, budgetMs: hookBudgetMs ?? maxFreezeMs }, async () => {
    const copy = await plan();
    const freezes = users.some(isFrozen);
    const late = freezes
      ? `its pods were thawed after ${maxFreezeMs / 1000} s; raise --max-freeze, or ${unfrozenAdvice}`
      : "the copy took more than a day";
    const cancel = clock.schedule(freezes ? maxFreezeMs : dayMs, () =>
      deadline.abort(new BackupError("BACKUP_FAILED", late)),
    );
    const startedMs = clock.monotonicMs();
    await volumes
      .whileFrozen(isFrozen, () => copy(running.size > 0, signal), signal)
      .catch(explainFreezer)
      .finally(cancel);
    if (running.size > 0) return notFrozen;
    for (const { path = "" } of order.volumes) if (await hasUnsoundMark(path)) return notFrozen;
    if (users.length === 0) return "not in use";
    const frozen = `frozen for ${((clock.monotonicMs() - startedMs) / 1000).toFixed(1)} s`;
    return users.some((pod) => hasHook(pod, "before")) ? `${frozen} after a hook` : frozen;
  });
}

/** Emits the archives. If the disk has room they are written there first, so that no pod waits for the network or the repository. */
export async function exportVolumes(host: BackupHost, order: ExportOrder, call: Call): Promise<string> {
  const send = async (start: ArchiveStart, chunks: AsyncIterable<Uint8Array>): Promise<void> => {
    await call.emit?.(start);
    for await (const chunk of chunks) await call.emit?.(chunk);
  };
  const files: { readonly file: FileHandle; readonly isEmpty: boolean }[] = [];
  // A hook may write a dump as large as the volume.
  const plan = async (): Promise<Copy> => {
    const sources: { readonly path: string; readonly totalBytes: number }[] = [];
    for (const { path = "" } of order.volumes)
      sources.push({ path, totalBytes: await measure(host, path, call.signal) });
    const neededBytes = 1.5 * sources.reduce((sum, { totalBytes }) => sum + totalBytes, 0);
    const hasRoom = (await freeBytesAt(host.directory)) - neededBytes > volumesOf(host).reserveBytes;
    return async (mayChange, signal) => {
      const paths = sources.map(({ path }) => path);
      const mark = mayChange ? undefined : await changeMark(host, paths, signal);
      for (const { path, totalBytes } of sources) {
        const isEmpty = await isEmptyDirectory(path);
        const file = hasRoom ? await scratchFile(host) : undefined;
        if (file !== undefined) files.push({ file, isEmpty });
        const chunks = volumesOf(host).pack(path, signal, { mayChange, into: file?.fd });
        if (file === undefined) await send({ totalBytes, isEmpty }, chunks);
        else for await (const _ of chunks);
      }
      if (mark !== undefined && mark !== (await changeMark(host, paths, signal)))
        throw new BackupError("BACKUP_FAILED", "a program outside its pods wrote to it during the copy");
    };
  };
  try {
    const method = await quiesced(host, order, call, plan);
    for (const { file, isEmpty } of files)
      await send({ totalBytes: (await file.stat()).size, isExact: true, isEmpty }, chunksOf(file));
    return method;
  } finally {
    await Promise.all(files.map(({ file }) => file.close()));
  }
}
