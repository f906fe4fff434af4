import { join } from "node:path";
import type { Fields } from "../decode.ts";
import { interpolate } from "../job/spec.ts";

/** What the paths of a task depend on. */
export interface TaskPaths {
  /** The allocation's directory, as the task sees it. */
  readonly root: string;
  readonly taskName: string;
  readonly variables: Fields<string>;
}

/** Converts a path in the job, which is relative to the task's directory, to one relative to the allocation's. */
export function resolvePath(path: string, { root, taskName, variables }: TaskPaths): string {
  const expanded = interpolate(path, variables);
  if (expanded.startsWith(`${root}/`)) return join(expanded.slice(root.length + 1));
  return /^\/alloc(\/|$)/.test(expanded) ? join(".", expanded) : join(taskName, expanded);
}
