/** The mode that nodes without the setting `podNetwork` choose on public addresses. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import { conditionOf, type Node } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import { whyNodeNotReady } from "../../src/readiness.ts";
import { ContainerCluster, type NodeName } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

const missing = ["wg", "wireguard-go"].find((program) => spawnSync(program, ["--version"]).error);
const obstacle = whyNoContainers() ?? (missing && `needs ${missing}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the mode on public addresses ${obstacle}\n`);

const names = ["a", "b", "c"] as const;
const addressOf = (name: NodeName) => `203.0.113.${11 + names.indexOf(name)}`;

describe.skipIf(obstacle !== undefined)("revoada up on public addresses", () => {
  let cluster: ContainerCluster;
  const up = (name: NodeName, ...flags: readonly string[]) =>
    cluster.up(name, "--listen", `${addressOf(name)}:7400`, ...flags);
  const joinFlags = () => ["--join", join(cluster.a.dataDirectory, "join-token")];

  async function restart(name: NodeName, ...flags: readonly string[]): Promise<void> {
    await cluster.down(name);
    await up(name, ...flags);
    await cluster.ready(name);
  }

  async function encrypts(name: NodeName): Promise<boolean> {
    await cluster.ready(name);
    await eventually(async () => expect(await cluster[name].run("ip", "route")).toContain("unreachable 10.244."));
    return (await cluster[name].run("ip", "link")).includes("revoada-wg");
  }

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      await cluster.powerOn();
      for (const name of names) await cluster[name].run("ip", "address", "add", `${addressOf(name)}/24`, "dev", "eth0");
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("a new cluster encrypts, also after a restart", async () => {
    await up("a", "--bootstrap", "--strategy", "solo");
    expect(await encrypts("a")).toBe(true);
    await restart("a");
    expect(await encrypts("a")).toBe(true);
  });

  test("a node that joins it without wg is not ready and starts no pod, and encrypts once it has wg", async () => {
    const cause = "the mode wireguard needs the package wireguard-tools";
    const wg = (await cluster.b.run("sh", "-c", "command -v wg")).trim();
    await cluster.b.run("mount", "--bind", "/bin/false", wg);
    await up("b", ...joinFlags());
    const containers = [{ name: "main", image: testImage, command: ["sleep", "600"] }];
    const metadata = { name: "web", namespace: "default", labels: { app: "web" } };
    await eventually(() =>
      cluster.apply({ apiVersion: "v1", kind: "Pod", metadata, spec: { nodeName: "b", containers } }),
    );
    await eventually(async () => expect(JSON.stringify(await cluster.list("Pod"))).toContain(cause));
    expect(whyNodeNotReady(await cluster.ask("b", (node) => node.status()))).toContain(cause);
    const readiness = async () => {
      const node = (await cluster.list<Node>("Node")).find((one) => one.metadata.name === "b");
      return conditionOf(node?.status?.conditions, "Ready");
    };
    await eventually(async () =>
      expect(await readiness()).toMatchObject({ status: "False", message: expect.stringContaining(cause) }),
    );
    await cluster.b.run("umount", wg);
    await cluster.readyPods("web", 1);
    expect([await encrypts("a"), await encrypts("b")]).toEqual([true, true]);
  });

  test("a cluster whose owner turns encryption off is warned, and a new node reaches it", async () => {
    for (const name of ["a", "b"] as const) {
      await restart(name, "--pod-network", "auto");
      await eventually(async () => expect(await encrypts(name)).toBe(false));
    }
    await up("c", ...joinFlags());
    await cluster.ready("c");
    await eventually(async () =>
      expect(await cluster.c.run("ip", "route")).toContain(`via ${addressOf("a")} dev eth0`),
    );
    await eventually(async () =>
      expect(await cluster.revoada("a", "status")).toContain(
        "not encrypted on its way to the public addresses of a, b and c",
      ),
    );
  });
});
