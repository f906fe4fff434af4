import { formatBytes } from "@revoada/utils";
import type { CliOutput } from "./io.ts";
import { oneLine } from "./output.ts";

const redrawMs = 100;
const barColumns = 24;
const clearLine = "\r\u001b[K";

/** One line that shows the progress of a transfer. It writes nothing unless the output is a terminal. */
export class ProgressBar {
  readonly #output: CliOutput;
  readonly #label: string;
  readonly #startedMs = performance.now();
  #drawnMs = -Infinity;

  constructor(output: CliOutput, label: string) {
    this.#output = output;
    this.#label = oneLine(label);
  }

  /** A `size` of 0 is unknown. */
  update(done: number, size: number): void {
    const nowMs = performance.now();
    if (nowMs - this.#drawnMs < redrawMs) return;
    this.#drawnMs = nowMs;
    const rate = `${formatBytes((1000 * done) / Math.max(1, nowMs - this.#startedMs))}/s`;
    if (size === 0) return this.show(`${formatBytes(done)}  ${rate}`);
    const bar = "=".repeat(Math.round(barColumns * Math.min(1, done / size))).padEnd(barColumns);
    this.show(`[${bar}] ${formatBytes(done)} / ${formatBytes(size)}  ${rate}`);
  }

  show(text: string): void {
    if (this.#output.isTerminal)
      this.#output.write(clearLine + `${text}  ${this.#label}`.slice(0, this.#output.columns - 1));
  }

  clear(): void {
    if (this.#output.isTerminal) this.#output.write(clearLine);
  }
}
