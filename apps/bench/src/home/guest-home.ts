/** A home as its owner has it: three Debian machines with the package and its default settings, Traefik, apps and a webhook. */
import { execFile } from "node:child_process";
import { appendFileSync, copyFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { PlainValue } from "@revoada/fabric";
import {
  type DebianGuest,
  GuestMachines,
  routerAddress,
  typeInto,
  Visitor,
  whyNoGuestMachines,
  type Wiring,
} from "@revoada/harness/machines";
import { connectNode, type NodeClient } from "@revoada/node";
import { postgres, traefik } from "../apps/images.ts";
import { postgresDirectory } from "../chaos/host.ts";
import { authorityScript, certificateScript } from "./certificates.ts";
import { composeFileOf, type HomeApp, hostOf, objectsOf } from "./home-app.ts";
import { web } from "./images.ts";
import { type Message, readMessages, startWebhook, webhookUrl } from "./webhook.ts";

const repository = join(import.meta.dirname, "../../../..");
const pool = "192.0.2.100-192.0.2.109";

/** The class of the manual, with its one standby. */
const standbyClass = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: "standby" },
  provisioner: "revoada.dev/standby",
  volumeBindingMode: "WaitForFirstConsumer",
  parameters: { maxLoss: "1m" },
};

/** Why a {@link GuestHome} cannot run on this host; undefined if it can. */
export function whyNoGuestHome(...programs: readonly string[]): string | undefined {
  if (postgresDirectory === undefined) return "needs PostgreSQL";
  return whyNoGuestMachines("btrfs", "curl", "docker-compose", "traefik", ...programs);
}

/** A script that writes a file of JSON. */
export function inGuest(file: string, content: object): string {
  return `cat >${file} <<'END'\n${JSON.stringify(content)}\nEND`;
}

async function runNode(...words: readonly string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, words, { cwd: repository })).stdout;
}

/** Writes the `.deb` of the working tree into `directory`. */
export async function buildPackage(directory: string): Promise<void> {
  await runNode("tools/package/main.ts", "--quick", "--output", directory);
}

export class GuestHome implements AsyncDisposable {
  readonly machines: GuestMachines;
  /** The machines of the cluster. */
  members: readonly DebianGuest[];
  /** Gets the logs. */
  protected readonly directory: string;
  protected readonly authorityFile: string;
  #proxyAddress = "";

  constructor(directory: string, wiring?: Wiring) {
    this.directory = directory;
    this.machines = new GuestMachines(wiring);
    this.members = this.machines.members;
    this.authorityFile = join(this.machines.shared, "ca.pem");
  }

  /** Forms the cluster. With `hasVoteOnly`, its third machine runs nothing. */
  async start({ hasVoteOnly = false }: { readonly hasVoteOnly?: boolean } = {}): Promise<void> {
    const { machines } = this;
    const { a, b, c, workstation, router } = machines;
    const manifest = await runNode("--conditions=@revoada/source", "apps/node/src/main.ts", "manifest", "traefik");
    const images = [web(1), postgres, traefik(/image: (\S+)/.exec(manifest)?.[1] ?? "")];
    await Promise.all([
      buildPackage(machines.shared),
      machines.start(...images.map((recipe) => ({ ...recipe, name: `docker.io/${recipe.name}` }))),
    ]);
    await machines.download("docker-compose");
    await Promise.all([workstation, a, b, c].map((guest) => this.type("apt install -y /mnt/revoada_*.deb", guest)));
    const [joinLine] = /^revoada join .*/m.exec(await this.type(`revoada init --pool ${pool}`, a)) ?? [];
    await Promise.all([this.type(`${joinLine}`, b), this.type(`${joinLine}${hasVoteOnly ? " --vote-only" : ""}`, c)]);
    await this.type("revoada wait; revoada kubeconfig >/mnt/kubeconfig", a);
    await this.type(`export KUBECONFIG=/mnt/kubeconfig
      ${authorityScript}; cp ca.pem /mnt
      ${inGuest("class.json", standbyClass)}
      kubectl apply -f class.json
      revoada manifest traefik | kubectl apply -f -
      kubectl -n traefik rollout status daemonset traefik`);
    this.#proxyAddress = await this.type("kubectl -n traefik get service traefik -o 'jsonpath={..ingress[0].ip}'");
    await startWebhook(router, routerAddress);
  }

