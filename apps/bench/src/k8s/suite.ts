import { setTimeout } from "node:timers/promises";
import type { NodeClient } from "@revoada/node";
import { EtcdCluster } from "../etcd/cluster.ts";
import { Daemons } from "../faces/daemons.ts";
import { elapsedMs, residentBytesOf } from "../host.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import type { Scope } from "../scope.ts";
import { median } from "../statistics.ts";
import { figure, markdownTable, mebibytes, milliseconds, ratio, words } from "../table.ts";
import { ApiClient } from "./api-client.ts";

const callers = 64;
const payloadBytes = 512;
const payload = "x".repeat(payloadBytes);
const collection = "/api/v1/namespaces/default/configmaps";
const selector = { group: "", kind: "ConfigMap", namespace: "default" };
const watchedCreates = 200;

type Native = NodeClient["face"];
type Row = readonly string[];

function manifest(name: string, namespace = "default"): Buffer {
  return Buffer.from(
    JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace }, data: { payload } }),
  );
}

async function perSecond(count: number, call: (index: number) => Promise<unknown>): Promise<number> {
  let next = 0;
  const caller = async (): Promise<void> => {
    while (next < count) await call(next++);
  };
  return (1000 * count) / (await elapsedMs(() => Promise.all(Array.from({ length: callers }, caller))));
}

async function etcdWritesPerSecond(): Promise<number> {
  await using cluster = await EtcdCluster.open();
  const program = cluster.program();
  await program.members();
  return (await program.load({ callers: 500, payloadBytes, warmUpMs: 1_000, measureMs: 4_000 })).perSecond;
}

async function listNatively(native: Native): Promise<void> {
  let page = await native.list(selector, { format: "json" });
  while (page.next !== undefined) page = await native.list(selector, { format: "json", next: page.next });
}

async function listRows(api: ApiClient, native: Native, count: number): Promise<readonly Row[]> {
  const times: number[] = [];
  for (let round = 0; round < 4; round += 1) times.push(await elapsedMs(() => api.call("GET", collection)));
  const nativeMs = await elapsedMs(() => listNatively(native));
  const row = (name: string, ms: number): Row => [
    `list of ${figure(count)}, ${name}`,
    milliseconds(ms),
    milliseconds(nativeMs),
    ratio(nativeMs / ms),
    "–",
  ];
  return [row("first", median(times.slice(0, 1))), row("repeated", median(times.slice(1)))];
}

/** The time from the first of some creations until every watcher has received them all. */
async function fanOutMs(api: ApiClient, native: Native, watchers: number): Promise<number> {
  const { revision } = await native.list(selector, { format: "json", limit: 1 });
  const received: Promise<void>[] = [];
  const drain = async (stream: AsyncIterable<Buffer>): Promise<void> => {
    let events = 0;
    for await (const chunk of stream) {
      for (let end = chunk.indexOf(10); end >= 0; end = chunk.indexOf(10, end + 1)) events += 1;
      if (events === watchedCreates) return;
    }
    throw new Error(`a watch ended after ${events} of ${watchedCreates} events`);
  };
  await perSecond(watchers, async () =>
    received.push(drain(await api.open("GET", `${collection}?watch=1&resourceVersion=${revision}&timeoutSeconds=120`))),
  );
  return elapsedMs(() =>
    Promise.all([
      perSecond(watchedCreates, (index) => api.call("POST", collection, manifest(`watched-${index}`))),
      ...received,
    ]),
  );
}

/** The Kubernetes API of three durable nodes, beside their native API and the write rate of three etcd members. */
export async function measure({ quick, etcd, say }: Scope): Promise<string> {
  const [small, large, watchers] = quick ? [500, 2_000, 100] : [5_000, 50_000, 1_000];
  const etcdRate = etcd === undefined ? Number.NaN : await etcdWritesPerSecond();
  await using stack = new AsyncDisposableStack();
  const daemons = stack.use(
    new Daemons(stack.use(new TemporaryDirectory("k8s")).path, ["--face", "kubernetes?listen=127.0.0.1:0"]),
  );
  await daemons.form();
  const { daemon } = await daemons.fleet.leader();
  for (let seconds = 0; seconds < 60 && (await daemon.status()).faces[0]?.state !== "serving"; seconds += 1)
    await setTimeout(1_000);
  const client = await daemon.client();
  const native = client.face;
  const api = stack.use(new ApiClient(await client.kubeconfig()));
  const uncompared = (name: string, value: string): Row => [name, value, "–", "–", "–"];
  const memory = (when: string): Row =>
    uncompared(`leader's memory, ${when}`, mebibytes(residentBytesOf(daemon.pid ?? 0)));
  const rate = (name: string, ours: number, theirs: number): Row => [
    name,
    figure(ours),
    figure(theirs),
    ratio(ours / theirs),
    ratio(ours / etcdRate),
  ];
  const create = (first: number, end: number): Promise<number> =>
    perSecond(end - first, (index) => api.call("POST", collection, manifest(`c${first + index}`)));
  const idle = memory("idle");
  say(`creating ${large} ConfigMaps`);
  await create(0, small);
  const smallLists = await listRows(api, native, small);
  const calls = 4 * small;
  const rows = [
    rate(
      "creates/s",
      await create(small, large),
      await perSecond(calls, (index) => native.apply({ format: "json", body: manifest(`c${index}`, "kube-public") })),
    ),
    rate(
      "gets/s",
      await perSecond(calls, (index) => api.call("GET", `${collection}/c${index}`)),
      await perSecond(calls, (index) => native.get({ ...selector, name: `c${index}` }, { format: "json" })),
    ),
    ...smallLists,
    ...(await listRows(api, native, large)),
    uncompared(
      `${watchedCreates} events to each of ${figure(watchers)} watchers`,
      milliseconds(await fanOutMs(api, native, watchers)),
    ),
    idle,
    memory("at the end"),
  ];
  return markdownTable(
    [words(""), "Kubernetes API", "native API", "speed against native", `against etcd's ${figure(etcdRate)} writes/s`],
    rows,
  );
}
