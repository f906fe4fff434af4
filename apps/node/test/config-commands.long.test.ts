import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createNode } from "@revoada/cluster";
import { prescribedDatacenter, prescribedHomelab, prescribedSolo } from "@revoada/fabric";
import { Ajv2020 } from "ajv/dist/2020.js";
import { describe, expect, test } from "vitest";
import { commands } from "../src/cli/commands.ts";
import { runCli } from "../src/cli/run.ts";
import { configSchema } from "../src/config/schema.ts";
import { settings } from "../src/config/settings.ts";
import { declare } from "../src/daemon/declare.ts";
import { captureIo, temporaryDirectory } from "./helpers.ts";

const schemaFile = new URL("../src/config/revoada.schema.json", import.meta.url);

async function run(
  line: string,
  given: { readonly file?: string; readonly environment?: Readonly<Record<string, string>> } = {},
): Promise<{ readonly code: number; readonly out: string; readonly err: string; readonly folder: string }> {
  const folder = temporaryDirectory();
  if (given.file !== undefined) writeFileSync(join(folder, "revoada.yaml"), given.file);
  const io = captureIo({ environment: given.environment ?? {}, workingDirectory: folder });
  const code = await runCli(line.split(" "), commands, io);
  return { code, out: io.out(), err: io.err(), folder };
}

describe("config show", () => {
  test("reports the layer and location that set each value", async () => {
    const { out, folder } = await run("config show --config revoada.yaml --zone eu-1 -o json", {
      file: "logLevel: warn\nlisten: 127.0.0.1:7400\nzone: file\n",
      environment: { REVOADA_LISTEN: "127.0.0.1:7401" },
    });
    const shown = JSON.parse(out) as { readonly settings: readonly { readonly name: string }[] };
    const of = (name: string) => shown.settings.find((setting) => setting.name === name);
    expect(of("zone")).toEqual({ name: "zone", value: "eu-1", layer: "flag", source: "--zone" });
    expect(of("listen")).toEqual({
      name: "listen",
      value: "127.0.0.1:7401",
      layer: "environment",
      source: "REVOADA_LISTEN",
    });
    expect(of("logLevel")).toEqual({ name: "logLevel", value: "warn", layer: "file", source: "revoada.yaml:1:11" });
    expect(of("dataDir")).toEqual({ name: "dataDir", value: join(folder, "revoada-data"), layer: "default" });
    expect(of("topology")).toEqual({ name: "topology", layer: "default" });
    expect(shown.settings.map(({ name }) => name)).toEqual(Object.keys(settings));
  });

  test("shows every value of a flag that was given several times", async () => {
    const { out } = await run("config show --seed 10.0.0.1:7400 --seed 10.0.0.2:7400 --discover mdns -o json");
    const shown = JSON.parse(out) as { readonly settings: readonly { readonly name: string }[] };
    expect(shown.settings).toContainEqual({
      name: "seeds",
      value: ["10.0.0.1:7400", "10.0.0.2:7400"],
      layer: "flag",
      source: "--seed",
    });
    expect(shown.settings).toContainEqual({ name: "discover", value: ["mdns"], layer: "flag", source: "--discover" });
  });

  test("shows origins on request, and never a token", async () => {
    const token = "rvd1AAAA_secret";
    const { out } = await run(`config show --origin --join ${token}`);
    expect(out).not.toContain("secret");
    expect(out).toMatch(/^join +\(a token\) +--join$/m);
    expect((await run("config show")).out).not.toContain("default\n");
  });
});

