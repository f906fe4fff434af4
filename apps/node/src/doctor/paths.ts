import type { PathLine } from "@revoada/pod-host/internal/client";
import { failed, type Finding, ok } from "./finding.ts";
import type { Subject } from "./subject.ts";

const maxNamed = 3;
const details = "see revoada network check";

function namesOf(lines: readonly PathLine[]): string {
  const named = lines
    .slice(0, maxNamed)
    .map(({ kind, from, to }) => `${kind} ${from === undefined ? "" : `${from} to `}${to}`);
  return named.join(", ") + (lines.length > maxNamed ? ` and ${lines.length - maxNamed} more` : "");
}

/** What the cluster's probes say. Nothing on a machine without a running node. */
export function checkPaths({ network }: Subject): readonly Finding[] {
  const { paths = [] } = network ?? {};
  const failing = paths.filter(({ result }) => result === "fails");
  const working = paths.filter(({ result }) => result === "works").length;
  const unknown = paths.length - working - failing.length;
  if (failing.length > 0)
    return Array.from(
      Map.groupBy(failing, ({ cause }) => cause),
      ([cause, lines]) => failed(`${namesOf(lines)}: ${cause}`, lines[0]?.remedy ?? details),
    );
  if (unknown === 0) return working === 0 ? [] : [ok(`all ${working} probed paths work`)];
  return [{ state: "skipped", detail: `${working} paths work, and ${unknown} are not known`, remedy: details }];
}
