import { expect, test } from "vitest";
import { checkPrograms } from "../src/doctor/programs.ts";
import { withEncryption } from "../src/setup/encryption.ts";
import { joinLine } from "../src/setup/join-line.ts";
import { machineSettings } from "../src/setup/settings-file.ts";
import { temporaryDirectory } from "./helpers.ts";

async function founderAt(listen: string, flags: Record<string, string> = {}) {
  const all: Record<string, string> = { config: "revoada.yaml", ...flags };
  const sources = { flag: (name: string) => all[name], environment: {}, workingDirectory: temporaryDirectory() };
  return withEncryption(await machineSettings(sources, { listen, hasService: false }));
}

test("init on a public address encrypts, says so, and passes it on in the join line", async () => {
  const { config, additions, note } = await founderAt("198.51.100.11:7400");
  expect(additions.podNetwork).toBe("wireguard");
  expect(note).toMatch(/^198.51.100.11 is a public address.* 7398 /);
  expect(joinLine("TOKEN", config, [])).toBe("revoada join TOKEN --pod-network wireguard");
});

test("init behind one-to-one NAT judges the advertised address", async () => {
  expect((await founderAt("10.0.0.5:7400", { advertise: "203.0.113.11:7400" })).config.podNetwork).toBe("wireguard");
});

test("init keeps the owner's mode, and chooses none on a LAN or without containers", async () => {
  expect((await founderAt("198.51.100.11:7400", { "pod-network": "auto" })).additions.podNetwork).toBe("auto");
  expect((await founderAt("192.168.1.11:7400")).additions).not.toHaveProperty("podNetwork");
  expect((await founderAt("198.51.100.11:7400", { containers: "off" })).additions).not.toHaveProperty("podNetwork");
});

test("a missing wg stops init on a public address, and on any machine without a mode whose kernel could encrypt", async () => {
  const { config } = await founderAt("198.51.100.11:7400");
  const { podNetwork: _mode, ...bare } = config;
  const machine = { isRoot: true, isRunning: false, status: undefined, hasPool: false };
  const has = (name: string) => name !== "wg";
  const remedy = "apt install wireguard-tools";
  const check = (own: typeof config, inKernel: boolean) =>
    checkPrograms({ ...machine, config: own }, has, () => inKernel);
  expect(check(config, false)).toMatchObject([{ state: "failed", remedy }]);
  expect(check({ ...bare, containers: "auto" }, true)).toMatchObject([{ state: "failed", remedy }]);
  expect(check({ ...bare, containers: "auto" }, false)).toMatchObject([{ state: "warning", remedy }]);
  expect(check({ ...config, podNetwork: "auto" }, true)).toMatchObject([{ state: "warning", remedy }]);
});
