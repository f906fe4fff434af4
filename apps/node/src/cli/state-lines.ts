import type { CliOutput } from "./io.ts";
import { oneLine } from "./output.ts";

/** Prints the state of each subject whenever it changes. */
export class StateLines {
  readonly #output: CliOutput;
  readonly #states = new Map<string, string>();

  constructor(output: CliOutput) {
    this.#output = output;
  }

  show(subject: string, state: string): void {
    if (this.#states.get(subject) !== state) this.#output.write(`${oneLine(`${subject}: ${state}`)}\n`);
    this.#states.set(subject, state);
  }
}
