/** One node in this process, with the real API, controllers, history and backups, and projects whose operations can be made to wait. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Backups } from "@revoada/backup";
import { backups } from "@revoada/backup/service";
import { Cluster, type Node, prescribedSolo, solo } from "@revoada/cluster";
import type { ComposeProject } from "@revoada/compose";
import {
  type ApiCall,
  type ClusterClient,
  type ComposeProgram,
  deployProject,
  planRollback,
  type ProjectTarget,
} from "@revoada/compose/deploy";
import {
  copyIntoService,
  exportProject,
  pullProject,
  restartProject,
  runOneOff,
  startProject,
  stopProject,
  takeDown,
} from "@revoada/compose/internal/deploy";
import { appHistories } from "@revoada/history";
import { workloads } from "@revoada/pod-host";
import type { Deployment } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { KubernetesClient } from "../../src/kubernetes/client.ts";
import { endpointOf } from "../../src/kubernetes/kubeconfig.ts";
import { captureIo } from "../helpers.ts";
import { idleRuntime } from "./idle-runtime.ts";

const restic = join(import.meta.dirname, "../../../../packages/services/backup/test/fake-restic.sh");

export const operations = [
  "up",
  "down",
  "stop",
  "start",
  "restart",
  "pull",
  "run",
  "cp",
  "export",
  "rollback",
  "restore",
] as const;
export type Operation = (typeof operations)[number];

/** The request before which each command waits. Where it can, it has changed one of the two services by then. */
const waitsBefore: Readonly<Partial<Record<Operation, RegExp>>> = {
  up: /^PATCH .*deployments\/web$/,
  down: /^DELETE .*deployments\/db$/,
  stop: /^PATCH .*deployments\/db$/,
  start: /^PATCH .*deployments\/web$/,
  restart: /^(PATCH .*deployments\/|DELETE .*pods\/)web/,
  pull: /^PATCH .*pods\/revoada-pull/,
  run: /^PATCH .*pods\/web-run/,
  cp: /^EXEC /,
  export: /^GET .*persistentvolumeclaims$/,
};

/** Where an operation waits, until the test opens it. */
export class Gate {
  readonly #reached = Promise.withResolvers<void>();
  readonly #opened = Promise.withResolvers<void>();
  readonly reached: Promise<void> = this.#reached.promise;
  readonly open: () => void = this.#opened.resolve;

  pass(): Promise<void> {
    this.#reached.resolve();
    return this.#opened.promise;
  }
}

export interface RunOptions {
  readonly takesOver?: boolean;
  readonly gate?: Gate;
  readonly signal?: AbortSignal;
  /** Of `up`. Default: 3. */
  readonly version?: number;
  readonly timeoutMs?: number;
  readonly client?: ClusterClient;
  /** Gets what the command prints. */
  readonly said?: string[];
}

/** A request that has waited is sent in any case, like one that the network has delayed. Only the API can then refuse it. */
function delaying(client: ClusterClient, pattern: RegExp, gate: Gate): ClusterClient {
  let hasWaited = false;
  const wait = async (line: string, signal: AbortSignal): Promise<AbortSignal> => {
    if (hasWaited || !pattern.test(line)) return signal;
    hasWaited = true;
    await gate.pass();
    return new AbortController().signal;
  };
  return {
    origin: client.origin,
    async call(path, call) {
      const line = `${call.query?.["dryRun"] ?? call.method ?? "GET"} ${path}`;
      return client.call(path, { ...call, signal: await wait(line, call.signal) });
    },
    open: (path, call) => client.open(path, call),
    exec: async (path, command, signal) => client.exec(path, command, await wait(`EXEC ${path}`, signal)),
  };
}

export interface Stage extends AsyncDisposable {
  readonly directory: string;
  readonly admin: ClusterClient;
  /** Has the role `edit`, and no other. */
  readonly anna: ClusterClient;
  readonly backups: Backups;
  /** By namespace. */
  readonly pullGates: Map<string, Gate>;
}

export function request<T>(client: ClusterClient, path: string, more: Omit<ApiCall, "signal"> = {}): Promise<T> {
  return client.call<T>(path, { ...more, signal: new AbortController().signal });
}

export async function startStage(directory: string): Promise<Stage> {
  const stack = new AsyncDisposableStack();
  const pullGates = new Map<string, Gate>();
  const runtime = idleRuntime(directory, (namespace) => pullGates.get(namespace)?.pass());
  const pods = workloads({ runtimes: [{ name: "containers", open: async () => ({ runtime }) }], metricsListen: "off" });
  const builder = Cluster.builder().faceKubernetesPrescribed().strategy(prescribedSolo()).topology(solo());
  const cluster = stack.use(
    await builder.nodeOptions({ services: [pods, backups({ restic }), appHistories()] }).start(),
  );
  const node = cluster.nodes[0] as Node;
  const connect = async (order = {}): Promise<ClusterClient> => {
    const load = async () => endpointOf([{ path: "", text: await node.kubeconfig(order) }], undefined, captureIo());
    return stack.use(new KubernetesClient(await load(), load));
  };
  const admin = await connect();
  const anna = await connect({ user: "anna", groups: [] });
  const dispose = (): Promise<void> => stack.disposeAsync();
  return { directory, admin, anna, backups: await node.backups(), pullGates, [Symbol.asyncDispose]: dispose };
}

