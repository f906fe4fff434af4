/** Writers of the native API. Their parent controls them over IPC. */
import { connectNode, type NodeClient } from "@revoada/node";
import { type LoadOptions, type LoadResult, runCallers } from "../load.ts";

/** As many as the callers of etcd have. */
const connections = 4;
const namespace = "default";

let clients: readonly NodeClient[] = [];
let writes = 0;

function manifest(caller: number, value: string): Buffer {
  const metadata = { name: `caller-${caller}`, namespace };
  return Buffer.from(JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { value } }));
}

export async function connect(directory: string): Promise<void> {
  await Promise.all(clients.map((client) => client[Symbol.asyncDispose]()));
  clients = await Promise.all(Array.from({ length: connections }, () => connectNode(directory)));
}

function clientOf(caller: number): NodeClient {
  const client = clients[caller % clients.length];
  if (client === undefined) throw new Error("the callers are not connected");
  return client;
}

/** Updates random objects among the first `objects`. By default each caller has its own. */
export function load(options: LoadOptions, objects?: number): Promise<LoadResult> {
  return runCallers(options, (payload, caller) => {
    const target = objects === undefined ? caller : Math.floor(Math.random() * objects);
    // Every value is new, because an unchanged apply writes nothing.
    const value = String((writes += 1)).padStart(payload.length, "0");
    return clientOf(target).face.apply({ format: "json", body: manifest(target, value) });
  });
}
