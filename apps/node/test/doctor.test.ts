import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { release } from "node:os";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import type { NodeConfig } from "../src/config/node-config.ts";
import { judgeDisk, judgeSyncs } from "../src/doctor/disk.ts";
import { forwardingRemedy } from "../src/doctor/firewall/remedies.ts";
import { checkBridgeFamily, checkCgroups, checkKernel } from "../src/doctor/kernel.ts";
import { needsOf } from "../src/doctor/firewall/needs.ts";
import { checkNetwork } from "../src/doctor/network.ts";
import { checkPaths } from "../src/doctor/paths.ts";
import { checkPorts } from "../src/doctor/ports.ts";
import { checkPrograms } from "../src/doctor/programs.ts";
import type { Subject } from "../src/doctor/subject.ts";
import { temporaryDirectory } from "./helpers.ts";

function planned(settings: Partial<NodeConfig> = {}): Subject {
  const config = {
    dataDir: "/data",
    containers: "auto",
    bootstrap: false,
    adminListen: "127.0.0.1:0",
    logLevel: "info" as const,
    ...settings,
  };
  return { config, isRoot: false, isRunning: false, status: undefined, hasPool: false };
}

function rootWith(path: string, text: string): string {
  const root = temporaryDirectory();
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
  return root;
}

test("a kernel module is missing only if the kernel's lists lack it", async () => {
  const check = (root: string) => checkKernel(planned({ podNetwork: "off" }), root);
  const listing = (text: string) => rootWith(`lib/modules/${release()}/modules.dep`, text);
  expect(await check(listing("kernel/fs/xfs/xfs.ko:"))).toMatchObject([{ state: "failed" }]);
  expect(await check(listing("kernel/fs/overlayfs/overlay.ko.xz:"))).toMatchObject([{ state: "ok" }]);
  expect(await check(temporaryDirectory())).toMatchObject([{ state: "ok" }]);
});

test("the bridge family is missing only if nft accepts another", () => {
  const check = (accepted: RegExp) => checkBridgeFamily((...words) => (accepted.test(words.join()) ? "" : undefined));
  expect(check(/table ip/)).toMatchObject([{ state: "warning" }]);
  expect([...check(/table/), ...check(/^$/)]).toEqual([]);
});

test("a missing cgroup controller fails for containers, and is a warning for processes", () => {
  const root = rootWith("sys/fs/cgroup/cgroup.controllers", "cpuset cpu io pids\n");
  expect(checkCgroups(planned(), root)).toMatchObject([
    { state: "failed", detail: expect.stringContaining("without memory:") },
  ]);
  expect(checkCgroups(planned({ containers: "off" }), root)).toMatchObject([{ state: "warning" }]);
});

test("a full disk and NFS fail, and a slow disk is a warning", () => {
  const ext4 = 0xef53;
  const nfs = 0x6969;
  expect([1e10, 1e9, 1e8].map((free) => judgeDisk("/data", ext4, free).state)).toEqual(["ok", "warning", "failed"]);
  expect(judgeDisk("/data", nfs, 1e10).state).toBe("failed");
  expect(judgeSyncs([1, 90, 2]).state).toBe("ok");
  expect(judgeSyncs([30, 1, 40]).state).toBe("warning");
  expect(judgeSyncs([1, 300, 2]).state).toBe("warning");
});

test("a port in use fails, unless the node itself runs", async () => {
  await using server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const subject = planned({ containers: "off", listen: "127.0.0.1:0", adminListen: `127.0.0.1:${port}` });
  expect(await checkPorts(subject)).toEqual([
    { state: "failed", detail: `${port}/tcp is in use`, remedy: expect.stringContaining("--admin-listen") },
  ]);
  expect(await checkPorts({ ...subject, isRunning: true })).toMatchObject([{ state: "ok" }]);
});

test.for([
  ["10.0.0.5/8", "failed"],
  ["10.244.7.5/24", "failed"],
  ["10.245.0.5/16", "ok"],
] as const)("the pod range beside %s is %s", ([cidr, state]) => {
  expect(checkNetwork(planned(), [{ link: "eth0", address: "", cidr }])).toMatchObject([{ state }]);
});

test("automatic HTTPS needs lego and the port of its challenges", () => {
  const status = { services: [{ name: "https", details: { challengePort: 10_054 } }] } as unknown as Subject["status"];
  const has = (name: string) => name !== "lego";
  expect(checkPrograms(planned(), has)).toMatchObject([{ state: "ok" }]);
  expect(checkPrograms({ ...planned(), status }, has)).toMatchObject([{ state: "failed", remedy: "apt install lego" }]);
  const own = { link: "eth0", address: "192.0.2.1", cidr: "192.0.2.1/24" };
  expect(needsOf({ ...planned(), status }, own, []).flatMap(({ ports }) => ports)).toContain(10_054);
});

test("a missing program fails only if the node needs it", () => {
  const has = (name: string) => name !== "arping" && name !== "mount.nfs";
  expect(checkPrograms(planned(), has)).toMatchObject([{ state: "warning" }]);
  expect(checkPrograms({ ...planned(), hasPool: true }, has)).toMatchObject([
    { state: "failed", remedy: "apt install iputils-arping" },
    { state: "warning", remedy: "apt install nfs-common" },
  ]);
});

test.for([
  ["table inet firewalld {", "firewall-cmd"],
  ["chain ufw-user-input {", "ufw route allow to 10.9.0.0/16"],
  ["-P FORWARD DROP", "iptables -I FORWARD -s 10.9.0.0/16"],
  ["-A FORWARD -j DOCKER-USER\n-A FORWARD -j ufw-before-forward", "iptables -I DOCKER-USER -s 10.9.0.0/16"],
  ["table inet filter { chain forward {", "nftables.conf"],
] as const)("the remedy for %s uses that firewall's own tool", ([rules, remedy]) => {
  expect(forwardingRemedy(rules, "10.9.0.0/16")).toContain(remedy);
});

test("paths that are not known are not called working, and each cause of failures is one finding", () => {
  const check = (...results: readonly ("works" | "fails" | "unknown")[]) => {
    const paths = results.map((result) => ({ kind: "pods", from: "a", to: "b", result, cause: "why" }) as const);
    return checkPaths({ ...planned(), network: { paths, unlisted: 0 } }).map(({ state }) => state);
  };
  expect(check("works", "works")).toEqual(["ok"]);
  expect(check("works", "unknown")).toEqual(["skipped"]);
  expect(check("fails", "unknown", "fails")).toEqual(["failed"]);
  expect(checkPaths(planned())).toEqual([]);
});
