/** The two clusters of the comparison: one machine each, without a link to any other. */
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { globSync, writeFileSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { basename, join } from "node:path";
import { json } from "node:stream/consumers";
import { eventually, program } from "@revoada/harness";
import { Machine } from "@revoada/harness/machines";
import { expect } from "vitest";
import { nodeOn } from "../container-cluster.ts";
import { type Logs, readLog } from "../logs.ts";
import { untilReady } from "../test-node.ts";

const address = "192.0.2.11";
const nodeName = "one";

/** The kubelet would write these settings of the host's kernel, so it is shown files that have its values already. */
const kernelSettings = {
  "vm/overcommit_memory": 1,
  "vm/panic_on_oom": 0,
  "kernel/panic": 10,
  "kernel/panic_on_oops": 1,
  "kernel/keys/root_maxkeys": 1_000_000,
  "kernel/keys/root_maxbytes": 25_000_000,
};

export interface Answer {
  readonly status: number;
  readonly body: any;
  readonly warning: string | undefined;
}

/** A cluster of one node with containerd. */
export abstract class Side implements AsyncDisposable {
  readonly machine: Machine;
  readonly kubeconfig: string;

  constructor(directory: string) {
    this.machine = new Machine(directory);
    this.kubeconfig = this.path("kubeconfig");
  }

  /** Starts the cluster and writes `kubeconfig`. */
  protected abstract startCluster(): Promise<void>;

  async start(): Promise<void> {
    const { machine } = this;
    await machine.powerOn();
    await machine.run(
      "sh",
      "-ec",
      `ip link add lan up type bridge; ip address add ${address}/24 dev lan
      mkdir /run/containerd; ln -s ${machine.socket} /run/containerd/containerd.sock`,
    );
    await machine.startContainerd();
    await this.startCluster();
    // The test has no route into the machine, but shares its files.
    const proxy = ["proxy", "--unix-socket", this.path("api.sock"), "--disable-filter"];
    await machine.startService("proxy", ["kubectl", "--kubeconfig", this.kubeconfig, ...proxy]);
    await eventually(async () => {
      const { spec, status } = (await this.call(`/api/v1/nodes/${nodeName}`)).body;
      const isReady = status.conditions.some((one: any) => one.type === "Ready" && one.status === "True");
      expect({ isReady, capacity: status.capacity, taints: spec.taints }).toEqual({
        isReady: true,
        capacity: expect.anything(),
      });
    });
  }

  async call(path: string, method = "GET", body?: object): Promise<Answer> {
    const type = method === "PATCH" ? "application/json-patch+json" : "application/json";
    const options = { socketPath: this.path("api.sock"), path, method, headers: { "content-type": type } };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ ...options, signal: AbortSignal.timeout(60_000) }, resolve)
        .once("error", reject)
        .end(JSON.stringify(body));
    });
    return { status: response.statusCode ?? 0, body: await json(response), warning: response.headers.warning };
  }

  logs(): Logs {
    const files = globSync("*.log", { cwd: this.machine.directory });
    return Object.fromEntries(files.map((file) => [basename(file, ".log"), readLog(this.path(file))]));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.machine[Symbol.asyncDispose]();
  }

  protected path(name: string): string {
    return join(this.machine.directory, name);
  }
}

export class Ours extends Side {
  protected async startCluster(): Promise<void> {
    const { machine } = this;
    writeFileSync(this.path("resolv.conf"), "nameserver 192.0.2.1\n");
    await machine.startService("revoada", [
      ...program,
      "up",
      "--bootstrap",
      "--strategy=solo",
      `--name=${nodeName}`,
      `--listen=${address}:7400`,
      `--data-dir=${machine.dataDirectory}`,
      `--resolv-conf=${this.path("resolv.conf")}`,
      "--face=kubernetes?listen=0.0.0.0:6443",
    ]);
    await untilReady(nodeOn(machine));
    writeFileSync(this.kubeconfig, await nodeOn(machine).ask((node) => node.kubeconfig()));
  }
}

