import { PassThrough } from "node:stream";
import { type Duplex, isFabricError, type OverviewRepository } from "@revoada/fabric";
import { refuseLimited } from "@revoada/service-kit/internal";
import { ignore, memberAllows, messageOf, sleep, unlessAborted, waitAtMost } from "@revoada/utils";
import { BackupNode } from "./backup-node.ts";
import type { Call } from "./calls.ts";
import { configure, notConfigured, removeSettings } from "./configure.ts";
import {
  backupOrder,
  configureOrder,
  deleteOrder,
  fileOrder,
  repositoryOrder,
  restoreOrder,
  withoutUser,
} from "./core/orders.ts";
import type {
  BackupFileOrder,
  BackupOrder,
  BackupProgress,
  BackupReport,
  BackupSettings,
  BackupState,
  BackupStatus,
  BackupSummary,
  ConfigureOrder,
  DeleteOrder,
  FileAnswer,
  ListedBackup,
  RepositoryOrder,
  RestoreOrder,
} from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import { adoptDefaults } from "./migrations/default-schedules.ts";
import { mayRunRestic } from "./nodes.ts";
import { isDirectory } from "./repository-directory.ts";
import { parseOrder } from "./requests.ts";
import { Schedule, statusNow } from "./schedule.ts";
import { maxErrorLength, readBackupState, updateState } from "./store.ts";

const probeMs = 20_000;
const locateMs = 3_000;
const checkMs = 20_000;
const recheckMs = 5_000;

/** Options of a call of {@link Backups}. */
export interface BackupCallOptions {
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: BackupProgress) => void) | undefined;
}

/** The status, with the masters and why each cannot use the configured repository, if so. */
export interface BackupOverview extends BackupStatus {
  readonly masters: readonly { readonly node: string; readonly problem?: string }[];
  /** True if the check of the next backup has not ended in time, so that `problem` is that of an earlier one. */
  readonly isUnchecked?: boolean;
}

/**
 * The backups of a cluster. Any master that reaches the configured repository does the work; a repository in an order is opened on this node.
 * All calls reject on a node with a worker or observer token.
 */
export interface Backups {
  /** Also checks whether the next backup can work. */
  status(): Promise<BackupOverview>;
  configure(order: ConfigureOrder, options?: BackupCallOptions): Promise<BackupOverview>;
  /** Forgets the repository, its password, the schedule and the last outcome. Deletes no backup. */
  unconfigure(): Promise<BackupOverview>;
  /** Rejects with `BACKUP_PARTIAL` if the backup was stored without data that nobody chose to leave out. */
  create(order?: RepositoryOrder, options?: BackupCallOptions): Promise<BackupReport>;
  /** Those of all clusters in the repository, oldest first. */
  list(order?: RepositoryOrder, options?: BackupCallOptions): Promise<readonly ListedBackup[]>;
  /** Reads and unpacks all of a backup. Rejects as a restore would, or with `BACKUP_PARTIAL`. */
  verify(order: BackupOrder, options?: BackupCallOptions): Promise<BackupReport>;
  /** Takes effect at once and as a whole, after all data has been read. Cancels a running backup. */
  restore(order: RestoreOrder, options?: BackupCallOptions): Promise<BackupReport>;
  /** Deletes backups and frees their space. Returns them. */
  delete(order: DeleteOrder, options?: BackupCallOptions): Promise<readonly BackupSummary[]>;
  /** Ends what {@link BackupStatus.running} names, on whichever node, and returns that. */
  cancel(): Promise<{ readonly cancelled?: string | undefined }>;
}

/** A node's part in the backups of its cluster. */
export interface BackupService extends Backups, AsyncDisposable {
  /** Where the configured repository is, without opening it. */
  repository?(): Promise<OverviewRepository | undefined>;
  /** Lists or fetches files of one volume. It reads only as fast as its answers are taken, and takes no lock. */
  files?(order: BackupFileOrder, signal: AbortSignal): AsyncIterable<FileAnswer>;
  /** Answers a stream of {@link BackupHost.protocol}. */
  serve(stream: Duplex): Promise<void>;
  /** Runs the schedule, deletes replaced data that is due, and sets the metrics from now on. Call it once, on masters. Returns a function for the latest known status. */
  follow(): () => BackupStatus | undefined;
}

/** Opens the backups of one node. */
export function openBackups(host: BackupHost): BackupService {
  return new Service(host);
}

/** A master that has the repository's directory, with the file server that it is mounted from. */
interface DirectoryHolder {
  readonly node: string;
  readonly server?: string;
}

function answerOf(item: object): FileAnswer {
  // The bytes of a call are valid only until they have been emitted.
  if (item instanceof Uint8Array) return { bytes: Buffer.from(item) };
  return "source" in item ? (item as FileAnswer) : { progress: item as BackupProgress };
}

class Service implements BackupService {
  readonly #host: BackupHost;
  readonly #node: BackupNode;

