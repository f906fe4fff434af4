import { expect, test } from "vitest";
import { checkPin, type Pin, readPins } from "./pins.ts";

test("the pins of every kind are found where they stand", () => {
  expect(readPins().map(({ source, name }) => `${source} ${name}`)).toEqual(
    expect.arrayContaining([
      "image traefik",
      "image docker.io/library/busybox",
      "github kubernetes/kubernetes",
      "github actions/checkout",
      "conda traefik",
      "conda gitea",
      "npm node",
      "npm pnpm",
      "npm @types/ws",
      "npm vitepress",
    ]),
  );
});

const tags = (...names: string[]): string => names.map((name) => `0a1b\trefs/tags/${name}\n`).join("");

test.each<[Pin["source"], string, string, string, string]>([
  ["image", "v3.7.9", '{"Tags": ["v3", "v3.7.23", "v3.7", "v3.7.9", "v3.8.0-rc1", "latest"]}', "v3.7.23", "BEHIND"],
  ["github", "v6", tags("v6.1.0", "v6", "v5.9.9"), "v6.1.0", "current"],
  ["github", "v1.38.0", tags("v1.38.0", "v1.39.0-alpha.0", "v1.9.0"), "v1.38.0", "current"],
  ["conda", "1.35", '{"result": {"pkgs": [{"version": "1.36"}, {"version": "1.35"}]}}', "1.36", "BEHIND"],
  ["npm", "2.0.0", "1.9.0\n", "1.9.0", "UNKNOWN: the source lacks the pinned version"],
  ["npm", "2.0.0", "", "?", "UNKNOWN: it lists no release"],
])("a pin of %s at %s is compared with the newest release in %j", async (source, version, output, ...result) => {
  expect(await checkPin({ source, name: "a", version }, () => Promise.resolve(output))).toEqual(result);
});

test("a pin whose source cannot be reached is unknown", async () => {
  const refuse = () => Promise.reject(new Error("no route"));
  expect(await checkPin({ source: "npm", name: "a", version: "1.0.0" }, refuse)).toEqual(["?", "UNKNOWN: no route"]);
});
