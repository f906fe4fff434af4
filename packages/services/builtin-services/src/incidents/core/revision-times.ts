/** Revisions that are applied this soon after another share its time. */
const resolutionMs = 10;
const maxMarks = 4096;

/** When a replica applied its recent revisions. With it, a failover can be timed afterwards from the catalog's history. */
export class RevisionTimes {
  /** The last revision of each interval. The first mark only says where the second begins. */
  #marks: { revision: number; readonly atMs: number }[] = [];

  note(revision: number, atMs: number): void {
    const last = this.#marks.at(-1);
    if (last?.revision === revision) return;
    if (last !== undefined && Math.abs(atMs - last.atMs) < resolutionMs) last.revision = revision;
    else if (this.#marks.push({ revision, atMs }) > maxMarks) this.#marks = this.#marks.slice(maxMarks / 4);
  }

  /** For a replica that has caught up, and so applied its revisions late. */
  forget(): void {
    this.#marks = this.#marks.slice(-1);
  }

  timeOf(revision: number): number | undefined {
    const index = this.#marks.findIndex((mark) => mark.revision >= revision);
    return index > 0 ? this.#marks[index]?.atMs : undefined;
  }

  /** The newest revision at a time, or the oldest that is remembered. */
  revisionAt(atMs: number): number {
    return (this.#marks.findLast((mark) => mark.atMs <= atMs) ?? this.#marks[0])?.revision ?? 0;
  }
}