  /** Types a script, by default on the workstation. It and its output go to `terminal.log`. */
  async type(script: string, guest: DebianGuest = this.machines.workstation): Promise<string> {
    const log = (text: string): void => appendFileSync(join(this.directory, "terminal.log"), text);
    log(`${new Date().toISOString()} ${guest.name}$ ${script}\n`);
    try {
      const output = await typeInto(guest, script);
      log(output);
      return output;
    } catch (error) {
      log(`${String(error)}\n`);
      throw error;
    }
  }

  /** Resolves once its programs are ready. */
  async install(app: HomeApp): Promise<void> {
    const { name } = app;
    if (app.kind === "compose") {
      await this.type(`kubectl create namespace ${name}; ${certificateScript(app, 90)}
        mkdir ${name}; ${inGuest(`${name}/compose.yaml`, composeFileOf(app))}
        (cd ${name}; revoada compose up --skip-host-check)`);
      return;
    }
    await this.type(`${certificateScript(app, 90)}
      ${inGuest(`${name}.json`, { apiVersion: "v1", kind: "List", items: objectsOf(app) })}
      kubectl apply --validate=false -f ${name}.json; kubectl rollout status deployment ${name}`);
  }

  /** A new visitor on the router. Give an app only one, since each numbers its records from 1. */
  visitorOf({ name }: HomeApp): Visitor {
    const options = ["--resolve", `${hostOf(name)}:443:${this.#proxyAddress}`];
    const run = (...command: readonly string[]): Promise<string> => this.machines.router.run(...command, ...options);
    return new Visitor(run, `https://${hostOf(name)}/cgi-bin/records`, this.authorityFile);
  }

  /** Makes the cluster send its messages to the webhook. */
  async addWebhook(host: string = routerAddress): Promise<void> {
    const script = `(umask 077; echo ${webhookUrl(host)} >webhook); revoada notify add webhook --url-file webhook`;
    await this.type(script, this.machines.a);
  }

  messages(): readonly Message[] {
    return readMessages(this.machines.router);
  }

  /** Asks the first of these daemons that answers. That costs no start of a command, and holds up no shutdown, as a shell in a guest would. */
  async ask<Answer>(
    question: (node: NodeClient) => Promise<Answer>,
    guests: readonly DebianGuest[] = this.members,
  ): Promise<Answer> {
    const failures: unknown[] = [];
    for (const guest of guests.filter(({ isOff }) => !isOff)) {
      try {
        await using node = await connectNode(join(guest.root, "var/lib/revoada"));
        return await question(node);
      } catch (error) {
        failures.push(error);
      }
    }
    throw new AggregateError(failures, `no daemon answers: ${String(failures[0])}`);
  }

  /** Calls a method of the control socket, as {@link ask} does. */
  async call<Answer>(method: string, parameters: PlainValue = {}): Promise<Answer> {
    const answer: unknown = await this.ask((node) => node.control.call(method, parameters));
    return answer as Answer;
  }

  /** The machine of a node, whose name begins with that of the machine. */
  machineOf(node: string): DebianGuest {
    const guest = this.members.find(({ name }) => node.startsWith(`${name}-`));
    if (guest === undefined) throw new Error(`no machine has the node ${node}`);
    return guest;
  }

  /** Copies the journal of a running machine to the logs. */
  async saveJournal(guest: DebianGuest): Promise<void> {
    await guest.run(`journalctl --quiet --merge -o short-iso-precise >/mnt/${guest.name}.log`);
    copyFileSync(join(this.machines.shared, `${guest.name}.log`), join(this.directory, `${guest.name}.log`));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      for (const guest of this.members.filter(({ isOff }) => !isOff)) await this.saveJournal(guest);
    } finally {
      await this.machines[Symbol.asyncDispose]();
    }
  }
}
