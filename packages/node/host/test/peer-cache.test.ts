import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Formation, type Membership, type NodeId, silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, onTestFinished, test } from "vitest";
import { PeerCache } from "../src/peers/peer-cache.ts";

test("the address of a member outlasts its gossip and a restart, unlike that of a former member", async () => {
  const directory = mkdtempSync(join(tmpdir(), "peers-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const open = () => PeerCache.open(join(directory, "peers"), virtualClock(), silentLogger);
  const ids = ["a", "b", "c"].map((digit) => digit.repeat(64) as NodeId);
  const [absent, left, removed] = ids;
  const cache = await open();
  for (const id of ids) cache.learn(id, ["192.0.2.1:7400"]);
  const gossip = { changes: () => [absent, left].map((id) => ({ type: "forgotten", id })) } as unknown as Membership;
  const formation = { nodes: new Map([[absent, {}]]), tombstones: new Set([removed]) } as unknown as Formation;
  await cache.follow(gossip, () => formation, new AbortController().signal);
  await cache.save();
  expect([...(await open()).entries().keys()]).toEqual([absent]);
});
