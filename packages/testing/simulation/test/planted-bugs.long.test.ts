import { readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { plant } from "@revoada/simulation";
import { describe, expect, test } from "vitest";
import { findBug } from "../src/cli/find-bug.ts";
import { simulators } from "../src/cli/simulators.ts";

describe.each(simulators.filter(({ bugs }) => bugs.length > 0))("$name", (simulator) => {
  test.each(simulator.bugs)("the patches of bug $number apply and parse", ({ patches }) => {
    for (const patch of patches) {
      const source = readFileSync(
        new URL(`../../../${simulator.patchRoot ?? ""}${patch.file}`, import.meta.url),
        "utf8",
      );
      const planted = plant(source, patch);
      expect(planted).not.toBe(source);
      expect(() => stripTypeScriptTypes(planted)).not.toThrow();
    }
  });
});

// `pnpm test:long` plants all bugs of all simulators.
test("the first bug planted in the log is found within 30 seeds", { timeout: 180_000 }, async () => {
  const simulator = simulators.find(({ name }) => name === "consensus")!;
  const runs = Array.from({ length: 30 }, (_, index) => ({ seed: index + 1 }));
  expect(await findBug(simulator, simulator.bugs[0]!, runs, 1)).toBeDefined();
});

test("a patch that does not match exactly once is refused", () => {
  const patch = { file: "a.ts", text: "here", replacement: "there" };
  expect(plant("just here", patch)).toBe("just there");
  expect(() => plant("here and here", patch)).toThrow("2 times");
  expect(() => plant("nowhere", { ...patch, text: "elsewhere" })).toThrow("0 times");
});
