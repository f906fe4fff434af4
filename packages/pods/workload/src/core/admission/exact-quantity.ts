/** Exact Kubernetes quantities, such as `1500m` or `2Gi`. */

/** The notation, which formatting preserves. */
type QuantityFormat = "decimal" | "binary" | "exponent";

/** A quantity in billionths, so that arithmetic is exact. */
export interface ExactQuantity {
  readonly nano: bigint;
  readonly format: QuantityFormat;
}

const pattern = /^([+-]?)(\d*)(?:\.(\d*))?(?:(Ki|Mi|Gi|Ti|Pi|Ei|[numkMGTPE])|[eE]([+-]?\d+))?$/;
const decimalSuffixes = ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"] as const;
const binarySuffixes = ["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"] as const;
const maxExponent = 30;
const maxBinary = (2n ** 63n - 1n) * 10n ** 9n;

/** Scales a decimal to billionths, rounding away from zero. */
function toNano(digits: bigint, decimals: number, exponent: number): bigint {
  const shift = 9 + exponent - decimals;
  if (shift >= 0) return digits * 10n ** BigInt(shift);
  const divisor = 10n ** BigInt(-shift);
  return (digits + divisor - 1n) / divisor;
}

/** Parses a quantity; undefined if it is invalid. */
export function readQuantity(text: string): ExactQuantity | undefined {
  const match = pattern.exec(text);
  if (match === null) return undefined;
  const [, sign, whole = "", decimals = "", suffix = "", exponentText] = match;
  if (whole === "" && decimals === "") return undefined;
  const digits = BigInt(`${whole}${decimals}`);
  const negative = sign === "-";
  const binary = suffix === "" ? -1 : binarySuffixes.indexOf(suffix as "Ki");
  if (binary > 0) {
    const scaled = toNano(digits * 1024n ** BigInt(binary), decimals.length, 0);
    const capped = scaled > maxBinary ? maxBinary : scaled;
    return { nano: negative ? -capped : capped, format: "binary" };
  }
  const exponent =
    exponentText === undefined ? decimalSuffixes.indexOf(suffix as "n") * 3 - 9 : Number.parseInt(exponentText, 10);
  if (Math.abs(exponent) > maxExponent) return undefined;
  const nano = toNano(digits, decimals.length, exponent);
  return { nano: negative ? -nano : nano, format: exponentText === undefined ? "decimal" : "exponent" };
}

function writeBinary(whole: bigint): string {
  let value = whole;
  let power = 0;
  while (value % 1024n === 0n && power < binarySuffixes.length - 1) {
    value /= 1024n;
    power += 1;
  }
  return `${value}${binarySuffixes[power]}`;
}

/** Formats a quantity canonically, with the largest suffix that leaves an integer. */
export function writeQuantity({ nano, format }: ExactQuantity): string {
  if (nano === 0n) return "0";
  const one = 10n ** 9n;
  const size = nano < 0n ? -nano : nano;
  if (format === "binary" && size >= 1024n * one && nano % one === 0n) return writeBinary(nano / one);
  let value = nano;
  let exponent = -9;
  while (value % 1000n === 0n && exponent < 18) {
    value /= 1000n;
    exponent += 3;
  }
  if (format === "exponent") return exponent === 0 ? `${value}` : `${value}e${exponent}`;
  return `${value}${decimalSuffixes[exponent / 3 + 3]}`;
}

/** Compares two quantities. Invalid ones count as zero. */
export function compareQuantities(one: string, other: string): number {
  const left = readQuantity(one)?.nano ?? 0n;
  const right = readQuantity(other)?.nano ?? 0n;
  return left < right ? -1 : left > right ? 1 : 0;
}
