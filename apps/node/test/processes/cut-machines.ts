/** Machines on one switch whose pairs can be cut, with an app on a standby volume behind a floating address. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { applyObjects, eventually, listObjects, program, until } from "@revoada/harness";
import { formCluster, Hub, Machine, testImage, Visitor, whyNoContainers } from "@revoada/harness/machines";
import type { VolumeLine } from "@revoada/pod-host/internal/client";
import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import { toPlain } from "@revoada/utils";
import { lostWritesAnnotation } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { expect } from "vitest";
import { logsOn, nodeOn } from "./container-cluster.ts";
import type { Logs } from "./logs.ts";
import { type TestNode, untilReady } from "./test-node.ts";

/** Packets from the first machine do not reach the second. */
export type Cut = readonly [from: string, to: string];

export const bothWays = (one: string, other: string): readonly Cut[] => [
  [one, other],
  [other, one],
];

export async function canCutMachines(): Promise<boolean> {
  return whyNoContainers() === undefined && (await whyNoStandbyVolumes()) === undefined;
}

const floatingAddress = "192.0.2.100";
const labels = { app: "shop" };
const handler = `#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
if [ "$REQUEST_METHOD" = POST ]; then
  record=$(head -c "$CONTENT_LENGTH"); echo "$record" >>/data/records && sync /data/records && echo "stored $record"
else
  echo "{\\"version\\": \\"1\\", \\"records\\": [$(tr '\\n' , </data/records) 0]}"
fi`;
const serve = `mkdir -p /www/cgi-bin; echo "$HANDLER" >/www/cgi-bin/app; chmod +x /www/cgi-bin/app; touch /data/records
trap exit TERM; httpd -f -p 8080 -h /www & wait`;

const objects = [
  {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: "standby" },
    provisioner: "revoada.dev/standby",
    volumeBindingMode: "WaitForFirstConsumer",
    parameters: { interval: "3s", maxLoss: "2m" },
  },
  {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: "shop", namespace: "default" },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          containers: [
            {
              name: "main",
              image: testImage,
              command: ["sh", "-c", serve],
              env: [{ name: "HANDLER", value: handler }],
              volumeMounts: [{ name: "data", mountPath: "/data" }],
            },
          ],
        },
      },
      volumeClaimTemplates: [
        {
          metadata: { name: "data" },
          spec: {
            storageClassName: "standby",
            accessModes: ["ReadWriteOnce"],
            resources: { requests: { storage: "32Mi" } },
          },
        },
      ],
    },
  },
  {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "shop", namespace: "default" },
    spec: { type: "LoadBalancer", selector: labels, ports: [{ port: 80, targetPort: 8080 }] },
  },
];

/** The machines are named by one hexadecimal digit each. The desk is their switch and gateway, and the visitor's machine. */
export class CutMachines implements AsyncDisposable {
  readonly names: readonly string[];
  readonly visitor: Visitor;
  readonly #worker: string | undefined;
  readonly #directory = mkdtempSync(join(tmpdir(), "revoada-cuts-"));
  readonly #desk = new Hub(join(this.#directory, "desk"), "192.0.2.1");
  readonly #machines: Readonly<Record<string, Machine>>;

  /** `worker` joins with a worker token, and so has no replica. */
  constructor(names: readonly string[], worker?: string) {
    this.names = names;
    this.#worker = worker;
    this.#machines = Object.fromEntries(names.map((name) => [name, new Machine(join(this.#directory, name))]));
    const run = (...command: readonly string[]): Promise<string> => this.#desk.run(...command, "--max-time", "1");
    this.visitor = new Visitor(run, `http://${floatingAddress}/cgi-bin/app`, "/dev/null");
  }

