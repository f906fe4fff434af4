import { describe, expect, test } from "vitest";
import type { NodeId, StoreId } from "@revoada/fabric";
import { RunRegister, type RunClaim } from "../src/core/runs.ts";

const id = "ab".repeat(32) as NodeId;
const storeId = "cd".repeat(16) as StoreId;
const remembered = { number: 4, id: "d" };

/** Answers a starting replica as a leader that has just restarted and remembers its run 4. */
function verdictOf(claim: Pick<RunClaim, "run" | "previousId"> & Partial<RunClaim>): string {
  const register = new RunRegister(150, [{ id, storeId, run: remembered, heldIndex: 10 }]);
  const witness = { nowMs: 0, isLeader: true, leader: undefined, matchIndex: 0 };
  const whole: RunClaim = { storeId, lastIndex: 10, heldIndex: 10, stage: "asking", ...claim };
  return register.answer(id, "session", whole, witness).verdict;
}

describe("a replica that starts a new run", () => {
  test("is admitted if it follows the remembered run", () => {
    expect(verdictOf({ run: { number: 5, id: "e" }, previousId: "d" })).toBe("granted");
  });

  test("is outdated if it follows another run of the same number", () => {
    expect(verdictOf({ run: { number: 5, id: "e" }, previousId: "x" })).toBe("outdated");
  });

  test("is admitted if the peer has missed the runs in between", () => {
    expect(verdictOf({ run: { number: 6, id: "f" }, previousId: "e" })).toBe("granted");
  });
});

describe("a replica that continues its last run", () => {
  test("is admitted by a peer that remembers that run", () => {
    expect(verdictOf({ run: remembered, previousId: "" })).toBe("granted");
  });

  test("is outdated if that run was renumbered after its directory was copied", () => {
    expect(verdictOf({ run: { number: 2, id: "d" }, previousId: "" })).toBe("outdated");
  });

  test("is admitted by a peer that has missed that run", () => {
    expect(verdictOf({ run: { number: 5, id: "e" }, previousId: "" })).toBe("granted");
  });

  test("is outdated if the peer has missed that run and its log lacks acknowledged entries", () => {
    expect(verdictOf({ run: { number: 5, id: "e" }, previousId: "", lastIndex: 9 })).toBe("outdated");
  });
});
