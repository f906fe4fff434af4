import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { NodeId } from "@revoada/fabric";
import { expect, test } from "vitest";
import { type ConfigSources, loadConfig } from "../src/config/config.ts";
import { examine } from "../src/doctor/examine.ts";
import { checkPrograms } from "../src/doctor/programs.ts";
import { runsAsRoot } from "../src/service/install.ts";
import { growthNote } from "../src/setup/growth.ts";
import { joinLine } from "../src/setup/join-line.ts";
import { checkPool } from "../src/setup/pool.ts";
import { addSettings, machineSettings } from "../src/setup/settings-file.ts";
import { temporaryDirectory } from "./helpers.ts";

const voteOnly = { "vote-only": "true" };

function sourcesOf(flags: Record<string, string>, workingDirectory = temporaryDirectory()): ConfigSources {
  return { flag: (name) => flags[name], environment: {}, workingDirectory };
}

function settingsOf(flags: Record<string, string>, folder = temporaryDirectory()) {
  const sources = sourcesOf({ config: "revoada.yaml", ...flags }, folder);
  return machineSettings(sources, { listen: "127.0.0.1:7400", hasService: false });
}

test.for([
  ["processes", "on", "runs no programs"],
  ["containers", "auto", "runs no programs"],
  ["standby-dir", "/srv", "holds no volumes"],
  ["address-interface", "eth0", "holds no floating addresses"],
  ["registry", "127.0.0.1:5000", "holds no images"],
] as const)("up and join refuse --vote-only with --%s %s", async ([name, value, reason]) => {
  const flags = { ...voteOnly, [name]: value };
  const message = new RegExp(`--${name}.*a vote-only node ${reason}.*--vote-only`);
  await expect(loadConfig(sourcesOf(flags))).rejects.toThrow(message);
  await expect(settingsOf(flags)).rejects.toThrow(message);
});

test("the flags that turned programs off before go with --vote-only", async () => {
  const off = { containers: "off", processes: "off" };
  const config = await loadConfig(sourcesOf({ ...voteOnly, ...off }));
  expect(config).toMatchObject({ ...off, voteOnly: true, podNetwork: "off", addressInterface: "none" });
});

test("a settings file that runs programs is named when it contradicts the flag", async () => {
  const folder = temporaryDirectory();
  writeFileSync(join(folder, "revoada.yaml"), "processes: on\n");
  await expect(settingsOf(voteOnly, folder)).rejects.toThrow(/revoada.yaml:1:\d+.*runs no programs/);
});

test("any join line takes --vote-only, also a second time, and what it says of programs is named and left out", async () => {
  const ofPrograms = {
    containers: "/run/crio/crio.sock",
    processes: "own-user",
    "process-ids": "33",
    "pod-network": "wireguard",
    "address-hook": "/bin/true",
    "address-interface": "lo",
    "kubelet-dir": "/srv/kubelet",
    "registry-mirror": "docker.io",
  };
  const first = await settingsOf({ ...ofPrograms, "pod-range": "10.9.0.0/16", face: "nomad" });
  const words = joinLine("TOKEN", first.config, []).matchAll(/--(\S+) (\S+)/g);
  const flags = { ...Object.fromEntries(Array.from(words, ([, name, value]) => [name, value])), ...voteOnly };
  const folder = temporaryDirectory();
  const { path, config, additions, note } = await settingsOf(flags, folder);
  expect(note?.match(/(?<=--)[\w-]+/g)).toEqual(Object.keys(ofPrograms));
  expect(additions).toMatchObject({ voteOnly: true, podRange: "10.9.0.0/16", faces: [{ serve: false }] });
  expect(config).toMatchObject({ containers: "off", podNetwork: "off" });
  expect(runsAsRoot(config)).toBe(true);
  expect(() => checkPool(["192.0.2.100"], config, [], [])).not.toThrow();
  await addSettings(path, additions);
  expect(await settingsOf(flags, folder)).toMatchObject({ config, additions: {}, conflict: undefined });
});

test("doctor asks a vote-only machine for nothing that programs need", async () => {
  const { config } = await settingsOf(voteOnly);
  const subject = { config, isRoot: false, isRunning: false, status: undefined, hasPool: true };
  expect(await examine(subject, ["cgroups", "network", "standby", "containers"])).toEqual([]);
  expect(checkPrograms(subject, () => false)).toEqual([]);
});

test("join names the next step for two machines, for a voter without a vote, and for a third machine beside one", () => {
  const voter = (name: string) => ({ id: name as NodeId, name, status: "alive", replica: "voter" }) as const;
  const board = { ...voter("board"), voteOnly: true } as const;
  const newcomer = { ...voter("new"), replica: "learner" };
  const two = [voter("a"), voter("b")];
  const noteFor = (...members: Parameters<typeof growthNote>[0]["members"]) =>
    growthNote({ id: "new", condition: "healthy", members });
  expect(growthNote({ id: "b", condition: "forming", members: two })).toMatch(/--vote-only[^]*strategy apply solo/);
  expect(noteFor(...two, board, newcomer)).toContain("board only votes");
  expect(noteFor(...two, voter("c"), { ...newcomer, voteOnly: true })).toContain("all votes are taken");
  expect(noteFor(...two, { ...board, status: "dead" }, newcomer)).toBeUndefined();
  expect(noteFor(...two, voter("c"), newcomer)).toBeUndefined();
});