  /** Resolves once the visitor gets the app. The first three machines are the voters. */
  async start(): Promise<void> {
    const [first = "", ...others] = this.names;
    writeFileSync(join(this.#directory, "resolv.conf"), "nameserver 192.0.2.1\n");
    await this.#desk.start();
    await Promise.all(this.names.map((name) => this.#boot(name)));
    const voters = this.names.slice(0, 3).map((name) => this.#machine(name));
    await formCluster(voters, { start: ({ directory }, flags) => this.#up(basename(directory), ...flags) });
    await untilReady(...this.names.slice(0, 3).map((name) => this.node(name)));
    for (const name of others.slice(2))
      await this.#up(
        name,
        "--join",
        await this.node(first).ask((node) => node.createToken(name === this.#worker ? { role: "worker" } : {})),
      );
    await untilReady(...this.names.map((name) => this.node(name)));
    await this.node(first).ask(async (node) => {
      await node.control.call("address.set", toPlain({ pool: [floatingAddress] }));
      await applyObjects(node.face, ...objects);
    });
    await eventually(() => this.visitor.write());
  }

  node(name: string): TestNode {
    return nodeOn(this.#machine(name));
  }

  /** Resolves with the output, whatever the exit code. */
  revoada(name: string, ...words: readonly string[]): Promise<string> {
    const machine = this.#machine(name);
    return machine.run("sh", "-c", '"$@" 2>&1; true', "sh", ...program, ...words, "--data-dir", machine.dataDirectory);
  }

  leader(): Promise<string> {
    return until("a leader", async () => {
      const reports = await Promise.all(this.names.map((name) => this.node(name).ask((node) => node.health())));
      return this.names.find((_, at) => reports[at]?.consensus.role === "leader" && reports[at].consensus.quorum);
    });
  }

  /** As the leader has them. */
  async list<Type extends KubernetesObject>(kind: string): Promise<readonly Type[]> {
    const leader = this.node(await this.leader());
    return leader.ask(({ face }) => listObjects<Type>(face, { kind }));
  }

  pod(): Promise<Pod> {
    return until("the app's pod", async () => (await this.list<Pod>("Pod"))[0]);
  }

  /** Moves the app, and waits until its volume has a copy and every node is healthy. */
  async placeApp(name: string): Promise<void> {
    await this.#untilSound();
    if ((await this.pod()).spec.nodeName !== name)
      expect(await this.revoada(name, "volume", "move", "data-shop-0", "--to", name)).toContain(`to ${name}`);
    await eventually(() => this.visitor.write());
    await this.#untilSound();
  }

  /** Replaces the earlier cuts. Each drops the IP packets above a size, also those of pods. */
  async cut(cuts: readonly Cut[], aboveBytes = 0): Promise<void> {
    const apply = (name: string): Promise<string> => {
      const drops = cuts
        .filter(([, to]) => to === name)
        .map(([from]) => `ether saddr 02:00:00:00:00:0${from} meta length > ${aboveBytes} drop;`);
      const chain = `chain in { type filter hook prerouting priority -400; ${drops.join(" ")} };`;
      return this.#machine(name).run("nft", `add table inet cut; delete table inet cut; table inet cut { ${chain} }`);
    };
    await Promise.all(this.names.map(apply));
  }

  /** Writes until the app has answered for `steadyMs` without a gap, and at least `minMs` have passed. Resolves with the time at which that run began. */
  async untilSteady(minMs: number, steadyMs = 5_000): Promise<number> {
    const startMs = performance.now();
    let sinceMs: number | undefined = startMs;
    return until("the app to answer steadily", async () => {
      const [written] = await Promise.allSettled([this.visitor.write(), pause(150)]);
      const nowMs = performance.now();
      sinceMs = written.status === "fulfilled" ? (sinceMs ?? nowMs) : undefined;
      const isOver = sinceMs !== undefined && nowMs - sinceMs >= steadyMs && nowMs - startMs >= minMs;
      return isOver ? (sinceMs ?? nowMs) - startMs : undefined;
    });
  }

  /** Fails if records are missing beyond the time that the pod was told. Resolves with the time that they span. */
  async checkRecords(): Promise<number> {
    const lost = await eventually(() => this.visitor.takeLost());
    if (lost.length === 0) return 0;
    const spanMs = (lost.at(-1)?.atMs ?? 0) - (lost[0]?.atMs ?? 0);
    const statedMs = Number((await this.pod()).metadata.annotations?.[lostWritesAnnotation] ?? 0);
    expect(spanMs, "lost write").toBeLessThan(statedMs);
    return spanMs;
  }

  logs(): Logs {
    return logsOn(this.#machines);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const machine of [...Object.values(this.#machines), this.#desk]) await machine[Symbol.asyncDispose]();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #machine(name: string): Machine {
    return this.#machines[name] as Machine;
  }

  async #untilSound(): Promise<void> {
    const [first = ""] = this.names;
    const volume = async () => JSON.parse(await this.revoada(first, "volume", "ls", "--json")).volumes[0] as VolumeLine;
    for (const name of this.names) await expect.poll(() => this.revoada(name, "health")).toMatch(/condition +healthy/);
    await expect.poll(volume).toMatchObject({ copies: [{ ageMs: expect.toSatisfy((ageMs) => ageMs < 6_000) }] });
  }

  async #boot(name: string): Promise<void> {
    const machine = this.#machine(name);
    const address = `192.0.2.${11 + this.names.indexOf(name)}`;
    await this.#desk.boot(machine, { address, mac: `02:00:00:00:00:0${name}`, gateway: this.#desk.address });
    await machine.startContainerd();
  }

  async #up(name: string, ...flags: readonly string[]): Promise<void> {
    const machine = this.#machine(name);
    const runtime = ["--containers", machine.socket, "--resolv-conf", join(this.#directory, "resolv.conf")];
    await machine.startDaemon(program, "--name", name, "--listen", "0.0.0.0:7400", ...runtime, ...flags);
    await this.node(name).status();
  }
}
