/** Copies volumes on the node that has them. It never sees the repository. */
import { isFabricError } from "@revoada/fabric";
import { freeBytesAt } from "@revoada/fabric/node";
import { dayMs, ReleaseStack } from "@revoada/fabric/util";
import { standbyIdAt } from "@revoada/workload/conventions";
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

interface Source {
  readonly path: string;
  readonly totalBytes: number;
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
  // One snapshot shows one moment by itself. Several do only if nothing writes between them.
  const isAtomic = order.volumes.length === 1 && standbyIdAt(order.volumes[0]?.path) !== undefined;
  const running = new Set(users.filter((pod) => !mayFreeze(pod)).map(({ metadata }) => metadata.uid));
  const isFrozen = (pod: Pod): boolean => !isAtomic && isUser(pod) && !running.has(pod.metadata.uid);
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
    const frozen = `frozen for ${((clock.monotonicMs() - startedMs) / 1000).toFixed(1)} s`;
    return users.some((pod) => hasHook(pod, "before")) ? `${frozen} after a hook` : frozen;
  });
}

/** The archives of one export. They are emitted in the order in which they were added. */
class Archives implements AsyncDisposable {
  readonly #host: BackupHost;
  readonly #call: Call;
  readonly #release = new ReleaseStack();
  readonly #pending: (() => Promise<void>)[] = [];

  constructor(host: BackupHost, call: Call) {
    this.#host = host;
    this.#call = call;
  }

  /** Takes a snapshot of a standby volume now, and reads it later. */
  async addSnapshot(id: string): Promise<void> {
    const volumes = volumesOf(this.#host);
    const snapshot = await volumes.snapshot?.(id);
    if (snapshot === undefined)
      throw new BackupError("BACKUP_FAILED", `node ${this.#host.nodeName} runs without standby volumes`);
    this.#release.defer(() => snapshot[Symbol.asyncDispose]());
    this.#pending.push(async () => {
      const { signal } = this.#call;
      const totalBytes = await measure(this.#host, snapshot.path, signal);
      const isEmpty = await isEmptyDirectory(snapshot.path);
      await this.#send(
        { totalBytes, isEmpty },
        volumes.pack(snapshot.path, signal, { mayChange: false, into: undefined }),
      );
    });
  }

  /** Reads a directory now. If the disk has room its archive is written there, so that no pod waits for the network or the repository. */
  async addDirectory(
    { path, totalBytes }: Source,
    { hasRoom, mayChange }: { readonly hasRoom: boolean; readonly mayChange: boolean },
    signal: AbortSignal,
  ): Promise<void> {
    const volumes = volumesOf(this.#host);
    const isEmpty = await isEmptyDirectory(path);
    if (!hasRoom) {
      await this.flush();
      return this.#send({ totalBytes, isEmpty }, volumes.pack(path, signal, { mayChange, into: undefined }));
    }
    const file = await scratchFile(this.#host);
    this.#release.defer(() => file.close());
    for await (const _ of volumes.pack(path, signal, { mayChange, into: file.fd }));
    const { size } = await file.stat();
    this.#pending.push(() => this.#send({ totalBytes: size, isExact: true, isEmpty }, chunksOf(file)));
  }

  async flush(): Promise<void> {
    for (const send of this.#pending.splice(0)) await send();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#release.release();
  }

  async #send(start: ArchiveStart, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#call.emit?.(start);
    for await (const chunk of chunks) await this.#call.emit?.(chunk);
  }
}

/** Emits the archives, and returns the method. */
export async function exportVolumes(host: BackupHost, order: ExportOrder, call: Call): Promise<string> {
  await using archives = new Archives(host, call);
  const paths = order.volumes.map(({ path = "" }) => path);
  const directories = paths.filter((path) => standbyIdAt(path) === undefined);
  // A hook may write a dump as large as the volume.
  const plan = async (): Promise<Copy> => {
    const sources: Source[] = [];
    for (const path of paths)
      sources.push({ path, totalBytes: directories.includes(path) ? await measure(host, path, call.signal) : 0 });
    const neededBytes = 1.5 * sources.reduce((sum, { totalBytes }) => sum + totalBytes, 0);
    const hasRoom = (await freeBytesAt(host.directory)) - neededBytes > volumesOf(host).reserveBytes;
    return async (mayChange, signal) => {
      const mark = mayChange || directories.length === 0 ? undefined : await changeMark(host, directories, signal);
      for (const source of sources) {
        const id = standbyIdAt(source.path);
        if (id === undefined) await archives.addDirectory(source, { hasRoom, mayChange }, signal);
        else await archives.addSnapshot(id);
      }
      if (mark !== undefined && mark !== (await changeMark(host, directories, signal)))
        throw new BackupError("BACKUP_FAILED", "a program outside its pods wrote to it during the copy");
    };
  };
  const method = await quiesced(host, order, call, plan);
  await archives.flush();
  return method;
}
