import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { expect, test } from "vitest";

/** The files of our packages that importing a module loads. */
function loadedBy(specifier: string): readonly string[] {
  const files = new Set([createRequire(import.meta.url).resolve(specifier)]);
  for (const file of files) {
    const imports = readFileSync(file, "utf8").matchAll(/^(?:import|export) (?!type )[^;]*?from "([.@][^"]+)";/gm);
    for (const [, next = ""] of imports)
      if (/^(\.|@revoada\/)/.test(next)) files.add(createRequire(file).resolve(next));
  }
  return [...files];
}

const features =
  /\/(workload\/src\/(agent|core\/scheduler)\/|pod-host\/src\/pods\/|format\/src\/hcl\/|backup\/src\/backups\.ts)/;

test("a node loads no agent, scheduler, HCL or backups until a service needs them", () => {
  expect(loadedBy("@revoada/builtin-services").filter((file) => features.test(file))).toEqual([]);
  // The search does find them where they are.
  expect(loadedBy("@revoada/workload").some((file) => features.test(file))).toBe(true);
});
