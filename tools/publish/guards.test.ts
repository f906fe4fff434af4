import { expect, test } from "vitest";
import { ownVersion } from "../../packages/internal/utils/src/cluster-version.ts";
import { requireOwnVersion, requireRelease, requireSameRegistry } from "./guards.ts";

test("a release has the cluster version of its build", () => {
  expect(() => requireOwnVersion(`0.${ownVersion}.1`)).not.toThrow();
  expect(() => requireOwnVersion(`0.${ownVersion - 1}.1`)).toThrow("ownVersion");
  expect(() => requireOwnVersion(`0.${ownVersion + 1}.0`)).toThrow("ownVersion");
});

test("only a committed tree without changesets is a release", () => {
  expect(() => requireRelease(["config.json"], "")).not.toThrow();
  expect(() => requireRelease(["config.json", "a.md"], "")).toThrow("pnpm release");
  expect(() => requireRelease([], " M README.md\n")).toThrow("not committed");
});

test("a setting that would send the packages to another registry is refused", () => {
  expect(() => requireSameRegistry("https://a.example", "undefined")).not.toThrow();
  expect(() => requireSameRegistry("https://a.example", "https://a.example/")).not.toThrow();
  expect(() => requireSameRegistry("https://a.example", "https://b.example/")).toThrow("to https://b.example/");
});

test.for(["", "localhost:4873", "https://"])("the registry %j is refused", (registry) => {
  expect(() => requireSameRegistry(registry, "undefined")).toThrow("expected an http or https URL");
});
