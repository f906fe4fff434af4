import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { findListen } from "../src/address/await-address.ts";
import { addressOnLink, lanLinkOf } from "../src/address/own-address.ts";
import { loadConfig } from "../src/config/config.ts";
import type { NodeConfig } from "../src/config/node-config.ts";
import { checkAddress } from "../src/doctor/address.ts";
import { needsOf } from "../src/doctor/firewall/needs.ts";
import type { Subject } from "../src/doctor/subject.ts";
import type { HostAddress } from "../src/setup/host-address.ts";
import { machineSettings } from "../src/setup/settings-file.ts";
import { temporaryDirectory } from "./helpers.ts";

/** Not the name of a link of the machine that runs the tests. */
const link = "lan7";
const on = (name: string, cidr: string): HostAddress => ({ link: name, address: cidr.replace(/\/.*/, ""), cidr });
const old = on(link, "192.0.2.11/24");
const fresh = on(link, "10.1.0.5/24");
const docker = on("docker0", "172.17.0.1/16");

describe("the address of a node that follows a link", () => {
  test.for<[string, readonly HostAddress[], HostAddress | undefined]>([
    ["stays while the link has the old one too", [fresh, old], old],
    ["is the new one once the old one is gone", [docker, fresh], fresh],
    ["is never link-local, or another link's", [docker, on(link, "169.254.3.4/16")], undefined],
    ["is no virtual address beside a real one", [on(link, "10.1.0.200/32"), fresh], fresh],
    ["is found on a link that was renamed", [on("enp3s0", old.cidr)], on("enp3s0", old.cidr)],
  ])("%s", ([, addresses, expected]) => expect(addressOnLink(link, old.address, addresses)).toEqual(expected));
});

describe("a node that starts", () => {
  const previous = "192.0.2.11:7400";
  const lacks = async () => false;

  test("listens at its link's address, on the port of listen", async () => {
    expect(await findListen({ interface: link }, previous, [fresh], lacks)).toEqual({ listen: "10.1.0.5:7400" });
    const other = { interface: link, listen: "0.0.0.0:7500" };
    expect(await findListen(other, undefined, [fresh], lacks)).toEqual({ listen: "10.1.0.5:7500" });
  });

  test("keeps the address of a link without a carrier", async () => {
    expect(await findListen({ interface: link }, previous, [], async () => true)).toEqual({ listen: previous });
  });

  test("waits for a link without an address, and names the link that has one", async () => {
    expect(await findListen({ interface: "eth9" }, previous, [fresh], lacks)).toMatchObject({
      problem: { remedy: expect.stringContaining(`"interface: ${link}"`) },
    });
  });

  test.for([{ listen: previous }, {}])("waits for its fixed address, and names the edit, with %j", async (config) => {
    expect(await findListen(config, previous, [fresh], lacks)).toMatchObject({
      problem: {
        detail: expect.stringMatching(/192\.0\.2\.11, but 10\.1\.0\.5/),
        remedy: expect.stringContaining(`replace "listen: ${previous}" in the settings by "interface: ${link}",`),
      },
    });
  });

  test("does not wait for a fixed address that it has never had", async () => {
    const config = { listen: "192.0.2.99:7400" };
    expect(await findListen(config, previous, [fresh], lacks)).toEqual(config);
  });
});

describe("init and join", () => {
  const plan = (addresses: readonly HostAddress[], flags: Record<string, string> = {}, file?: string) => {
    const workingDirectory = temporaryDirectory();
    if (file !== undefined) writeFileSync(join(workingDirectory, "revoada.yaml"), file);
    const all: Record<string, string> = { config: "revoada.yaml", ...flags };
    const machine = { listen: `${addresses[0]?.address}:7400`, hasService: false };
    return machineSettings({ flag: (name) => all[name], environment: {}, workingDirectory }, machine, addresses);
  };

  test("write the link of an address on a LAN, and work with that address", async () => {
    const { additions, config } = await plan([old, docker]);
    expect([additions.interface, additions.listen, config.listen]).toEqual([link, undefined, "192.0.2.11:7400"]);
  });

  test.for<[string, readonly HostAddress[], Record<string, string>]>([
    ["--listen", [old], { listen: "192.0.2.11:7400" }],
    ["--advertise", [old], { advertise: "192.0.2.200:7400" }],
    ["another listener at the address", [old], { "admin-listen": "192.0.2.11:9100" }],
    ["a public address", [on(link, "203.0.113.11/24")], {}],
    ["a /32, as a VPN has", [on(link, "100.64.0.11/32")], {}],
    ["a link with two addresses", [old, fresh], {}],
  ])("write a fixed address with %s", async ([, addresses, flags]) => {
    const { additions } = await plan(addresses, flags);
    expect([additions.interface, additions.listen]).toEqual([undefined, expect.stringMatching(/:7400$/)]);
  });

  test("take a tunnel with a subnet for no LAN", () => {
    expect(lanLinkOf(fresh.address, [fresh], () => true)).toBeUndefined();
  });

  test("add no address when they are repeated after a move, or on the settings of an earlier release", async () => {
    const moved = await plan([fresh], {}, `interface: ${link}`);
    expect([moved.additions.listen, moved.config.listen]).toEqual([undefined, "10.1.0.5:7400"]);
    expect((await plan([old], {}, "listen: 192.0.2.11:7400")).config.interface).toBeUndefined();
  });

  test("refuse --interface while the file has a fixed address", async () => {
    const { conflict } = await plan([old], { interface: link }, "listen: 192.0.2.11:7400");
    expect(conflict?.message).toMatch(/listen fixes the address .* remove one of them/);
  });
});

test("settings with a link and a fixed address are refused", async () => {
  const flags: Record<string, string> = { interface: link, listen: "192.0.2.11:7400" };
  const loading = loadConfig({ flag: (name) => flags[name], environment: {}, workingDirectory: "/" });
  await expect(loading).rejects.toMatchObject({ code: "CONFIG_INVALID", message: expect.stringMatching(/^--listen/) });
});

describe("doctor", () => {
  const subject = (settings: Partial<NodeConfig>): Subject => ({
    config: {
      dataDir: temporaryDirectory(),
      bootstrap: false,
      adminListen: "127.0.0.1:0",
      logLevel: "info",
      ...settings,
    },
    isRoot: false,
    isRunning: false,
    status: undefined,
    hasPool: false,
  });

  test("fails while the link has no address", async () => {
    expect(await checkAddress(subject({ interface: link }), [docker])).toMatchObject([{ state: "failed" }]);
    expect(await checkAddress(subject({ interface: link }), [old])).toMatchObject([{ state: "ok" }]);
  });

  test("asks the firewall for mDNS and libp2p's port", () => {
    const needs = needsOf(subject({ interface: link }), old, []).map(
      ({ ports, protocol }) => `${ports[0]}/${protocol}`,
    );
    expect(needs).toEqual(expect.arrayContaining(["7400/tcp", "7401/tcp", "5353/udp"]));
  });
});
