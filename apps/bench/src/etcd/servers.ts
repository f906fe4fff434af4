import { closely, until } from "@revoada/harness";
import type { System } from "../bursts/plan.ts";
import { hostMs, pause } from "../host.ts";
import { Worker } from "../processes.ts";
import type { Member, Program } from "../turns.ts";
import type * as Caller from "./caller.ts";
import { EtcdClient, type ClientFiles } from "./client.ts";

const patienceMs = 60_000;

/** A process that serves the etcd API. */
export interface Server extends Member {
  /** Host and port. */
  readonly endpoint: string;
  kill(): Promise<void>;
  /** Starts it again after a kill. */
  start(): void | Promise<void>;
}

/** The leader of a cluster, and the other members. */
export interface Roles<Kind extends Server> {
  readonly leader: Kind;
  readonly followers: readonly Kind[];
}

/** Three servers of the etcd API, etcd's or ours, and a process of callers. */
export abstract class Servers<Kind extends Server = Server> implements AsyncDisposable {
  abstract readonly name: string;
  members: readonly Kind[] = [];
  /** Undefined if the servers speak plain HTTP. */
  tls: ClientFiles | undefined;
  protected readonly cleanup: AsyncDisposableStack = new AsyncDisposableStack();
  #caller: Worker<typeof Caller> | undefined;

  get caller(): Worker<typeof Caller> {
    return (this.#caller ??= this.cleanup.use(new Worker(new URL("./caller.ts", import.meta.url))));
  }

  urlOf({ endpoint }: Server): string {
    return `${this.tls === undefined ? "http" : "https"}://${endpoint}`;
  }

  /** Resolves once all members follow one leader. */
  async whole(): Promise<Roles<Kind>> {
    using stack = new DisposableStack();
    const clients = this.members.map(({ endpoint }) => stack.use(new EtcdClient(endpoint, { tls: this.tls })));
    return await until(
      `a leader of ${this.name}`,
      async () => {
        const statuses = await Promise.all(clients.map((client) => client.status()));
        const leaderId = statuses[0]?.leaderId ?? 0n;
        const leader = this.members[statuses.findIndex((status) => status.memberId === leaderId)];
        if (leader === undefined || statuses.some((status) => status.leaderId !== leaderId)) return undefined;
        return { leader, followers: this.members.filter((member) => member !== leader) };
      },
      closely(patienceMs),
    );
  }

  async system(): Promise<System> {
    const { leader } = await this.whole();
    return { access: { api: "etcd", endpoint: leader.endpoint, tls: this.tls }, members: this.members };
  }

  /** Callers that write at the leader. */
  program(): Program {
    const { name, caller } = this;
    let connected: Kind | undefined;
    const members = async (): Promise<readonly Member[]> => {
      const { leader, followers } = await this.whole();
      if (connected !== leader) await caller.call("connect", [leader.endpoint]);
      connected = leader;
      return [leader, ...followers];
    };
    return { name, caller, members, load: (options) => caller.call("load", options) };
  }

  /** Kills and restarts the leader. Returns the time until a follower acknowledged a write that began after the kill. */
  async failoverMs(): Promise<number> {
    const { leader, followers } = await this.whole();
    const endpoints = followers.map(({ endpoint }) => endpoint);
    await this.caller.call("connect", endpoints);
    await this.caller.call("beginWrites");
    await pause(1000 + Math.random() * 1000);
    const killedMs = hostMs();
    const gone = leader.kill();
    const acknowledgedMs = await this.caller.call("nextWrite", killedMs);
    await this.caller.call("endWrites");
    await gone;
    await leader.start();
    return acknowledgedMs - killedMs;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cleanup.disposeAsync();
  }
}
