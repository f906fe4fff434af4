import { expect, test } from "vitest";
import { decide } from "../src/core/decide.ts";
import { noPool } from "../src/core/report.ts";
import { primary, recordWith, situation, snapshot, standby } from "./situations.ts";

const foreign = { fitsPods: false, foreignImage: "shop:1" };
const fenced = { attachedTo: undefined, hasSessionEnded: true };
const standbysOf = ({ record }: ReturnType<typeof decide>) => record.standbys.map(({ node }) => node);

test("a first copy goes to the primary's architecture while nothing is known of another, whatever the zone", () => {
  const now = situation({ a: primary(5), b: noPool, c: noPool }, {}, { b: { mayBeForeign: true, zone: "two" } });
  expect(standbysOf(decide(recordWith({ standbys: [] }), now))).toEqual(["c"]);
});

test("a node that cannot run an image gets no copy even as the only other, and health says why", () => {
  const now = situation({ a: primary(5), b: noPool }, {}, { b: foreign });
  expect(decide(recordWith({ standbys: [] }), now).record).toMatchObject({
    standbys: [],
    problems: [{ message: 'claim shop/db has 0 of 1 standbys; node b cannot run the architecture of image "shop:1"' }],
  });
});

test("a copy on a node that cannot run an image stays until another node has one", () => {
  const decided = (reports: object, record = recordWith()) =>
    standbysOf(decide(record, situation({ a: primary(5), b: standby(5), ...reports }, {}, { b: foreign })));
  expect(decided({})).toEqual(["b"]);
  expect(decided({ c: noPool })).toEqual(["b", "c"]);
  const standbys = ["b", "c"].map((node) => ({ node, snapshot: snapshot(5) }));
  expect(decided({ c: standby(5) }, recordWith({ standbys }))).toEqual(["c"]);
});

test("a failover gives up no writes if no remaining node can run the image", () => {
  const { record, wait } = decide(recordWith(), situation({ b: standby(5) }, fenced, { b: foreign }));
  expect(record.primary).toBe("a");
  expect(wait).toContain('no other node can run the architecture of image "shop:1"');
});

test("a volume fails over through a node of the wrong architecture to one that can run it", () => {
  const now = situation({ b: standby(5), c: noPool }, fenced, { b: foreign });
  expect(decide(recordWith(), now).record.primary).toBe("b");
});
