/** Pods on NFS through a hang of the server, on one machine with containerd. */
import assert from "node:assert/strict";
import { chmodSync, mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { applyObjects, listObjects, until } from "@revoada/harness";
import { Machine, testImage } from "@revoada/harness/machines";
import { connectNode } from "@revoada/node";
import type { Pod } from "@revoada/workload/objects";

export interface Scenario {
  /** Shell scripts. `start` serves `$HOME/export` as `/`. */
  readonly server: { readonly start: string; readonly hang: string; readonly resume: string };
  /** The command `revoada`. */
  readonly program: readonly string[];
  readonly stepMs: number;
  readonly report: (step: string) => void;
}

const address = "192.0.2.11";
const network = `ip link add eth0 up type veth peer other; ip link set other up; ip address add ${address}/24 dev eth0; ip route add default dev eth0`;
const claim = { persistentVolumeClaim: { claimName: "shared" } };
const inline = { nfs: { server: address, path: "/" } };

const named = (kind: string, name: string) => ({ apiVersion: "v1", kind, metadata: { name, namespace: "default" } });
const sharing = { accessModes: ["ReadWriteMany"], storageClassName: "" };
const storage = [
  { ...named("Service", "nas"), spec: { ports: [{ port: 2049 }] } },
  {
    ...named("Endpoints", "nas"),
    subsets: [{ addresses: [{ ip: address }], ports: [{ port: 2049, protocol: "TCP" }] }],
  },
  {
    ...{ apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "shared" } },
    spec: {
      ...sharing,
      capacity: { storage: "1Gi" },
      mountOptions: ["noatime"],
      nfs: { server: "nas.default.svc", path: "/" },
    },
  },
  { ...named("PersistentVolumeClaim", "shared"), spec: { ...sharing, resources: { requests: { storage: "1Gi" } } } },
];

function pod(
  name: string,
  volume: object,
  script: string,
  { subPath = "", ...container }: Record<string, unknown> = {},
) {
  const volumeMounts = [{ name: "data", mountPath: "/data", subPath }];
  const containers = [{ name, command: ["sh", "-ec", script], volumeMounts, ...container }];
  const spec = { restartPolicy: "Never", terminationGracePeriodSeconds: 1, containers };
  return { ...named("Pod", name), spec: { ...spec, volumes: [{ name: "data", ...volume }] } };
}

const writing = (file: string): string => `while :; do echo x >>/data/${file}; sleep 2; done`;
/** Always has data that the server has not seen. */
const dirtying = (file: string): string => `echo x >/data/${file}; while :; do echo x; sleep 2; done >>/data/${file}`;

class Run {
  readonly #machine: Machine;
  readonly #scenario: Scenario;

  constructor(machine: Machine, scenario: Scenario) {
    this.#machine = machine;
    this.#scenario = scenario;
  }

  async mount(): Promise<void> {
    await this.#machine.run("sh", "-ec", `${network}; mkdir -m 777 $HOME/export; ${this.#scenario.server.start}`);
    await this.#machine.startContainerd();
    await this.#up();
    await this.#apply(
      ...storage,
      pod("process", inline, dirtying("process")),
      pod("container", claim, `grep ' /data .*nosuid.*noatime' /proc/mounts; ${dirtying("file")}`, {
        image: testImage,
        subPath: "part",
      }),
      pod("survivor", claim, writing("survivor")),
      pod("reader", { nfs: { ...inline.nfs, readOnly: true } }, "ls /data; touch /data/no 2>&1 | grep Read-only"),
    );
    await this.#until("processes and containers write, by address and through a claim, a Service and a subPath", () =>
      assert.ok(["process", "part/file", "survivor"].every((file) => this.#written(file) > 0)),
    );
    await this.#phases("a read-only volume refuses writes", { reader: "Succeeded" });
  }

