import { join } from "node:path";
import { stablePort, until } from "@revoada/node/unstable/fleet";
import { startOrDispose, TemporaryDirectory } from "../leftovers.ts";
import { PeerProcess, versionOf } from "../peer-process.ts";
import { Worker } from "../processes.ts";
import type { Member, Program } from "../turns.ts";
import type * as Caller from "./caller.ts";
import { EtcdClient } from "./client.ts";

const patienceMs = 60_000;

/** The version of the `etcd` on the path, or undefined if it is not installed. */
export function etcdVersion(): string | undefined {
  return versionOf("etcd", "--version", /^etcd Version: (\S+)/m);
}

/** One member. */
export class EtcdMember extends PeerProcess {
  readonly name: string;
  readonly endpoint: string;
  readonly #arguments: readonly string[];

  constructor(name: string, directory: string, client: number, peer: number, cluster: string) {
    super();
    this.name = name;
    this.endpoint = `127.0.0.1:${client}`;
    this.#arguments = [
      ...["--name", name, "--data-dir", join(directory, name)],
      ...["--listen-client-urls", `http://${this.endpoint}`, "--advertise-client-urls", `http://${this.endpoint}`],
      ...[
        "--listen-peer-urls",
        `http://127.0.0.1:${peer}`,
        "--initial-advertise-peer-urls",
        `http://127.0.0.1:${peer}`,
      ],
      ...["--initial-cluster", cluster, "--initial-cluster-state", "new", "--initial-cluster-token", "revoada-bench"],
      // Apart from addresses, only the storage quota and logging differ from the defaults.
      ...["--quota-backend-bytes", String(8 * 2 ** 30), "--logger", "zap", "--log-level", "error"],
    ];
  }

  start(): void {
    this.spawn("etcd", this.#arguments);
  }
}

/** Three members of etcd with its default timings and its default fsync, and a process of callers. */
export class EtcdCluster implements AsyncDisposable {
  readonly #directory = new TemporaryDirectory("etcd");
  readonly #clients: EtcdClient[] = [];
  members: readonly EtcdMember[] = [];
  readonly caller: Worker<typeof Caller> = new Worker(new URL("./caller.ts", import.meta.url));

  static async open(): Promise<EtcdCluster> {
    return startOrDispose(new EtcdCluster(), (cluster) => cluster.#start());
  }

  async #start(): Promise<void> {
    const ports = await Promise.all(Array.from({ length: 6 }, stablePort));
    const cluster = [0, 1, 2].map((index) => `m${index}=http://127.0.0.1:${ports[3 + index]}`).join(",");
    this.members = [0, 1, 2].map((index) => {
      const client = ports[index] as number;
      return new EtcdMember(`m${index}`, this.#directory.path, client, ports[3 + index] as number, cluster);
    });
    for (const member of this.members) {
      member.start();
      this.#clients.push(new EtcdClient(member.endpoint));
    }
    await this.whole();
  }

  /** Resolves once all members follow one leader. */
  async whole(): Promise<{ readonly leader: EtcdMember; readonly followers: readonly EtcdMember[] }> {
    return until("a leader of etcd", patienceMs, async () => {
      const statuses = await Promise.all(this.#clients.map((client) => client.status()));
      const leaderId = statuses[0]?.leaderId ?? 0n;
      const leader = this.members[statuses.findIndex((status) => status.memberId === leaderId)];
      if (leader === undefined || statuses.some((status) => status.leaderId !== leaderId)) return undefined;
      return { leader, followers: this.members.filter((member) => member !== leader) };
    });
  }

  /** Callers of the leader. */
  program(reads = false): Program {
    const { caller } = this;
    let connected: EtcdMember | undefined;
    const members = async (): Promise<readonly Member[]> => {
      const { leader, followers } = await this.whole();
      if (connected !== leader) await caller.call("connect", [leader.endpoint]);
      connected = leader;
      return [leader, ...followers];
    };
    return { name: "etcd", caller, members, load: (options) => caller.call("load", options, reads) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client[Symbol.dispose]();
    await this.caller.kill();
    await Promise.all(this.members.map((member) => member.kill()));
    await this.#directory[Symbol.asyncDispose]();
  }
}
