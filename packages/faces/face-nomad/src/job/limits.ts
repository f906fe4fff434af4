// Bounds on what a job multiplies out to. Settings are inherited, so a small job can stand for a very large one.
import { fail } from "../errors.ts";

/** The most allocations of a job, and the most canaries of a group. */
export const maxCount = 50_000;
export const maxNameLength = 1_024;
const limits = { blocks: 10_000, values: 200_000, listItems: 2_000, characters: 4 * 1024 * 1024, levels: 64 };

/** Throws a 400 for a job that is too large. Counts shared values as often as they occur, and stops at the first limit. */
export function checkJobSize(job: unknown): void {
  const check = (what: keyof typeof limits, found: number, name: string = what): void => {
    if (found > limits[what]) fail(400, `Job has more than ${limits[what]} ${name}`);
  };
  let blocks = 0;
  let values = 0;
  let characters = 0;
  const visit = (value: unknown, level: number): void => {
    if (typeof value === "string") check("characters", (characters += value.length));
    if (typeof value !== "object" || value === null) return;
    check("levels", level);
    if (Array.isArray(value)) check("listItems", value.length, "items in one list");
    else check("blocks", (blocks += 1));
    for (const key of Object.keys(value)) {
      const item = (value as Record<string, unknown>)[key];
      check("values", (values += Number(item !== null)));
      if (item !== null) visit(key, level);
      visit(item, level + 1);
    }
  };
  visit(job, 1);
}
