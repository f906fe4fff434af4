import { parseNodeId, type NodeId } from "@revoada/fabric";
import { memberKeys } from "@revoada/topology";
import { expect, test } from "vitest";
import { findMismatch } from "../src/state-check.ts";
import { TestGossip } from "./doubles/test-membership.ts";

const ids = ["aa", "bb", "cc", "dd", "ee"].map((byte) => parseNodeId(byte.repeat(32)));

/** The first node is this one, and the first three vote. Each entry is `index:hash`, optionally with `@version`. */
function verdict(published: readonly string[]): string {
  const gossip = new TestGossip(() => 0);
  for (const [place, text] of published.entries()) {
    const [hash = "", version = "1"] = text.split("@");
    gossip.say(ids[place] as NodeId, {
      keys: new Map(Object.entries({ "state-hash": hash, [memberKeys.version]: version })),
    });
  }
  const mismatch = findMismatch({ self: ids[0] as NodeId, members: gossip.members }, ids.slice(0, 3));
  if (mismatch === undefined) return "no mismatch";
  return mismatch.isOutvoted ? "outvoted" : "a warning";
}

test.each([
  ["all voters agree", "no mismatch", ["7:a", "7:a", "7:a"]],
  ["a majority agrees on another hash", "outvoted", ["7:a", "7:b", "7:b"]],
  ["one other voter differs", "a warning", ["7:a", "7:a", "7:b"]],
  ["all voters differ", "a warning", ["7:a", "7:b", "7:c"]],
  ["the others hashed another index", "no mismatch", ["7:a", "70:b", "70:b"]],
  ["the others run another release", "no mismatch", ["7:a", "7:b@2", "7:b@2"]],
  ["only non-voters differ", "no mismatch", ["7:a", "", "", "7:b", "7:b"]],
  ["this node has no hash yet", "no mismatch", ["", "7:b", "7:b"]],
])("%s: %s", (_, expected, published) => {
  expect(verdict(published)).toBe(expected);
});
