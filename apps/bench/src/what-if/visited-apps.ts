/** Apps that a visitor judges from outside the machines: by an answer, with the records that it wrote before the loss. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { SeededRandom } from "@revoada/fabric/memory";
import { testImage, Visitor } from "@revoada/harness/machines";
import type { Prediction } from "@revoada/simulation";
import { fieldOf } from "@revoada/utils";
import type { Service } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { ObservedCluster } from "./cluster.ts";

const composeKinds = ["composeStandby", "composeVolume", "composePath"] as const;
const manifestKinds = ["hostPath", "daemonSet"] as const;
const prefix = "shop-";
const recordCount = 3;
/** Longer than any wait of a failover. */
const limitMs = 240_000;

/** The protocol of a `Visitor`. */
const handler = `#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
if [ "$REQUEST_METHOD" = POST ]; then
  record=$(head -c "$CONTENT_LENGTH"); echo "$record" >>/data/records && sync /data/records && echo "stored $record"
else
  echo "{\\"version\\": \\"1\\", \\"records\\": [$(tr '\\n' , </data/records) 0]}"
fi`;
const serve = `mkdir -p /www/cgi-bin; echo "$HANDLER" >/www/cgi-bin/app; chmod +x /www/cgi-bin/app; touch /data/records
trap exit TERM; httpd -f -p 8080 -h /www & wait`;

export interface PlannedApp {
  /** Also its namespace. */
  readonly name: string;
  readonly kind: (typeof composeKinds)[number] | (typeof manifestKinds)[number];
  /** For the kinds that are tied to one. */
  readonly machine: string;
}

export interface VisitedApp extends PlannedApp {
  readonly visitor: Visitor;
  readonly address: string;
}

/** One that should survive any loss, and two with data on one machine. */
export function drawApps(random: SeededRandom, machines: readonly string[]): readonly PlannedApp[] {
  const [sound, ...weak] = composeKinds;
  return [sound, random.pick(weak), random.pick(manifestKinds)].map((kind, index) => ({
    name: prefix + index,
    kind,
    machine: random.pick(machines),
  }));
}

/** Each machine has a `/run` of its own. */
function pathOf({ name }: PlannedApp): string {
  return `/run/media/${name}`;
}

async function composeUp(cluster: ObservedCluster, app: PlannedApp): Promise<void> {
  const { name, kind, machine } = app;
  const literal = (text: string): string => text.replaceAll("$", () => "$$");
  const web = {
    image: testImage,
    command: ["sh", "-c", literal(serve)],
    environment: { HANDLER: literal(handler) },
    ports: ["80:8080"],
    restart: "always",
    volumes: [`${kind === "composePath" ? pathOf(app) : "records"}:/data`],
  };
  const directory = join(cluster.hub.directory, name);
  mkdirSync(directory);
  writeFileSync(join(directory, "compose.yaml"), JSON.stringify({ services: { web }, volumes: { records: {} } }));
  const flags = { composeStandby: "--max-loss 45s", composePath: `--node web=${machine}` }[kind as string];
  await cluster.onWorkstation(`cd ${directory}; revoada compose up ${flags ?? "--storage-class local-path"}`);
}

async function applyManifests(cluster: ObservedCluster, app: PlannedApp): Promise<void> {
  const { name, kind, machine } = app;
  const labels = { app: name };
  const metadata = { name: "web", namespace: name };
  const container = {
    name: "web",
    image: testImage,
    command: ["sh", "-c", serve],
    env: [{ name: "HANDLER", value: handler }],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  // Without a selector, a new pod starts on another machine and answers, but with an empty directory.
  const pod = {
    containers: [container],
    volumes: [{ name: "data", hostPath: { path: pathOf(app), type: "DirectoryOrCreate" } }],
    ...(kind === "daemonSet" && { nodeSelector: { "kubernetes.io/hostname": machine } }),
  };
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } };
  const ports = [{ port: 80, targetPort: 8080 }];
  await cluster.servers[0].apply(
    { apiVersion: "v1", kind: "Namespace", metadata: { name } },
    { apiVersion: "apps/v1", kind: kind === "daemonSet" ? "DaemonSet" : "Deployment", metadata, spec },
    { apiVersion: "v1", kind: "Service", metadata, spec: { type: "LoadBalancer", selector: labels, ports } },
  );
}

async function startApp(cluster: ObservedCluster, app: PlannedApp): Promise<VisitedApp> {
  await (app.kind.startsWith("compose") ? composeUp(cluster, app) : applyManifests(cluster, app));
  const address = await cluster.until(`the address of ${app.name}`, async () => {
    const services = await cluster.servers[0].list<Service>("Service");
    return services
      .filter(({ metadata }) => metadata.namespace === app.name)
      .flatMap(({ status }) => fieldOf(status?.loadBalancer, "ingress") ?? [])
      .map((one) => String(fieldOf(one, "ip")))[0];
  });
  const run = (...command: readonly string[]): Promise<string> => cluster.hub.run(...command, "--max-time", "2");
  const visitor = new Visitor(run, `http://${address}/cgi-bin/app`, "/dev/null");
  for (let count = 0; count < recordCount; count += 1)
    await cluster.until(`a record of ${app.name}`, () => visitor.write());
  return { ...app, visitor, address };
}

/** Resolves once each has its records, and the standby copies have them too. */
export async function startApps(
  cluster: ObservedCluster,
  planned: readonly PlannedApp[],
): Promise<readonly VisitedApp[]> {
  await cluster.servers[0].revoada("address", "set", "--pool", "192.0.2.100-192.0.2.110", "--api", "none");
  const apps = await Promise.all(planned.map((app) => startApp(cluster, app)));
  const writtenMs = performance.now();
  await cluster.until("copies of the records", async () => {
    await sleep(1_000);
    const maxAgeMs = performance.now() - writtenMs;
    return (await cluster.claims())
      .flatMap(({ copies = [] }) => copies)
      .every(({ ageMs = Infinity }) => ageMs < maxAgeMs);
  });
  return apps;
}

export async function machinesOfApps(cluster: ObservedCluster): Promise<readonly string[]> {
  const pods = await cluster.servers[0].list<Pod>("Pod");
  return pods.flatMap(({ metadata, spec }) => (metadata.namespace?.startsWith(prefix) && spec.nodeName) || []);
}

/** The prediction for the other programs. */
export function withoutApps(prediction: Prediction): Prediction {
  const outages = prediction.outages.filter(({ id, kind }) => kind !== "address" && !id.includes(`/${prefix}`));
  return { ...prediction, outages };
}

export function isWarnedOf({ outages }: Prediction, { name, address }: VisitedApp): boolean {
  return outages.some(({ id }) => id.includes(`/${name}/`) || id === `address/${address}`);
}

/** True once the app has all its records and stores another. One that is expected to stay down gets `confirmMs` for that. */
export async function isBack(
  { visitor }: VisitedApp,
  { confirmMs, signal }: { readonly confirmMs: number | undefined; readonly signal: AbortSignal },
): Promise<boolean> {
  for (const endMs = performance.now() + (confirmMs ?? limitMs); performance.now() < endMs;) {
    const [read] = await Promise.allSettled([visitor.takeLost(), sleep(1_000)]);
    signal.throwIfAborted();
    if (read.status === "rejected") continue;
    if (read.value.length > 0) return false;
    const [written] = await Promise.allSettled([visitor.write()]);
    if (written.status === "fulfilled") return true;
  }
  return false;
}
