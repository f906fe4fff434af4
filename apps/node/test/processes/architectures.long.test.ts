/**
 * Node a passes for a machine of the other architecture. Every image holds this machine's busybox, and only states its architecture, so a
 * program would run anywhere: where it does run is the cluster's choice.
 */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, nodeArguments, pathOf, program } from "@revoada/harness";
import { buildImage, whyNoContainers } from "@revoada/harness/machines";
import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import { type Event, nodesOfStandby, type PersistentVolume } from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { addresses, ContainerCluster } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

const hasCompose = pathOf("docker-compose") !== "";
const obstacle =
  whyNoContainers() ?? (await whyNoStandbyVolumes()) ?? (hasCompose ? undefined : "needs docker-compose");
if (obstacle !== undefined) process.stderr.write(`SKIPPED: mixed architectures ${obstacle}\n`);

const [own, other] = process.arch === "x64" ? (["amd64", "arm64"] as const) : (["arm64", "amd64"] as const);
const imageFor = (architecture: string): string => `revoada.internal/for-${architecture}:1`;
const service = (image: string, more: object = {}) => ({
  image,
  command: ["sh", "-c", "trap exit TERM; sleep 3600 & wait"],
  ...more,
});

let cluster: ContainerCluster;

async function sh(script: string): Promise<string> {
  const prelude = `cd ${cluster.directory}; revoada() { ${program.join(" ")} "$@"; }`;
  return cluster.b.run("env", `REVOADA_DATA_DIR=${cluster.b.dataDirectory}`, "sh", "-ec", `${prelude}\n${script}`);
}

async function publish(name: string, architecture: string, change?: (archive: string) => void): Promise<void> {
  const archive = join(cluster.directory, `${name.replaceAll(/\W/g, "-")}.tar`);
  buildImage(archive, { name, architecture, config: { Labels: { name } } });
  change?.(archive);
  await sh(`revoada image import ${archive}`);
}

/** Puts the archive's image into an index, beside platforms that were not exported, as `docker save` leaves them. */
function withIndex(archive: string, absent: readonly string[]): void {
  const folder = `${archive}.files`;
  mkdirSync(folder);
  execFileSync("tar", ["-xf", archive, "-C", folder]);
  const [{ annotations, ...manifest }] = JSON.parse(readFileSync(join(folder, "index.json"), "utf8")).manifests;
  const entry = (architecture: string, digest: string) => ({
    ...manifest,
    digest,
    platform: { os: "linux", architecture },
  });
  const manifests = [entry("s390x", manifest.digest), ...absent.map((one) => entry(one, `sha256:${"0".repeat(64)}`))];
  const mediaType = "application/vnd.oci.image.index.v1+json";
  const text = JSON.stringify({ schemaVersion: 2, mediaType, manifests });
  const hash = createHash("sha256").update(text).digest("hex");
  writeFileSync(join(folder, "blobs/sha256", hash), text);
  const index = { mediaType, digest: `sha256:${hash}`, size: text.length, annotations };
  writeFileSync(join(folder, "index.json"), JSON.stringify({ schemaVersion: 2, manifests: [index] }));
  execFileSync("tar", ["-cf", archive, "-C", folder, "oci-layout", "index.json", "blobs"]);
}

function up(name: string, services: object, more: object = {}, tail = ""): Promise<string> {
  mkdirSync(join(cluster.directory, name), { recursive: true });
  writeFileSync(join(cluster.directory, name, "compose.yaml"), stringify({ services, ...more }));
  return sh(`cd ${name}; revoada compose up ${tail}`);
}

async function podsIn(namespace: string): Promise<Pod[]> {
  const pods = await cluster.list<Pod>("Pod");
  return pods.filter(({ metadata }) => metadata.namespace === namespace && !metadata.deletionTimestamp);
}

const homesIn = async (namespace: string) => [...new Set((await podsIn(namespace)).map(({ spec }) => spec.nodeName))];

