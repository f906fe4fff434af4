/** The parts of `init` and `join` that stay within a given directory. The commands run in `getting-started.long.test.ts`. */
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createNode } from "@revoada/cluster";
import { parseJoinToken } from "@revoada/host/internal";
import { expect, test } from "vitest";
import { dataDirectoryOf } from "../src/config/config.ts";
import { isStockConfig } from "../src/setup/containerd.ts";
import { chooseAddress } from "../src/setup/host-address.ts";
import { joinLine } from "../src/setup/join-line.ts";
import { checkEntrance, enterCluster, presentMembership } from "../src/setup/membership.ts";
import { checkJoinPool, checkPool } from "../src/setup/pool.ts";
import { addSettings, machineSettings, withSettings } from "../src/setup/settings-file.ts";
import { temporaryDirectory } from "./helpers.ts";

function settingsIn(workingDirectory: string, flags: Record<string, string> = {}, hasService = false) {
  const all: Record<string, string> = { config: "revoada.yaml", "data-dir": "data", ...flags };
  return machineSettings(
    { flag: (name) => all[name], environment: {}, workingDirectory },
    { listen: "127.0.0.1:0", hasService },
  );
}

test("written settings read back the same, and leave the cluster's shape out", async () => {
  const folder = temporaryDirectory();
  const flags = { strategy: "solo", rack: "01", "process-ids": "33", "content-quota": "1Gi", face: "nomad" };
  const first = await settingsIn(folder, flags);
  await addSettings(first.path, first.additions);
  expect(await settingsIn(folder, flags)).toEqual({ ...first, additions: {} });
  expect(readFileSync(first.path, "utf8")).not.toContain("solo");
});

