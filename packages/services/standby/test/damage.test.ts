import { expect, test } from "vitest";
import { handOverTarget, keptFilesName, unrecordedDamage } from "../src/core/damage.ts";
import { decide } from "../src/core/decide.ts";
import type { Report } from "../src/core/report.ts";
import { strayBlocks } from "../src/core/verification.ts";
import { compare, damageOf } from "../src/node/comparison.ts";
import { primary, recordWith, situation, snapshot, standby } from "./situations.ts";

const idle = { verification: { isPending: false, isRequested: false } };
const pending = { verification: { isPending: true, isRequested: false } };
const damaged = { ...idle, damage: { reason: "1 file cannot be read", files: ["photo"] } };

/** Each word is `PATH=DIGEST`. */
async function* listOf(words: string) {
  for (const [path = "", digest = ""] of words.split(" ").map((word) => word.split("="))) yield { path, digest };
}

test.each([
  ["a=1 a/b=2 a.c=3", "a=1 a/b=2 a.c=3", undefined],
  ["a=1 b=2", "a=1 b=3", { reason: "1 file differs from the primary", files: ["b"] }],
  ["a=1 a/b=2 a.c=3", "a=1 a.c=3", { reason: "1 file differs from the primary", files: ["a/b"] }],
  ["b=2", "a=1 b=2 c=3", { reason: "2 files are missing", files: ["a", "c"] }],
  ["a=unreadable b=3", "a=1 a/x=2 b=3", { reason: "1 file cannot be read", files: ["a"] }],
  ["a=1 a/x=2 b=3", "a=unreadable b=skipped", undefined],
  ["a=1 ab=2", "a=unreadable", { reason: "1 file differs from the primary", files: ["ab"] }],
])("a copy %s of the files %s has the damage %o", async (copy, original, damage) => {
  expect(damageOf(await compare(listOf(copy), listOf(original)))).toEqual(damage);
});

test.each<[string, Partial<Report>, string | undefined]>([
  ["sound", idle, "b"],
  ["damaged", damaged, undefined],
  ["not updated", { ...idle, failure: "Input/output error" }, undefined],
])("health names the files of a damaged primary, which moves only to a sound standby: %s", (_, change, target) => {
  const given = situation({ a: primary(5, damaged), b: standby(5, { ...change, directory: "/pool" }) });
  expect(handOverTarget(recordWith(), given)).toBe(target);
  const choice =
    (change.damage ?? change.failure) !== undefined
      ? "in /pool/copies/\\*/ on b.*volume verify shop/db.*backup restore"
      : "volume move shop/db --to b";
  const message = expect.stringMatching(`shop/db on node a is damaged: .*"photo".*${choice}`);
  expect(decide(recordWith(), given).record.problems).toContainEqual({ message, failsHealth: true });
});

test("a damaged primary stays if the pods do not fit on its standby, and health says so", () => {
  const given = situation({ a: primary(5, damaged), b: standby(5, idle) }, {}, { b: { fitsPods: false } });
  expect(handOverTarget(recordWith(), given)).toBeUndefined();
  const message = expect.stringMatching("is damaged: .*cannot run the pods.*volume move shop/db --to b");
  expect(decide(recordWith(), given).record.problems).toContainEqual({ message, failsHealth: true });
});

test.each<[string, Partial<Report>, Partial<Report>, readonly string[]]>([
  ["all are verified", idle, idle, ["c"]],
  ["the primary is damaged", damaged, idle, []],
  ["the primary is not verified", pending, idle, []],
  ["it is not compared", idle, pending, []],
  ["it has just been the primary", idle, { ...idle, live: 1 }, []],
])("a surplus copy is retired only if no file can depend on it: %s", (_, ofPrimary, ofSurplus, retired) => {
  const record = recordWith({ standbys: ["b", "c"].map((node) => ({ node, snapshot: snapshot(5) })) });
  const reports = { a: primary(5, ofPrimary), b: standby(5, idle), c: standby(5, ofSurplus) };
  expect(decide(record, situation(reports)).record.retired).toEqual(retired);
});

test.each([true, false])("files that differed fail health if they are a former primary's: %s", (wasPrimary) => {
  const path = `/pool/set-aside-${keptFilesName(2, wasPrimary, "0a0b0c0d")}`;
  const { problems } = decide(recordWith(), situation({ a: primary(5), b: standby(5, { setAside: [path] }) })).record;
  expect(problems).toEqual([{ message: expect.stringContaining(path), failsHealth: wasPrimary }]);
});

test("a node reports its own damage only while the leader does not", () => {
  const b = standby(5, damaged);
  expect(unrecordedDamage(recordWith(), "b", b)).toMatchObject([{ failsHealth: true }]);
  expect(unrecordedDamage(decide(recordWith(), situation({ a: primary(5), b })).record, "b", b)).toEqual([]);
});

test("a copy rescues what only it can read, also below a directory", async () => {
  const { rescued } = await compare(listOf("a=1 a/x=2 b=unreadable c=3"), listOf("a=unreadable b=unreadable c=3"));
  expect(rescued.first).toEqual(["a", "a/x"]);
});

test.each<[string, Partial<Report>, Partial<Report>]>([
  ["may be in /pool/set-aside-1-rescued-0a on b", damaged, { ...damaged, setAside: ["/pool/set-aside-1-rescued-0a"] }],
  ["checksums match, run: revoada volume discard", idle, { setAside: ["/pool/set-aside-1-rescued-0a"] }],
  ["No file is known to be lost", { damage: strayBlocks }, damaged],
  ["its files exceed its size", { usedBytes: 2 ** 31 }, idle],
  ["over 85 % full", { usedBytes: 2 ** 30 }, idle],
  ["on node a is out of room: its disk is full", { lackOfRoom: "its disk is full" }, idle],
  ["standby b is short of room, and cannot grow: no space", idle, { lackOfRoom: "no space" }],
])("health says: %s", (text, a, b) => {
  const { problems } = decide(recordWith(), situation({ a: primary(5, a), b: standby(5, b) })).record;
  expect(problems[0]?.message).toContain(text);
});
