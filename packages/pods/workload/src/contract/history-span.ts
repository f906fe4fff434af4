const unitsMs: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 };

/** `2h`, `1d12h` or `90m ago`, in milliseconds. Undefined for other texts. */
export function readSpanMs(text: string): number | undefined {
  if (!/^(\d{1,6}[smhdw]){1,5}( ago)?$/.test(text)) return undefined;
  const parts = [...text.matchAll(/(\d+)([smhdw])/g)];
  return parts.reduce((sumMs, [, count, unit = ""]) => sumMs + Number(count) * (unitsMs[unit] ?? 0), 0);
}
