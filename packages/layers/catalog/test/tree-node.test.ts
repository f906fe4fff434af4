import { seededRandom } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { NodeDraft } from "../src/store/tree/node-draft.ts";
import { refBytes, TreeNode } from "../src/store/tree/node.ts";

function branchOf(keys: readonly Uint8Array[]): TreeNode {
  const draft = new NodeDraft();
  for (const key of keys) draft.add(key, new Uint8Array(refBytes).fill(255), 1);
  const bytes = new Uint8Array(draft.length);
  draft.writeTo(bytes, 1);
  return new TreeNode(bytes);
}

test("a branch finds the same child before and after it abbreviates its keys", () => {
  const random = seededRandom(1);
  const below = (bound: number) => Math.floor(random.float() * bound);
  // Mostly zeros, so that keys are prefixes of each other, equal their padding, and differ only after their abbreviations.
  const tail = (length: number) => Buffer.from(Array.from({ length }, () => [0, 0, 0, 0, 1, 255][below(6)] as number));
  for (let round = 0; round < 200; round++) {
    const prefix = Buffer.alloc(below(12), 1);
    const inside = () => Buffer.concat([prefix, tail(below(12))]);
    const outside = () => Buffer.concat([prefix.subarray(below(prefix.length)), tail(below(4))]);
    const drawn = [outside(), ...Array.from({ length: below(60) }, inside)];
    const keys = drawn
      .toSorted((a, b) => a.compare(b))
      .filter((key, at, sorted) => at === 0 || !key.equals(sorted[at - 1] as Buffer));
    const wanted = [...keys, ...Array.from({ length: 40 }, inside), ...Array.from({ length: 20 }, outside), ...keys];
    const lastNotAbove = (key: Buffer) => keys.findLastIndex((one, at) => at === 0 || one.compare(key) <= 0);
    const branch = branchOf(keys);
    expect(wanted.map((key) => branch.childIndex(key))).toEqual(wanted.map(lastNotAbove));
  }
});