export class Theirs extends Side {
  protected async startCluster(): Promise<void> {
    await this.#startApiServer();
    const client = [`--kubeconfig=${this.kubeconfig}`, "--secure-port=0", "--leader-elect=false"];
    await this.machine.startService("scheduler", ["kube-scheduler", ...client]);
    await this.machine.startService("controllers", [
      "kube-controller-manager",
      ...client,
      `--root-ca-file=${this.path("apiserver.crt")}`,
      `--service-account-private-key-file=${this.path("accounts.key")}`,
      `--flex-volume-plugin-dir=${this.path("plugins")}`,
      "--allocate-node-cidrs",
      "--cluster-cidr=10.244.0.0/16",
    ]);
    await this.#startKubelet();
  }

  /** Ending the machine would leave the containers' cgroups behind. */
  override async [Symbol.asyncDispose](): Promise<void> {
    const tasks = `ctr --address ${this.machine.socket} --namespace k8s.io tasks`;
    await this.machine
      .run("sh", "-c", `kill -KILL "$(cat /run/kubelet.pid)"; ${tasks} list -q | xargs -r ${tasks} delete --force`)
      .catch(() => undefined);
    await super[Symbol.asyncDispose]();
  }

  async #startApiServer(): Promise<void> {
    const token = randomUUID();
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    writeFileSync(this.path("accounts.key"), privateKey.export({ type: "sec1", format: "pem" }));
    writeFileSync(this.path("tokens.csv"), `${token},admin,,system:masters\n`);
    this.#write("kubeconfig", {
      clusters: [
        { name: "a", cluster: { server: `https://${address}:6443`, "certificate-authority": "apiserver.crt" } },
      ],
      users: [{ name: "a", user: { token } }],
      contexts: [{ name: "a", context: { cluster: "a", user: "a" } }],
      "current-context": "a",
    });
    await this.machine.startService("etcd", ["etcd", "--data-dir=/var/lib/etcd"]);
    await this.machine.startService("apiserver", [
      "kube-apiserver",
      "--etcd-servers=http://127.0.0.1:2379",
      `--advertise-address=${address}`,
      `--cert-dir=${this.machine.directory}`,
      "--allow-privileged",
      "--authorization-mode=Node,RBAC",
      `--token-auth-file=${this.path("tokens.csv")}`,
      "--service-account-issuer=https://kubernetes.default.svc",
      `--service-account-key-file=${this.path("accounts.key")}`,
      `--service-account-signing-key-file=${this.path("accounts.key")}`,
      "--service-cluster-ip-range=10.96.0.0/16",
    ]);
    const headers = ["--header", `Authorization: Bearer ${token}`];
    await eventually(() => this.machine.run("curl", "-fsk", ...headers, `https://${address}:6443/readyz`));
  }

  async #startKubelet(): Promise<void> {
    for (const [name, value] of Object.entries(kernelSettings)) {
      const script = `file=$(mktemp -p /run); echo ${value} >$file; mount --bind $file /proc/sys/${name}`;
      await this.machine.run("sh", "-ec", script);
    }
    const bridge = { type: "bridge", isGateway: true, ipam: { type: "host-local", subnet: "10.244.0.0/24" } };
    this.#write("cni/pods.conflist", { cniVersion: "0.4.0", name: "pods", plugins: [bridge] });
    this.#write("kubelet.json", {
      apiVersion: "kubelet.config.k8s.io/v1beta1",
      kind: "KubeletConfiguration",
      containerRuntimeEndpoint: `unix://${this.machine.socket}`,
      // It must neither change the host's kernel and cgroups, nor depend on the host's free space.
      protectKernelDefaults: true,
      cgroupsPerQOS: false,
      enforceNodeAllocatable: [],
      failSwapOn: false,
      evictionHard: { "memory.available": "1Mi" },
      imageGCHighThresholdPercent: 100,
      makeIPTablesUtilChains: false,
      volumePluginDir: this.path("plugins"),
      resolvConf: "",
      clusterDNS: ["10.96.0.10"],
      nodeStatusUpdateFrequency: "2s",
    });
    await this.machine.startService("kubelet", [
      "kubelet",
      `--config=${this.path("kubelet.json")}`,
      `--kubeconfig=${this.kubeconfig}`,
      `--hostname-override=${nodeName}`,
      `--node-ip=${address}`,
    ]);
  }

  #write(name: string, value: object): void {
    writeFileSync(this.path(name), JSON.stringify(value));
  }
}
