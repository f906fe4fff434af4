import { expect, test } from "vitest";
import { sharedNodes } from "../src/core/choice.ts";
import { decide } from "../src/core/decide.ts";
import { noPool } from "../src/core/report.ts";
import { unsupported } from "../src/peers.ts";
import { primary, recordWith, situation, standby } from "./situations.ts";

const empty = { a: primary(5), b: noPool, c: noPool, d: noPool };
const standbysOf = ({ record }: ReturnType<typeof decide>) => record.standbys.map(({ node }) => node);

test.for([
  ["the least loaded node", { b: { load: 2 }, c: { load: 1 } }],
  ["another zone, whatever its load", { d: { zone: "two", load: 9 } }],
  ["a node that can run the pods, whatever its zone", { b: { fitsPods: false, zone: "two" }, c: { fitsPods: false } }],
  ["the node that has the pod's other volume", { c: { zone: "two" }, d: { hasCompanion: true } }],
  ["no worker while another node will do", { b: { isRestricted: true }, c: { isEligible: false } }],
] as const)("a first copy goes to %s", ([, members]) => {
  expect(standbysOf(decide(recordWith({ standbys: [] }), situation(empty, {}, members)))).toEqual(["d"]);
});

test("two copies go to two other zones", () => {
  const record = recordWith({ standbys: [], settings: { ...recordWith().settings, copies: 2 } });
  const zones = { b: { zone: "two" }, c: { zone: "two" }, d: { zone: "three" } };
  expect(standbysOf(decide(record, situation(empty, {}, zones)))).toEqual(["b", "d"]);
});

test("a new copy avoids a bad path to the primary, and one that keeps up stays", () => {
  const members = { b: { hasBadPath: true, zone: "two" } };
  expect(standbysOf(decide(recordWith({ standbys: [] }), situation(empty, {}, members)))).toEqual(["c"]);
  expect(standbysOf(decide(recordWith(), situation({ ...empty, b: standby(5) }, {}, members)))).toEqual(["b"]);
});

test("a worker that could not run the pods gets no copy, and health says why the others have none", () => {
  const reports = { a: primary(5), b: noPool, c: { ...noPool, refusal: "btrfs-progs is not installed" } };
  const now = situation(reports, {}, { b: { isRestricted: true, fitsPods: false } });
  expect(decide(recordWith({ standbys: [] }), now).record).toMatchObject({
    standbys: [],
    problems: [
      { message: "claim shop/db has 0 of 1 standbys; node c: btrfs-progs is not installed", failsHealth: true },
    ],
  });
});

test("a standby that reboots is kept", () => {
  expect(standbysOf(decide(recordWith(), situation({ a: primary(5), c: noPool })))).toEqual(["b"]);
});

test("a lost standby is retired only once its replacement has a copy", () => {
  const lost = { b: { standing: "lost" } } as const;
  const added = decide(recordWith(), situation({ a: primary(5), c: noPool }, {}, lost));
  expect(standbysOf(added)).toEqual(["b", "c"]);
  expect(added.nodes).toEqual(["a", "b"]);
  const filled = decide(added.record, situation({ a: primary(6), c: standby(6) }, {}, lost));
  expect(filled).toMatchObject({ nodes: ["a", "c"], record: { retired: ["b"], problems: [] } });
});

test("a pod that names a node without a copy gets one there", () => {
  const now = situation({ ...empty, b: standby(5) }, { attachedTo: "d" });
  expect(decide(recordWith(), now).nodes).toEqual(["a", "b", "d"]);
});

test("a volume that does not change keeps its record", () => {
  const now = situation({ ...empty, b: standby(5, { ageMs: 7_123, lagMs: 7_123 }) }, { wallMs: 9e9 });
  const { record } = decide(recordWith(), situation({ ...empty, b: standby(5, { ageMs: 20 }) }));
  expect(decide(record, now).record).toEqual(record);
});

test("a copy that a failover could soon not use fails health", () => {
  const { record } = decide(recordWith(), situation({ a: primary(9), b: standby(5, { ageMs: 51_000 }) }));
  expect(record.problems).toEqual([{ message: expect.stringContaining("is over 50 s old"), failsHealth: true }]);
});

test("the volumes of a pod follow the first, which gives way if its standby has no room for another", () => {
  const first = recordWith();
  const second = recordWith({ id: "pvc-2", standbys: [{ node: "c" }] });
  expect([...sharedNodes(second, [first], () => false)]).toEqual(["a", "b"]);
  expect([...sharedNodes(first, [second], () => false)]).toEqual(["a"]);
  expect([...sharedNodes(first, [second], (id, node) => id === "pvc-2" && node === "b")]).toEqual(["a", "c"]);
  const onBoth = recordWith({ standbys: [{ node: "b" }, { node: "c" }] });
  expect([...sharedNodes(onBoth, [second], () => false)]).toEqual(["a", "c"]);
});

test("a former primary that was removed and joins again is told to set its writes aside", () => {
  const joined = situation({ a: primary(5), b: standby(5) });
  const removed = { ...joined, members: new Map([...joined.members].filter(([name]) => name !== "d")) };
  const { record } = decide(recordWith({ forks: [{ node: "d" }] }), removed);
  expect(record.retired).toEqual([]);
  expect(decide(record, joined).record.retired).toEqual(["d"]);
});

test("a node that is to delete its pool is remembered while it is off or starting", () => {
  const retiredWith = (others: object) =>
    decide(recordWith({ retired: ["c"] }), situation({ a: primary(5), b: standby(5), ...others })).record.retired;
  expect([{}, { c: unsupported }, { c: noPool }].map(retiredWith)).toEqual([["c"], ["c"], []]);
});
