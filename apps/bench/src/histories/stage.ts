/** The machines of a campaign: one with a solo node, one with dockerd, and a hub that is the registry, the workstation and the visitor. */
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { ResourceSelector } from "@revoada/fabric";
import { listObjects } from "@revoada/harness";
import { Hub, Machine, registryCommand } from "@revoada/harness/machines";
import { connectNode } from "@revoada/node";
import type { KubernetesObject } from "@revoada/workload/objects";
import { dockerAddress, type Dockerd, startDocker } from "../docker/dockerd.ts";
import { hubAddress, Server } from "../volumes/server.ts";
import { publishFront } from "./images.ts";
import { registryPort } from "./project.ts";

const commandTimeoutSeconds = 240;
const registry = `${hubAddress}:${registryPort}`;
const writtenKinds: readonly ResourceSelector[] = [
  ...["ConfigMap", "Secret", "Service", "PersistentVolumeClaim"].map((kind) => ({ group: "", kind })),
  { group: "apps", kind: "Deployment" },
  { group: "batch", kind: "Job" },
];

type Face = Awaited<ReturnType<typeof connectNode>>["face"];

export interface CommandResult {
  readonly code: number;
  /** Both streams. */
  readonly output: string;
}

/** Where one tool runs its projects. */
export interface Host {
  readonly name: "docker" | "revoada";
  /** Runs the containers. */
  readonly machine: Machine;
  /** Of the published ports. */
  readonly address: string;
  compose(directory: string, words: readonly string[]): Promise<CommandResult>;
}

export interface Stage {
  readonly directory: string;
  /** The directory that the registry serves. */
  readonly registry: string;
  readonly hub: Machine;
  readonly dockerd: Dockerd;
  readonly docker: Host;
  readonly revoada: Host;
  /** What `revoada compose` writes in this namespace, and the namespaces whose names begin so. */
  objectsOf(namespace: string): Promise<readonly KubernetesObject[]>;
}

function composeOn(machine: Machine, ...program: readonly string[]): Host["compose"] {
  return async (directory, words) => {
    const script = `cd "$0" && exec timeout ${commandTimeoutSeconds} env "$@" 2>&1`;
    const child = machine.spawn(["sh", "-c", script, directory, ...program, ...words], ["ignore", "pipe", "inherit"]);
    const [output, [code]] = await Promise.all([child.stdout ? text(child.stdout) : "", once(child, "close")]);
    return { code: code as number, output };
  };
}

async function startNode(node: Server, kubeconfig: string): Promise<void> {
  mkdirSync(join(node.hostsDirectory, registry), { recursive: true });
  // containerd 1.6 ignores a file without the table `host`.
  writeFileSync(join(node.hostsDirectory, registry, "hosts.toml"), `server = "http://${registry}"\n[host]\n`);
  await node.boot("--bootstrap", "--topology", "solo", "--strategy", "solo");
  await node.revoada("wait");
  writeFileSync(kubeconfig, await node.revoada("kubeconfig"), { mode: 0o600 });
}

async function startOtherMachine(machine: Machine, hub: Hub): Promise<Dockerd> {
  await hub.boot(machine, { address: dockerAddress });
  // Each project has a network, and the default pools hold only 31.
  const pools = [{ base: "172.20.0.0/16", size: 24 }];
  return startDocker(machine, { "insecure-registries": [registry], "default-address-pools": pools });
}

async function objectsOf(face: Face, namespace: string): Promise<readonly KubernetesObject[]> {
  const list = (selector: ResourceSelector) => listObjects<KubernetesObject>(face, selector);
  const namespaces = await list({ group: "", kind: "Namespace" });
  const lists = await Promise.all(writtenKinds.map((selector) => list({ ...selector, namespace })));
  return [...namespaces.filter(({ metadata }) => `${metadata.name}-`.startsWith(`${namespace}-`)), ...lists.flat()];
}

/** `main` is the main file of a bundle. The machines end with `resources`. */
export async function startStage(directory: string, main: string, resources: AsyncDisposableStack): Promise<Stage> {
  const hub = resources.use(new Hub(join(directory, "hub"), hubAddress));
  const program = [process.execPath, main];
  const node = resources.use(new Server(directory, 1, hub, { program, hasContainers: true, servesKubernetes: true }));
  const other = resources.use(new Machine(join(directory, "docker")));
  const images = join(directory, "registry");
  const kubeconfig = join(hub.directory, "kubeconfig");
  publishFront(images);
  await hub.start();
  await hub.startService("registry", registryCommand({ directory: images, address: hubAddress, port: registryPort }));
  const [dockerd] = await Promise.all([startOtherMachine(other, hub), startNode(node, kubeconfig)]);
  const client = resources.use(await connectNode(node.dataDirectory));
  const dockerCompose = composeOn(other, `DOCKER_HOST=${dockerd.host}`, "docker-compose");
  const revoadaCompose = composeOn(hub, `KUBECONFIG=${kubeconfig}`, ...program, "compose");
  return {
    directory,
    registry: images,
    hub,
    dockerd,
    docker: { name: "docker", machine: other, address: dockerAddress, compose: dockerCompose },
    revoada: { name: "revoada", machine: node, address: node.address, compose: revoadaCompose },
    objectsOf: (namespace) => objectsOf(client.face, namespace),
  };
}
