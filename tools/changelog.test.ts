import { basename } from "node:path";
import { expect, test } from "vitest";
import { withRelease } from "./changelog.ts";
import { publishedPackages, readSource, sourceFiles } from "./workspace.ts";

function releasesIn(path: string): readonly string[] {
  return readSource(path).match(/(?<=^## )\d+\.\d+\.\d+$/gm) ?? [];
}

test("a release goes above the earlier ones, with each changeset under its largest bump", () => {
  const changesets = [
    { summary: "A fix.", releases: [{ type: "patch" }] },
    { summary: "A feature\nof two lines.\n", releases: [{ type: "patch" }, { type: "minor" }] },
  ];
  expect(withRelease("# Changelog\n\n## 1.0.0\n\nOld.\n", "1.1.0", changesets)).toBe(
    "# Changelog\n\n## 1.1.0\n\n### New\n\n- A feature\n  of two lines.\n\n### Fixed\n\n- A fix.\n\n## 1.0.0\n\nOld.\n",
  );
});

test("all published packages have the version that heads the changelog", () => {
  const versions = new Set(publishedPackages().map(({ manifest }) => manifest.version));
  expect([...versions]).toEqual(releasesIn("CHANGELOG.md").slice(0, 1));
});

test("the page on upgrades links the page of each release, and these are releases of the changelog, oldest first", () => {
  const links = readSource("docs/upgrading.md").match(/(?<=\]\()releases\/[\d.]+\.md(?=\))/g) ?? [];
  expect(links.map((link) => `docs/${link}`).toSorted()).toEqual(sourceFiles("docs/releases").toSorted());
  const noted = links.map((link) => basename(link, ".md")).toReversed();
  const released = releasesIn("CHANGELOG.md");
  // The newest page may be about the release that is being prepared.
  const isAhead = String(noted[0]).localeCompare(String(released[0]), "en", { numeric: true }) > 0;
  expect(released.filter((release) => noted.includes(release))).toEqual(noted.slice(isAhead ? 1 : 0));
});
