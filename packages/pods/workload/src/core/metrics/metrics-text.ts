const escape = (character: string): string => (character === "\n" ? "\\n" : `\\${character}`);

/** A page in Prometheus' text format, of values that are counted elsewhere. Samples may be added in any order. */
export class MetricsText {
  readonly #families = new Map<string, string[]>();

  /**
   * Returns a function that adds samples with these labels, and skips values that are not known. A name that ends in `_total` is a counter, and
   * one that ends in `_bucket`, `_sum` or `_count` is part of a histogram.
   */
  with(
    labels: Readonly<Record<string, string>> = {},
    timeMs?: number,
  ): (name: string, value: number | undefined) => void {
    const pairs = Object.entries(labels).map(([name, value]) => `${name}="${value.replaceAll(/["\\\n]/g, escape)}"`);
    const braces = pairs.length === 0 ? "" : `{${pairs.join()}}`;
    const end = timeMs === undefined ? "\n" : ` ${Math.round(timeMs)}\n`;
    return (name, value) => {
      if (Number.isFinite(value)) this.#linesOf(name).push(`${name}${braces} ${value}${end}`);
    };
  }

  render(): string {
    return Array.from(this.#families.values(), (lines) => lines.join("")).join("");
  }

  #linesOf(name: string): string[] {
    const known = this.#families.get(name);
    if (known !== undefined) return known;
    const family = name.replace(/_(bucket|sum|count)$/, "");
    const type = family !== name ? "histogram" : name.endsWith("_total") ? "counter" : "gauge";
    const lines = this.#families.getOrInsertComputed(family, () => [`# TYPE ${family} ${type}\n`]);
    return lines;
  }
}
