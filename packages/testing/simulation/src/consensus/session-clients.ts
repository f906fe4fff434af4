import type { Session } from "@revoada/consensus-raft";
import type { Committed } from "@revoada/fabric";
import type { SeededRandom } from "@revoada/fabric/memory";
import type { RegisterCommand } from "./register-machine.ts";
import { ProcessDiedError, type SimulatedReplica, type Surroundings } from "./replica.ts";

/** No session could be opened, so that the command was never sent. */
export class NeverProposedError extends Error {}

type OpenSession = Promise<Session<RegisterCommand, string>>;

/** Clients at each replica, with a session each. */
const clientsEach = 3;
/** How long a command is retried, in election timeouts. Long enough for several unknown outcomes. */
const patience = 35;

function processDied(): ProcessDiedError {
  return new ProcessDiedError("the process died");
}

/** Clients that propose through sessions. A retried command must take effect once. */
export class SessionClients {
  readonly #world: Surroundings;
  /** A session ends with the process that opened it. */
  readonly #open = new WeakMap<SimulatedReplica["life"], (OpenSession | undefined)[]>();

  constructor(world: Surroundings) {
    this.#world = world;
  }

  /** Undefined if this command goes without a session. */
  propose(replica: SimulatedReplica, command: RegisterCommand): Promise<Committed<string>> | undefined {
    const { setup, random } = this.#world;
    if (setup.sessions === undefined) return undefined;
    const own = random.fork(`session-${command.id}`);
    return own.chance(0.6) ? this.#propose(replica, command, own) : undefined;
  }

  async #propose(
    replica: SimulatedReplica,
    command: RegisterCommand,
    random: SeededRandom,
  ): Promise<Committed<string>> {
    const client = random.below(clientsEach);
    const session = await this.#sessionOf(replica, client);
    const timeoutMs = patience * this.#world.setup.electionTimeoutMs;
    const committed = await replica.whileUp(session.propose(command, { timeoutMs }));
    if (random.chance(0.03)) this.#close(replica, client, session);
    return committed;
  }

  async #sessionOf(replica: SimulatedReplica, client: number): OpenSession {
    const { life } = replica;
    const open = this.#open.getOrInsert(life, []);
    let session = await open[client]?.catch(() => undefined);
    if (session?.expired !== false) {
      const opening = this.#opened(replica, life);
      open[client] = opening;
      session = await opening;
    }
    if (!replica.isUp || replica.life !== life) throw new NeverProposedError("no session", { cause: processDied() });
    return session;
  }

  async #opened(replica: SimulatedReplica, life: SimulatedReplica["life"]): OpenSession {
    const { sessions } = life;
    if (sessions === undefined) throw new TypeError("a log without sessions");
    const isAlive = replica.isUp && replica.life === life;
    try {
      const session = await (isAlive ? replica.whileUp(sessions.openSession()) : Promise.reject(processDied()));
      this.#world.totals.sessionsOpened += 1;
      return session;
    } catch (error) {
      throw new NeverProposedError("no session", { cause: error });
    }
  }

  #close(replica: SimulatedReplica, client: number, session: Session<RegisterCommand, string>): void {
    const open = replica.isUp ? this.#open.get(replica.life) : undefined;
    if (open !== undefined) open[client] = undefined;
    replica.whileUp(session.close()).then(
      () => {
        this.#world.totals.sessionsClosed += 1;
      },
      () => undefined,
    );
  }
}
