import { once } from "node:events";
import { request as plainRequest, type IncomingMessage } from "node:http";
import { request as tlsRequest, type RequestOptions } from "node:https";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import type { Revision } from "@revoada/fabric";
import { expect } from "vitest";
import { parse } from "yaml";
import type { Node } from "@revoada/cluster";

/** A client of one API, which writes and watches one item. A position is that API's kind of revision. */
export interface FaceWatcher {
  /** Resolves with the position of the write. */
  write(value: string): Promise<number>;
  /** The position of the first change after one, or `told` if the API says that the client has to read anew. */
  next(after: number): Promise<number | "told">;
}

const patienceMs = 30_000;

async function send(url: string, options: RequestOptions = {}, body?: unknown): Promise<IncomingMessage> {
  const request = url.startsWith("https") ? tlsRequest : plainRequest;
  const sent = request(url, { ...options, agent: false, signal: AbortSignal.timeout(patienceMs) });
  sent.end(JSON.stringify(body));
  return (await once(sent, "response"))[0];
}

async function firstLine(response: IncomingMessage, wanted: RegExp): Promise<string> {
  try {
    for await (const line of createInterface(response)) if (wanted.test(line)) return line;
    throw new Error(`the stream ended without ${wanted}`);
  } finally {
    response.destroy();
  }
}

function native(node: Node): FaceWatcher {
  const catalog = node.cluster.catalog();
  return {
    async write(value) {
      const body = Buffer.from(
        `apiVersion: example.dev/v1\nkind: Lamp\nmetadata: {name: item}\nspec: {value: "${value}"}\n`,
      );
      return (await node.cluster.apply({ format: "yaml", body }))[0]!.revision;
    },
    async next(after) {
      // Waits until the node has caught up.
      await catalog.get(Buffer.from("any"));
      const options = { fromRevision: (after + 1) as Revision, signal: AbortSignal.timeout(patienceMs) };
      for await (const event of node.cluster.watch({ kind: "Lamp" }, options))
        return event.type === "reset" ? "told" : event.revision;
      throw new Error("the watch stayed silent");
    },
  };
}

function kubernetes(kubeconfig: string): FaceWatcher {
  const { clusters, users } = parse(kubeconfig);
  const url = `${clusters[0].cluster.server}/api/v1/namespaces/default/configmaps`;
  const tls = {
    ca: atob(clusters[0].cluster["certificate-authority-data"]),
    headers: { authorization: `Bearer ${users[0].user.token}`, "content-type": "application/apply-patch+yaml" },
  };
  return {
    async write(value) {
      const options = { ...tls, method: "PATCH" };
      const body = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "item" }, data: { value } };
      const object = await json(await send(`${url}/item?fieldManager=test`, options, body));
      return Number((object as { metadata: { resourceVersion: string } }).metadata.resourceVersion);
    },
    async next(after) {
      const response = await send(`${url}?watch=1&fieldSelector=metadata.name=item&resourceVersion=${after}`, tls);
      const { object } = JSON.parse(await firstLine(response, /./));
      return object.code === 410 ? "told" : Number(object.metadata.resourceVersion);
    },
  };
}

function etcd(url: string): FaceWatcher {
  const key = btoa("item");
  return {
    async write(value) {
      const answer = await json(await send(`${url}/v3/kv/put`, { method: "POST" }, { key, value: btoa(value) }));
      return Number((answer as { header: { revision: string } }).header.revision);
    },
    async next(after) {
      const body = { create_request: { key, start_revision: after + 1 } };
      const response = await send(`${url}/v3/watch`, { method: "POST" }, body);
      const { result } = JSON.parse(await firstLine(response, /"events"|"canceled"/));
      return Number(result.compact_revision) > 0 ? "told" : Number(result.events[0].kv.mod_revision);
    },
  };
}

/** A blocking query has no error for lost history: it returns the present state. */
function nomad(url: string): FaceWatcher {
  const indexOf = (response: IncomingMessage): number => Number(response.resume().headers["x-nomad-index"]);
  return {
    write: async (value) => indexOf(await send(`${url}/v1/var/item`, { method: "PUT" }, { Items: { value } })),
    next: async (after) => indexOf(await send(`${url}/v1/var/item?index=${after}`)),
  };
}

/** Clients of the native API and of the faces for Kubernetes, etcd and Nomad, once those serve. */
export async function faceWatchers(node: Node): Promise<ReadonlyMap<string, FaceWatcher>> {
  const serving = () => node.status().faces.filter(({ state }) => state === "serving");
  await expect.poll(serving, { timeout: patienceMs }).toHaveLength(3);
  const urlOf = (name: string): string => serving().find((face) => face.package.includes(name))!.endpoints[0]!;
  return new Map([
    ["native", native(node)],
    ["kubernetes", kubernetes(await node.kubeconfig())],
    ["etcd", etcd(urlOf("etcd"))],
    ["nomad", nomad(urlOf("nomad"))],
  ]);
}
