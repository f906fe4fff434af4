import { expect, test } from "vitest";
import { bundleOfCommit, packageableCommit } from "../src/earlier-build.ts";

test.each(["no-such-branch", "0".repeat(40), "--all", ""])("%j is refused as a commit", async (name) => {
  expect(() => packageableCommit(name)).toThrow(`the history has no commit ${JSON.stringify(name)}`);
  await expect(bundleOfCommit(name)).rejects.toThrow("the history has no commit");
});
