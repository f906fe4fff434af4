import { expect, test } from "vitest";
import { AddressRecord } from "../src/addresses/record.ts";

test("two machines that answer one ARP request count, and a change of the holder does not", () => {
  const record = new AddressRecord();
  expect(() => record.sample(0, 1)).toThrow("saw no reply");
  record.addReply("1", "a");
  record.addReply("2", "b");
  expect(record.sample(0, 1).doubleAnswers).toBe(0);
  record.addReply("2", "a");
  expect(record.sample(0, 1).doubleAnswers).toBe(1);
});

test("an outage lasts until the answer after the last failure, and failures after the fault count apart", () => {
  const record = new AddressRecord();
  record.addReply("1", "a");
  const outcomes = ["failed", "failed", "answered", "refused", "answered", "failed"] as const;
  for (const [index, outcome] of outcomes.entries())
    record.addVisit({ address: "", startMs: index * 20, endMs: index * 20 + 1, outcome });
  expect(record.sample(10, 90)).toEqual({ outageMs: 61, failed: 2, refused: 1, failedLater: 1, doubleAnswers: 0 });
});
