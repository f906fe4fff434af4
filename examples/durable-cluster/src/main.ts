import { once } from "node:events";
import { readFile, rm } from "node:fs/promises";
import { createServer } from "node:http";
import { Cluster, createNode, prescribedHomelab, processes, quorum3m, workloads } from "@revoada/cluster";
import type { Duty, ServedFace } from "@revoada/fabric";

const podList: ServedFace = {
  manifest: { name: "pod-list", api: "all pods as JSON" },
  async start({ objects, node }) {
    const path = `${node.directory}/socket`; // only the owner of the data directory can connect
    const server = createServer((_request, response) => {
      const pods = objects.list({ kind: "Pod" }).then(({ items }) => items.map(({ value }) => value));
      pods.then((all) => response.end(JSON.stringify(all))).catch(() => response.writeHead(503).end());
    });
    await rm(path, { force: true });
    await once(server.listen(path), "listening");
    return { endpoints: [{ type: "unix", path }], [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
  },
};

const watchman: Duty = {
  name: "example.watchman",
  kind: "singleton",
  async start({ token }) {
    console.log("on duty with the fencing token", token);
    return { [Symbol.asyncDispose]: async () => console.log("off duty") };
  },
};

const [directory = "data", listen, entrance] = process.argv.slice(2);
await using node = await createNode({
  directory,
  listen,
  declaration: Cluster.builder().strategy(prescribedHomelab()).facePureRaft("raw").topology(quorum3m()).declaration(),
  ...(entrance === "bootstrap" ? { bootstrap: true } : { join: entrance && (await readFile(entrance, "utf8")) }),
  faces: [{ name: "pod-list", serve: async () => podList }],
  services: [workloads({ runtimes: [processes({ ownUser: true })] })],
  duties: [watchman],
});
await node.ready({ timeoutMs: 600_000 });
const body = `{ apiVersion: apps/v1, kind: Deployment, metadata: { name: nap, namespace: default },
  spec: { replicas: 3, selector: { matchLabels: { app: nap } }, template: { metadata: { labels: { app: nap } },
    spec: { containers: [{ name: nap, command: [sleep, "600"] }] } } } }`;
if (entrance === "bootstrap") await node.cluster.apply({ format: "yaml", body });
process.once("SIGTERM", () => void node.stop()).once("SIGINT", () => void node.discard());
console.log("ready");
console.log(await node.ended);
