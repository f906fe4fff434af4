import { hash } from "node:crypto";
import { appendFileSync, cpSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type AuditVerdict, verifyAuditDirectory, verifyAuditLines } from "@revoada/audit";
import { expect, test } from "vitest";
import { key, newKey, place, put } from "./support.ts";

const problemsOf = async (verdict: Promise<AuditVerdict>) => (await verdict).problems.join("\n");
const blame = (lines: string[]) => lines.with(2, lines[2]!.replace("anna", "bert"));

function rechained(lines: string[]): string[] {
  let prev = "";
  return lines.map((line, index) => {
    const text = JSON.stringify({ ...JSON.parse(line), seq: index + 1, prev });
    prev = hash("sha256", text, "base64url");
    return text;
  });
}

test("a log of the first format verifies", async () => {
  const directory = join(import.meta.dirname, "testdata");
  const keys = [JSON.parse(readFileSync(join(directory, "head.json"), "utf8")).key];
  expect(await verifyAuditDirectory(directory, { keys })).toMatchObject({ ok: true, calls: 1 });
});

test("a log verifies across restarts, also with CRLF and a byte order mark", async () => {
  const { run, edit, verify } = place();
  await run(3);
  edit((lines) => lines.map((line, index) => `${index === 0 ? "\uFEFF" : ""}${line}\r`));
  await run(2);
  expect(await verify()).toMatchObject({ ok: true, calls: 5, lastSeq: 9, gaps: [], unproven: [] });
});

test.for<[string, (lines: string[]) => string[], string]>([
  ["a changed record", blame, ".jsonl:3: record 3 was changed"],
  ["a removed record", (lines) => lines.toSpliced(2, 1), "record 3 is missing"],
  ["swapped records", (lines) => lines.toSpliced(1, 2, lines[2]!, lines[1]!), "record 2 is out of order"],
  ["a repeated record", (lines) => lines.toSpliced(2, 0, lines[1]!), "record 2 is out of order"],
  ["a line of other text", (lines) => lines.toSpliced(2, 0, "null"), ":3: not a record"],
  ["a change with new hashes", (lines) => rechained(blame(lines)), "the signature of seal 5 is wrong"],
  [
    "seals replaced by records",
    (lines) => rechained([lines[0]!, ...Array(12).fill(lines[1])]),
    "does not match the head",
  ],
  ["a record after the end", (lines) => rechained([...lines, lines[1]!]), "added after the log was closed"],
  ["a removed first run", (lines) => lines.slice(5), "records 1 to 5 are missing at the beginning"],
  ["a removed last run", (lines) => lines.slice(0, 5), "records 6 to 10 are missing at the end"],
])("%s is found, and a restart does not hide it", async ([, change, problem]) => {
  const { run, edit, verify } = place();
  await run(3);
  await run(3);
  edit(change);
  expect(await problemsOf(verify())).toContain(problem);
  await run(1);
  expect((await verify()).ok).toBe(false);
});

test("a change of any one character is found", async () => {
  const { run, files, head } = place();
  await run(1);
  const text = readFileSync(files()[0]!, "utf8").trimEnd();
  const trust = { keys: [key.id], head: readFileSync(head, "utf8") };
  expect((await verifyAuditLines(text.split("\n"), trust)).ok).toBe(true);
  for (let at = 0; at < text.length; at++) {
    const changed = text.slice(0, at) + String.fromCharCode(text.charCodeAt(at) ^ 1) + text.slice(at + 1);
    expect((await verifyAuditLines(changed.split("\n"), trust)).ok, changed).toBe(false);
  }
});

test.for(["removed", "replaced by a seal"])("a head that was %s is found, also after a restart", async (how) => {
  const { run, head, files, verify } = place();
  await run(1);
  if (how === "removed") rmSync(head);
  else writeFileSync(head, readFileSync(files()[0]!, "utf8").split("\n")[2]!);
  expect(await problemsOf(verify())).toMatch(/the head (is missing|was changed)/);
  await run(1);
  expect(await problemsOf(verify())).toContain("with its head missing or forged");
});

test.for([0, 1, -1])("rotation bounds the size and verifies, but the removal of file %i does not", async (index) => {
  const { run, files, verify } = place(8192);
  for (let round = 0; round < 5; round++) await run(10);
  expect(files().reduce((sum, path) => sum + statSync(path).size, 0)).toBeLessThanOrEqual(8192);
  expect(await verify()).toMatchObject({ ok: true, firstSeq: expect.toSatisfy((seq) => seq > 1), lastSeq: 60 });
  rmSync(files().at(index)!);
  expect(await problemsOf(verify())).toContain("missing");
});

test("a crash with a torn line is no change: it leaves a gap and unproven records", async () => {
  const { open, run, files, verify } = place();
  const log = open();
  put(log, 2);
  await log.flush();
  appendFileSync(files()[0]!, '{"seq":4,"ti');
  expect(await verify()).toMatchObject({
    ok: true,
    unproven: expect.arrayContaining(["records 2 to 3 are not signed yet"]),
  });
  await run(1);
  expect(await verify()).toMatchObject({
    ok: true,
    calls: 3,
    gaps: [{ code: "unclean-stop" }],
    unproven: ["records 2 to 3 are signed only as found after an unclean stop"],
  });
});

test("a key vouches for the keys that it replaced, but not for what they sign later", async () => {
  const { run, verify } = place();
  const second = newKey();
  const third = newKey();
  await run(1);
  await run(1, { key: second, formerKeys: [key.id] });
  await run(1, { key: third, formerKeys: [second.id] });
  expect(await verify({ keys: [third.id] })).toMatchObject({ ok: true, calls: 3 });
  await run(1, { formerKeys: [third.id] });
  expect(await problemsOf(verify({ keys: [third.id] }))).toContain(`:10: signed by another key, ${key.id}`);
});

test("a log that another key has signed anew fails, also once the right key continues it", async () => {
  const { run, verify } = place();
  await run(1, { key: newKey(), formerKeys: [key.id] });
  expect(await problemsOf(verify())).toContain(":1: signed by another key");
  await run(1);
  expect(await problemsOf(verify())).toContain(":1: signed by another key");
});

test("only an anchor shows a rewrite with the right key", async () => {
  const { run, directory, verify } = place();
  await run(1);
  const anchors = [(await verify()).seal!.anchor];
  await run(1);
  expect((await verify({ anchors })).ok).toBe(true);
  rmSync(directory, { recursive: true });
  await expect(verify()).rejects.toMatchObject({ code: "AUDIT_UNREADABLE" });
  await run(2);
  expect((await verify()).ok).toBe(true);
  expect(await problemsOf(verify({ anchors }))).toContain("does not match the anchor");
});

test("an archive that keeps the files which have rotated away verifies from the first record", async () => {
  const log = place(8192);
  const archive = place();
  for (let round = 0; round < 5; round++) {
    await log.run(10);
    cpSync(log.directory, archive.directory, { recursive: true });
  }
  expect((await log.verify()).firstSeq).toBeGreaterThan(1);
  expect(await archive.verify()).toMatchObject({ ok: true, firstSeq: 1, calls: 50 });
});
