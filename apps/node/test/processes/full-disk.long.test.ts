import { execFileSync, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, rmSync, statfsSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isFabricError } from "@revoada/fabric";
import { eventually, stablePort, until } from "@revoada/harness";
import { describe, expect, onTestFinished, test } from "vitest";
import { revoada } from "./cli.ts";
import { Daemon, formedCluster, solo, stableListen, workspace } from "./daemons.ts";
import { untilReady } from "./test-node.ts";

const canRun = process.getuid?.() === 0 && spawnSync("kubectl", ["version", "--client"]).status === 0;
const diskMebibytes = 112;
const valueBytes = 500_000;
const valuesPerDisk = Math.ceil((diskMebibytes * 2 ** 20) / valueBytes);

function smallDisk(path: string): string {
  mkdirSync(path);
  execFileSync("mount", ["-t", "tmpfs", "-o", `size=${diskMebibytes}m,mode=700`, "disk", path]);
  onTestFinished(() => void spawnSync("umount", ["--lazy", path]));
  return path;
}

/** Takes all free space, as another program would. */
function fill(directory: string): void {
  const output = [`of=${join(directory, "filler")}`, "oflag=append", "conv=notrunc"];
  spawnSync("dd", ["if=/dev/zero", ...output, "bs=1M", `count=${diskMebibytes}`]);
}

/** A full node drops history and shrinks its files, and may then have room again. So the disk is filled before each attempt. */
function fillUntil(directory: string, text: string, ask: () => Promise<string>): Promise<true> {
  return until(text, async () => {
    fill(directory);
    return (await ask()).includes(text);
  });
}

/** Undefined if there is no space. */
function put(node: Daemon, name: string): Promise<true | undefined> {
  const data = randomBytes(valueBytes / 2).toString("hex");
  const body = Buffer.from(JSON.stringify({ apiVersion: "v1", kind: "Load", metadata: { name }, data }));
  return node
    .ask((client) => client.face.apply({ format: "json", body }))
    .then(
      () => true,
      (error: unknown) => {
        if (!isFabricError(error, "CATALOG_NO_SPACE")) throw error;
        return undefined;
      },
    );
}

const putSoon = (node: Daemon, name: string) => until(`room for ${name}`, () => put(node, name));
const remove = (node: Daemon, name: string) => node.ask((client) => client.face.delete({ kind: "Load", name }));
const healthOf = (node: Daemon) => revoada("health", "--data-dir", node.directory);
const untilHealthy = (node: Daemon) => eventually(() => node.run("health"));
const untilHealthSays = (node: Daemon, text: string) =>
  expect.poll(async () => (await healthOf(node)).out).toContain(text);

/** Adds resources until one is refused, deletes them all, and waits until their space is free. */
async function overfill(node: Daemon, disk: string): Promise<void> {
  let count = 0;
  while (await put(node, `load-${count}`)) expect(++count).toBeLessThan(valuesPerDisk);
  expect(statfsSync(disk).bavail).toBeGreaterThan(0);
  while (count > 0) await remove(node, `load-${--count}`);
  await putSoon(node, `after-${randomBytes(4).toString("hex")}`);
}

/** A node on a small disk, with clients of its Kubernetes and etcd APIs. */
async function nodeOnSmallDisk() {
  const folder = workspace();
  const disk = smallDisk(join(folder, "node"));
  const etcd = `127.0.0.1:${await stablePort()}`;
  const faces = [`etcd?listen=${etcd}&auth=off`, `kubernetes?listen=127.0.0.1:${await stablePort()}`];
  const flags = [
    ...(await stableListen()),
    "--containers",
    "off",
    "--processes",
    "own-user",
    ...faces.flatMap((face) => ["--face", face]),
  ];
  const node = new Daemon(disk, ...solo, ...flags);
  await untilReady(node);
  const kubeconfig = join(folder, "kubeconfig");
  writeFileSync(kubeconfig, await node.ask((client) => client.kubeconfig()));
  const kubectl = (line: string): string => {
    const words = ["--kubeconfig", kubeconfig, "--cache-dir", folder, ...line.split(" ")];
    return spawnSync("kubectl", words, { encoding: "utf8", timeout: 60_000 }).output.join("");
  };
  const untilSays = (line: string, text: string) => expect.poll(() => kubectl(line)).toContain(text);
  const call = async (path: string, body: object): Promise<string> =>
    (await fetch(`http://${etcd}/v3/${path}`, { method: "POST", body: JSON.stringify(body) })).text();
  return { node, folder, disk, flags, kubectl, untilSays, call };
}

