import { join } from "node:path";
import { stablePort } from "@revoada/node/unstable/fleet";
import { startOrDispose, TemporaryDirectory } from "../leftovers.ts";
import { PeerProcess, versionOf } from "../peer-process.ts";
import { Servers } from "./servers.ts";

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

/** Three members of etcd with its default timings and its default fsync. */
export class EtcdCluster extends Servers<EtcdMember> {
  readonly name = "etcd";
  readonly #directory = this.cleanup.use(new TemporaryDirectory("etcd"));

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
    for (const member of this.members) this.cleanup.use(member).start();
    await this.whole();
  }
}
