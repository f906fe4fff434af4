import type { Revision } from "@revoada/fabric";
import { expect, test } from "vitest";
import { endOfRevision, formatVersion, parseVersion, roundedPosition } from "../src/api/resource-version.ts";

test("versions rise, stay below 2^53 and are read back, up to the revisions of a restore in 2079", () => {
  const revisions = [1, 19_999_999_999, 20_000_000_000, 2e12, 2e12 + 1, 5.7e13] as Revision[];
  let before = 0;
  for (const revision of revisions)
    for (const position of [0, 5_000, endOfRevision - 1, endOfRevision]) {
      const text = formatVersion({ revision, position });
      const kept = position === endOfRevision ? position : roundedPosition(revision, position);
      expect(parseVersion(text)).toEqual({ revision, position: kept });
      expect(Number(text)).toBeGreaterThan(before);
      before = Number(text);
    }
  expect(before).toBeLessThan(2 ** 53);
});