describe.skipIf(!canRun)("small disks (needs root and kubectl)", () => {
  test("one node outlives its history, its data and another program's file, and its pod keeps running", async () => {
    const started = await nodeOnSmallDisk();
    const { folder, disk, flags, kubectl, untilSays, call } = started;
    let { node } = started;
    const pair = { key: "aw==", value: randomBytes(valueBytes).toString("base64") };
    for (const name of ["kept", "deleted"]) {
      const spec = { terminationGracePeriodSeconds: 1, containers: [{ name, command: ["sleep", "600"] }] };
      writeFileSync(join(folder, name), JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec }));
      await untilSays(`create -f ${join(folder, name)}`, "created");
    }
    const stateOfKept = "get pod kept -o jsonpath={.status.containerStatuses[0].state}";
    await untilSays(stateOfKept, "running");
    const running = kubectl(stateOfKept);
    const quiet = "get --raw /api/v1/namespaces/default/configmaps";
    expect(kubectl("create configmap old")).toContain("created");
    const ownVersion = kubectl("get configmap old -o jsonpath={.metadata.resourceVersion}");
    const { resourceVersion } = JSON.parse(kubectl(quiet)).metadata;
    expect(kubectl("create configmap elsewhere -n kube-system")).toContain("created");

    for (let count = 0; count < valuesPerDisk; count++) {
      await putSoon(node, "one");
      await until("room for a key", async () => (await call("kv/put", pair)).includes("revision"));
    }
    for (let round = 0; round < 2; round++) await overfill(node, disk);

    // No byte is free, and nothing was set aside, as after an earlier release.
    expect((await node.stop()).code).toBe(0);
    rmSync(join(disk, "ballast"));
    fill(disk);
    node = new Daemon(disk, ...flags);
    await node.said(/the disk is full/);
    await expect.poll(() => kubectl("get pods"), { message: "lost write" }).toContain("kept");
    expect((await new Daemon(disk).ended()).err).toContain("is in use by process");
    const create = async () => kubectl(`create configmap new-${randomBytes(4).toString("hex")} -n kube-system`);
    await fillUntil(disk, "new data is refused", async () => (await healthOf(node)).out);
    await fillUntil(disk, "no space is left", create);
    await fillUntil(disk, "database space exceeded", () => call("kv/put", pair));
    await fillUntil(disk, "NOSPACE", () => call("maintenance/alarm", {}));
    expect(kubectl(`${quiet}?watch=1&timeoutSeconds=1&resourceVersion=${resourceVersion}`)).toBe("");
    const fromObject = `${quiet}?watch=1&timeoutSeconds=1&resourceVersion=${ownVersion}`;
    expect(kubectl(fromObject)).toContain("Expired");
    expect(kubectl(`${fromObject}&fieldSelector=metadata.name%3Dold`)).toBe("");

    rmSync(join(disk, "filler"));
    await untilHealthy(node);
    await until(
      "the ballast",
      async () => (statSync(join(disk, "ballast"), { throwIfNoEntry: false })?.size ?? 0) >= 2 ** 23,
    );
    fill(disk);
    await node.said(/deleted the ballast/);
    expect(await call("kv/deleterange", { key: pair.key })).toContain("deleted");
    expect(kubectl("delete pod deleted --timeout=40s")).not.toMatch(/error/i);
    expect(kubectl(stateOfKept)).toBe(running);
    fill(disk);
    await remove(node, "one");
    expect((await node.stop()).code).toBe(0);
  });

  test("three nodes write past one stray file, refuse what a voter cannot hold, and recover", async () => {
    const folder = workspace();
    for (const place of [0, 1]) smallDisk(join(folder, `node-${place}`));
    const nodes = await formedCluster(folder, 3);
    const [leader, follower, roomy] = nodes as [Daemon, Daemon, Daemon];
    fill(leader.directory);
    await untilHealthSays(roomy, "the disk is full on");
    expect(await put(roomy, "one")).toBe(true);
    fill(follower.directory);
    await untilHealthSays(roomy, "new data is refused");
    expect(await put(roomy, "two")).toBeUndefined();
    await remove(roomy, "one");
    for (const { directory } of [leader, follower]) rmSync(join(directory, "filler"));
    execFileSync("mount", ["-o", "remount,size=1g", leader.directory]);
    await untilHealthy(roomy);
    await overfill(roomy, follower.directory);
    for (const node of nodes) await untilHealthy(node);
  });
});
