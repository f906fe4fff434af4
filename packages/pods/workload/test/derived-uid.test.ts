import type { CatalogObject } from "@revoada/fabric";
import { expect, test } from "vitest";
import { derivedUid } from "../src/driver/derived-uid.ts";

test.each([
  [1, "041d76d9-b3bb-8b2c-8204-da8406784091"],
  [2, "220c4718-335d-861a-aa3e-0edce312a02a"],
])("an object created at revision %i keeps the uid that earlier releases derived", (createRevision, uid) => {
  const ref = { kind: "Pod", namespace: "default", name: "a" };
  expect(derivedUid({ ref, createRevision } as CatalogObject)).toBe(uid);
});
