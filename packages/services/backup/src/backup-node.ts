/** Answers the requests of this node and of its peers. */
import { type Duplex, InvalidValueError, isFabricError } from "@revoada/fabric";
import { refuseLimited } from "@revoada/service-kit/internal";
import { ignore, KeyedMutex, memberAllows, unlessAborted, waitAtMost } from "@revoada/utils";
import { attemptBackup } from "./attempt.ts";
import { answerOver, type Call, callOver, type Request } from "./calls.ts";
import { notConfigured } from "./configure.ts";
import { backupOrder, deleteOrder, fileOrder, repositoryOrder, restoreOrder } from "./core/orders.ts";
import type { BackupProgress, BackupSettings, RepositoryOrder, RestoreOrder } from "./core/types.ts";
import { deleteBackups } from "./deletion.ts";
import { BackupError } from "./errors.ts";
import { ExclusiveWork } from "./exclusive.ts";
import { readFiles } from "./files.ts";
import type { BackupHost } from "./host.ts";
import { listBackups } from "./inventory.ts";
import { type Job, type VolumeVerb, volumeVerbs } from "./job.ts";
import type { Lock, Purpose } from "./lock.ts";
import { mayRunRestic } from "./nodes.ts";
import { run } from "./program.ts";
import { Readiness } from "./readiness.ts";
import { Expiry } from "./replaced/expiry.ts";
import { requireRepository, serverOfDirectory } from "./repository-directory.ts";
import { checkVolumeOrder, parseOrder, probeOrder, stopOrder } from "./requests.ts";
import { Restic } from "./restic.ts";
import { restore } from "./restore.ts";
import { statusNow } from "./schedule.ts";
import { readBackupState, repositoryRecord } from "./store.ts";
import { verifyBackup, verifyNewest } from "./verify.ts";
import type { ExportOrder } from "./volume-export.ts";
import { removeTrial } from "./volume-trial.ts";

/** The verbs that came with the backups of paths. */
const pathVerbs: ReadonlySet<string> = new Set<VolumeVerb>([
  "inspect-path",
  "examine-path",
  "stage-path",
  "swap-path",
  "pack-left-out",
  "link-left-out",
]);
const readingVerbs: ReadonlySet<string> = new Set<VolumeVerb>([
  "check-volumes",
  "room",
  "pool-room",
  "inspect-path",
  "examine-path",
  "pack-left-out",
  "list-directories",
]);
const progressMs = 250;
const stopMs = 10_000;

/** Work in one queue runs in turn, so that the work of a caller who is gone has ended before a sweep or the next hook. No restore waits for a hook. */
function queueOf({ verb, order }: Request): string | undefined {
  if (readingVerbs.has(verb)) return undefined;
  if (verb === "export") return `export ${(order as Partial<ExportOrder> | undefined)?.volumes?.[0]?.name}`;
  return verb === "try" || verb === "delete-replaced" ? verb : "restore";
}

export class BackupNode implements AsyncDisposable {
  readonly #host: BackupHost;
  readonly #stop = new AbortController();
  readonly #volumeWork = new KeyedMutex();
  readonly #running = new Set<Promise<unknown>>();
  readonly #readiness = new Readiness();
  readonly #exclusive: ExclusiveWork;
  readonly expiry: Expiry;

