import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { shellWord } from "../src/shell-word.ts";

test("a shell reads each text back as one word, and a plain path has no quotes", () => {
  const texts = ["", "a b", "it's", "$(echo a)", "`echo a`", "a;b", "a\nb", "*", "~", "#a", "a\\", '"'];
  const printed = execFileSync("sh", ["-c", String.raw`printf '%s\0' ${texts.map(shellWord).join(" ")}`]);
  expect(printed.toString().split("\0")).toEqual([...texts, ""]);
  expect(shellWord("./data/a.txt")).toBe("./data/a.txt");
});
