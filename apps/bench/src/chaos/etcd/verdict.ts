import { isDeepStrictEqual } from "node:util";
import { checkLinearizable, type Operation } from "@revoada/simulation";

/** An operation, and the revision in its answer's header if it got one. */
export interface EtcdOperation extends Operation {
  readonly revision?: number;
}

/** A put, as a watch reported it. Each write has a value of its own. */
export interface SeenPut {
  readonly key: string;
  readonly value: string;
  readonly revision: number;
  readonly version: number;
}

/** The checker takes each key by itself; revisions order the operations of all keys. */
function staleAnswers(history: readonly EtcdOperation[]): readonly string[] {
  const answered = history.filter(({ revision }) => revision !== undefined);
  const findings: string[] = [];
  let firstAnswerAt = Infinity;
  const newestFirst = answered.toSorted((a, b) => Number(b.revision) - Number(a.revision));
  for (const [revision, operations] of Map.groupBy(newestFirst, (operation) => operation.revision)) {
    if (operations.some(({ invokedAt }) => invokedAt > firstAnswerAt))
      findings.push(`a call got revision ${revision} after a later one was acknowledged`);
    firstAnswerAt = Math.min(firstAnswerAt, ...operations.map(({ respondedAt }) => respondedAt));
  }
  return findings;
}

function wrongEvents(history: readonly EtcdOperation[], events: readonly SeenPut[]): readonly string[] {
  const findings: string[] = [];
  const versions = new Map<string, number>();
  const revisions = new Map<string, number>();
  for (const [at, { key, value, revision, version }] of events.entries()) {
    if (revision <= (events[at - 1]?.revision ?? 0)) findings.push(`the event of revision ${revision} is out of order`);
    if (version !== (versions.get(key) ?? 0) + 1) findings.push(`${key} jumps to version ${version}`);
    if (revisions.has(value)) findings.push(`${value} was written twice`);
    versions.set(key, version);
    revisions.set(value, revision);
  }
  for (const { call, answer, revision } of history) {
    if (call.kind === "get" || answer === undefined) continue;
    const seen = revisions.get(call.value);
    if (seen !== (answer === "true" ? revision : undefined))
      findings.push(`${call.value} was answered with ${answer} at ${revision}, and seen at ${seen ?? "no revision"}`);
  }
  return findings;
}

/** What is wrong with the answers that callers got, and with the events that each watch saw. */
export function judgeHistory(
  history: readonly EtcdOperation[],
  watches: readonly (readonly SeenPut[])[],
): readonly string[] {
  const verdict = checkLinearizable(history);
  const [events = []] = watches;
  return [
    ...(verdict.verdict === "linearizable" ? [] : [`the history of ${verdict.key} is ${verdict.verdict}`]),
    ...(watches.every((seen) => isDeepStrictEqual(seen, events)) ? [] : ["the watches saw different events"]),
    ...staleAnswers(history),
    ...wrongEvents(history, events),
  ].slice(0, 10);
}
