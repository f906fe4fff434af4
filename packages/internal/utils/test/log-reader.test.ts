import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { countLines, openLog, readLog } from "../src/runtime/log-reader.ts";

test.for([
  { tailLines: 1, follow: false, expected: "b\n" },
  { tailLines: 0, follow: false, expected: "" },
  { tailLines: 1, follow: true, expected: "b\nc\n" },
])("a line written after counting is read only when following: %o", async ({ expected, ...options }) => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-log-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const write = (line: string) => appendFileSync(join(directory, "0.log"), `2026-01-01T00:00:00Z stdout F ${line}\n`);
  const { signal } = new AbortController();
  write("a");
  write("b");
  const skipLines = (await countLines(directory, 0, options, signal)) - options.tailLines;
  write("c");

  let text = "";
  const end = { isOver: () => true, onOver: () => () => undefined };
  for await (const { bytes } of readLog(directory, 0, { ...options, skipLines }, signal, end))
    text += Buffer.from(bytes).toString();
  expect(text).toBe(expected);
});

test.for([
  ["nowhere", "ENOENT"],
  ["0.log", "ELOOP"],
] as const)("a log that is a link to %s ends its reader with %s", async ([target, code]) => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-log-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  symlinkSync(target, join(directory, "0.log"));
  await expect(countLines(directory, 0, {}, new AbortController().signal)).rejects.toMatchObject({ code });
});

function openFiles(directory: string): readonly string[] {
  return readdirSync("/proc/self/fd").filter((descriptor) => {
    try {
      return readlinkSync(`/proc/self/fd/${descriptor}`).includes(basename(directory));
    } catch {
      // It was closed meanwhile.
      return false;
    }
  });
}

const over = { isOver: () => true, onOver: () => () => undefined };

function append(directory: string, name: string, entries: readonly string[]): void {
  appendFileSync(join(directory, name), entries.map((entry) => `2026-01-01T00:00:00Z ${entry}\n`).join(""));
}

function logOf(older: readonly string[], newer: readonly string[]): string {
  const directory = mkdtempSync(join(tmpdir(), "revoada-log-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  append(directory, "0.log.1", older);
  append(directory, "0.log", newer);
  return directory;
}

async function textOf(directory: string, options: Parameters<typeof readLog>[2]): Promise<string> {
  let text = "";
  for await (const { bytes } of readLog(directory, 0, options, new AbortController().signal, over))
    text += Buffer.from(bytes).toString();
  return text;
}

test.skipIf(!existsSync("/proc/self/fd"))("a reader that stops between two files closes both", async () => {
  const directory = logOf(["stdout F a"], ["stdout F b"]);
  const frames = readLog(directory, 0, { follow: true, tailLines: 2 }, new AbortController().signal, over);
  await frames.next();
  expect(openFiles(directory)).toHaveLength(2);
  await frames.return();
  expect(openFiles(directory)).toEqual([]);
});

test.for([
  { follow: false, expected: "b\nc\n" },
  { follow: true, expected: "b\nc\nd\n" },
])("a rotation that deletes the start of a tail loses no line: %o", async ({ follow, expected }) => {
  const directory = logOf(["stdout F a", "stdout F b"], ["stdout F c"]);
  const options = { follow, tailLines: 2 };
  const from = await openLog(directory, 0, options);
  renameSync(join(directory, "0.log"), join(directory, "0.log.1"));
  append(directory, "0.log", ["stdout F d"]);
  expect(await textOf(directory, { ...options, from })).toBe(expected);
});

test.for([0, 1, 2, 3, 4, 5])(
  "a tail of %i counts whole lines of its stream, across reads and files",
  async (tailLines) => {
    const long = "x".repeat(150_000);
    const directory = logOf(
      ["stdout F a", `stdout F ${long}`, "stdout P b"],
      ["stdout F c", `stderr F ${long}`, "malformed", "stdout F "],
    );
    appendFileSync(join(directory, "0.log"), "2026-01-01T00:00:00Z stdout F unterminated");
    const expected = ["a\n", `${long}\n`, "bc\n", "\n"].slice(Math.max(0, 4 - tailLines));
    expect(await textOf(directory, { tailLines, stream: "stdout" })).toBe(expected.join(""));
  },
);
