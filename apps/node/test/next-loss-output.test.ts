import type { Prediction } from "@revoada/what-if";
import { expect, test } from "vitest";
import { renderList } from "../src/cli/commands/risk.ts";
import { renderEach, renderOne } from "../src/cli/commands/what-if.ts";
import type { Paint } from "../src/cli/output.ts";
import { renderRisks } from "../src/cli/risk-report.ts";

const plain: Paint = (_style, text) => text;
const id = "volume/default/data";

test("lost writes are worded as an estimate", () => {
  const prediction: Prediction = {
    lost: ["a"],
    survives: true,
    quorum: { remains: true, voters: ["b"], remaining: ["b"], needed: 1, votersAfter: ["b"] },
    volumes: [{ id, subject: "data", type: "standby", outcome: "moves", from: "a", lostWritesMs: 20_300 }],
    programs: [],
    addresses: [],
    outages: [],
    unknowns: [],
  };
  expect(renderOne(prediction, plain)).toContain("loses about 21s of writes");
  expect(renderEach([prediction], plain)).toContain("about 21s of writes would be lost");
});

test("doubts are shown beside the answer, and a warning with its remedy", () => {
  const report = {
    ...({ state: "survives", summary: "survives, with 1 doubt", nodes: ["a"], risks: [] } as const),
    doubts: [{ message: "whether b has the files", nodes: ["a"] }],
    warnings: [{ id: "backup/claims", message: "no backup", remedy: "make one", isAccepted: false }],
  };
  for (const text of [renderRisks(report), renderList({ ...report, acceptedIds: [] }, plain)])
    expect(text).toMatch(/not known +whether b has the files[^]*warning +no backup\nremedy +make one/);
});

test("an accepted risk that the report lacks is not said to be gone", () => {
  const list = { summary: "", nodes: [], risks: [], acceptedIds: [id] };
  expect(renderList({ ...list, state: "survives" }, plain)).toContain(`or already down: ${id}`);
  expect(renderList({ ...list, state: "unknown" }, plain)).toContain(`accepted: ${id}`);
});
