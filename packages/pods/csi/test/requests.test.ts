import { expect, test } from "vitest";
import { isDriverName } from "../src/core/requests.ts";

test("the name of a driver is a domain, so it cannot lead out of a directory", () => {
  expect(isDriverName("hostpath.csi.k8s.io")).toBe(true);
  expect(["", "..", "../other", "one/other", undefined, 7].filter(isDriverName)).toEqual([]);
});
