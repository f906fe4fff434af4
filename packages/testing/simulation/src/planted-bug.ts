/** A text replacement for a planted bug. The original text must occur exactly once in the file. */
export interface Patch {
  /** Below `packages`, or below the simulator's `patchRoot`. */
  readonly file: string;
  readonly text: string;
  readonly replacement: string;
}

/** A known bug that is patched into production code, to check that the simulator detects it. */
export interface PlantedBug {
  readonly number: number;
  readonly title: string;
  /** The invariants it violates. A run that fails another one has not found it. */
  readonly breaks: readonly string[];
  readonly patches: readonly Patch[];
}
