import { expect, test } from "vitest";
import { ownModuleResolver } from "../src/tuning/module-resolution.ts";

const main = "file:///modules/@revoada/node/dist/main.js";

function resolver(directories = new Map()) {
  const hook = ownModuleResolver(main, directories);
  const delegated: string[] = [];
  const resolve = (specifier: string, parentURL: string | undefined) =>
    hook(specifier, { parentURL, conditions: ["import"], importAttributes: {} }, () => {
      delegated.push(specifier);
      return { url: `file:///modules/${specifier}/dist/index.js` };
    }).url;
  return { resolve, delegated };
}

test("imports within own packages reach Node once per importing package and name", () => {
  const { resolve, delegated } = resolver();
  const run = resolve("./cli/run.js", main);
  expect(run).toBe("file:///modules/@revoada/node/dist/cli/run.js");
  const format = resolve("@revoada/format", main);
  expect(resolve("@revoada/format", run)).toBe(format);
  expect(resolve("./json.js", format)).toBe("file:///modules/@revoada/format/dist/json.js");
  resolve("@revoada/fabric", main);
  resolve("@revoada/fabric", format);
  expect(delegated).toEqual(["@revoada/format", "@revoada/fabric", "@revoada/fabric"]);
});

test("other packages, other file types and files outside dist are left to Node", () => {
  const { resolve, delegated } = resolver();
  resolve("./tools.js", resolve("pino", main));
  resolve("./data.json", main);
  resolve("../setup.js", main);
  resolve("./entry.js", undefined);
  resolve("./nested.js", "file:///modules/@revoada/node/dist/node_modules/other/index.js");
  expect(delegated).toEqual(["pino", "./tools.js", "./data.json", "../setup.js", "./entry.js", "./nested.js"]);
});

test("a later resolver that shares the directories covers the lazy imports of a loaded package", () => {
  const directories = new Map();
  const format = resolver(directories).resolve("@revoada/format", main);
  const later = resolver(directories);
  expect(later.resolve("./json.js", format)).toBe("file:///modules/@revoada/format/dist/json.js");
  expect(later.delegated).toEqual([]);
});
