import { access, mkdir } from "node:fs/promises";
import { join } from "node:path";
import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import type { MemberStatusLine } from "@revoada/host/internal/client";
import { ignore } from "@revoada/utils";
import { stablePort } from "../ports.ts";
import { closely, until } from "../waiting.ts";
import { type Connect, Daemon, type DaemonClient, type DaemonHost } from "./daemon.ts";

/** The settings of a {@link Fleet}. */
export interface FleetOptions {
  readonly directory: string;
  readonly size: number;
  readonly topology?: string;
  /** A strategy name or file. Default: homelab. */
  readonly strategy?: string;
  /** Number of masters and voters in the topology and strategy. Default: 3. */
  readonly masters?: number;
  readonly extraArguments?: readonly string[];
  /** The command that stands for `revoada`, unless a daemon's host names one. */
  readonly program?: readonly string[];
  /** The host of each daemon, by index. Default: loopback. */
  readonly hostOf?: (index: number) => DaemonHost;
}

/** A status and the daemon that gave it. */
export interface Observed<Client extends DaemonClient> {
  readonly daemon: Daemon<Client>;
  readonly status: NodeStatus;
}

/** Options for waiting on a formation. */
export interface ShapeOptions {
  /** How many members should be alive and in a role. */
  readonly alive: number;
  readonly withinMs?: number;
  /** A daemon to skip, because it is known to be unresponsive. */
  readonly without?: Daemon;
}

/** How long starting and forming may take on a busy machine. */
const formWithinMs = 60_000;

/** Daemons on loopback that become one cluster: the first one founds it, the others join with its token. */
export class Fleet<Client extends DaemonClient> implements AsyncDisposable {
  readonly daemons: readonly Daemon<Client>[];
  readonly #options: FleetOptions;

  constructor(connect: Connect<Client>, options: FleetOptions) {
    this.#options = options;
    const common = options.program === undefined ? {} : { program: options.program };
    this.daemons = Array.from({ length: options.size }, (_, index) => {
      const name = `node-${index + 1}`;
      return new Daemon(connect, name, join(options.directory, name), { ...common, ...options.hostOf?.(index) });
    });
  }

  get founder(): Daemon<Client> {
    return this.daemons[0] as Daemon<Client>;
  }

