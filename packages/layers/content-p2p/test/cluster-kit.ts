import { hash } from "node:crypto";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { type ClusterContentOptions, openClusterContent } from "@revoada/content-p2p/cluster";
import type { ContentHash, NodeId, Revision } from "@revoada/fabric";
import { memoryCatalog } from "@revoada/fabric/memory";
import { onTestFinished } from "vitest";
import type { RegistryAuth } from "../src/registry/auth.ts";
import { bytesOf, temporaryDirectory, testNetwork } from "./kit.ts";

export const manifestType = "application/vnd.oci.image.manifest.v1+json";
export const indexType = "application/vnd.oci.image.index.v1+json";
export const digestOf = (bytes: Buffer, algorithm = "sha256") => `${algorithm}:${hash(algorithm, bytes)}`;
export const json = (value: unknown) => Buffer.from(JSON.stringify(value));
export const descriptorOf = (bytes: Buffer, mediaType: string) => ({
  mediaType,
  digest: digestOf(bytes),
  size: bytes.length,
});

/** An image of one layer that all share, and one of its own. */
export function imageOf(seed: number, extra: object = {}) {
  const layers = [bytesOf(100_000), bytesOf(1000, seed)];
  const config = json({ os: "linux", rootfs: { type: "layers", diff_ids: layers.map((layer) => digestOf(layer)) } });
  const manifest = json({
    schemaVersion: 2,
    mediaType: manifestType,
    config: descriptorOf(config, "application/vnd.oci.image.config.v1+json"),
    layers: layers.map((layer) => descriptorOf(layer, "application/vnd.oci.image.layer.v1.tar")),
    ...extra,
  });
  return { config, layers, blobs: [config, ...layers], manifest, digest: digestOf(manifest) };
}

export async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** The tokens `push` and `pull` grant what they are named. */
export const testAuth: RegistryAuth = {
  anonymousPull: true,
  verifyToken: async (token) => (token === "push" || token === "pull" ? token : undefined),
};

export function registryClient(url: string) {
  async function call(method: string, path: string, body?: Buffer, headers: Record<string, string> = {}) {
    const response = await fetch(url + path, {
      method,
      body: body ?? null,
      headers: { authorization: "Bearer push", ...headers },
    });
    const bytes = Buffer.from(await response.arrayBuffer());
    const parsed =
      response.headers.get("content-type")?.includes("json") && bytes.length > 0
        ? JSON.parse(bytes.toString())
        : undefined;
    const outcome = [response.status, parsed?.errors?.[0].code].join(" ").trim();
    return { outcome, headers: Object.fromEntries(response.headers), bytes, json: parsed };
  }
  async function push(name: string, reference: string, image: { blobs: Buffer[]; manifest: Buffer }) {
    for (const blob of image.blobs) await call("POST", `/v2/${name}/blobs/uploads/?digest=${digestOf(blob)}`, blob);
    return call("PUT", `/v2/${name}/manifests/${reference}`, image.manifest);
  }
  const outcome = async (...request: Parameters<typeof call>) => (await call(...request)).outcome;
  return { url, call, outcome, push };
}

/** One node per letter of `zones`, each with a registry, over one catalog. The first three are voters. */
export async function testCluster(zones: string, options: Partial<ClusterContentOptions> = {}) {
  const { network, connect } = testNetwork();
  const catalog = Object.assign(memoryCatalog(), { compactedRevision: () => 0 as Revision });
  const members: { id: NodeId; zone: string; isAlive: boolean; isVoter: boolean }[] = [];
  const start = async (zone: string, index: number) => {
    const transport = await connect();
    const member = { id: transport.localId, zone, isAlive: true, isVoter: index < 3 };
    members.push(member);
    const content = await openClusterContent({
      directory: temporaryDirectory(),
      transport,
      catalog,
      members: () => members,
      ...options,
    });
    onTestFinished(async () => content[Symbol.asyncDispose]());
    const kill = () => {
      member.isAlive = false;
      network.down(member.id);
    };
    return { ...content, ...registryClient(await serve(content.registry(testAuth))), member, kill };
  };
  const nodes = await Promise.all(Array.from(zones, start));
  const holders = (blob: ContentHash) =>
    nodes.filter(({ blobs, member }) => member.isAlive && blobs.stat(blob)?.complete);
  const collect = () => Promise.all(nodes.map(({ blobs }) => blobs.collect()));
  return { nodes, first: nodes[0]!, last: nodes.at(-1)!, catalog, holders, collect };
}
