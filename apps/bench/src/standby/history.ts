/** Judges the rows of a database against what its clients were told. */

/** A row whose commit was confirmed. The commit happened between `sentMs` and `atMs`. */
export interface Commit {
  readonly id: number;
  readonly node: string;
  /** The number of the client's connection, which ends with the server. */
  readonly connection: number;
  readonly sentMs: number;
  readonly atMs: number;
}

/** The acknowledged rows that a database lacks. */
export interface Loss {
  readonly ids: readonly number[];
  /** For how long, at least, the database had been committing them. */
  readonly spanMs: number;
}

function byConnection(commits: readonly Commit[]): readonly (readonly Commit[])[] {
  return [...Map.groupBy(commits, ({ connection }) => connection).values()];
}

/** Throws if a server took a row after its successor had confirmed one. `commits` are in the order of their confirmation. */
export function checkOneWriter(commits: readonly Commit[]): void {
  let last: Commit | undefined;
  for (const run of byConnection(commits)) {
    const [first] = run;
    if (last !== undefined && first !== undefined && last.sentMs > first.atMs)
      throw new Error(`two writers: ${last.node} committed row ${last.id} after ${first.node} row ${first.id}`);
    last = run.at(-1);
  }
}

/** The loss beyond `lostBefore`. Throws unless the rows of each connection are a prefix of its commits, and lost rows stay lost. */
export function lossOf(commits: readonly Commit[], absent: ReadonlySet<number>, lostBefore: ReadonlySet<number>): Loss {
  const [returned] = lostBefore.difference(absent);
  if (returned !== undefined) throw new Error(`row ${returned} was lost, and is back`);
  const ids: number[] = [];
  let spanMs = 0;
  for (const run of byConnection(commits.filter(({ id }) => !lostBefore.has(id)))) {
    const first = run.find(({ id }) => absent.has(id));
    if (first === undefined) continue;
    const tail = run.slice(run.indexOf(first));
    const kept = tail.find(({ id }) => !absent.has(id));
    if (kept !== undefined) throw new Error(`not a prefix: row ${first.id} is lost, and row ${kept.id} is there`);
    ids.push(...tail.map(({ id }) => id));
    spanMs += Math.max(0, (tail.at(-1) ?? first).sentMs - first.atMs);
  }
  return { ids, spanMs };
}