/** The services `db` and `web`, which are updated in this order. */
export class Project {
  readonly name: string;
  readonly #stage: Stage;
  readonly #directory: string;
  #exports = 0;

  constructor(stage: Stage, name: string) {
    this.name = name;
    this.#stage = stage;
    this.#directory = join(stage.directory, name);
    mkdirSync(this.#directory);
    writeFileSync(join(this.#directory, "file"), "text");
  }

  /** Gives it a namespace in which anna may edit, and starts it. */
  async create(version = 1): Promise<void> {
    const { admin } = this.#stage;
    const { name } = this;
    await request(admin, "/api/v1/namespaces", { method: "POST", body: { metadata: { name } } });
    const apiGroup = "rbac.authorization.k8s.io";
    const roleRef = { apiGroup, kind: "ClusterRole", name: "edit" };
    const body = { metadata: { name }, roleRef, subjects: [{ apiGroup, kind: "User", name: "anna" }] };
    await request(admin, `/apis/${apiGroup}/v1/namespaces/${name}/rolebindings`, { method: "POST", body });
    await this.run("up", { version, client: admin });
  }

  async run(operation: Operation, options: RunOptions = {}): Promise<unknown> {
    const { gate, said = [], signal = new AbortController().signal, takesOver, version = 3, timeoutMs } = options;
    const { client: plain = this.#stage.anna } = options;
    const pattern = waitsBefore[operation];
    if (gate !== undefined && pattern === undefined) this.#stage.pullGates.set(this.name, gate);
    const target: ProjectTarget = {
      name: this.name,
      client: gate && pattern ? delaying(plain, pattern, gate) : plain,
      takesOver,
      caller: {
        environment: { USER: "anna" },
        workingDirectory: this.#directory,
        signal,
        report: (event) => void said.push("text" in event ? event.text : ""),
      },
    };
    const { program, project } = this.#files(version);
    const readProject = async () => ({ program, project });
    const commands: Record<Operation, () => Promise<unknown>> = {
      up: () => deployProject(target, program, project),
      down: () => takeDown(target),
      stop: () => stopProject(target),
      start: () => startProject(target),
      restart: () => restartProject(target),
      pull: () => pullProject(target, program, project),
      run: () => runOneOff(target, program, project, { service: "web", command: ["true"], noDeps: true }),
      cp: () => copyIntoService(target, "file", { service: "web", path: "/tmp", readProject }),
      export: () => exportProject(target, { directory: `export-${(this.#exports += 1)}` }),
      rollback: async () => {
        const plan = await planRollback(target, { to: "1", timeoutMs });
        said.push(...plan.summary);
        return plan.run();
      },
      restore: () =>
        this.#stage.backups.restore(
          { id: "latest", namespace: this.name, replace: true },
          { signal, onProgress: ({ step }) => void said.push(step) },
        ),
    };
    return commands[operation]();
  }

  /** Such as `db 2 running, web 2 stopped`. */
  async state(): Promise<string> {
    const deployments = await this.#list<Deployment>("/apis/apps/v1", "deployments");
    const texts = deployments.map(({ metadata, spec }) => {
      const version = spec.template.spec.containers[0]?.args?.at(-1);
      return `${metadata.name} ${version} ${spec.replicas === 0 ? "stopped" : "running"}`;
    });
    return texts.join(", ");
  }

  /** Changes with each write that a command makes. */
  async fingerprint(): Promise<readonly unknown[]> {
    const deployments = await this.#list<Deployment>("/apis/apps/v1", "deployments");
    const pods = await this.#list<Pod>("/api/v1", "pods");
    return [
      ...deployments.map(({ metadata }) => [metadata.uid, metadata.generation]),
      ...pods.flatMap(({ metadata: { name } }) => (/^revoada-|-run-/.test(name) ? name : [])),
    ];
  }

  async #list<T extends KubernetesObject>(group: string, plural: string): Promise<readonly T[]> {
    return (await request<{ items: T[] }>(this.#stage.admin, `${group}/namespaces/${this.name}/${plural}`)).items;
  }

  #files(version: number): { readonly program: ComposeProgram; readonly project: ComposeProject } {
    const db = { image: "app:1", command: ["serve", String(version)], networks: { default: null } };
    const web = { ...db, depends_on: { db: { condition: "service_started", required: true } } };
    const config = { name: this.name, services: { db, web }, networks: { default: { name: `${this.name}_default` } } };
    const project = { config, outline: config, directory: this.#directory };
    const program = {
      isNamed: true,
      project: async () => project,
      allServices: async () => ["db", "web"],
      variables: async () => ({}),
    };
    return { program: program as unknown as ComposeProgram, project };
  }
}
