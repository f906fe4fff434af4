import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseFigures } from "../src/figures.ts";
import { plotsOf } from "../src/plots.ts";
import { renderReport } from "../src/report.ts";
import { tablesOf } from "../src/tables.ts";

test("a measured section gets a heading, its table and its plots", () => {
  const page = renderReport([["one", "rows", "failover.svg"]]);
  expect(page).toContain("## one\n\nrows\n\n![Times without writes](plots/failover.svg)\n");
});

test("sections that were not measured have no heading and no plot", () => {
  const none = { conditions: {} };
  expect(renderReport(tablesOf(none)).match(/^## .*/gm)).toEqual(["## Conditions", "## Aims"]);
  expect(Object.values(plotsOf(none)).every((picture) => picture === undefined)).toBe(true);
});

test("figures tell under what conditions each section came about, or are refused", () => {
  const figures = { conditions: { reads: { date: "2026-11-27" } }, reads: [] };
  expect(parseFigures(JSON.stringify(figures))).toEqual(figures);
  expect(() => parseFigures("[]")).toThrow("these are no figures");
  expect(() => parseFigures('{"conditions":{"reads":{}}}')).toThrow('the conditions of "reads" hold no date');
});

const folder = join(import.meta.dirname, "..");

test("the page of results says what the figures beside it say, and its pictures are drawn from them", () => {
  const figures = parseFigures(readFileSync(join(folder, "plots/figures.json"), "utf8"));
  const performance = readFileSync(join(folder, "results.md"), "utf8");
  expect(renderReport(tablesOf(figures))).toBe(performance);
  for (const [name, picture] of Object.entries(plotsOf(figures))) {
    expect(existsSync(join(folder, "plots", name))).toBe(picture !== undefined);
    if (picture === undefined) continue;
    expect(readFileSync(join(folder, "plots", name), "utf8")).toBe(picture);
    expect(performance).toContain(`plots/${name}`);
  }
  for (const [, path = ""] of performance.matchAll(/\]\((plots\/[^)]+)\)/g))
    expect(existsSync(join(folder, path))).toBe(true);
});
