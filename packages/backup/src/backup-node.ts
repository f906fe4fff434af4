/** Answers the requests of this node and of its peers. */
import { type Duplex, InvalidValueError, isFabricError, type NodeId, NodeRestrictedError } from "@revoada/fabric";
import { KeyedMutex, unlessAborted, waitAtMost } from "@revoada/fabric/util";
import { attemptBackup } from "./attempt.ts";
import { answerOver, type Call, callOver, type Request } from "./calls.ts";
import { notConfigured } from "./configure.ts";
import { parseBackupOrder, parseRepositoryOrder, parseRestoreOrder } from "./core/orders.ts";
import type { BackupProgress, BackupSettings, RepositoryOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import { type Job, volumeVerbs } from "./job.ts";
import { type Lock, takeLock } from "./lock.ts";
import { verifyBackup } from "./opened-backup.ts";
import { run } from "./program.ts";
import { fingerprintOf, Restic } from "./restic.ts";
import { restoreClaim } from "./restore-claim.ts";
import { restoreCluster } from "./restore.ts";
import { statusNow } from "./schedule.ts";
import { readBackupState, readRepository } from "./store.ts";

const progressMs = 250;
const stopMs = 10_000;

export function isTrusted({ nodes }: BackupHost, node: NodeId): boolean {
  const record = nodes.formation().nodes.get(node);
  return record !== undefined && record.limitedTo === undefined;
}

/** Voters hold the keys and a replica. */
export function mayRunRestic(host: BackupHost, node: NodeId): boolean {
  return isTrusted(host, node) && host.nodes.formation().nodes.get(node)?.replica === "voter";
}

export class BackupNode implements AsyncDisposable {
  readonly #host: BackupHost;
  readonly #stop = new AbortController();
  readonly #volumeWork = new KeyedMutex();
  readonly #running = new Set<Promise<unknown>>();

  constructor(host: BackupHost) {
    this.#host = host;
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
    const signal = AbortSignal.any([call.signal, this.signal]);
    try {
      return await callOver(await transport.open(node.id, protocol, { signal }), request, { ...call, signal });
    } catch (error) {
      if (!isFabricError(error) || !error.code.startsWith("TRANSPORT_")) throw error;
      const why =
        error.code === "TRANSPORT_UNSUPPORTED"
          ? "runs without backups; upgrade it"
          : `does not answer: ${error.message}`;
      throw new BackupError("BACKUP_FAILED", `node ${name} ${why}`);
    }
  }

  serve(stream: Duplex): Promise<void> {
    return answerOver(stream, async (request, call) => {
      if (isTrusted(this.#host, stream.peer)) return this.#answer(request, call);
      throw new NodeRestrictedError("use backups");
    });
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
    const host = this.#host;
    // In turn, so that the work of a caller that is gone has ended before a sweep or the next hook.
    if (Object.hasOwn(volumeVerbs, verb))
      return this.#volumeWork.run<unknown>("", () =>
        volumeVerbs[verb as keyof typeof volumeVerbs](host, order as never, call),
      );
    switch (verb) {
      case "probe":
        return this.#probe(order as Partial<BackupSettings>, call);
      case "list":
        return (await (await this.#job(parseRepositoryOrder(order), call)).restic.list()).map(({ summary }) => summary);
      case "verify": {
        const wanted = parseBackupOrder(order);
        return verifyBackup(await this.#job(wanted, call), wanted);
      }
      case "create":
      case "create-if-due":
        return this.#create(parseRepositoryOrder(order), verb === "create-if-due", call);
      case "restore": {
        const wanted = parseRestoreOrder(order);
        await using lock = await takeLock(host, "restore");
        const job = await this.#job(wanted, call, lock);
        return await (wanted.claim === undefined ? restoreCluster(job, lock, wanted) : restoreClaim(job, wanted));
      }
      default:
        throw new InvalidValueError("verb", verb, "one that this release knows");
    }
  }

  /** Rejects unless this node can run restic on the repository. */
  async #probe({ location = "", fingerprint }: Partial<BackupSettings>, { signal }: Call): Promise<void> {
    const { restic, clock, transport } = this.#host;
    if (!mayRunRestic(this.#host, transport.localId))
      throw new BackupError("BACKUP_REFUSED", "it is not a master; revoada status lists them");
    if (fingerprint !== undefined && fingerprint !== (await unlessAborted(fingerprintOf(location), signal)))
      throw new BackupError("BACKUP_NO_REPOSITORY", `the repository is not in its directory ${location}`);
    await run([restic, "version"], { clock, signal });
  }

  async #create(order: RepositoryOrder, onlyIfDue: boolean, call: Call): Promise<unknown> {
    const host = this.#host;
    await using lock = await takeLock(host, "backup");
    const { nextMs = Infinity } = statusNow(host, await readBackupState(host.catalog));
    if (onlyIfDue && nextMs > host.clock.wallMs()) return undefined;
    const job = await this.#job(order, call, lock);
    const cancelled = (): boolean => call.signal.aborted && !this.signal.aborted;
    return await attemptBackup(job, lock, { cancelled, isConfigured: order.repository === undefined });
  }

  async #job(order: RepositoryOrder, call: Call, lock?: Lock): Promise<Job> {
    const host = this.#host;
    const repository = order.repository ?? (await readRepository(host.catalog));
    if (repository === undefined) throw notConfigured();
    const signal = lock === undefined ? call.signal : AbortSignal.any([call.signal, lock.signal]);
    const begin: Job["begin"] = (step, totalBytes = 0) => {
      let [bytes, toldMs] = [0, -Infinity];
      const count = (more: number): void => {
        bytes += more;
        if (host.clock.monotonicMs() - toldMs < progressMs) return;
        toldMs = host.clock.monotonicMs();
        call.emit?.({ step, bytes, totalBytes } satisfies BackupProgress).catch(() => undefined);
      };
      count(0);
      return count;
    };
    const ask: Job["ask"] = (node, verb, given, own) =>
      this.ask(node, { verb, order: given }, { signal, ...own }) as never;
    return { host, signal, begin, ask, restic: new Restic(host, repository, signal) };
  }
}
