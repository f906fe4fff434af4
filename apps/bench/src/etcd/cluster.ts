import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { stablePort } from "@revoada/harness";
import { startOrDispose, TemporaryDirectory } from "../leftovers.ts";
import { PeerProcess, versionOf } from "../peer-process.ts";
import type { ClientFiles } from "./client.ts";
import { Servers } from "./servers.ts";

export const noEtcd = "Not measured: `etcd` is not on the path.";

/** The version of the `etcd` on the path, or undefined if it is not installed. */
export function etcdVersion(): string | undefined {
  return versionOf("etcd", "--version", /^etcd Version: (\S+)/m);
}

/** One self-signed certificate, for the members and their clients. */
function makeCertificate(directory: string): ClientFiles {
  const cert = join(directory, "etcd.crt");
  const key = join(directory, "etcd.key");
  const newKey = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", key];
  const names = ["-subj", "/CN=etcd", "-addext", "subjectAltName=IP:127.0.0.1"];
  execFileSync("openssl", ["req", "-x509", ...newKey, ...names, "-out", cert], { stdio: "pipe", timeout: 30_000 });
  return { ca: cert, cert, key };
}

function tlsFlags({ ca, cert, key }: ClientFiles): readonly string[] {
  const settings = [`cert-file=${cert}`, `key-file=${key}`, `trusted-ca-file=${ca}`, "client-cert-auth"];
  return settings.flatMap((setting) => [`--${setting}`, `--peer-${setting}`]);
}

/** One member. */
export class EtcdMember extends PeerProcess {
  readonly name: string;
  readonly endpoint: string;
  readonly #arguments: readonly string[];

  constructor(name: string, directory: string, clientUrl: string, peerUrl: string, flags: readonly string[]) {
    super();
    this.name = name;
    this.endpoint = new URL(clientUrl).host;
    this.#arguments = [
      ...["--name", name, "--data-dir", join(directory, name)],
      ...["--listen-client-urls", clientUrl, "--advertise-client-urls", clientUrl],
      ...["--listen-peer-urls", peerUrl, "--initial-advertise-peer-urls", peerUrl],
      ...flags,
      ...["--initial-cluster-state", "new", "--initial-cluster-token", "revoada-bench"],
      // Apart from addresses and TLS, only the storage quota and logging differ from the defaults.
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

  /** With `tls`, clients and members must present a certificate. */
  static async open({ tls = false }: { readonly tls?: boolean } = {}): Promise<EtcdCluster> {
    return startOrDispose(new EtcdCluster(), (cluster) => cluster.#start(tls));
  }

  async #start(tls: boolean): Promise<void> {
    const ports = await Promise.all(Array.from({ length: 6 }, stablePort));
    const urlAt = (index: number): string => `${tls ? "https" : "http"}://127.0.0.1:${ports[index]}`;
    const cluster = [0, 1, 2].map((index) => `m${index}=${urlAt(3 + index)}`).join(",");
    if (tls) this.tls = makeCertificate(this.#directory.path);
    const flags = ["--initial-cluster", cluster, ...(this.tls === undefined ? [] : tlsFlags(this.tls))];
    this.members = [0, 1, 2].map(
      (index) => new EtcdMember(`m${index}`, this.#directory.path, urlAt(index), urlAt(3 + index), flags),
    );
    for (const member of this.members) this.cleanup.use(member).start();
    await this.whole();
  }
}
