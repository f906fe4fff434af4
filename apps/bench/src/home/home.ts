import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { AppsReport } from "@revoada/fabric";
import { connectNode } from "@revoada/node";
import { AppCluster } from "../apps/cluster.ts";
import type { Claim } from "../standby/cluster.ts";
import { standbyClass } from "../standby/objects.ts";
import type { ClusterOptions } from "../volumes/cluster.ts";
import { hubAddress, type Server } from "../volumes/server.ts";
import { authorityScript, certificateScript } from "./certificates.ts";
import { composeFileOf, type HomeApp, hostOf, objectsOf } from "./home-app.ts";
import { buildHomeImages } from "./images.ts";
import { type Message, readMessages, startWebhook, webhookUrl } from "./webhook.ts";

/** The authorities that the hub trusts. */
export const authorityFile = "/etc/ssl/certs/ca-certificates.crt";

/** A cluster with Traefik, its owner's workstation and certificates, and a webhook. */
export class Home extends AppCluster {
  constructor(directory: string, options: ClusterOptions) {
    super(directory, { ...options, buildImages: (traefik) => buildHomeImages(join(directory, "images"), traefik) });
  }

  override async start(): Promise<void> {
    await super.start();
    await this.type(`${authorityScript}
      cat ca.pem >>${authorityFile}`);
    await this.servers[0].apply(standbyClass());
    await startWebhook(this.hub, hubAddress);
  }

  /** Runs a script in the workstation's home directory. It and its output also go to `workstation.log`. */
  type(script: string): Promise<string> {
    writeFileSync(join(this.hub.directory, "workstation.log"), `${new Date().toISOString()} $ ${script}\n`, {
      flag: "a",
    });
    return this.onWorkstation(`cd; set -o pipefail; (${script}\n) 2>&1 </dev/null | tee -a workstation.log >(cat >&2)`);
  }

  /** Installs Traefik and these apps. */
  async install(apps: readonly HomeApp[]): Promise<void> {
    await this.installTraefik(...apps.map(({ name }) => hostOf(name)));
    await Promise.all(apps.map((app) => this.#install(app)));
  }

  async #install(app: HomeApp): Promise<void> {
    if (app.kind === "compose") await this.type(`kubectl create namespace ${app.name}`);
    await this.storeCertificate(app, 90);
    if (app.kind === "kubernetes") return this.servers[0].apply(...objectsOf(app));
    this.#writeComposeFile(app.name, composeFileOf(app));
    // The visitor finds out whether it answers.
    await this.type(`cd ${app.name}; revoada compose up --skip-host-check`);
  }

  #writeComposeFile(project: string, content: object): void {
    mkdirSync(join(this.hub.directory, project), { recursive: true });
    writeFileSync(join(this.hub.directory, project, "compose.yaml"), JSON.stringify(content, undefined, 2));
  }

  /** With negative `days`, the certificate has expired. */
  async storeCertificate(app: HomeApp, days: number): Promise<void> {
    await this.type(certificateScript(app, days));
  }

  async claimOf(app: Pick<HomeApp, "name" | "kind">): Promise<Claim> {
    const isOwn = ({ namespace, name }: Claim): boolean => (app.kind === "compose" ? namespace : name) === app.name;
    const claim = (await this.claims()).find(isOwn);
    if (claim === undefined) throw new Error(`${app.name} has no claim`);
    return claim;
  }

  /** The directory of an app's local volume. */
  async directoryOf(app: Pick<HomeApp, "name" | "kind">): Promise<string> {
    const { path } = await this.claimOf(app);
    if (path === undefined) throw new Error(`${app.name} has no local volume`);
    return path;
  }

  /** The floating address of a namespace's only LoadBalancer Service. */
  addressOf(namespace: string): Promise<string> {
    return this.type(`kubectl -n ${namespace} get services -o 'jsonpath={..loadBalancer.ingress[0].ip}'`);
  }

  /** Makes the cluster send its messages to the webhook. */
  async addWebhook(): Promise<void> {
    const file = join(this.hub.directory, "webhook");
    writeFileSync(file, webhookUrl(hubAddress), { mode: 0o600 });
    await this.servers[0].revoada("notify", "add", "webhook", "--url-file", file);
  }

  messages(): readonly Message[] {
    return readMessages(this.hub);
  }

  /** What `revoada apps` would print, without the cost of starting it. */
  async report(): Promise<AppsReport> {
    await using node = await connectNode(this.#liveServer().dataDirectory);
    const report: unknown = await node.control.call("apps.report", {});
    return report as AppsReport;
  }

  /** Runs `revoada apps -o json`. */
  async runApps(): Promise<{ readonly code: number; readonly report: AppsReport }> {
    const server = this.#liveServer();
    const command = [...server.program, "apps", "-o", "json", "--data-dir", server.dataDirectory];
    const output = await server.run("sh", "-c", '"$@"; printf "\\n%s" $?', "-", ...command);
    const end = output.lastIndexOf("\n");
    return { code: Number(output.slice(end)), report: JSON.parse(output.slice(0, end)) as AppsReport };
  }

  #liveServer(): Server {
    return this.healthy[0] ?? this.servers[0];
  }
}
