import { oneLine } from "./text.ts";

export const maxTitleLength = 120;
const maxLines = 10;
export const maxLineLength = 500;

/** What a target receives. */
export interface Message {
  /** The same for each attempt, so that a receiver can drop duplicates. */
  readonly id: string;
  /** The first digits of the cluster's id. */
  readonly cluster: string;
  readonly event: "app" | "incident" | "quorum" | "problem" | "risk" | "expiry" | "test";
  readonly severity: "critical" | "warning" | "ok";
  readonly title: string;
  /** What happened. */
  readonly lines: readonly string[];
  /** What to type. */
  readonly action: string;
  readonly timeMs: number;
}

/** A message whose texts may still have any length and any characters. */
export type Draft = Omit<Message, "id" | "cluster" | "timeMs">;

export function toMessage(draft: Draft, stamp: Omit<Message, keyof Draft>): Message {
  const { event, severity } = draft;
  const lines = draft.lines.slice(0, maxLines).map((line) => oneLine(line, maxLineLength));
  if (draft.lines.length > maxLines) lines.push(`and ${draft.lines.length - maxLines} more`);
  const title = oneLine(draft.title, maxTitleLength);
  return { ...stamp, event, severity, title, lines, action: oneLine(draft.action, maxLineLength) };
}

/** False if this line of the drafts is cut off in their messages. */
export function isSentWhole(line: string, drafts: readonly Draft[]): boolean {
  return line.length <= maxLineLength && merge(drafts).some(({ lines }) => lines.slice(0, maxLines).includes(line));
}

/** One draft for all of the same event and severity, such as the nodes of a rack that has failed. */
export function merge(drafts: readonly Draft[]): readonly Draft[] {
  const groups = Map.groupBy(drafts, ({ event, severity }) => `${event} ${severity}`);
  return [...groups.values()].flatMap(([first, ...others]) => {
    if (first === undefined || others.length === 0) return first ?? [];
    const lines = [...new Set([first, ...others].flatMap((draft) => draft.lines))];
    return { ...first, title: `${first.title} (and ${others.length} more)`, lines };
  });
}
