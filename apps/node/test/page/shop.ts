/** Five daemons that run programs of all faces, for the page's tests and screenshots. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { program, stablePort } from "@revoada/harness";
import { commands } from "../../src/cli/commands.ts";
import { runCli } from "../../src/cli/run.ts";
import { captureIo } from "../helpers.ts";
import { type Daemon, Fleet } from "../processes/fleet.ts";

const serving = 'for n in $(seq 600); do echo "GET /orders/$n 200"; sleep 1; done';

export function deployment(namespace: string, name: string, replicas: number, spec = {}, script = serving): object {
  const labels = { app: name };
  const containers = [{ name, command: ["/bin/sh", "-c", script] }];
  return {
    ...{ apiVersion: "apps/v1", kind: "Deployment", metadata: { namespace, name } },
    spec: {
      replicas,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers, ...spec } },
    },
  };
}

export const nomadJob = (name: string, more = ""): string => `
job "${name}" {
  ${more}
  group "main" {
    task "main" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo ${name} started; exec sleep 600"]
      }
    }
  }
}`;

export const manifest = (...objects: readonly object[]): string =>
  objects.map((one) => JSON.stringify(one)).join("\n---\n");

const podAffinityTerm = { labelSelector: { matchLabels: { app: "web" } }, topologyKey: "kubernetes.io/hostname" };
const podAntiAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm }] };

const files = {
  "shop.yaml": manifest(
    { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } },
    {
      ...{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { namespace: "shop", name: "orders" } },
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
    },
    deployment("shop", "web", 5, { affinity: { podAntiAffinity } }),
    deployment("shop", "database", 1, {
      nodeSelector: { "kubernetes.io/hostname": "node-1" },
      volumes: [{ name: "data", persistentVolumeClaim: { claimName: "orders" } }],
    }),
  ),
  "search.nomad": nomadJob("search"),
  "queue.conf": "[program:queue]\ncommand=/bin/sh -c 'echo queue started; exec sleep 600'\n",
  "mail.service": "[Service]\nExecStart=/bin/sh -c 'echo mail.service started; exec sleep 600'\n",
};

export class Shop implements AsyncDisposable {
  readonly #directory = mkdtempSync(join(tmpdir(), "revoada-page-"));
  readonly #faces = ["--face", "systemd"];
  /** Its founder serves the page. */
  readonly fleet = new Fleet({
    directory: this.#directory,
    size: 5,
    extraArguments: ["--processes", "own-user", "--containers", "off"],
    hostOf: (index) => ({ program, detached: false, extraArguments: index === 0 ? this.#faces : [] }),
  });

  async start(): Promise<void> {
    this.#faces.push("--face", `ui?listen=127.0.0.1:${await stablePort()}`);
    await this.fleet.form();
    // Each machine gets one pod of web, whichever is killed later.
    await this.run("wait", "--nodes", "5");
    await this.apply(files);
    await this.run("systemctl", "start", "mail");
  }

  /** Runs a command on the founder, and returns its output. */
  async run(...words: readonly string[]): Promise<string> {
    const environment = { ...process.env, REVOADA_DATA_DIR: this.fleet.founder.directory };
    const io = captureIo({ environment, signal: AbortSignal.timeout(90_000) });
    if ((await runCli(words, commands, io)) !== 0) throw new Error(`revoada ${words.join(" ")}: ${io.err()}`);
    return io.out().trim();
  }

  async apply(texts: Readonly<Record<string, string>>): Promise<void> {
    for (const [name, text] of Object.entries(texts)) {
      writeFileSync(join(this.#directory, name), text);
      await this.run("apply", "-f", join(this.#directory, name));
    }
  }

  /** Needs restic. */
  async backUp(): Promise<void> {
    const repository = join(this.#directory, "backups");
    const password = join(this.#directory, "password");
    writeFileSync(password, crypto.randomUUID(), { mode: 0o600 });
    await this.run("backup", "configure", "--repository", repository, "--password-file", password);
    await this.run("backup", "create");
  }

  /** The voters that do not serve the page. */
  async otherVoters(): Promise<readonly Daemon[]> {
    const { founder } = this.fleet;
    return (await founder.status()).consensus.voters.filter((id) => id !== founder.id).map((id) => this.fleet.byId(id));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.fleet[Symbol.asyncDispose]();
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
