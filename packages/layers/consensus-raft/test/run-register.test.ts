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

describe("a restart whose previous process has fallen silent", () => {
  test.each([
    { timeouts: 4, peer: "the leader", isLeader: true, isClosed: false },
    { timeouts: 4, peer: "a peer without a leader that saw the connection close", isLeader: false, isClosed: true },
    { timeouts: 30, peer: "a peer without a leader whose connection stayed open", isLeader: false, isClosed: false },
  ])("is admitted after $timeouts election timeouts by $peer", ({ timeouts, isLeader, isClosed }) => {
    const register = new RunRegister(150, [{ id, storeId, run: remembered, heldIndex: 10 }]);
    register.hear(id, storeId, "previous", 0);
    if (isClosed) register.closed(id);
    const run = { number: 5, id: "e" };
    const claim: RunClaim = { storeId, run, previousId: "d", lastIndex: 10, heldIndex: 10, stage: "asking" };
    const verdictAt = (nowMs: number): string =>
      register.answer(id, "next", claim, { nowMs, isLeader, leader: undefined, matchIndex: 0 }).verdict;
    expect(verdictAt(timeouts * 150 - 1)).toBe("wait");
    expect(verdictAt(timeouts * 150)).toBe("granted");
  });
});
