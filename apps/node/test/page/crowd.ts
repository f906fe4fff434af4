/** The real face over 200 machines and a month of apps that exist only in memory. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type {
  AgentAccess,
  ClusterId,
  ClusterNodes,
  ClusterOverview,
  NodeRecord,
  ObjectCatalog,
  ObjectValue,
} from "@revoada/fabric";
import { memoryFaceContext } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { loginLink, servedFace } from "@revoada/face-ui";
import { defaultFormats } from "@revoada/format";
import { nodeProblemKeys } from "@revoada/workload/internal/objects";
import { monthOfApps } from "./month-of-apps.ts";

const names = Array.from({ length: 200 }, (_, index) => `node-${index + 1}`);

function crowded(nodes: ClusterNodes): ClusterNodes {
  const list = nodes.list().map((node, index) => ({
    ...node,
    isAlive: index !== 57 && index !== 131,
    addresses: [`192.0.2.${index + 1}:7400`],
    facts: new Map([
      ["zone", `zone-${(index % 3) + 1}`],
      [nodeProblemKeys.diskPressure, index === 88 ? "low on disk space" : ""],
    ]),
  }));
  const records = list.map(({ id, isAlive }, index) => {
    const seat =
      index < 3 ? ({ role: "master", replica: "voter" } as const) : ({ role: "worker", replica: "none" } as const);
    const record: Partial<NodeRecord> = { ...seat, state: isAlive ? "active" : "failed", flags: [] };
    return [id, record as NodeRecord] as const;
  });
  return { ...nodes, list: () => list, formation: () => ({ ...nodes.formation(), nodes: new Map(records) }) };
}

const agents: AgentAccess = {
  open: async (node) => ({
    send: async () => undefined,
    [Symbol.asyncDispose]: async () => undefined,
    async *receive() {
      const share = (salt: number): number => 0.1 + 0.83 * (((Number.parseInt(node, 16) * salt) % 101) / 100) ** 2;
      const uptimeMs = performance.now();
      const bytes = 2 ** 34;
      const usage = {
        ...{ uptimeMs, cores: 4, cpuNanoseconds: Math.round(uptimeMs * 4e6 * share(37)) },
        ...{
          memoryBytes: bytes,
          usedMemoryBytes: bytes * share(59),
          diskBytes: bytes,
          usedDiskBytes: bytes * share(42),
        },
      };
      yield { channel: "stdout", bytes: Buffer.from(JSON.stringify(usage)) };
    },
  }),
};

const overview: ClusterOverview = {
  health: async () => ({ clusterId: "" as ClusterId, condition: "degraded", problems: ["the disk of node-2 is slow"] }),
  incidents: async () => [],
  evidence: async () => undefined,
  backup: async () => undefined,
  volumes: async () => [],
  apps: async () => ({ apps: monthOfApps }),
  risks: async () => ({
    ...{ state: "survives", summary: "survives the loss of any one machine, with 1 doubt", nodes: names, risks: [] },
    doubts: [{ message: "whether node-3 has the files of /etc/shop", nodes: ["node-2"] }],
    warnings: [
      {
        id: "backup",
        message: "photos/library is in no backup",
        remedy: "run: revoada backup create",
        isAccepted: false,
      },
    ],
  }),
  addresses: async () => [
    { address: "192.0.2.250", users: ["api"], holder: "node-1" },
    { address: "192.0.2.251", users: ["shop/web"], problem: "no ready endpoint" },
  ],
};

async function addPods(objects: ObjectCatalog): Promise<void> {
  for (const nodeName of names) {
    const writes = Array.from({ length: 10 }, (_, index) => {
      const name = ["web", "search", "queue", "cache"][index % 4] ?? "";
      const value: ObjectValue = {
        metadata: {
          ownerReferences: [{ apiVersion: "apps/v1", kind: "ReplicaSet", name, uid: name, controller: true }],
        },
        spec: { nodeName, containers: [{ name, image: name }] },
        status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
      };
      return {
        type: "put",
        ref: { kind: "Pod", namespace: "shop", name: `${name}-${nodeName}-${index}` },
        value,
      } as const;
    });
    await objects.write({ writes });
  }
}

export async function serveCrowd(): Promise<AsyncDisposable & { readonly link: string }> {
  const root = mkdtempSync(join(tmpdir(), "revoada-crowd-"));
  const directory = join(root, "faces/ui");
  mkdirSync(directory, { recursive: true });
  const context = memoryFaceContext({
    directory,
    agents,
    nodes: names,
    clock: systemClock(),
    random: systemRandom(),
    formats: defaultFormats(),
  });
  await addPods(context.objects);
  const face = await servedFace({ listen: "127.0.0.1:0" }).start({
    ...context,
    overview,
    nodes: crowded(context.nodes),
  });
  return {
    link: (await loginLink(root)).url,
    async [Symbol.asyncDispose]() {
      await face[Symbol.asyncDispose]();
      rmSync(root, { recursive: true });
    },
  };
}