describe("config validate", () => {
  test.for([
    ["faces: [{package: nomda}]", "not installed"],
    ["faces: [{package: nomad, lisen: x}]", "lisen"],
    ["faces: [{package: nomad, acl: maybe}]", "on or off"],
    ["addressInterface: lo", "an address hook"],
    ["listen: 0.0.0.0:7400\nadminListen: 127.0.0.1:7400", "--listen has 7400/tcp already"],
    ["join: rvd1abc", "TOKEN_INVALID"],
    ["bootstrap: true\noperatorKeys: [a.pub]", "requires no operator signatures"],
  ] as const)("refuses %j, as a node would", async ([file, reason]) => {
    const { code, err } = await run("config validate --config revoada.yaml", { file });
    expect([code === 0, err]).toEqual([false, expect.stringContaining(reason)]);
  });

  test.for([
    [3, "sixteen bytes or more", "2 nodes are listed, 3 are expected"],
    [2, "short", "the secret has 5 bytes"],
    [2, "sixteen bytes or more", "no discovery is configured"],
  ] as const)("refuses to expect %i nodes with the secret %j, as a node would", async ([count, secret, reason]) => {
    const folder = temporaryDirectory();
    writeFileSync(join(folder, "peers"), Buffer.from(`\uFEFF${"a".repeat(64)}\r\n${"b".repeat(64)}\r\n`, "utf16le"));
    writeFileSync(join(folder, "secret"), secret);
    const flags = `--bootstrap-expect ${count} --expect-peers ${folder}/peers --expect-secret ${folder}/secret`;
    expect((await run(`config validate ${flags}`)).err).toContain(reason);
  });

  test("refuses settings that contradict the node in the data directory", async () => {
    const directory = temporaryDirectory();
    await (
      await createNode({
        directory,
        name: "a",
        listen: "127.0.0.1:0",
        bootstrap: true,
        declaration: await declare({ strategy: "solo" }),
      })
    ).stop();
    const errorOf = async (flags: string) => (await run(`config validate --data-dir ${directory} ${flags}`)).err;
    expect(await errorOf("--name a --strategy solo")).toBe("");
    expect(await errorOf("--name b")).toContain("NODE_NAME_CHANGED");
    expect(await errorOf("--strategy homelab")).toContain("CLUSTER_DECLARATION_MISMATCH");
  });

  test("only warns about a token file that this machine lacks", async () => {
    const done = await run("config validate --join ./token");
    expect(done).toMatchObject({ code: 0, err: expect.stringContaining("warning: not checked") });
  });

  test("takes a rack that is a number as it is written", async () => {
    expect((await run("config show --config revoada.yaml", { file: "rack: 01" })).out).toMatch(/^rack +01$/m);
  });

  test("prints a founder's declaration without creating anything", async () => {
    const { code, out, folder } = await run("config validate --topology quorum_3m");
    expect([code, out]).toEqual([0, "valid; a founder would declare raw/homelab-3node/quorum_3m\n"]);
    expect(() => readFileSync(join(folder, "revoada-data"))).toThrow("ENOENT");
  });

  test("reports the location of an unknown topology or strategy", async () => {
    const topology = await run("config validate --config revoada.yaml", { file: "zone: a\ntopology: Cluster3MNW\n" });
    expect(topology.code).toBe(2);
    expect(topology.err).toMatch(/^error TOPOLOGY_UNKNOWN: revoada\.yaml:2:11: unknown topology "Cluster3MNW"/);
    const strategy = await run("config validate --config revoada.yaml", { file: "zone: a\nstrategy: datacentre\n" });
    expect([strategy.code, strategy.err]).toEqual([
      2,
      'error CONFIG_INVALID: revoada.yaml:2:11: expected one of homelab, solo, datacenter, or a file (did you mean datacenter?), got "datacentre"\n',
    ]);
  });

  test("names file, line, column, path and expectation of a mistake deep in a strategy", async () => {
    const strategy = { ...prescribedHomelab(), consensus: { ...prescribedHomelab().consensus, quorumSize: "three" } };
    const file = `zone: a\nstrategy:\n${JSON.stringify(strategy, undefined, 2).replaceAll(/^/gm, "  ")}\n`;
    const { code, err } = await run("config validate --config revoada.yaml", { file });
    const line = file.split("\n").findIndex((text) => text.includes("three")) + 1;
    expect(code).toBe(2);
    expect(err).toMatch(
      new RegExp(`^error CONFIG_INVALID: revoada.yaml:${line}:\\d+: strategy.consensus.quorumSize: expected a number`),
    );
  });

  test("names the closest place of a field that is missing", async () => {
    const { code, err } = await run("config validate --config revoada.yaml", {
      file: "strategy:\n  name: own\n  consensus: {protocol: raft}\n",
    });
    expect([code, err.startsWith("error CONFIG_INVALID: revoada.yaml:3:14: strategy.consensus.")]).toEqual([2, true]);
  });

  test("refuses combinations that founding would refuse, with the same code", async () => {
    const { code, err } = await run("config validate --strategy solo --topology quorum_3m");
    expect([code, err.split(":")[0]]).toEqual([2, "error CLUSTER_STANDALONE_TOPOLOGY"]);
    expect((await run("config validate --topology quorum_3n")).err).toContain("TOPOLOGY_UNKNOWN");
  });
});

