/** Copies volumes on the node that has them. It never sees the repository. */
import { basename, dirname } from "node:path";
import { isFabricError } from "@revoada/fabric";
import { freeBytesAt } from "@revoada/fabric/node";
import { dayMs, disposeAll, useOrDispose } from "@revoada/utils";
import { standbyIdAt } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { Call } from "./calls.ts";
import { isPathEntry, notFrozen, type VolumeEntry } from "./core/manifest.ts";
import { freezeAnnotation, mayFreeze, usesAny } from "./core/volumes.ts";
import { BackupError } from "./errors.ts";
import { betweenHooks, hasHook } from "./hooks.ts";
import type { BackupHost } from "./host.ts";
import { listObjects, volumesOf } from "./objects.ts";
import { openDirectory } from "./paths/location.ts";
import { chunksOf, scratchFile } from "./scratch.ts";
import { changeMark, hasUnsoundMark, isEmptyDirectory, measure, type Tree } from "./volume-files.ts";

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

/** Follows the archives if paths changed while they were read. */
export interface ChangedPaths {
  readonly changed: readonly string[];
}

interface Source extends Tree {
  readonly totalBytes: number;
}

/** True if the pods run on, and the copy is sound only if they happen to write nothing. */
const isLive = ({ volumes }: ExportOrder): boolean => volumes.every((one) => isPathEntry(one) && one.isLive === true);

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
  // One snapshot shows one moment by itself. Several do only if nothing writes between them.
  const isAtomic = order.volumes.length === 1 && standbyIdAt(order.volumes[0]?.path) !== undefined;
  const running = new Set(users.filter((pod) => !mayFreeze(pod)).map(({ metadata }) => metadata.uid));
  const isFrozen = (pod: Pod): boolean => !isAtomic && !isLive(order) && isUser(pod) && !running.has(pod.metadata.uid);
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
    if (isAtomic) return "from a snapshot";
    if (running.size > 0) return notFrozen;
    for (const { path = "" } of order.volumes) if (await hasUnsoundMark(path)) return notFrozen;
    if (users.length === 0) return "not in use";
    if (isLive(order)) return "unchanged while it was read";
    const frozen = `frozen for ${((clock.monotonicMs() - startedMs) / 1000).toFixed(1)} s`;
    return users.some((pod) => hasHook(pod, "before")) ? `${frozen} after a hook` : frozen;
  });
}

/** The archives of one export. They are emitted in the order in which they were added. */
class Archives implements AsyncDisposable {
  readonly #host: BackupHost;
  readonly #call: Call;
  readonly #release = new AsyncDisposableStack();
  readonly #pending: (() => Promise<void>)[] = [];

  constructor(host: BackupHost, call: Call) {
    this.#host = host;
    this.#call = call;
  }

  /** Takes a snapshot of a standby volume now, and reads it later. */
  async addSnapshot(id: string, without: Tree["without"]): Promise<void> {
    const volumes = volumesOf(this.#host);
    const snapshot = await volumes.snapshot?.(id);
    if (snapshot === undefined)
      throw new BackupError("BACKUP_FAILED", `node ${this.#host.nodeName} runs without standby volumes`);
    useOrDispose(this.#release, snapshot);
    this.#pending.push(async () => {
      const { signal } = this.#call;
      const totalBytes = await measure(this.#host, { path: snapshot.path, without }, signal);
      const isEmpty = await isEmptyDirectory(snapshot.path);
      await this.#send(
        { totalBytes, isEmpty },
        volumes.pack(snapshot.path, signal, { mayChange: false, into: undefined, without }),
      );
    });
  }

  /** Reads a directory now. If the disk has room its archive is written there, so that no pod waits for the network or the repository. */
  async addDirectory(
    { path, totalBytes, without, file: name }: Source,
    { hasRoom, mayChange }: { readonly hasRoom: boolean; readonly mayChange: boolean },
    signal: AbortSignal,
  ): Promise<void> {
    const volumes = volumesOf(this.#host);
    const isEmpty = name === undefined && (await isEmptyDirectory(path));
    const options = { mayChange, without, file: name };
    if (!hasRoom) {
      await this.flush();
      return this.#send({ totalBytes, isEmpty }, volumes.pack(path, signal, { ...options, into: undefined }));
    }
    const file = await scratchFile(this.#host);
    useOrDispose(this.#release, file);
    for await (const _ of volumes.pack(path, signal, { ...options, into: file.fd }));
    const { size } = await file.stat();
    this.#pending.push(() => this.#send({ totalBytes: size, isExact: true, isEmpty }, chunksOf(file)));
  }

  async flush(): Promise<void> {
    for (const send of this.#pending.splice(0)) await send();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return disposeAll(this.#release);
  }

  async #send(start: ArchiveStart, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#call.emit?.(start);
    for await (const chunk of chunks) await this.#call.emit?.(chunk);
  }
}

/** Where the files of an entry are. A path of the machine is held open, so that no program can put a link in its place. */
async function treeOf(entry: VolumeEntry, release: AsyncDisposableStack): Promise<Tree> {
  const { path = "", without } = entry;
  if (!isPathEntry(entry)) return { path, without };
  const { resolved = path, isFile, own = [] } = entry;
  const directory = useOrDispose(release, await openDirectory(isFile ? dirname(resolved) : resolved));
  if (isFile) return { path: directory.path, file: basename(resolved) };
  return { path: directory.path, without: [...(without ?? []), ...own] };
}

/** Emits the archives, and returns the method. */
export async function exportVolumes(host: BackupHost, order: ExportOrder, call: Call): Promise<string> {
  await using release = new AsyncDisposableStack();
  await using archives = new Archives(host, call);
  const changed: string[] = [];
  // A hook may write a dump as large as the volume.
  const plan = async (): Promise<Copy> => {
    const sources: (Source & { readonly entry: VolumeEntry; readonly id: string | undefined })[] = [];
    for (const entry of order.volumes) {
      const id = standbyIdAt(entry.path);
      const tree = await treeOf(entry, release);
      sources.push({ ...tree, entry, id, totalBytes: id === undefined ? await measure(host, tree, call.signal) : 0 });
    }
    const neededBytes = 1.5 * sources.reduce((sum, { totalBytes }) => sum + totalBytes, 0);
    const hasRoom = !isLive(order) && (await freeBytesAt(host.directory)) - neededBytes > volumesOf(host).reserveBytes;
    return async (mayChange, signal) => {
      const marks = new Map<(typeof sources)[number], string>();
      for (const source of sources)
        if (!mayChange && source.id === undefined) marks.set(source, await changeMark(host, source, signal));
      for (const source of sources) {
        const options = { hasRoom, mayChange: mayChange || isPathEntry(source.entry) };
        if (source.id === undefined) await archives.addDirectory(source, options, signal);
        else await archives.addSnapshot(source.id, source.without);
      }
      for (const [source, mark] of marks) {
        if (mark === (await changeMark(host, source, signal))) continue;
        // The programs of a machine may write to its paths at any time, which would otherwise never have a copy.
        if (isPathEntry(source.entry)) changed.push(source.entry.name);
        else throw new BackupError("BACKUP_FAILED", "a program outside its pods wrote to it during the copy");
      }
    };
  };
  const method = await quiesced(host, order, call, plan);
  await archives.flush();
  if (changed.length > 0) await call.emit?.({ changed } satisfies ChangedPaths);
  return method;
}
