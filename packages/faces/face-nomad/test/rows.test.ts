import type { CatalogObject, Revision } from "@revoada/fabric";
import { expect, test } from "vitest";
import { struct, text } from "../src/decode.ts";
import { canonicalize } from "../src/job/canonicalize.ts";
import type { Job } from "../src/state/records.ts";
import { decodeRow } from "../src/state/row-shapes.ts";
import { storedForm } from "../src/state/tables.ts";

const spec = canonicalize({ ID: "web", TaskGroups: [{ Name: "main", Tasks: [{ Name: "main", Driver: "exec" }] }] });

function storedJob(fields: object = {}): CatalogObject {
  const job = { ...spec, Status: "pending", Version: 0, versionId: "a", lineageId: "b", ...fields } as Job;
  return { ...storedForm("jobs", job), revision: 7 as Revision, createRevision: 7 as Revision };
}

test("mirrors share the row of a revision, and the same value at another revision has its own index", () => {
  const stored = storedJob();
  expect(decodeRow("jobs", { ...stored })).toBe(decodeRow("jobs", stored));
  expect(decodeRow("jobs", { ...stored, revision: 9 as Revision }).ModifyIndex).toBe(9);
});

test.each([{ Datacenters: "dc1" }, { Meta: undefined }, { Status: 1 }])(
  "a job with %o is refused although it has the groups of a valid one",
  (damage) => {
    decodeRow("jobs", storedJob());
    expect(() => decodeRow("jobs", storedJob(damage))).toThrow(Object.keys(damage)[0]);
  },
);

test("a field matches in any case, and its last spelling counts", () => {
  const decode = struct({ Name: text });
  expect(decode({ Name: "a", NAME: "b", Nome: "c" }, "")).toEqual({ Name: "b" });
  expect(decode({ name: "a", Name: "b" }, "")).toEqual({ Name: "b" });
});
