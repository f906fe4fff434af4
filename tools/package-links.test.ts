import { expect, test } from "vitest";
import { webAddressOf, withPublicLinks } from "./package-links.ts";

const repository = "https://example.org/team/revoada";

test.each([
  `${repository}.git\n`,
  "git@example.org:team/revoada.git",
  "https://user:password@example.org/team/revoada",
])("the remote %j becomes a web address without credentials", (remote) =>
  expect(webAddressOf(remote)).toBe(repository),
);

test.each(["../revoada", "file:///revoada", ""])("the remote %j has no web address", (remote) => {
  expect(webAddressOf(remote)).toBeUndefined();
});

test("relative links point at the repository, or name the file without one", () => {
  const link = "[`errors`](../../docs/errors.md#raft)";
  expect(withPublicLinks(link, "packages/a", repository)).toBe(
    `[\`errors\`](${repository}/blob/HEAD/docs/errors.md#raft)`,
  );
  expect(withPublicLinks(link, "packages/a", undefined)).toBe("`errors` (`docs/errors.md#raft` in the repository)");
});

test("anchors, absolute links and code are unchanged", () => {
  const markdown = "[a](#a) [b](https://example.org) `c[0](d)`\n```ts\nhandlers[name](input);\n```";
  expect(withPublicLinks(markdown, "packages/a", repository)).toBe(markdown);
});
