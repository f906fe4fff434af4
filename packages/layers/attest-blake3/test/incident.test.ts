import { type ChainRecord, encodeChainFile, readExcerpt } from "@revoada/attest-blake3";
import { portableVerifier, verifyIncident } from "@revoada/attest-blake3/verify";
import type { ClusterId, IncidentBlock } from "@revoada/fabric";
import { expect, test } from "vitest";
import { admit, type ChainWriter, id, node, testGenesis, writeStory, zeroHash } from "./support.ts";

const isSeal = ({ kind }: ChainRecord) => kind === "seal";

/** An eviction after the story's two changes of voters, with only its own run of blocks. */
function eviction(sealers: string, writer: ChainWriter = writeStory(), lost = "e") {
  const start = writer.records.findLastIndex(isSeal) + 1;
  const { hops } = node("a").condense({ genesis: testGenesis.bytes, records: writer.records.slice(1, start) });
  writer.propose([{ verb: "evict", node: id(lost) }], { proposer: "b" });
  writer.propose([{ verb: "cordon", node: id(lost) }], { proposer: "b" });
  writer.seal(sealers);
  const run = writer.records.slice(start);
  const records = [writer.records[0]!, ...hops.map(({ bytes }): ChainRecord => ({ kind: "hop", bytes })), ...run];
  return { records, block: { ...readExcerpt(run)[0]!, name: lost } as IncidentBlock };
}

function verify({ records, block }: ReturnType<typeof eviction>, clusterId = testGenesis.clusterId) {
  const incident = { nodes: [{ id: id(block.name), name: block.name }], blocks: [block] };
  return verifyIncident(incident, encodeChainFile(records), clusterId, portableVerifier());
}

const honest = eviction("bd");

test("a sealed eviction verifies from its cluster's id, and from no other", () => {
  expect(verify(honest)).toEqual({ state: "verified", proven: [12], message: "1 block verified" });
  expect(verify(honest, zeroHash as string as ClusterId).state).toBe("invalid");
});

test.for<Partial<IncidentBlock>>([
  { timeMs: 1 },
  { reason: "another" },
  { role: "master" },
  { replica: "voter" },
  { hash: zeroHash },
  { height: 13 },
  { node: id("d") },
])("an incident that says %j is invalid", (change) => {
  expect(verify({ ...honest, block: { ...honest.block, ...change } })).toMatchObject({ state: "invalid", proven: [] });
});

test("evidence is invalid without any one of its records", () => {
  const states = honest.records.map(
    (_, index) => verify({ ...honest, records: honest.records.toSpliced(index, 1) }).state,
  );
  expect(new Set(states)).toEqual(new Set(["invalid"]));
});

test.for(["b", "bc"])("a seal by %s, no majority of the present voters, is invalid", (sealers) => {
  expect(verify(eviction(sealers)).state).toBe("invalid");
});

test("a block that awaits its seal is not proven", () => {
  const block = { ...honest.block, sealHeight: undefined };
  expect(verify({ ...honest, block })).toMatchObject({ state: "unsealed", proven: [] });
});

test("a block after a forced recovery is not proven", () => {
  const writer = writeStory();
  writer.propose([{ verb: "recover", node: id("b") }], { proposer: "b" });
  writer.seal("b");
  writer.propose([admit("f")], { proposer: "b" });
  writer.seal("b");
  expect(verify(eviction("b", writer, "f"))).toMatchObject({ state: "recovered", proven: [] });
});

test("an unsealed claim at the height of a sealed block is invalid", () => {
  const { block, records } = honest;
  const blocks = [block, { ...block, verb: "admit", sealHeight: undefined } as const];
  const incident = { nodes: [{ id: block.node, name: block.name }], blocks };
  const verdict = verifyIncident(incident, encodeChainFile(records), testGenesis.clusterId, portableVerifier());
  expect(verdict).toMatchObject({ state: "invalid", proven: [] });
});
