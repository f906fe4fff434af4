/** `CHANGELOG.md`: one file for all packages, because they are released together and most users install only the program. */

/** A changeset, as `changeset status` reports it. */
export interface Changeset {
  readonly summary: string;
  readonly releases: readonly { readonly type: string }[];
}

const groups = [
  { heading: "Breaking", type: "major" },
  { heading: "New", type: "minor" },
  { heading: "Fixed", type: "patch" },
] as const;

function headingOf({ releases }: Changeset): string | undefined {
  return groups.find((group) => releases.some(({ type }) => type === group.type))?.heading;
}

function listItem({ summary }: Changeset): string {
  return `- ${summary.trim().replaceAll(/\n(?=.)/g, "\n  ")}\n`;
}

/** Adds a release above the earlier ones. */
export function withRelease(changelog: string, version: string, changesets: readonly Changeset[]): string {
  const lists = groups.flatMap(({ heading }) => {
    const items = changesets.filter((changeset) => headingOf(changeset) === heading).map(listItem);
    return items.length === 0 ? [] : `### ${heading}\n\n${items.join("")}\n`;
  });
  const newest = changelog.search(/^## /m);
  return `${changelog.slice(0, newest)}## ${version}\n\n${lists.join("")}${changelog.slice(newest)}`;
}
