const durationUnits: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1_000n,
  µs: 1_000n,
  μs: 1_000n,
  ms: 1_000_000n,
  s: 1_000_000_000n,
  m: 60_000_000_000n,
  h: 3_600_000_000_000n,
};

/** Far beyond Go's range. It bounds the cost of arithmetic on untrusted numbers. */
const maxDigits = 30;

/** Parses a Go duration such as `1h30m` into nanoseconds; undefined if it is invalid. The caller checks its range. */
export function readDuration(text: string): bigint | undefined {
  const unsigned = text.replace(/^[+-]/, "");
  if (unsigned === "0") return 0n;
  let total = 0n;
  let parsed = 0;
  for (const [part, whole = "", fraction = "", unit = ""] of unsigned.matchAll(/(\d*)(?:\.(\d*))?([nuµμm]?s|m|h)/gy)) {
    const decimals = fraction.slice(0, maxDigits);
    if (whole + decimals === "" || Number(whole) >= 10 ** maxDigits) return undefined;
    total += (BigInt(whole + decimals) * (durationUnits[unit] as bigint)) / 10n ** BigInt(decimals.length);
    parsed += part.length;
  }
  if (parsed === 0 || parsed < unsigned.length) return undefined;
  return text.startsWith("-") ? -total : total;
}

function withFraction(value: bigint, unit: bigint): string {
  const digits = String(unit).length - 1;
  const fraction = String(value % unit)
    .padStart(digits, "0")
    .replace(/0+$/, "");
  return fraction === "" ? `${value / unit}` : `${value / unit}.${fraction}`;
}

/** Writes a duration as Go does: `1h30m0s`, `1.5s`, `20ms`. */
export function writeDuration(nanos: bigint): string {
  if (nanos === 0n) return "0s";
  const sign = nanos < 0n ? "-" : "";
  const size = nanos < 0n ? -nanos : nanos;
  if (size < 1_000n) return `${sign}${size}ns`;
  if (size < 1_000_000n) return `${sign}${withFraction(size, 1_000n)}µs`;
  if (size < 1_000_000_000n) return `${sign}${withFraction(size, 1_000_000n)}ms`;
  const minutes = size / 60_000_000_000n;
  const seconds = withFraction(size % 60_000_000_000n, 1_000_000_000n);
  const hours = minutes >= 60n ? `${minutes / 60n}h` : "";
  return `${sign}${hours}${minutes > 0n ? `${minutes % 60n}m` : ""}${seconds}s`;
}
