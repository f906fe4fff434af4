import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { countLines, readLog } from "@revoada/fabric/runtime";
import { expect, onTestFinished, test } from "vitest";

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
