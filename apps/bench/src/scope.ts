/** A packaged program. */
export interface Build {
  readonly name: string;
  /** Undefined for the working tree. */
  readonly bundle: string | undefined;
}

/** Options passed to every measurement. */
export interface Scope {
  /** Fewer, shorter runs, as a smoke test. */
  readonly quick: boolean;
  /** Overrides the rounds of each load or fault. */
  readonly rounds?: number | undefined;
  /** The bundle of another build, which takes turns with the measured one. */
  readonly before?: string | undefined;
  /** The measured build, and then those whose CPU time it is compared with, instead of a peer's. */
  readonly builds?: readonly Build[] | undefined;
  /** The version of etcd on the path; undefined if there is none. */
  readonly etcd: string | undefined;
  readonly say: (line: string) => void;
}
