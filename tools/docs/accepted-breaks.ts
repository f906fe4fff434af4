/** What the last release's docs show and the tree refuses, with the reason why that may stay so. */

export interface AcceptedBreak {
  /** Matches the messages of the check. */
  readonly finding: RegExp;
  /** Words of the row that tells users what to do, on the next release's page. */
  readonly row: string;
}

export const acceptedBreaks: readonly AcceptedBreak[] = [];

/** What that release would refuse too: a fragment of code, and signed texts that only look like commands. */
export const refusedByThatRelease: readonly RegExp[] = [
  /^apps\/node\/README\.md.*shorthand property 'body'/,
  /^packages\/audit\/README\.md: revoada audit (seal|head) 1/,
];

/** Returns the findings that no break explains, and a message for each break that lacks a finding or its row. */
export function unexplained(
  findings: readonly string[],
  breaks: readonly AcceptedBreak[],
  page: string,
): readonly string[] {
  const problems = findings.filter((text) => !breaks.some(({ finding }) => finding.test(text)));
  for (const { finding, row } of breaks) {
    if (!findings.some((text) => finding.test(text)))
      problems.push(`nothing breaks as ${finding} says: delete that entry`);
    if (!page.includes(row)) problems.push(`the next release's page has no row with "${row}"`);
  }
  return problems;
}
