import { expect, test } from "vitest";
import { oneLine, truncate } from "../src/core/text.ts";

test("a name with line breaks and control characters stays on one line", () => {
  expect(oneLine("web\r\nBcc: x\u202e\u001b[2J\u2028", 100)).toBe("web Bcc: x [2J");
});

test("a long text is not cut within a character", () => {
  expect(truncate("ab😀cd", 4)).toBe("ab…");
});
