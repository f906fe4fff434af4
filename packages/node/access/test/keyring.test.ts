import { copyFileSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { identityFromSeed } from "@revoada/attest-blake3";
import type { Formation, NodeId } from "@revoada/fabric";
import { memoryCatalog, seededRandom } from "@revoada/fabric/memory";
import { expect, onTestFinished, test } from "vitest";
import { Keyring } from "../src/keyring.ts";
import { cluster } from "./cluster.ts";

test("a removed voter cannot open a rotated keyring, even after a master that ignores removals has checked it", async () => {
  const folder = mkdtempSync(join(tmpdir(), "revoada-keyring-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const seedOf = (n: number) => new Uint8Array(32).fill(n);
  const idOf = (n: number) => identityFromSeed(seedOf(n)).id;
  const formation = { nodes: new Map([1, 2, 3].map((n) => [idOf(n), { replica: "voter" }])) } as unknown as Formation;
  const shared = { catalog: memoryCatalog(), formation: () => formation, random: seededRandom(1) };
  const keyring = (n: number, isRemoved?: (node: NodeId) => boolean) =>
    new Keyring({ ...shared, node: idOf(n), seed: seedOf(n), file: join(folder, `${n}.key`), isRemoved });
  await keyring(3).keys();
  await keyring(1, (node) => node === idOf(3)).rotate();
  await keyring(2).reconcile();
  expect(await keyring(2).keys()).toHaveLength(2);
  await expect(keyring(3).keys()).rejects.toMatchObject({ code: "ACCESS_NOT_HELD" });
});

test("a node that has left deletes its key files, except those with a key that no member holds", async () => {
  const { access, ids, nodes, folder } = await cluster(2, 2);
  await access[1]!.keyring.keys();
  await access[0]!.keyring.keys();
  const path = (name: string) => join(folder, name);
  copyFileSync(path("0.key"), path("0.key.before-reset-1"));
  copyFileSync(path("0.key"), path("0.key.mine"));
  writeFileSync(path("0.key.before-reset-2"), `revoada-key-1:${"7".repeat(64)}\n`);
  nodes.delete(ids[0]!);
  expect(await access[0]!.keyring.erase()).toEqual([path("0.key.before-reset-2")]);
  expect(await access[1]!.keyring.erase()).toEqual([path("1.key")]);
  expect(readdirSync(folder).toSorted()).toEqual(["0.key.before-reset-2", "0.key.mine", "1.key"]);
});

test("a node that has left keeps its keys if their only other holder has failed", async () => {
  const { access, ids, nodes, folder } = await cluster(2, 2);
  await access[0]!.keyring.keys();
  nodes.set(ids[1]!, { ...nodes.get(ids[1]!)!, state: "failed" });
  expect(await access[0]!.keyring.erase()).toEqual([join(folder, "0.key")]);
});
