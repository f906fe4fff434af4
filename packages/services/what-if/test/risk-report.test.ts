import { expect, test } from "vitest";
import type { Outage } from "../src/prediction.ts";
import { assess, type Assessment, reportOf } from "../src/risks/report.ts";

const volume: Outage = {
  id: "volume/default/data",
  kind: "volume",
  subject: "volume default/data",
  reason: "local-volume",
  cause: "it is local",
  remedy: "use a standby",
};
const program: Outage = {
  ...volume,
  id: "program/deployment/default/db",
  kind: "program",
  subject: "Deployment default/db",
};
const quorum: Outage = { ...volume, id: "quorum", kind: "quorum", reason: "no-quorum" };

function assessed(byNode: Record<string, readonly Outage[]>): Assessment {
  return assess(Object.entries(byNode).map(([node, outages]) => ({ lost: [node], outages })));
}

const accepting = ({ findings }: Assessment) => new Map(findings.map(({ id, reasons }) => [id, reasons]));

test("without outages, the cluster survives the loss of any one machine", () => {
  expect(reportOf(assessed({ a: [], b: [] }), new Map())).toEqual({
    state: "survives",
    summary: "survives the loss of any one machine",
    nodes: ["a", "b"],
    risks: [],
  });
});

test("an outage that another one causes is part of that risk", () => {
  const { summary, risks } = reportOf(assessed({ a: [{ ...program, causedBy: volume.id }, volume], b: [] }), new Map());
  expect(summary).toBe("would not survive the loss of a (1 risk: revoada risk list)");
  expect(risks).toMatchObject([
    { id: volume.id, message: "without a, volume default/data and Deployment default/db would stay down: it is local" },
  ]);
});

test("the same outage on several machines is one risk, and the quorum comes first", () => {
  expect(assessed({ a: [program], b: [program], c: [quorum] }).findings).toMatchObject([
    { id: "quorum", nodes: ["c"] },
    { id: program.id, nodes: ["a", "b"] },
  ]);
});

test("an acceptance follows its risk to another machine, and covers no other risk or cause", () => {
  const accepted = accepting(assessed({ a: [volume] }));
  expect(reportOf(assessed({ b: [volume] }), accepted)).toMatchObject({
    state: "survives",
    summary: expect.stringContaining("1 accepted"),
  });
  expect(reportOf(assessed({ a: [volume], b: [program] }), accepted).summary).toContain("loss of b (1 risk");
  expect(reportOf(assessed({ a: [{ ...volume, reason: "no-copy" }] }), accepted).state).toBe("at-risk");
});

test("an accepted single voter is a risk again when another machine joins", () => {
  const two = { a: [quorum], b: [] };
  expect(reportOf(assessed(two), accepting(assessed(two))).state).toBe("survives");
  expect(reportOf(assessed({ ...two, c: [] }), accepting(assessed(two))).state).toBe("at-risk");
});