describe("the schema of revoada.yaml", () => {
  const validate = new Ajv2020({ strict: true, strictRequired: false }).compile(configSchema() as object);
  const accepts = (value: unknown): boolean => validate(value);

  test("matches the generated schema and the output of config schema", async () => {
    const made = `${JSON.stringify(configSchema(), undefined, 2)}\n`;
    expect(JSON.parse(readFileSync(schemaFile, "utf8"))).toEqual(JSON.parse(made));
    expect((await run("config schema")).out).toBe(made);
  });

  test("accepts settings that the node accepts", () => {
    for (const strategy of [prescribedHomelab(), prescribedSolo(), prescribedDatacenter(), "homelab", "own.yaml"])
      expect(accepts({ strategy })).toBe(true);
    expect(accepts({})).toBe(true);
    const all = {
      dataDir: "data",
      bootstrap: true,
      topology: "pair",
      minNodes: 3,
      listen: "[::1]:0",
      advertise: "node.example:7400",
      adminListen: "127.0.0.1:0",
      zone: "eu-1",
      logLevel: "debug",
    };
    expect(accepts(all)).toBe(true);
  });

  test("rejects settings that the node rejects", () => {
    const { consensus } = prescribedHomelab();
    const wrong: readonly unknown[] = [
      { zones: "a" },
      { zone: "-a" },
      { listen: "nowhere" },
      { logLevel: "loud" },
      { minNodes: 0 },
      { bootstrap: true, join: "token" },
      { strategy: { ...prescribedHomelab(), more: 1 } },
      { strategy: { ...prescribedHomelab(), consensus: { ...consensus, protocol: "paxos" } } },
      { strategy: { ...prescribedHomelab(), placement: { policy: "zone-aware" } } },
    ];
    for (const value of wrong) expect([value, accepts(value)]).toEqual([value, false]);
  });
});

describe("strategy show with a name", () => {
  test("needs no daemon, and its output is a valid custom strategy once renamed", async () => {
    const shown = await run("strategy show homelab -o yaml");
    expect([shown.code, shown.err]).toEqual([0, ""]);
    const file = join(temporaryDirectory(), "strategy.yaml");
    writeFileSync(file, shown.out.replace("homelab-3node", "ours"));
    expect((await run(`strategy show ${file}`)).out).toMatch(/^name +ours$/m);
    expect((await run(`config validate --strategy ${file}`)).out).toContain("would declare raw/ours/cluster_3m_nw");
  });

  test("refuses timings that a node would refuse", async () => {
    const template = (await run("strategy show homelab -o yaml")).out;
    const file = template.replace(/(failureDetectorTimeoutMs).*/, "$1: 1500");
    const shown = await run("strategy show revoada.yaml", { file });
    expect(shown).toMatchObject({ code: 2, out: "", err: expect.stringContaining("error STRATEGY_") });
    expect((await run("config validate --strategy revoada.yaml", { file })).err).toBe(shown.err);
  });

  test("reports the location of a strategy error, and lists the known strategies", async () => {
    const file = join(temporaryDirectory(), "strategy.yaml");
    writeFileSync(file, "name: ours\nconsensus: 3\n");
    const wrong = await run(`strategy show ${file}`);
    expect([wrong.code, wrong.out]).toEqual([2, ""]);
    expect(wrong.err).toMatch(/^error CONFIG_INVALID: .*strategy\.yaml:2:\d+: strategy\.consensus/);
    const unknown = await run("strategy show homelap");
    expect(unknown.code).toBe(2);
    expect(unknown.err).toContain("did you mean homelab?");
  });
});
