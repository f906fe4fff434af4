import type { NodeId } from "@revoada/fabric";
import { type Node, registeredNode } from "@revoada/workload/internal/objects";

export const second = 1e9;

export function task(script = "exec sleep 600", fields = {}) {
  return {
    Name: "t",
    Driver: "raw_exec",
    Config: { command: "/bin/sh", args: ["-c", script] },
    Resources: { CPU: 100, MemoryMB: 100 },
    ...fields,
  };
}

/** The job `web` with the group `g`. */
export function job(fields = {}, group = {}) {
  return { ID: "web", TaskGroups: [{ Name: "g", Tasks: [task()], ...group }], ...fields };
}

export function readyNode(name: string, id: string, labels = {}): Node {
  const node = {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name, labels },
    status: { conditions: [{ type: "Ready", status: "True" as const }] },
  };
  return registeredNode(node, {
    id: id as NodeId,
    name,
    capacity: { cpu: "64", memory: "64Gi", pods: "500" },
    runtimes: ["process"],
    addresses: [{ type: "InternalIP", address: "127.0.0.1" }],
  });
}
