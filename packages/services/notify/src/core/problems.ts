/** Decides which health problems are due to be reported. A subject has one message for its first problems, one for each later one, and one for its end. */
import {
  asReported,
  type Condition,
  type ConditionRules,
  ConditionTracker,
  type ReportedCondition,
} from "./conditions.ts";
import type { Draft } from "./message.ts";
import { truncate } from "./text.ts";

const maxNamedNodes = 3;
const maxIdentityLength = 200;
/** A number with its unit, if it has one. Digits in names and addresses stay. */
const amount =
  /(?<=^|[\s(])\d+(?:\.\d+)?(?: ?(?:%|m?s|min|h|d|(?:second|minute|hour|day)s?|[KMGT]i?B|bytes)(?![\w-])|(?=\s))/g;

const problemRules: ConditionRules = {
  // Longer than a reboot, during which copies and addresses may be missing.
  lastingMs: 5 * 60_000,
  goneMs: 10 * 60_000,
};
const subjectRules: ConditionRules = {
  ...problemRules,
  ended: (subject) => ({
    event: "problem",
    severity: "ok",
    title: `health problem is over: ${subject}`,
    lines: [`${subject}: no problem for ten minutes`],
    action: "To check, run: revoada health",
  }),
};

export interface NodeProblem {
  readonly node: string;
  readonly isRestricted: boolean;
  readonly subject: string;
  readonly message: string;
}

/** The key is the subject. Release 0.5 compares only `count`, and writes no `problems`. */
export interface ReportedSubject extends ReportedCondition {
  /** The keys are identities. */
  readonly problems?: readonly ReportedCondition[];
}

/** The problem of a backup quotes what a failed hook printed in the app's container. */
export function withoutOutput(message: string): string {
  return message.replace(/(failed: it ended with \w+): .*/s, "$1");
}

/** Ages and sizes differ from node to node, and from minute to minute. */
function withoutAmounts({ message }: NodeProblem): string {
  return message.replaceAll(amount, "");
}

/** What is wrong with which thing. The reason, after the first colon, may change while the problem lasts. */
export function identityOf(problem: NodeProblem): string {
  return truncate(`${problem.subject}: ${withoutAmounts(problem).split(": ")[0]}`, maxIdentityLength);
}

/** For problems of one subject. */
function conditionOf(key: string, problems: readonly NodeProblem[]): Condition {
  const lines = [...Map.groupBy(problems, withoutAmounts).values()].map((same) => {
    const names = [...new Set(same.map(({ node, isRestricted }) => (isRestricted ? `restricted node ${node}` : node)))];
    const more = names.length > maxNamedNodes ? ` and ${names.length - maxNamedNodes} more` : "";
    return `From ${names.slice(0, maxNamedNodes).join(", ")}${more}: ${same[0]?.message}`;
  });
  const nodes = [...new Set(problems.map(({ node }) => node))].slice(0, maxNamedNodes);
  const title = `health problem: ${problems[0]?.subject}`;
  const action = `On ${nodes[0]}, run: revoada health`;
  return { key, count: lines.length, nodes, draft: { event: "problem", severity: "warning", title, lines, action } };
}

function conditionsBy(problems: readonly NodeProblem[], keyOf: (problem: NodeProblem) => string): readonly Condition[] {
  return [...Map.groupBy(problems, keyOf)].map(([key, group]) => conditionOf(key, group));
}

function ofSubject<One extends ReportedCondition>(all: readonly One[], subject: string): readonly One[] {
  return all.filter(({ key }) => key.startsWith(`${subject}: `));
}

function total(conditions: readonly ReportedCondition[]): number {
  return conditions.reduce((sum, { count }) => sum + count, 0);
}

/** Without identities, the present problems are taken for the reported ones, unless they are more. */
function reportedProblems(subject: ReportedSubject, present: readonly Condition[]): readonly ReportedCondition[] {
  const own = ofSubject(present, subject.key);
  return subject.problems ?? (total(own) <= subject.count ? asReported(own) : []);
}

export class ProblemTracker {
  /** A subject counts as lasting even if the words of its problems keep changing. */
  readonly #subjects = new ConditionTracker(subjectRules);
  readonly #problems = new ConditionTracker(problemRules);

  /** `silent` are the members that could not be asked. */
  due(
    before: readonly ReportedSubject[],
    found: readonly NodeProblem[],
    silent: ReadonlySet<string>,
    monotonicMs: number,
  ): { readonly reported: readonly ReportedSubject[]; readonly drafts: readonly Draft[] } {
    // What a restricted worker says must not crowd out the rest.
    const sorted = found.toSorted((one, other) => Number(one.isRestricted) - Number(other.isRestricted));
    const present = conditionsBy(sorted, identityOf);
    const subjects = this.#subjects.due(
      before.map((one) => ({ ...one, count: 1 })),
      { conditions: conditionsBy(sorted, ({ subject }) => subject).map((one) => ({ ...one, count: 1 })), silent },
      monotonicMs,
    );
    const isNew = (subject: ReportedSubject): boolean => !before.some(({ key }) => key === subject.key);
    const known = [
      ...before.flatMap((subject) => reportedProblems(subject, present)),
      ...asReported(subjects.reported.filter(isNew).flatMap(({ key }) => ofSubject(present, key))),
    ];
    const conditions = subjects.reported.flatMap(({ key }) => ofSubject(present, key));
    const problems = this.#problems.due(known, { conditions, silent }, monotonicMs);
    const reported = subjects.reported.map((subject): ReportedSubject => {
      const own = ofSubject(problems.reported, subject.key);
      // A leader of release 0.5 reports a subject again if it finds more problems than this.
      return { ...subject, count: Math.max(total(own), 1), problems: own };
    });
    return { reported, drafts: [...subjects.drafts, ...problems.drafts] };
  }
}
