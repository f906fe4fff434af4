/** The load generator for the native and Kubernetes APIs. Its parent controls it over IPC. */
import { Agent, request } from "node:https";
import { connectNode, type NodeClient } from "@revoada/node";
import { type LoadOptions, type LoadResult, runCallers } from "../load.ts";

export type FaceName = "native" | "kubernetes";

/** A request to the load generator. */
export interface FaceLoad {
  readonly face: FaceName;
  readonly reads: boolean;
  readonly options: LoadOptions;
  /** Spreads the calls at random over this many objects. By default each caller has its own. */
  readonly objects?: number;
}

/** As many as the callers of etcd have. */
const connections = 4;
/** The Kubernetes API is asked over HTTP/1.1: a connection carries one request at a time. */
const maxSockets = 100;
const namespace = "default";

type Call = (caller: number, value: string) => Promise<unknown>;

let clients: readonly NodeClient[] = [];
let writes = 0;
let agent: Agent | undefined;

function manifest(caller: number, value: string): Buffer {
  const metadata = { name: `caller-${caller}`, namespace };
  return Buffer.from(JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { value } }));
}

export async function connect(directory: string): Promise<void> {
  await Promise.all(clients.map((client) => client[Symbol.asyncDispose]()));
  agent?.destroy();
  agent = undefined;
  clients = await Promise.all(Array.from({ length: connections }, () => connectNode(directory)));
}

function clientOf(caller: number): NodeClient {
  const client = clients[caller % clients.length];
  if (client === undefined) throw new Error("the callers are not connected");
  return client;
}

const nativeWrite: Call = (caller, value) => {
  const body = manifest(caller, value);
  return clientOf(caller).face.apply({ format: "json", body });
};

const nativeRead: Call = (caller) => {
  const ref = { kind: "ConfigMap", namespace, name: `caller-${caller}` };
  return clientOf(caller).face.get(ref, { format: "json" });
};

/** Extracts server, CA and token from a kubeconfig. */
function accessIn(kubeconfig: string): { readonly url: string; readonly ca: Buffer; readonly token: string } {
  const line = (name: string): string => {
    const found = new RegExp(`^\\s*${name}: (\\S+)$`, "m").exec(kubeconfig)?.[1];
    if (found === undefined) throw new Error(`the kubeconfig has no ${name}`);
    return found;
  };
  return { url: line("server"), ca: Buffer.from(line("certificate-authority-data"), "base64"), token: line("token") };
}

type Ask = (method: "GET" | "POST" | "PUT", path: string, body?: Buffer) => Promise<number>;

/** Requests as client libraries make them, over connections that are kept. Resolves with the status. */
async function kubernetes(): Promise<Ask> {
  const { url, ca, token } = accessIn(await clientOf(0).kubeconfig());
  agent ??= new Agent({ keepAlive: true, maxSockets, ca });
  return (method, path, body) =>
    new Promise((resolve, reject) => {
      const headers = {
        authorization: `Bearer ${token}`,
        ...(body === undefined ? {} : { "content-type": "application/json", "content-length": body.length }),
      };
      const asked = request(new URL(path, url), { method, agent, headers }, (answer) => {
        answer.on("error", reject);
        answer.on("end", () => resolve(answer.statusCode ?? 0));
        answer.resume();
      });
      asked.on("error", reject);
      asked.end(body);
    });
}

async function kubernetesCall(reads: boolean): Promise<Call> {
  const ask = await kubernetes();
  const path = `/api/v1/namespaces/${namespace}/configmaps`;
  return async (caller, value) => {
    const one = `${path}/caller-${caller}`;
    const body = reads ? undefined : manifest(caller, value);
    let status = await ask(reads ? "GET" : "PUT", one, body);
    if (status === 404 && !reads) status = await ask("POST", path, body);
    if (status !== 200 && status !== 201) throw new Error(`the Kubernetes API answered ${status}`);
  };
}

export async function load({ face, reads, options, objects }: FaceLoad): Promise<LoadResult> {
  const call = face === "kubernetes" ? await kubernetesCall(reads) : reads ? nativeRead : nativeWrite;
  // Every value is new, because an unchanged apply writes nothing.
  const next = (length: number): string => String((writes += 1)).padStart(length, "0");
  const target = (caller: number): number => (objects === undefined ? caller : Math.floor(Math.random() * objects));
  return await runCallers(options, (payload, caller) => call(target(caller), reads ? "" : next(payload.length)));
}