  /** Starts all daemons and resolves once each answers on its control socket. */
  async form(): Promise<void> {
    const { directory, topology = "cluster_3m_nw", strategy = "homelab" } = this.#options;
    await mkdir(directory, { recursive: true });
    this.founder.start([
      "--bootstrap",
      "--topology",
      topology,
      "--strategy",
      strategy,
      ...(await listening(this.founder)),
      ...this.#standing(this.founder),
    ]);
    const token = this.founder.tokenFile();
    await this.#untilUp(this.founder, () => access(token).then(() => true));
    for (const [index, daemon] of this.daemons.entries()) {
      if (index > 0) daemon.start(["--join", token, ...(await listening(daemon)), ...this.#standing(daemon)]);
    }
    await Promise.all(this.daemons.map((daemon) => this.#identify(daemon)));
  }

  /** Starts a daemon again from its data directory. `flags` apply to this start only. */
  async restart(daemon: Daemon<Client>, flags: readonly string[] = []): Promise<void> {
    daemon.start([...this.#standing(daemon), ...flags]);
    await this.#identify(daemon);
  }

  async restartAll(): Promise<void> {
    await Promise.all(this.daemons.map((daemon) => this.restart(daemon)));
  }

  async stopAll(): Promise<void> {
    await Promise.all(this.daemons.map((daemon) => daemon.stop()));
  }

  running(): readonly Daemon<Client>[] {
    return this.daemons.filter((daemon) => daemon.isRunning());
  }

  byId(id: string): Daemon<Client> {
    const daemon = this.daemons.find((candidate) => candidate.id === id);
    if (daemon === undefined) throw new Error(`no daemon has the id ${id}`);
    return daemon;
  }

  /** The status of the leader with the highest term. Skips `without`, which is known to be unresponsive. */
  async leader(options: { readonly withinMs?: number; readonly without?: Daemon } = {}): Promise<Observed<Client>> {
    const { withinMs = formWithinMs, without } = options;
    const asked = this.running().filter((daemon) => daemon !== without);
    return until(
      "a leader",
      async () => {
        const answers = await Promise.all(
          asked
            .filter((daemon) => daemon.isRunning())
            .map(async (daemon) => ({
              daemon,
              status: await daemon.status().catch(ignore("the daemon is starting or has been killed")),
            })),
        );
        return answers
          .filter((answer): answer is Observed<Client> => answer.status?.consensus.role === "leader")
          .toSorted((a, b) => b.status.consensus.term - a.status.consensus.term)[0];
      },
      closely(withinMs),
    );
  }

  /** Waits until the leader's status satisfies {@link isWhole}. */
  async whole(options: ShapeOptions): Promise<Observed<Client>> {
    return this.#until(`a whole formation of ${options.alive}`, isWhole, options);
  }

  /** Waits until the leader's status satisfies {@link isManned}. */
  async manned(options: ShapeOptions): Promise<Observed<Client>> {
    return this.#until(`a manned formation of ${options.alive}`, isManned, options);
  }

  async #until(what: string, isThere: typeof isWhole, options: ShapeOptions): Promise<Observed<Client>> {
    const { alive, withinMs = formWithinMs, without } = options;
    return until(
      what,
      async () => {
        const observed = await this.leader({ withinMs, ...(without === undefined ? {} : { without }) });
        return isThere(observed.status, alive, this.#options.masters) ? observed : undefined;
      },
      closely(withinMs),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(
      this.daemons.map(async (daemon) => {
        await daemon.kill();
        await daemon.endPrograms();
      }),
    );
    for (const daemon of this.daemons) await daemon.checkLog();
  }

  /** Arguments passed to a daemon at every start. */
  #standing(daemon: Daemon<Client>): readonly string[] {
    const extra = [...(this.#options.extraArguments ?? []), ...(daemon.host.extraArguments ?? [])];
    return ["--name", daemon.name, "--zone", `zone-${(this.daemons.indexOf(daemon) % 3) + 1}`, ...extra];
  }

  async #identify(daemon: Daemon<Client>): Promise<void> {
    await this.#untilUp(daemon, async () => {
      daemon.id = (await daemon.status()).id;
      return true;
    });
  }

  async #untilUp(daemon: Daemon<Client>, attempt: () => Promise<true>): Promise<void> {
    const ended = await until(
      daemon.name,
      async () => {
        // Fail early if a daemon has exited, instead of waiting for the deadline.
        const failure = await daemon.failure();
        return failure ?? (await attempt());
      },
      closely(formWithinMs),
    );
    if (ended !== true) throw ended;
  }
}

async function listening({ host }: Daemon): Promise<readonly string[]> {
  return ["--listen", host.listen ?? `127.0.0.1:${await stablePort()}`];
}

function serves(member: MemberStatusLine): boolean {
  return member.state === "active" && member.status === "alive";
}

/**
 * True if the given number of live masters vote, in both the formation and the log's configuration, and every other
 * live node has a role. The configuration follows a voter change only once it is sealed; other blocks may still be
 * unsealed.
 */
function isManned(status: NodeStatus, alive: number, wanted = 3): boolean {
  const masters = status.members.filter((member) => member.role === "master" && serves(member));
  const voters = status.members.filter((member) => member.replica === "voter");
  return (
    status.members.filter(serves).length === alive &&
    masters.length === wanted &&
    voters.length === wanted &&
    voters.every((voter) => masters.includes(voter) && status.consensus.voters.includes(voter.id)) &&
    status.consensus.voters.length === wanted &&
    !status.consensus.joint
  );
}

/** True if {@link isManned} holds and every block is sealed. */
export function isWhole(status: NodeStatus, alive: number, wanted = 3): boolean {
  return isManned(status, alive, wanted) && status.chain.sealedHeight === status.chain.height;
}
