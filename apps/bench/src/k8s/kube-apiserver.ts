import { generateKeyPairSync, randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ClientFiles } from "../etcd/client.ts";
import { pause } from "../host.ts";
import { PeerProcess, versionOf } from "../peer-process.ts";
import { ApiClient } from "./api-client.ts";

const program = "kube-apiserver";
const startTimeoutMs = 60_000;

/** The version of a Kubernetes server on the path, or undefined if it is not installed. */
export function kubernetesVersion(server: string): string | undefined {
  return versionOf(server, "--version", /v(\d[\d.]*)/);
}

/** One kube-apiserver on loopback, with RBAC and its default admission plugins. */
export class KubeApiServer extends PeerProcess {
  readonly #token = randomUUID();
  readonly #directory: string;
  readonly #port: number;

  constructor(directory: string, port: number, etcdUrls: readonly string[], tls?: ClientFiles) {
    super();
    this.#directory = directory;
    this.#port = port;
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    writeFileSync(join(directory, "accounts.key"), privateKey.export({ type: "sec1", format: "pem" }));
    writeFileSync(join(directory, "tokens.csv"), `${this.#token},admin,,system:masters\n`);
    const flags = [
      `--etcd-servers=${etcdUrls.join(",")}`,
      ...(tls === undefined
        ? []
        : [`--etcd-cafile=${tls.ca}`, `--etcd-certfile=${tls.cert}`, `--etcd-keyfile=${tls.key}`]),
      `--secure-port=${port}`,
      "--bind-address=127.0.0.1",
      "--advertise-address=127.0.0.1",
      "--endpoint-reconciler-type=none",
      "--cert-dir=.",
      "--authorization-mode=RBAC",
      "--token-auth-file=tokens.csv",
      "--service-account-issuer=https://kubernetes.default.svc",
      "--service-account-key-file=accounts.key",
      "--service-account-signing-key-file=accounts.key",
      "--service-cluster-ip-range=10.96.0.0/16",
    ];
    this.spawn(program, flags, { cwd: directory });
  }

  /** Resolves with an administrator's kubeconfig once the server is ready. */
  async kubeconfig(): Promise<string> {
    for (const untilMs = performance.now() + startTimeoutMs; ; await pause(200)) {
      try {
        const authority = readFileSync(join(this.#directory, "apiserver.crt"), "base64");
        const config = [
          `clusters: [{ name: bench, cluster: { server: "https://127.0.0.1:${this.#port}", certificate-authority-data: "${authority}" } }]`,
          `users: [{ name: admin, user: { token: "${this.#token}" } }]`,
          "contexts: [{ name: bench, context: { cluster: bench, user: admin } }]",
          "current-context: bench",
        ].join("\n");
        using api = new ApiClient(config);
        await api.call("GET", "/readyz");
        return config;
      } catch (cause) {
        if (this.child?.exitCode !== null || performance.now() > untilMs)
          throw new Error(`${program} did not become ready`, { cause });
      }
    }
  }
}
