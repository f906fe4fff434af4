import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { HeldPod, PodNetwork, RunPod } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { expect, onTestFinished, test } from "vitest";
import { AgentFixture } from "./support/agent-fixture.ts";
import { type VirtualRun, VirtualRuntime } from "./support/virtual-runtime.ts";

class MovingRuntime extends VirtualRuntime {
  hostAddress = "192.0.2.11";

  override async prepare(pod: RunPod): Promise<PodNetwork> {
    await super.prepare(pod);
    return this.#networkOf(pod);
  }

  override async pods(): Promise<readonly HeldPod[]> {
    return (await super.pods()).map((held) => ({ ...held, network: this.#networkOf(held.pod) }));
  }

  #networkOf({ hostNetwork }: RunPod): PodNetwork {
    return { address: hostNetwork ? this.hostAddress : "10.244.0.2", hostAddress: this.hostAddress, ports: [] };
  }
}

const reading = (fieldPath: string) => ({
  containers: [{ name: "main", command: ["serve"], env: [{ name: "AT", valueFrom: { fieldRef: { fieldPath } } }] }],
});

test("after a move, only servers that have the node's address in a variable start again, and once", async () => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-addresses-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const runs: VirtualRun[] = [];
  const runtime = new MovingRuntime("one", systemClock(), { ignoresTerm: () => false, onRun: (run) => runs.push(run) });
  await using fixture = new AgentFixture(directory, [runtime]);
  const pods = {
    "host-ip": reading("status.hostIP"),
    "host-network": { ...reading("status.podIP"), hostNetwork: true },
    "pod-ip": reading("status.podIP"),
    job: { ...reading("status.hostIP"), restartPolicy: "OnFailure" as const },
  };
  const untilAll = (condition: (pod: Pod) => boolean, names = Object.keys(pods)) =>
    Promise.all(names.map((name) => fixture.pod(name, condition)));
  for (const [name, spec] of Object.entries(pods)) await fixture.create(name, spec);
  await untilAll(isPodReady);

  runtime.hostAddress = "192.0.2.51";
  await fixture.restart();
  await untilAll(({ status }) => status?.hostIP === runtime.hostAddress);
  await untilAll(({ status }) => status?.containerStatuses?.[0]?.restartCount === 1, ["host-ip", "host-network"]);
  await fixture.restart();
  await fixture.create("last", { containers: [{ name: "main", command: ["serve"] }] });
  await fixture.pod("last", isPodReady);
  const given = (name: string) =>
    runs.filter(({ environment }) => environment["HOSTNAME"] === name).map(({ environment }) => environment["AT"]);
  expect(Object.keys(pods).map(given)).toEqual([
    ["192.0.2.11", "192.0.2.51"],
    ["192.0.2.11", "192.0.2.51"],
    ["10.244.0.2"],
    ["192.0.2.11"],
  ]);
});
