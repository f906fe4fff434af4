/** One round of the containers benchmark. It runs on the isolated machine, where pods are reachable, and prints a `Round`. */
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { createServer, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "@revoada/harness";
import { cgroupOf, CriClient, Machine, ownerOf, testImage } from "@revoada/harness/machines";
import { connectNode } from "@revoada/node";
import type { Round } from "./containers.ts";

const [directory = "", address = "", index = "0"] = process.argv.slice(2);
const machine = new Machine(directory);
const signal = AbortSignal.timeout(100_000);
const callbackPort = 9000;
const nodePort = 30_000;
/** The server reports its port once it listens. Polling an address that does not exist yet would measure ARP retries. */
const script = `port=\${PORT:-8080}; busybox httpd -p $port -h /etc; echo $port | busybox nc ${address} ${callbackPort}; trap exit TERM; sleep 600 & wait`;
const command = ["sh", "-c", script];

const every = (intervalMs: number) => ({ intervalMs, withinMs: 100_000, retriesErrors: true, signal });

async function request(host: string | undefined, port: number): Promise<string> {
  const [response] = (await once(get({ host, port, path: "/hosts", agent: false, signal }), "response")) as [
    IncomingMessage,
  ];
  return text(response);
}

await using callbacks = createServer().listen(callbackPort, address);
await using node = await until("the daemon", () => connectNode(machine.dataDirectory), every(200));
using cri = new CriClient(machine.socket);

async function timeToAnswer(start: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  const answer = async (): Promise<number> => {
    const [socket] = (await once(callbacks, "connection", { signal })) as [Socket];
    await request(socket.remoteAddress, Number(await text(socket)));
    return performance.now() - startMs;
  };
  return (await Promise.all([answer(), start()]))[0];
}

async function bare(): Promise<Partial<Round>> {
  const securityContext = { namespaceOptions: { pid: 1 } };
  const linux = { cgroupParent: cgroupOf(ownerOf(machine.runtimeDirectory)), securityContext };
  const sandboxConfig = {
    metadata: { name: "bare", namespace: "default", uid: index },
    logDirectory: directory,
    linux,
  };
  const config = { metadata: { name: "main" }, image: { image: testImage }, command, logPath: "bare.log", linux };
  let sandboxId = "";
  const elapsedMs = await timeToAnswer(async () => {
    sandboxId = (await cri.call("RunPodSandbox", { config: sandboxConfig })).id;
    await cri.call("StartContainer", await cri.call("CreateContainer", { sandboxId, config, sandboxConfig }));
  });
  await cri.call("StopPodSandbox", { id: sandboxId });
  await cri.call("RemovePodSandbox", { id: sandboxId });
  return { bare: elapsedMs };
}

function apply(apiVersion: string, kind: string, name: string, spec: object): Promise<unknown> {
  const body = Buffer.from(JSON.stringify({ apiVersion, kind, metadata: { name, namespace: "default" }, spec }));
  return node.face.apply({ format: "json", body });
}

async function deploy(app: "container" | "process"): Promise<Partial<Round>> {
  const containers = [
    { name: "main", command, ports: [{ containerPort: 8080 }], ...(app === "container" ? { image: testImage } : {}) },
  ];
  const spec = {
    selector: { matchLabels: { app } },
    template: { metadata: { labels: { app } }, spec: { containers } },
  };
  const result: Partial<Round> = { [app]: await timeToAnswer(() => apply("apps/v1", "Deployment", app, spec)) };
  if (app === "container") {
    const answeredMs = performance.now();
    await until("the Service", () => request(address, nodePort), every(5));
    result.endpoint = performance.now() - answeredMs;
  }
  await node.face.delete({ group: "apps", kind: "Deployment", namespace: "default", name: app });
  await until(
    "the end of the pod",
    async () => (await node.face.list({ kind: "Pod" }, { format: "json" })).items.length === 0,
    every(100),
  );
  return result;
}

await until(
  "Services to work",
  async () => (await node.status()).runtimes.some(({ name, state }) => name === "services" && state === "running"),
  every(200),
);
await apply("v1", "Service", "web", {
  type: "NodePort",
  selector: { app: "container" },
  ports: [{ port: 8080, nodePort }],
});
await cri.call("Version");
const steps = [bare, () => deploy("process"), () => deploy("container")];
const round: Partial<Round> = {};
for (const step of Number(index) % 2 === 0 ? steps : steps.toReversed()) {
  // Lets the teardown of the previous step finish.
  await sleep(300);
  Object.assign(round, await step());
}
process.stdout.write(JSON.stringify(round));
