import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { cpuSecondsOf, pause, residentBytesOf } from "../host.ts";
import { noteProcess } from "../leftovers.ts";
import type { Member } from "../turns.ts";
import { ApiClient } from "./api-client.ts";

const program = "kube-apiserver";
const startTimeoutMs = 60_000;

/** The version of the `kube-apiserver` on the path, or undefined if it is not installed. */
export function kubeApiServerVersion(): string | undefined {
  const { status, stdout } = spawnSync(program, ["--version"], { encoding: "utf8", timeout: 10_000 });
  return status === 0 ? /v(\d[\d.]*)/.exec(stdout)?.[1] : undefined;
}

/** One kube-apiserver on loopback, with RBAC and its default admission plugins. */
export class KubeApiServer implements Member, AsyncDisposable {
  readonly #token = randomUUID();
  readonly #directory: string;
  readonly #port: number;
  readonly #child: ChildProcess;
  readonly #exited: Promise<unknown>;

  constructor(directory: string, port: number, etcdEndpoint: string) {
    this.#directory = directory;
    this.#port = port;
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    writeFileSync(join(directory, "accounts.key"), privateKey.export({ type: "sec1", format: "pem" }));
    writeFileSync(join(directory, "tokens.csv"), `${this.#token},admin,,system:masters\n`);
    const flags = [
      `--etcd-servers=http://${etcdEndpoint}`,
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
    this.#child = spawn(program, flags, { cwd: directory, stdio: "ignore" });
    this.#exited = once(this.#child, "exit").finally(noteProcess(this.#child.pid ?? 0));
  }

  /** Resolves with an administrator's kubeconfig once the server is ready. */
  async kubeconfig(): Promise<string> {
    for (const untilMs = performance.now() + startTimeoutMs; ; await pause(200)) {
      try {
        const authority = readFileSync(join(this.#directory, "apiserver.crt"), "base64");
        const config = `server: https://127.0.0.1:${this.#port}\ncertificate-authority-data: ${authority}\ntoken: ${this.#token}`;
        using api = new ApiClient(config);
        await api.call("GET", "/readyz");
        return config;
      } catch (cause) {
        if (this.#child.exitCode !== null || performance.now() > untilMs)
          throw new Error(`${program} did not become ready`, { cause });
      }
    }
  }

  get cpuSeconds(): number {
    return cpuSecondsOf(this.#child.pid ?? 0);
  }

  get residentBytes(): number {
    return residentBytesOf(this.#child.pid ?? 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#exited;
  }
}
