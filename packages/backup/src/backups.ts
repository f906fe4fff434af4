import { type Duplex, NodeRestrictedError } from "@revoada/fabric";
import { messageOf } from "@revoada/fabric/util";
import { BackupNode, isTrusted, mayRunRestic } from "./backup-node.ts";
import { configure, notConfigured, removeSettings } from "./configure.ts";
import { parseBackupOrder, parseConfigureOrder, parseRepositoryOrder, parseRestoreOrder } from "./core/orders.ts";
import type {
  BackupOrder,
  BackupProgress,
  BackupReport,
  BackupSettings,
  BackupStatus,
  BackupSummary,
  ConfigureOrder,
  RepositoryOrder,
  RestoreOrder,
} from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import { Schedule, statusNow } from "./schedule.ts";
import { readBackupState } from "./store.ts";

const probeMs = 20_000;

/** Options of a call of {@link Backups}. */
export interface BackupCallOptions {
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: BackupProgress) => void) | undefined;
}

/** The status, with the masters and why each cannot use the configured repository, if so. */
export interface BackupOverview extends BackupStatus {
  readonly masters: readonly { readonly node: string; readonly problem?: string }[];
}

/**
 * The backups of a cluster. Any master that reaches the configured repository does the work; a repository in an order is opened on this node.
 * All calls reject on a node with a worker or observer token.
 */
export interface Backups {
  status(): Promise<BackupOverview>;
  configure(order: ConfigureOrder, options?: BackupCallOptions): Promise<BackupOverview>;
  /** Forgets the repository, its password, the schedule and the last outcome. Deletes no backup. */
  unconfigure(): Promise<BackupOverview>;
  /** Rejects with `BACKUP_PARTIAL` if the backup was stored without a volume or blob. */
  create(order?: RepositoryOrder, options?: BackupCallOptions): Promise<BackupReport>;
  /** Those of all clusters in the repository, oldest first. */
  list(order?: RepositoryOrder, options?: BackupCallOptions): Promise<readonly BackupSummary[]>;
  /** Reads all of a backup. Rejects with `BACKUP_DAMAGED` or `BACKUP_PARTIAL`. */
  verify(order: BackupOrder, options?: BackupCallOptions): Promise<BackupReport>;
  /** Takes effect at once and as a whole, after all data has been read. */
  restore(order: RestoreOrder, options?: BackupCallOptions): Promise<BackupReport>;
}

/** A node's part in the backups of its cluster. */
export interface BackupService extends Backups, AsyncDisposable {
  /** Answers a stream of {@link BackupHost.protocol}. */
  serve(stream: Duplex): Promise<void>;
  /** Runs the schedule and sets the metrics from now on. Call it once, on masters. Returns a function for the latest known status. */
  follow(): () => BackupStatus | undefined;
}

/** Opens the backups of one node. */
export function openBackups(host: BackupHost): BackupService {
  return new Service(host);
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
    const state = await readBackupState(this.#host.catalog);
    const { settings } = state;
    const status = statusNow(this.#host, state);
    const masters = settings && (await Promise.all(this.#masters().map((node) => this.#probe(node, settings))));
    return { ...status, masters: masters ?? [] };
  }

  async configure(
    given: ConfigureOrder,
    { signal = this.#node.signal }: BackupCallOptions = {},
  ): Promise<BackupOverview> {
    this.#requireTrusted();
    const order = parseConfigureOrder(given);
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
    return this.#run("create", parseRepositoryOrder(order), options);
  }

  async list(order?: RepositoryOrder, options?: BackupCallOptions): Promise<readonly BackupSummary[]> {
    return this.#run("list", parseRepositoryOrder(order), options);
  }

  async verify(order: BackupOrder, options?: BackupCallOptions): Promise<BackupReport> {
    return this.#run("verify", parseBackupOrder(order), options);
  }

  async restore(order: RestoreOrder, options?: BackupCallOptions): Promise<BackupReport> {
    return this.#run("restore", parseRestoreOrder(order), options);
  }

  serve(stream: Duplex): Promise<void> {
    return this.#node.serve(stream);
  }

  follow(): () => BackupStatus | undefined {
    const schedule = new Schedule(this.#host, this.#node.signal);
    schedule
      .run(() => this.#run("create-if-due", {}))
      .catch((error: unknown) => this.#host.logger.error("the schedule of backups has stopped", { error }));
    return () => schedule.status();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#node[Symbol.asyncDispose]();
  }

  #requireTrusted(): void {
    if (!isTrusted(this.#host, this.#host.transport.localId)) throw new NodeRestrictedError("use backups");
  }

  async #run<T>(verb: string, order: RepositoryOrder, options: BackupCallOptions = {}): Promise<T> {
    this.#requireTrusted();
    const { signal = this.#node.signal, onProgress } = options;
    const emit = async (item: object): Promise<void> => onProgress?.(item as BackupProgress);
    return (await this.#node.ask(await this.#runnerFor(order), { verb, order }, { signal, emit })) as T;
  }

  /** By name, so that all nodes choose the same one. */
  #masters(): readonly string[] {
    return this.#host.nodes.list().flatMap(({ id, name }) => (mayRunRestic(this.#host, id) ? name : []));
  }

  async #runnerFor({ repository }: RepositoryOrder): Promise<string> {
    const settings = repository === undefined ? (await readBackupState(this.#host.catalog)).settings : {};
    if (settings === undefined) throw notConfigured();
    const problems: string[] = [];
    for (const node of repository === undefined ? this.#masters() : [this.#host.nodeName]) {
      const { problem } = await this.#probe(node, settings);
      if (problem === undefined) return node;
      problems.push(`on ${node}: ${problem}`);
    }
    throw new BackupError("BACKUP_NO_REPOSITORY", `cannot use the repository ${problems.join("; ")}`);
  }

  #probe(node: string, order: Partial<BackupSettings>): Promise<BackupOverview["masters"][number]> {
    return this.#node.ask(node, { verb: "probe", order }, { signal: AbortSignal.timeout(probeMs) }).then(
      () => ({ node }),
      (error: unknown) => ({ node, problem: messageOf(error) }),
    );
  }
}
