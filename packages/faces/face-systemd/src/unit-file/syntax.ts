/** One `Key=value` line, with its continuation lines joined. */
export interface Assignment {
  readonly section: string;
  readonly key: string;
  readonly value: string;
  readonly line: number;
}

export interface ParsedFile {
  readonly assignments: readonly Assignment[];
  readonly warnings: readonly { readonly line: number; readonly message: string }[];
  /** Parsing stopped at the last warning. */
  readonly isBroken: boolean;
}

function endsWithBackslash(text: string): boolean {
  let count = 0;
  while (text.at(-1 - count) === "\\") count += 1;
  return count % 2 === 1;
}

/** Skips comments and joins continued lines. A joined line has the number of its last part. */
function* logicalLines(text: string): Generator<{ content: string; line: number }> {
  const lines = text
    .replace(/^\uFEFF/, "")
    .replaceAll("\0", "\n")
    .split(/\r\n|\r|\n/);
  let pending = "";
  for (const [index, part] of lines.entries()) {
    if (/^[ \t]*[#;]/.test(part)) continue;
    if (endsWithBackslash(part)) {
      pending += `${part.slice(0, -1)} `;
      continue;
    }
    yield { content: (pending + part).trim(), line: index + 1 };
    pending = "";
  }
  yield { content: pending.trim(), line: lines.length };
}

/** Reads the syntax of systemd.syntax(7). Returns only the assignments of the given sections. */
export function parseSyntax(text: string, sections: readonly string[]): ParsedFile {
  const assignments: Assignment[] = [];
  const warnings: { line: number; message: string }[] = [];
  let section: string | undefined;
  for (const { content, line } of logicalLines(text)) {
    if (content === "") continue;
    const warn = (message: string): void => void warnings.push({ line, message });
    const isBadHeader = content.startsWith("[") && !content.endsWith("]");
    // A decoder replaces bytes that are not UTF-8 with U+FFFD.
    if (isBadHeader || content.includes("\uFFFD")) {
      warn(isBadHeader ? `Invalid section header '${content}'` : "The line is not valid UTF-8.");
      return { assignments, warnings, isBroken: true };
    }
    const equals = content.indexOf("=");
    if (content.startsWith("[")) {
      section = content.slice(1, -1);
      if (!sections.includes(section) && !section.startsWith("X-")) warn(`Unknown section '${section}'. Ignoring.`);
    } else if (section === undefined) warn("Assignment outside of section. Ignoring.");
    else if (!sections.includes(section)) continue;
    else if (equals < 0) warn("Missing '=', ignoring line.");
    else
      assignments.push({
        section,
        key: content.slice(0, equals).trim(),
        value: content.slice(equals + 1).trim(),
        line,
      });
  }
  return { assignments, warnings, isBroken: false };
}
