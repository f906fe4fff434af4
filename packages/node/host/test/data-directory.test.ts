import { chmodSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterId, NodeId, StoreId } from "@revoada/fabric";
import { ownVersion } from "@revoada/utils";
import { describe, expect, test } from "vitest";
import { DataDirectory } from "../src/data-directory/data-directory.ts";
import { decodeNodeFile, encodeNodeFile, type NodeFile } from "../src/data-directory/node-file.ts";
import { dataPaths, findSocket } from "../src/data-directory/paths.ts";
import { decodePeers, encodePeers } from "../src/data-directory/peers-file.ts";
import { temporaryDirectory } from "./helpers.ts";

const file: NodeFile = {
  node: "a1".repeat(32) as NodeId,
  cluster: "b2".repeat(32) as ClusterId,
  store: "c3".repeat(16) as StoreId,
  generation: 1_700_000_000,
  genesis: new Uint8Array([1, 2, 3]),
  chain: new Uint8Array([4, 5]),
  listen: "127.0.0.1:7400",
};

const golden = readFileSync(new URL("testdata/node-1.hex", import.meta.url), "utf8").replaceAll(/\s/g, "");

describe("a node file", () => {
  test("of format 1 matches its golden bytes", () => {
    expect(Buffer.from(encodeNodeFile(file)).toString("hex")).toBe(golden);
    expect(decodeNodeFile(Buffer.from(golden, "hex"), "node.rvd")).toEqual(file);
  });

  test("round-trips with and without optional fields", () => {
    const { chain: _chain, listen: _listen, ...least } = file;
    expect(decodeNodeFile(encodeNodeFile(least), "node.rvd")).toEqual(least);
    const most = { ...file, declaration: new Uint8Array([6]), zone: "eu-1", rack: "r7", left: true };
    expect(decodeNodeFile(encodeNodeFile(most), "node.rvd")).toEqual(most);
  });

  test("with any byte changed, cut or added is refused by name", () => {
    const bytes = encodeNodeFile(file);
    for (let position = 0; position < bytes.length; position += 1) {
      const damaged = Uint8Array.from(bytes);
      damaged[position] = (damaged[position] ?? 0) ^ 0x40;
      expect(() => decodeNodeFile(damaged, "node.rvd")).toThrow(/^node\.rvd (is corrupt|has format)/);
      expect(() => decodeNodeFile(bytes.subarray(0, position), "node.rvd")).toThrow(/is corrupt/);
    }
    expect(() => decodeNodeFile(Buffer.concat([bytes, Buffer.alloc(1)]), "node.rvd")).toThrow(/is corrupt/);
  });

  test("with the cluster's version has a format that 0.6.0 refuses, and is refused by a build below that version", () => {
    const raised = { ...file, clusterVersion: ownVersion };
    expect(Buffer.from(encodeNodeFile(raised)).readUInt16BE(8)).toBe(2);
    expect(decodeNodeFile(encodeNodeFile(raised), "node.rvd")).toEqual(raised);
    expect(() => decodeNodeFile(encodeNodeFile({ ...file, clusterVersion: ownVersion + 1 }), "node.rvd")).toThrow(
      expect.objectContaining({ code: "NODE_NEWER_FORMAT" }),
    );
  });

  test("of a newer format is reported as such", () => {
    const bytes = Buffer.from(encodeNodeFile(file));
    bytes.writeUInt16BE(3, 8);
    expect(() => decodeNodeFile(bytes, "node.rvd")).toThrow(
      expect.objectContaining({
        code: "NODE_NEWER_FORMAT",
        message: "node.rvd has format 3, this release knows formats up to 2",
      }),
    );
  });
});

describe("a peers file", () => {
  test("round-trips", () => {
    const peers = new Map([[file.node, ["127.0.0.1:1", "[::1]:2"]]]);
    expect(decodePeers(encodePeers(peers))).toEqual(peers);
  });

  test("with invalid entries yields the valid ones", () => {
    expect(decodePeers("{").size).toBe(0);
    expect(decodePeers("null").size).toBe(0);
    expect(decodePeers('{"version":2,"peers":{}}').size).toBe(0);
    const text = JSON.stringify({
      version: 1,
      peers: { [file.node]: ["a:1", 7], nobody: ["b:2"], [file.cluster]: "c" },
    });
    expect([...decodePeers(text)]).toEqual([[file.node, ["a:1"]]]);
  });
});

describe("a data directory", () => {
  test("is restricted to its owner, even if it was open to others", async () => {
    const directory = join(temporaryDirectory(), "data");
    const data = await DataDirectory.open(directory);
    expect(statSync(directory).mode & 0o777).toBe(0o700);
    await data[Symbol.asyncDispose]();
    chmodSync(directory, 0o755);
    await (await DataDirectory.open(directory))[Symbol.asyncDispose]();
    expect(statSync(directory).mode & 0o777).toBe(0o700);
  });

  test("is locked exclusively", async () => {
    const directory = temporaryDirectory();
    const first = await DataDirectory.open(directory);
    await expect(DataDirectory.open(directory)).rejects.toMatchObject({
      code: "DISK_LOCKED",
      message: expect.stringContaining(String(process.pid)),
    });
    await first[Symbol.asyncDispose]();
    await (await DataDirectory.open(directory))[Symbol.asyncDispose]();
  });

  test("keeps the node file and the join token private", async () => {
    const directory = temporaryDirectory();
    const data = await DataDirectory.open(directory);
    expect(await data.readNode()).toBeUndefined();
    await data.writeNode(file);
    await data.writeJoinToken("rvd1secret");
    expect(await data.readNode()).toEqual(file);
    const { node, joinToken } = dataPaths(directory);
    expect([node, joinToken].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o600]);
    await data[Symbol.asyncDispose]();
  });

  test("is refused if the path is a file or holds unrelated files", async () => {
    const directory = temporaryDirectory();
    writeFileSync(join(directory, "thesis.txt"), "");
    await expect(DataDirectory.open(directory)).rejects.toMatchObject({ code: "NODE_FOREIGN_DIRECTORY" });
    await expect(DataDirectory.open(join(directory, "thesis.txt"))).rejects.toMatchObject({
      code: "NODE_DATA_UNAVAILABLE",
    });
    expect(readFileSync(join(directory, "thesis.txt"), "utf8")).toBe("");
  });

  test("that has lost its node file is not refused for what the built-in services have left", async () => {
    const directory = temporaryDirectory();
    for (const name of ["apps", "https", "notify", "reboot", "standby"]) mkdirSync(join(directory, name));
    await using data = await DataDirectory.open(directory);
    expect(await data.readNode()).toBeUndefined();
  });

  test("with a path too long for a socket has its socket in a private place, and a record of it", async () => {
    const directory = join(temporaryDirectory(), "d".repeat(120));
    mkdirSync(directory);
    const data = await DataDirectory.open(directory);
    const socket = await data.chooseSocket();
    expect(socket.length).toBeLessThan(100);
    expect(await findSocket(directory)).toBe(socket);
    expect(statSync(join(socket, "..")).mode & 0o777).toBe(0o700);
    await data[Symbol.asyncDispose]();
    expect(await findSocket(directory)).toBe(join(directory, "control.sock"));
  });
});