  constructor(host: BackupHost) {
    this.#host = host;
    this.#exclusive = new ExclusiveWork(host, (...call) => this.ask(...call));
    this.expiry = new Expiry(host, this.#askerFor(this.signal), this.signal);
    // A killed daemon may have left one. The next verification reports a failure.
    this.#volumeWork.run("try", () => removeTrial(host)).catch(ignore("the next verification tries again"));
  }

  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  async ask(name: string, request: Request, call: Call): Promise<unknown> {
    const { nodeName, nodes, transport, protocol } = this.#host;
    if (name === nodeName) return this.#answer(request, call);
    const node = nodes.list().find((one) => one.name === name);
    if (node?.isAlive !== true)
      throw new BackupError("BACKUP_FAILED", `node ${name} is ${node === undefined ? "not in the cluster" : "down"}`);
    if (pathVerbs.has(request.verb) && !memberAllows(node, "backupPaths"))
      throw new BackupError("BACKUP_REFUSED", `node ${name} has an earlier release; upgrade it`);
    const signal = AbortSignal.any([call.signal, this.signal]);
    try {
      return await callOver(await transport.open(node.id, protocol, { signal }), request, { ...call, signal });
    } catch (error) {
      if (!isFabricError(error) || !error.code.startsWith("TRANSPORT_")) throw error;
      if (error.code === "TRANSPORT_UNSUPPORTED")
        throw new BackupError("BACKUP_FAILED", `node ${name} runs without backups`);
      const doubt =
        request.verb === "restore" ? ". The restore may have been committed or not: repeat the command" : "";
      throw new BackupError("BACKUP_FAILED", `node ${name} does not answer: ${error.message}${doubt}`);
    }
  }

  serve(stream: Duplex): Promise<void> {
    return answerOver(stream, async (request, call) => {
      refuseLimited(this.#host, stream.peer, "use backups");
      return this.#answer(request, call);
    });
  }

  cancel(): Promise<string | undefined> {
    return this.#exclusive.cancel(this.signal);
  }

  /** Waits until pods are thawed and programs have ended. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort(new BackupError("BACKUP_FAILED", `node ${this.#host.nodeName} is stopping`));
    await waitAtMost(stopMs, Promise.allSettled(this.#running), { clock: this.#host.clock });
  }

  async #answer(request: Request, call: Call): Promise<unknown> {
    const work = this.#dispatch(request, { ...call, signal: AbortSignal.any([call.signal, this.signal]) });
    this.#running.add(work);
    return work.finally(() => this.#running.delete(work));
  }

  async #dispatch({ verb, order }: Request, call: Call): Promise<unknown> {
    if (Object.hasOwn(volumeVerbs, verb)) return this.#workOnVolumes(verb as VolumeVerb, order, call);
    switch (verb) {
      case "probe":
        return this.#probe(await parseOrder(probeOrder, order), call);
      case "locate":
        return this.#locate(await parseOrder(probeOrder, order), call);
      case "check":
        return this.#readiness.obstacles(await this.#job({}, call), order === true);
      case "stop":
        return this.#exclusive.stop(await parseOrder(stopOrder, order));
      case "list":
        return listBackups(await this.#job(await parseOrder(repositoryOrder, order), call));
      case "delete": {
        const wanted = await parseOrder(deleteOrder, order);
        return this.#locked("deletion", wanted, call, (job, lock) => deleteBackups(job, lock, wanted));
      }
      case "verify-if-due":
        return this.#locked("verification", {}, call, async (job) => {
          if (await this.#isDue("nextVerificationMs")) await verifyNewest(job);
        });
      case "verify": {
        const wanted = await parseOrder(backupOrder, order);
        return verifyBackup(await this.#job(wanted, call), wanted);
      }
      case "files": {
        const wanted = await parseOrder(fileOrder, order);
        return readFiles(await this.#job(wanted, call), wanted, call);
      }
      case "create":
      case "create-if-due":
        return this.#create(await parseOrder(repositoryOrder, order), verb === "create-if-due", call);
      case "restore": {
        const wanted = await parseOrder(restoreOrder, order);
        // A copy repairs nothing, so it is not worth the backup of the live apps.
        const isUrgent = wanted.as === undefined;
        return this.#exclusive.run(
          "restore",
          call,
          async (own, take) => restore(await this.#job(wanted, own), wanted, take),
          isUrgent,
        );
      }
      default:
        throw new InvalidValueError("verb", verb, "one that this release knows");
    }
  }

  /** The order is checked in its queue, so that work begins in the order of its arrival. */
  #workOnVolumes(verb: VolumeVerb, order: unknown, call: Call): Promise<unknown> {
    const work = async (): Promise<unknown> => {
      await checkVolumeOrder(verb, order);
      return volumeVerbs[verb](this.#host, order as never, call);
    };
    const queue = queueOf({ verb, order });
    return queue === undefined ? work() : this.#volumeWork.run(queue, work);
  }

  /** Rejects unless this node can run restic on the repository. */
  async #probe(settings: Partial<BackupSettings>, { signal }: Call): Promise<void> {
    const { restic, clock, transport } = this.#host;
    if (!mayRunRestic(this.#host, transport.localId))
      throw new BackupError("BACKUP_REFUSED", "it is not a master, or only votes; revoada status lists the masters");
    await unlessAborted(requireRepository(settings), signal);
    await run([restic, "version"], { clock, signal });
  }

  /** Rejects unless this node has the directory. Resolves with its file server, if it has one. */
  async #locate(settings: Partial<BackupSettings>, { signal }: Call): Promise<string | undefined> {
    await unlessAborted(requireRepository(settings), signal);
    return unlessAborted(serverOfDirectory(settings.location ?? ""), signal);
  }

  #create(order: RepositoryOrder, onlyIfDue: boolean, call: Call): Promise<unknown> {
    return this.#locked("backup", order, call, async (job, lock) => {
      if (onlyIfDue && !(await this.#isDue("nextMs"))) return undefined;
      const cancelled = (): boolean =>
        isFabricError(job.signal.reason, "BACKUP_CANCELLED") || (call.signal.aborted && !this.signal.aborted);
      const replaced = await this.expiry.track().catch(ignore("the next backup counts for the replaced data", []));
      return attemptBackup(job, lock, { cancelled, replaced, isConfigured: order.repository === undefined });
    });
  }

  async #isDue(time: "nextMs" | "nextVerificationMs"): Promise<boolean> {
    const status = statusNow(this.#host, await readBackupState(this.#host.catalog));
    return (status[time] ?? Infinity) <= this.#host.clock.wallMs();
  }

  #locked<T>(
    purpose: Purpose,
    order: RepositoryOrder,
    call: Call,
    work: (job: Job, lock: Lock) => Promise<T>,
  ): Promise<T> {
    return this.#exclusive.run(purpose, call, async (own, take) => {
      const lock = await take();
      return work(await this.#job(order, own), lock);
    });
  }

  #askerFor(signal: AbortSignal): Job["ask"] {
    return (node, verb, order, own) => this.ask(node, { verb, order }, { signal, ...own }) as never;
  }

  async #job(order: Partial<RestoreOrder>, call: Call): Promise<Job> {
    const host = this.#host;
    const repository = order.repository ?? (await repositoryRecord.get({ catalog: host.catalog }));
    if (repository === undefined && order.historyOf === undefined) throw notConfigured();
    const { signal } = call;
    const begin: Job["begin"] = (step, totalBytes = 0) => {
      let bytes = 0;
      let toldMs = -Infinity;
      const count = (more: number): void => {
        bytes += more;
        if (host.clock.monotonicMs() - toldMs < progressMs) return;
        toldMs = host.clock.monotonicMs();
        call.emit?.({ step, bytes, totalBytes } satisfies BackupProgress).catch(ignore("the client has gone"));
      };
      count(0);
      return count;
    };
    const warn: Job["warn"] = (warning) => {
      const progress: BackupProgress = { step: warning, bytes: 0, totalBytes: 0, isWarning: true };
      call.emit?.(progress).catch(ignore("the client has gone"));
    };
    const ask = this.#askerFor(signal);
    const restic = repository && new Restic(host, repository, signal);
    return {
      ...{ host, signal, begin, warn, ask },
      // A copy from a history needs none.
      get restic() {
        if (restic === undefined) throw notConfigured();
        return restic;
      },
    };
  }
}
