/** The measured calls of each API. */
import { once } from "node:events";
import { Agent, type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { connectNode, type NodeClient } from "@revoada/node";
import { type ClientFiles, EtcdClient } from "../etcd/client.ts";
import { ApiClient } from "../k8s/api-client.ts";

/** How to reach a server. */
export type Access =
  | { readonly api: "native"; readonly directory: string }
  | { readonly api: "etcd"; readonly endpoint: string; readonly tls: ClientFiles | undefined }
  | { readonly api: "kubernetes"; readonly kubeconfig: string }
  | { readonly api: "nomad"; readonly url: string; readonly token: string };

export type Verb = "create" | "put" | "get" | "patch" | "list" | "register";

/** `serial` counts the calls of one verb from 0. */
export type Calls = Partial<Record<Verb, (serial: number) => Promise<unknown>>>;

/** The first burst writes this many objects. Later calls go through them in order, except those that create. */
export const objects = 3_000;
/** The same for Nomad, whose writes are slower. */
export const variables = 1_000;
export const pageSize = 500;
export const valueBytes = 256;
/** For the protocols that multiplex. */
const connections = 4;

function nameOf(serial: number): string {
  return `item-${serial % objects}`;
}

/** Every value is new, because an unchanged object is not written. */
function valueOf(serial: number, padding = "0"): string {
  return String(serial).padStart(valueBytes, padding);
}

function configMap(namespace: string, name: string, value: string): Buffer {
  const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { namespace, name }, data: { value } };
  return Buffer.from(JSON.stringify(object));
}

async function nativeCalls(directory: string): Promise<Calls> {
  const clients = await Promise.all(Array.from({ length: connections }, () => connectNode(directory)));
  const faceOf = (serial: number): NodeClient["face"] => (clients[serial % connections] as NodeClient).face;
  const namespace = "default";
  return {
    put: (serial) =>
      faceOf(serial).apply({ format: "json", body: configMap(namespace, nameOf(serial), valueOf(serial)) }),
    get: (serial) => faceOf(serial).get({ kind: "ConfigMap", namespace, name: nameOf(serial) }, { format: "json" }),
  };
}

function etcdCalls(endpoint: string, tls: ClientFiles | undefined): Calls {
  const client = new EtcdClient(endpoint, { connections, tls });
  return {
    put: (serial) => client.put(Buffer.from(nameOf(serial)), Buffer.from(valueOf(serial)), serial),
    async get(serial) {
      const value = await client.get(Buffer.from(nameOf(serial)), serial);
      if (value === undefined) throw new Error(`the key ${nameOf(serial)} is missing`);
    },
  };
}

/** Does not parse the pages, which would take the client longer than a server needs to send them. */
async function listInPages(api: ApiClient, collection: string): Promise<void> {
  let token: string | undefined = "";
  let listed = 0;
  for (; token !== undefined; listed += pageSize) {
    const response = await api.open("GET", `${collection}?limit=${pageSize}&continue=${encodeURIComponent(token)}`);
    const page = Buffer.concat((await response.toArray()) as Buffer[]);
    token = /"continue":"([^"]+)"/.exec(page.toString("latin1"))?.[1];
  }
  if (listed < objects) throw new Error(`a list ended after at most ${listed} of ${objects} objects`);
}

function kubernetesCalls(kubeconfig: string): Calls {
  const api = new ApiClient(kubeconfig);
  const collectionIn = (namespace: string): string => `/api/v1/namespaces/${namespace}/configmaps`;
  const listed = collectionIn("default");
  return {
    create(serial) {
      // The listed namespace keeps its size, however many objects a server manages to create.
      const namespace = serial < objects ? "default" : "kube-public";
      return api.call("POST", collectionIn(namespace), configMap(namespace, `item-${serial}`, valueOf(serial)));
    },
    get: (serial) => api.call("GET", `${listed}/${nameOf(serial)}`),
    patch: (serial) => api.send("PATCH", `${listed}/${nameOf(serial)}`, { data: { value: valueOf(serial, "p") } }),
    list: () => listInPages(api, listed),
  };
}

function nomadCalls(url: string, token: string): Calls {
  const agent = new Agent({ keepAlive: true, timeout: 60_000 });
  const headers = { "x-nomad-token": token };
  const call = async (method: string, path: string, body?: object): Promise<void> => {
    const sent = request(url + path, { method, agent, headers }).end(JSON.stringify(body));
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    const answer = await text(response);
    if (response.statusCode !== 200) throw new Error(`${method} ${path} failed: ${answer}`);
  };
  const TaskGroups = [{ Name: "main", Count: 0, Tasks: [{ Name: "main", Driver: "exec" }] }];
  return {
    put: (serial) => call("PUT", `/v1/var/${nameOf(serial % variables)}`, { Items: { value: valueOf(serial) } }),
    get: (serial) => call("GET", `/v1/var/${nameOf(serial % variables)}`),
    register: (serial) => call("PUT", "/v1/jobs", { Job: { ID: `job-${serial}`, TaskGroups } }),
  };
}

/** The connections last as long as the process. */
export async function callsOf(access: Access): Promise<Calls> {
  switch (access.api) {
    case "native":
      return await nativeCalls(access.directory);
    case "etcd":
      return etcdCalls(access.endpoint, access.tls);
    case "kubernetes":
      return kubernetesCalls(access.kubeconfig);
    case "nomad":
      return nomadCalls(access.url, access.token);
  }
}
