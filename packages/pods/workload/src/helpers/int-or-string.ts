import type { IntOrString } from "../types/meta.ts";

/** Resolves an integer or a percentage of `total`. Undefined for any other string. */
export function resolveIntOrPercent(
  value: IntOrString,
  total: number,
  round: "up" | "down" = "down",
): number | undefined {
  if (typeof value === "number") return value;
  if (/^\d+$/.test(value)) return Number(value);
  const percent = /^(\d+)%$/.exec(value)?.[1];
  if (percent === undefined) return undefined;
  const part = (Number(percent) * total) / 100;
  return round === "up" ? Math.ceil(part) : Math.floor(part);
}