test("an operator's file keeps its values, comments and mode, and a flag may not contradict it", async () => {
  const folder = temporaryDirectory();
  writeFileSync(join(folder, "revoada.yaml"), "\uFEFF# ours\r\nprocesses: off\r\n", { mode: 0o600 });
  expect((await settingsIn(folder, {}, true)).config.faces).toBeUndefined();
  const { path, additions } = await settingsIn(folder);
  await addSettings(path, additions);
  expect(readFileSync(path, "utf8")).toMatch(/^# ours\nprocesses: off\ndataDir/);
  expect(statSync(path).mode & 0o777).toBe(0o600);
  expect((await settingsIn(folder, { processes: "on" })).conflict?.message).toMatch(/^--processes: .*revoada.yaml:2/);
  expect(JSON.parse(withSettings('{ "zone": "a" }', { rack: "b" }))).toEqual({ zone: "a", rack: "b" });
});

test("the join line has what all machines need, and nothing of this one", async () => {
  const face = "kubernetes?listen=192.0.2.11:6443&serviceRange=10.8.0.0/16";
  const { config } = await settingsIn(temporaryDirectory(), { name: "one", "pod-range": "10.9.0.0/16", face });
  expect(joinLine("TOKEN", config, ["192.0.2.100"])).toBe(
    "revoada join TOKEN --pool 192.0.2.100 --pod-range 10.9.0.0/16 --face '@revoada/face-k8s?listen=0.0.0.0:6443&serviceRange=10.8.0.0/16'",
  );
});

test("an empty list of mirrors reaches the machines that join", async () => {
  const folder = temporaryDirectory();
  writeFileSync(join(folder, "revoada.yaml"), "registryMirrors: []");
  expect(joinLine("TOKEN", (await settingsIn(folder)).config, [])).toBe("revoada join TOKEN --registry-mirror none");
  const { additions } = await settingsIn(temporaryDirectory(), { "registry-mirror": "none" });
  expect(additions.registryMirrors).toEqual([]);
});

test("a pool outside the machine's networks is refused, unless a link is named for it", async () => {
  const { config } = await settingsIn(temporaryDirectory());
  const own = [{ link: "eth0", address: "192.0.2.11", cidr: "192.0.2.11/24" }];
  expect(() => checkPool(["198.51.100.7"], config, [], own)).toThrow("in no network of this machine");
  expect(() => checkPool(["198.51.100.7"], { ...config, addressInterface: "eth0" }, [], own)).not.toThrow();
});

test("a join line whose pool does not fit the machine is told to leave the pool out", async () => {
  const { config } = await settingsIn(temporaryDirectory());
  expect(() => checkJoinPool(["192.0.2.7"], config, ["192.0.2.7"])).toThrow(/node address.*leave out --pool$/);
});

test("a containerd configuration with a setting of the operator is not the package's", () => {
  expect(isStockConfig('# Licence\r\n\r\ndisabled_plugins = ["cri"]\r\n#root = "/x"\r\n')).toBe(true);
  expect(isStockConfig('disabled_plugins = ["cri"]\nroot = "/x"\n')).toBe(false);
});

test("a machine listens in its cluster's network, else on the link of its default route", () => {
  const addresses = Object.entries({ docker0: "172.17.0.1", eth0: "198.51.100.2", eth1: "192.0.2.12" }).map(
    ([link, address]) => ({ link, address, cidr: `${address}/24` }),
  );
  const routes = "eth0\t00000000\t016433C6\t0003\t0\t0\t0\t00000000\t0\t0\t0\n";
  expect(chooseAddress(["172.17.0.1", "192.0.2.11"], addresses, routes)).toBe("192.0.2.12");
  expect(chooseAddress([], addresses, routes)).toBe("198.51.100.2");
  expect(chooseAddress([], addresses, "")).toBeUndefined();
});

test("a client falls back to the service's directory only if it is given none", () => {
  const service = temporaryDirectory();
  const sources = { flag: () => undefined, environment: {}, workingDirectory: temporaryDirectory() };
  expect(dataDirectoryOf(sources, service)).toBe(service);
  expect(dataDirectoryOf({ ...sources, flag: () => "/missing" }, service)).toBe("/missing");
});

test("a used token, another cluster's directory and a silent cluster are refused and leave nothing", async ({
  signal,
}) => {
  const machine = async (flags = {}) => (await settingsIn(temporaryDirectory(), flags)).config;
  const first = await machine({ strategy: "solo" });
  const worker = await machine();
  const late = await machine();
  await enterCluster(first, undefined, signal);
  await using node = await createNode({ directory: first.dataDir });
  await node.ready();
  const text = await node.joinToken({ limitedTo: "worker", uses: 1 });
  const token = parseJoinToken(text);
  expect(await enterCluster(worker, text, signal)).toEqual({ isLimited: true });
  await expect(enterCluster(late, text, signal)).rejects.toMatchObject({ code: "JOIN_REFUSED" });
  expect(existsSync(late.dataDir)).toBe(false);

  expect(await presentMembership(worker, token)).toMatchObject({ cluster: token.clusterId });
  await expect(presentMembership(worker, undefined)).rejects.toMatchObject({ code: "NODE_OTHER_CLUSTER" });
  await enterCluster(late, undefined, signal);
  await expect(presentMembership(late, token)).rejects.toMatchObject({ code: "NODE_OTHER_CLUSTER" });
  await node.stop();
  await expect(checkEntrance(worker, token, signal)).rejects.toMatchObject({ code: "JOIN_UNREACHABLE" });
});

test("--vote-only is refused for a founder, and with a token that gives no vote, which leaves nothing behind", async () => {
  const { signal } = new AbortController();
  const first = (await settingsIn(temporaryDirectory(), { strategy: "solo" })).config;
  const board = (await settingsIn(temporaryDirectory(), { "vote-only": "true" })).config;
  await expect(checkEntrance(board, undefined, signal)).rejects.toThrow("add --vote-only to the join line");
  await enterCluster(first, undefined, signal);
  await using node = await createNode({ directory: first.dataDir });
  await node.ready();
  const token = await node.joinToken({ limitedTo: "worker" });
  await expect(enterCluster(board, token, signal)).rejects.toThrow("gives no vote");
  expect(existsSync(board.dataDir)).toBe(false);
  await expect.poll(() => node.cluster.formation().nodes.size).toBe(1);
});
