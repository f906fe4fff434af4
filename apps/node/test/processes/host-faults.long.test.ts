import { eventually } from "@revoada/harness";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import type { Node } from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { addresses, ContainerCluster } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

const obstacle = whyNoContainers();
if (obstacle !== undefined) process.stderr.write(`SKIPPED: faults of a host ${obstacle}\n`);

/** Well below the two minutes for which a call waits for containerd. */
const soonMs = 60_000;
const metadata = (name: string) => ({ name, namespace: "default", labels: { app: name } });
/** Answers with the name of its node, and exits with 7 on SIGUSR1 and with 0 on SIGUSR2. */
const server = (app: string) => ({
  name: "main",
  image: testImage,
  command: [
    "sh",
    "-c",
    `trap 'exit 7' USR1; trap 'exit 0' TERM USR2; echo $NODE >/tmp/index.html; httpd -f -p 8080 -h /tmp & wait # app=${app}`,
  ],
  env: [{ name: "NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }],
  livenessProbe: { exec: { command: ["true"] }, periodSeconds: 2, timeoutSeconds: 5 },
});
const podOnB = (name: string, more = {}) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: metadata(name),
  spec: { nodeName: "b", containers: [server(name)], ...more },
});
const preferB = { matchFields: [{ key: "metadata.name", operator: "In", values: ["b"] }] };
const affinity = {
  nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference: preferB }] },
};
const controller = (kind: string, app: string) => ({
  apiVersion: "apps/v1",
  kind,
  metadata: metadata(app),
  spec: {
    replicas: 1,
    selector: { matchLabels: { app } },
    template: { metadata: { labels: { app } }, spec: { affinity, containers: [server(app)] } },
  },
});
const nodePorts = { stays: 30_080, web: 30_081, single: 30_082 };
type App = keyof typeof nodePorts;
const service = (app: App) => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: metadata(app),
  spec: { type: "NodePort", selector: { app }, ports: [{ port: 80, targetPort: 8080, nodePort: nodePorts[app] }] },
});

describe.skipIf(obstacle !== undefined)("a node whose host half works", () => {
  let cluster: ContainerCluster;
  let bystander: Pod | undefined;
  const onB = (script: string) => cluster.b.run("sh", "-ec", script);
  const visit = async (app: App) =>
    (await cluster.router.run("curl", "-sS", "-m", "2", `http://${addresses.a}:${nodePorts[app]}`)).trim();
  /** The brackets keep the pattern from matching the shell that has it. */
  const signal = (app: string, name: string) => onB(`kill -${name} $(pgrep -of '[a]pp=${app}$')`);
  const podNamed = async (name: string) => (await cluster.list<Pod>("Pod")).find((one) => one.metadata.name === name);
  const containerOf = (pod: Pod | undefined) => pod?.status?.containerStatuses?.[0];

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      await cluster.start();
      await cluster.apply(podOnB("stays"), controller("Deployment", "web"), controller("StatefulSet", "single"));
      await cluster.apply(podOnB("task", { restartPolicy: "Never" }), podOnB("bare"));
      await cluster.apply(service("stays"), service("web"), service("single"));
      for (const app of ["web", "single", "task", "bare"]) await cluster.readyPods(app, 1);
      [bystander] = await cluster.readyPods("stays", 1);
      for (const app of ["stays", "web", "single"] as const)
        await eventually(async () => expect(await visit(app)).toBe("b"));
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test.for([
    ["is deleted", "ip link delete revoada0"],
    ["is set down", "ip link set revoada0 down"],
  ])("after the bridge %s, its pods answer, also to themselves through a Service", async ([, command = ""]) => {
    await onB(command);
    await eventually(async () => expect(await visit("stays")).toBe("b"));
    await eventually(async () =>
      expect(await cluster.exec("stays", "timeout 2 wget -qO- stays.default", "b")).toBe("b\n"),
    );
  });

  test("while containerd hangs, pods that die end with their exit code and are replaced, and the others stay", async () => {
    await cluster.b.signalService("containerd", "STOP");
    await Promise.all([signal("web", "KILL"), signal("single", "KILL"), signal("task", "USR2")]);
    await eventually(async () => expect((await podNamed("task"))?.status?.phase).toBe("Succeeded"), {
      withinMs: soonMs,
    });
    await eventually(async () => expect(await cluster.revoada("a", "status")).toContain("node b cannot start"), {
      withinMs: soonMs,
    });
    for (const app of ["web", "single"] as const)
      await eventually(async () => expect(await visit(app)).toMatch(/^[ac]$/), { withinMs: soonMs });
    expect(await visit("stays")).toBe("b");
  });

  test("if its shim hangs too, a pod that dies is no longer ready", async () => {
    await onB("kill -STOP $(ps -o ppid= $(pgrep -of '[a]pp=bare$') | tee /run/shim.pid)");
    await signal("bare", "USR1");
    await eventually(
      async () => {
        const pod = (await podNamed("bare")) as Pod;
        const { state, lastState } = containerOf(pod) ?? {};
        expect([isPodReady(pod), (state?.terminated ?? lastState?.terminated)?.exitCode]).toEqual([false, 7]);
      },
      { withinMs: soonMs },
    );
  });

  test("once containerd goes on, the node restarts the dead pod, and has restarted no other", async () => {
    await onB("kill -CONT $(cat /run/shim.pid /run/containerd.pid)");
    await cluster.readyPods("bare", 1, (pod) => containerOf(pod)?.restartCount === 1);
    await eventually(async () =>
      expect((await cluster.list<Node>("Node")).flatMap(({ spec }) => spec?.taints ?? [])).toEqual([]),
    );
    expect(containerOf(await podNamed("stays"))?.containerID).toBe(containerOf(bystander)?.containerID);
    expect(await onB("pgrep -cf '[a]pp=(web|single|task)$' || true"), "two holders").toBe("0\n");
  });
});