  constructor(host: BackupHost) {
    this.#host = host;
    this.#node = new BackupNode(host);
  }

  async status(): Promise<BackupOverview> {
    this.#requireTrusted();
    const { catalog, clock } = this.#host;
    await adoptDefaults(this.#host, await readBackupState(catalog));
    const before = await readBackupState(catalog);
    const { settings } = before;
    if (settings === undefined) return { ...statusNow(this.#host, before), masters: [] };
    const check = this.#findObstacle(true)
      .then((obstacle) => this.#recordObstacle(before, obstacle))
      .catch(ignore("the last recorded obstacle is shown"));
    const probes = Promise.all(this.#masters().map((node) => this.#probe(node, settings)));
    const isUnchecked =
      (await waitAtMost(
        probeMs,
        check.then(() => true),
        { clock },
      )) === undefined;
    return {
      ...(isUnchecked && { isUnchecked }),
      masters: await probes,
      ...statusNow(this.#host, await readBackupState(catalog)),
    };
  }

  async repository(): Promise<OverviewRepository | undefined> {
    this.#requireTrusted();
    const { settings } = await readBackupState(this.#host.catalog);
    if (settings === undefined) return undefined;
    const { location } = settings;
    // It goes into messages, and some servers take a token as the name of the user.
    if (!isDirectory(location)) return { location: withoutUser(location) };
    const answers = await Promise.all(this.#masters().map((node) => this.#locate(node, settings)));
    return { location, holders: answers.filter((answer) => answer !== undefined) };
  }

  async configure(
    given: ConfigureOrder,
    { signal = this.#node.signal }: BackupCallOptions = {},
  ): Promise<BackupOverview> {
    this.#requireTrusted();
    const order = await parseOrder(configureOrder, given);
    if (order.repository !== undefined) await this.#runnerFor(order);
    await configure(this.#host, order, signal);
    return this.status();
  }

  async unconfigure(): Promise<BackupOverview> {
    this.#requireTrusted();
    await removeSettings(this.#host);
    return this.status();
  }

  async create(order?: RepositoryOrder, options?: BackupCallOptions): Promise<BackupReport> {
    return this.#run("create", await parseOrder(repositoryOrder, order), options);
  }

  async list(order?: RepositoryOrder, options?: BackupCallOptions): Promise<readonly ListedBackup[]> {
    return this.#run("list", await parseOrder(repositoryOrder, order), options);
  }

  async verify(order: BackupOrder, options?: BackupCallOptions): Promise<BackupReport> {
    return this.#run("verify", await parseOrder(backupOrder, order), options);
  }

  async restore(order: RestoreOrder, options?: BackupCallOptions): Promise<BackupReport> {
    return this.#run("restore", await parseOrder(restoreOrder, order), options);
  }

  async delete(order: DeleteOrder, options?: BackupCallOptions): Promise<readonly BackupSummary[]> {
    return this.#run("delete", await parseOrder(deleteOrder, order), options);
  }

  async *files(order: BackupFileOrder, signal: AbortSignal): AsyncGenerator<FileAnswer, void> {
    const over = new AbortController();
    const call = { signal: AbortSignal.any([signal, over.signal]) };
    const answers = new PassThrough({ objectMode: true });
    const emit = (item: object): Promise<void> =>
      unlessAborted(new Promise((resolve) => answers.write(answerOf(item), () => resolve())), call.signal);
    const work = this.#ask("files", await parseOrder(fileOrder, order), { ...call, emit });
    void Promise.allSettled([work]).then(() => answers.end());
    try {
      yield* answers as AsyncIterable<FileAnswer>;
      await work;
    } finally {
      over.abort();
    }
  }

  async cancel(): ReturnType<Backups["cancel"]> {
    this.#requireTrusted();
    return { cancelled: await this.#node.cancel() };
  }

  serve(stream: Duplex): Promise<void> {
    return this.#node.serve(stream);
  }

  follow(): () => BackupStatus | undefined {
    const schedule = new Schedule(this.#host, this.#node.signal);
    schedule
      .run({ backUpIfDue: () => this.#run("create-if-due", {}), verifyIfDue: () => this.#run("verify-if-due", {}) })
      .catch((error: unknown) => this.#host.logger.error("the schedule of backups has stopped", { error }));
    void this.#keepChecking(schedule);
    void this.#node.expiry.run();
    return () => schedule.status();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#node[Symbol.asyncDispose]();
  }

  /** The first live master checks for all. An obstacle counts once it is seen twice, so that the restart of a node is none. */
  async #keepChecking(schedule: Schedule): Promise<void> {
    const { clock, nodes, nodeName, logger } = this.#host;
    const { signal } = this.#node;
    let isSuspect = false;
    for (let checkedMs = clock.monotonicMs(); !signal.aborted; await sleep(recheckMs, { clock, signal })) {
      try {
        const state = schedule.status();
        if (state?.settings === undefined) continue;
        const isBlocked = state.obstacle !== undefined;
        const isFirst =
          nodes.list().find(({ id, isAlive }) => isAlive && mayRunRestic(this.#host, id))?.name === nodeName;
        const isDue = clock.monotonicMs() - checkedMs >= checkMs;
        if (!isFirst || !(isDue || isSuspect || isBlocked)) continue;
        const obstacle = await this.#findObstacle(false);
        if (obstacle === undefined || isSuspect) await this.#recordObstacle(state, obstacle);
        isSuspect = obstacle !== undefined;
        checkedMs = clock.monotonicMs();
      } catch (error) {
        logger.debug("failed to check whether backups can work", { error });
      }
    }
  }

  /** Rejects if that cannot be told, as without a quorum. */
  async #findObstacle(isFresh: boolean): Promise<string | undefined> {
    const { signal } = this.#node;
    try {
      const found = await this.#node.ask(await this.#runnerFor({}), { verb: "check", order: isFresh }, { signal });
      return (found as readonly string[]).join("; ").slice(0, maxErrorLength) || undefined;
    } catch (error) {
      if (signal.aborted || (isFabricError(error) && error.retryable)) throw error;
      return messageOf(error).slice(0, maxErrorLength);
    }
  }

  async #recordObstacle(checked: BackupState, obstacle: string | undefined): Promise<void> {
    if (obstacle === checked.obstacle) return;
    if (obstacle !== undefined) this.#host.logger.warn("the next backup will fail", { reason: obstacle });
    await updateState(this.#host.catalog, (state) =>
      state.settings?.changedMs === checked.settings?.changedMs ? { ...state, obstacle } : state,
    );
  }

  #requireTrusted(): void {
    refuseLimited(this.#host, this.#host.transport.localId, "use backups");
  }

  #run<T>(verb: string, order: RepositoryOrder, options: BackupCallOptions = {}): Promise<T> {
    const { signal = this.#node.signal, onProgress } = options;
    const emit = async (item: object): Promise<void> => onProgress?.(item as BackupProgress);
    return this.#ask(verb, order, { signal, emit });
  }

  async #ask<T>(verb: string, order: RepositoryOrder, call: Call): Promise<T> {
    this.#requireTrusted();
    return (await this.#node.ask(await this.#runnerFor(order), { verb, order }, call)) as T;
  }

  /** By name, so that all nodes choose the same one. */
  #masters(): readonly string[] {
    return this.#host.nodes.list().flatMap(({ id, name }) => (mayRunRestic(this.#host, id) ? name : []));
  }

  #liveMaster(): string {
    const { nodes } = this.#host;
    const master = nodes.list().find(({ id, isAlive }) => isAlive && mayRunRestic(this.#host, id));
    if (master === undefined) throw new BackupError("BACKUP_REFUSED", "no master is alive; see revoada status");
    return master.name;
  }

  async #runnerFor({ repository, historyOf }: Partial<RestoreOrder>): Promise<string> {
    // It needs no repository, but the key to the Secrets of the point.
    if (historyOf !== undefined) return this.#liveMaster();
    const settings = repository === undefined ? (await readBackupState(this.#host.catalog)).settings : {};
    if (settings === undefined) throw notConfigured();
    const problems: string[] = [];
    let earlier: string | undefined;
    for (const node of repository === undefined ? this.#masters() : [this.#host.nodeName]) {
      const { problem } = await this.#probe(node, settings);
      if (problem !== undefined) problems.push(`on ${node}: ${problem}`);
      else if (this.#savesPaths(node)) return node;
      // A master of 0.6.0 is the last choice: it calls a backup whole that lacks the paths of machines.
      else earlier ??= node;
    }
    if (earlier !== undefined) return earlier;
    throw new BackupError("BACKUP_NO_REPOSITORY", `cannot use the repository ${problems.join("; ")}`);
  }

  #savesPaths(node: string): boolean {
    const { nodes, nodeName } = this.#host;
    return node === nodeName || nodes.list().some((one) => one.name === node && memberAllows(one, "backupPaths"));
  }

  /** Asks a master about the repository's directory. Undefined if it lacks that. */
  #locate(node: string, order: BackupSettings): Promise<DirectoryHolder | undefined> {
    return this.#node
      .ask(node, { verb: "locate", order }, { signal: AbortSignal.timeout(locateMs) })
      .then((server): DirectoryHolder => ({ node, ...(typeof server === "string" && { server }) }))
      .catch(ignore("backup status says why a master cannot use the repository"));
  }

  #probe(node: string, order: Partial<BackupSettings>): Promise<BackupOverview["masters"][number]> {
    return this.#node.ask(node, { verb: "probe", order }, { signal: AbortSignal.timeout(probeMs) }).then(
      () => ({ node }),
      (error: unknown) => ({ node, problem: messageOf(error) }),
    );
  }
}