function applyPod(name: string, image: string, more: object = {}): Promise<void> {
  const spec = { containers: [{ name: "main", ...service(image) }], ...more };
  return cluster.apply({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "default", labels: { app: name } },
    spec,
  });
}

describe.skipIf(obstacle !== undefined)("with two machines and one of another architecture", () => {
  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      await cluster.powerOn();
      const { a, directory } = cluster;
      const preload = `--import=${join(import.meta.dirname, "programs/other-architecture.ts")}`;
      const flags = `up --name a --listen ${addresses.a}:7400 --data-dir ${a.dataDirectory} --resolv-conf ${directory}/resolv.conf`;
      const founding = "--bootstrap --strategy homelab --face kubernetes";
      await a.startService("revoada", [
        process.execPath,
        preload,
        ...nodeArguments,
        ...`${flags} ${founding}`.split(" "),
      ]);
      await cluster.node("a").status();
      const token = join(a.dataDirectory, "join-token");
      await Promise.all((["b", "c"] as const).map((name) => cluster.up(name, "--join", token, "--face", "kubernetes")));
      await cluster.ready("a", "b", "c");
      for (const architecture of [own, other, "unknown"]) await publish(imageFor(architecture), architecture);
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("a local volume goes to the only machine that suits all services on it", async () => {
    const volumes = ["data:/data"];
    const services = { app: service(imageFor("unknown"), { volumes }), db: service(imageFor(other), { volumes }) };
    await up("board", services, { volumes: { data: {} }, "x-revoada": { "storage-class": "local-path" } });
    expect(await homesIn("board")).toEqual(["a"]);
  }, 120_000);

  test.for([
    ["an image without an index", undefined],
    ["an index without these platforms", []],
    ["an index whose platforms were not exported", [own]],
  ] as const)("up names the architecture if no machine can run %s", { timeout: 120_000 }, async ([title, absent]) => {
    const name = title.replaceAll(" ", "-");
    const image = `revoada.internal/${name}:1`;
    await publish(image, "s390x", absent && ((archive) => withIndex(archive, absent)));
    expect(await up(name, { web: service(image) }, {}, "2>&1 || true")).toContain(
      `3 node(s) couldn't run the architecture of image "${image}"`,
    );
  });

  test("a pod that fits nowhere starts once its tag is built for a machine", async () => {
    const image = "revoada.internal/moving:1";
    await publish(image, "s390x");
    await applyPod("moving", image);
    await eventually(async () => expect(await sh("revoada apps || true")).toContain("couldn't run the architecture"));
    await publish(image, other);
    await cluster.readyPods("moving", 1, ({ spec }) => spec.nodeName === "a");
  }, 120_000);

  test("a pod that names its node runs there, with a warning", async () => {
    const image = "revoada.internal/named:1";
    await publish(image, own);
    await applyPod("named", image, { nodeName: "a" });
    await cluster.readyPods("named", 1);
    const message = `the image is not built for this machine's architecture: "${image}" is for ${own}`;
    await eventually(async () =>
      expect(await cluster.list<Event>("Event")).toContainEqual(
        expect.objectContaining({ type: "Warning", reason: "WrongArchitecture", message }),
      ),
    );
  }, 60_000);

  test("an app and its standby keep to their architecture, also in a failover", async () => {
    const volumes = ["data:/data"];
    const services = { app: service(imageFor("unknown"), { volumes }), db: service(imageFor(own), { volumes }) };
    await up("shop", services, { volumes: { data: {} } }, "--max-loss 1m");
    const holders = async () =>
      (await cluster.list<PersistentVolume>("PersistentVolume")).flatMap(nodesOfStandby).toSorted();
    await eventually(async () => expect(await holders()).toEqual(["b", "c"]));
    const [home] = (await homesIn("shop")) as ["b" | "c"];
    await cluster[home].powerOff();
    await eventually(async () => {
      const ready = (await podsIn("shop")).filter(isPodReady).map(({ spec }) => spec.nodeName);
      expect(ready).toEqual(Array(2).fill(home === "b" ? "c" : "b"));
    });
    expect(await holders()).not.toContain("a");
  }, 180_000);
});
