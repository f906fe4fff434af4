/** Finds the health problems that the message about a lost node or an app has covered. They are withheld for as long as that lasts. */
import type { App, AppFault } from "@revoada/fabric";
import type { Journal } from "./journal.ts";
import { identityOf, type NodeProblem } from "./problems.ts";

/** A problem that is first seen later than this after an app's fault has another cause. */
const togetherMs = 4 * 60_000;
const maxWithheld = 100;

/** By the subject of a problem, the links that it can break. */
const brokenLinks: ReadonlyMap<string, readonly AppFault["link"][]> = new Map([
  ["address", ["address"]],
  ["network", ["address", "proxy", "service"]],
  ["path", ["address", "proxy", "service"]],
  ["https", ["certificate"]],
]);

export function mentions({ message }: NodeProblem, words: string): boolean {
  return ` ${message.replaceAll(/[,;()]|[.:](?= |$)/g, " ")} `.includes(` ${words} `);
}

function isAboutNode(problem: NodeProblem, node: string): boolean {
  return mentions(problem, `node ${node}`) || mentions(problem, `waiting for ${node}`);
}

function isAboutApp(problem: NodeProblem, { fault, nodes, claims }: App): boolean {
  if (fault === undefined) return false;
  if (fault.cause?.startsWith("address/") && problem.subject === "address")
    return mentions(problem, fault.cause.slice("address/".length));
  if (problem.subject === "pods") return nodes.some((node) => isAboutNode(problem, node));
  if (problem.subject === "standby") return fault.link === "volume" && claims.some((one) => mentions(problem, one));
  return brokenLinks.get(problem.subject)?.includes(fault.link) === true;
}

/** Returns the identities of those problems. One that was reported already is not among them, or it would seem to have ended. */
export function withheldProblems(
  problems: readonly NodeProblem[],
  journal: Journal,
  apps: readonly App[],
  nowMs: number,
): readonly string[] {
  const reported = new Set(journal.problems.flatMap((subject) => subject.problems ?? []).map(({ key }) => key));
  const legacy = new Set(journal.problems.filter((subject) => subject.problems === undefined).map(({ key }) => key));
  const lost = journal.losses.filter(({ phase }) => phase !== "back" && phase !== "removed" && phase !== "flapping");
  const faults = (journal.apps ?? []).flatMap(({ id, sinceMs }) => {
    const app = apps.find((one) => one.id === id);
    return app === undefined ? [] : { app, isRecent: Math.abs(nowMs - sinceMs) < togetherMs };
  });
  const withheld = problems.filter((problem) => {
    const identity = identityOf(problem);
    if (reported.has(identity) || legacy.has(problem.subject)) return false;
    if (lost.some(({ node }) => isAboutNode(problem, node))) return true;
    const wasWithheld = journal.withheld?.includes(identity) === true;
    return faults.some(({ app, isRecent }) =>
      app.state === "unknown" ? wasWithheld : (isRecent || wasWithheld) && isAboutApp(problem, app),
    );
  });
  return [...new Set(withheld.map(identityOf))].toSorted().slice(0, maxWithheld);
}