  async hang(): Promise<void> {
    const machine = this.#machine;
    await machine.run("sh", "-ec", this.#scenario.server.hang);
    // More than the threads of libuv's pool.
    const late = [1, 2, 3, 4, 5].map((number) => `late-${number}`);
    await this.#apply(...late.map((name) => pod(name, inline, "true")));
    await machine.signalService("revoada", "TERM");
    await this.#until("the daemon stops while the server hangs", () =>
      machine.run("sh", "-c", "! kill -0 $(cat /run/revoada.pid)"),
    );
    await this.#up();
    await this.#apply(
      pod("sealed", { emptyDir: {} }, "touch /data/file", { securityContext: { readOnlyRootFilesystem: true } }),
      pod("image", { emptyDir: {} }, "touch /data/file", { image: testImage }),
      pod("greedy", { emptyDir: { sizeLimit: "1Mi" } }, "head -c 2M /dev/zero >/data/file; sleep 1000"),
    );
    await this.#phases("other pods run, and disk limits hold", {
      sealed: "Succeeded",
      image: "Succeeded",
      greedy: "Evicted",
    });
    const hung = ["process", "container", ...late];
    await machine.run(...this.#scenario.program, "delete", "pod", ...hung, "--data-dir", machine.dataDirectory);
    await this.#phases("hung pods are deleted", Object.fromEntries(hung.map((name) => [name, undefined])));
    await this.#until("their mounts are gone", () =>
      assert.equal(readdirSync(join(machine.dataDirectory, "pods/volumes/plugins/nfs")).length, 1),
    );
  }

  async resume(): Promise<void> {
    const before = this.#written("survivor");
    await this.#machine.run("sh", "-ec", this.#scenario.server.resume);
    await this.#until("a pod that waited goes on without an error", () =>
      assert.ok(this.#written("survivor") > before + 2),
    );
    assert.ok(this.#written("process") > 0 && this.#written("part/file") > 0);
  }

  #written(file: string): number {
    return readFileSync(join(this.#machine.directory, "export", file)).length;
  }

  async #up(): Promise<void> {
    const flags = `--bootstrap --topology solo --strategy solo --processes on --listen ${address}:7400`.split(" ");
    await this.#machine.startDaemon(this.#scenario.program, ...flags, "--containers", this.#machine.socket);
    await this.#until("the daemon starts", () => this.#apply(named("ConfigMap", "probe")));
  }

  async #apply(...objects: readonly object[]): Promise<void> {
    await using node = await connectNode(this.#machine.dataDirectory);
    await applyObjects(node.face, ...objects);
  }

  async #statuses(): Promise<Readonly<Record<string, Pod["status"]>>> {
    await using node = await connectNode(this.#machine.dataDirectory);
    const pods = await listObjects<Pod>(node.face, { kind: "Pod" });
    return Object.fromEntries(pods.map(({ metadata, status }) => [metadata.name, { ...status, conditions: [] }]));
  }

  #phases(step: string, wanted: Readonly<Record<string, string | undefined>>): Promise<void> {
    return this.#until(step, async () => {
      const found = await this.#statuses();
      for (const [name, phase] of Object.entries(wanted))
        assert.equal(found[name]?.reason ?? found[name]?.phase, phase, name);
    });
  }

  async #until(step: string, check: () => unknown): Promise<void> {
    const { stepMs, report } = this.#scenario;
    const describe = async (): Promise<string> => {
      const pods = JSON.stringify(await this.#statuses().catch(String));
      const script = "tail -20 $HOME/revoada.log; ps -eo stat,wchan:24,args | cut -c-200";
      return `this: ${step}\n${pods}\n${await this.#machine.run("sh", "-c", script)}`;
    };
    const holds = async (): Promise<true> => {
      await check();
      return true;
    };
    await until(describe, holds, { withinMs: stepMs, intervalMs: stepMs / 100, retriesErrors: true });
    report(step);
  }
}

export async function startMachine(): Promise<Machine> {
  const machine = new Machine(mkdtempSync(join(tmpdir(), "revoada-nfs-")));
  chmodSync(machine.directory, 0o755);
  await machine.powerOn();
  return machine;
}

/** Rejects at the first step that does not hold. */
export async function runScenario(machine: Machine, scenario: Scenario): Promise<void> {
  const run = new Run(machine, scenario);
  await run.mount();
  await run.hang();
  await run.resume();
}
