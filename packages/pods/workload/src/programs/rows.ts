/** How a state is to be judged. `idle`: it is not meant to run. */
export type Tone = "good" | "warning" | "bad" | "idle";
/** The labels of an object. */
export type Labels = Readonly<Record<string, string>>;

/** A state in the words of its own API. */
export interface RowState {
  readonly state: string;
  readonly tone: Tone;
  /** Why it waits or has failed. */
  readonly why?: string | undefined;
}

/** Names a Deployment, job, unit or process. */
export interface ProgramName {
  readonly id: string;
  readonly face: string;
  readonly kind: string;
  /** Empty for a face without namespaces. */
  readonly namespace: string;
  readonly name: string;
}

/** A program and its state. */
export interface Program extends ProgramName, RowState {
  readonly wanted?: number | undefined;
  readonly ready?: number | undefined;
  /** Absent if it is the sum over its instances. */
  readonly restarts?: number | undefined;
  readonly labels: Labels;
}

/** A pod of a program. Its id is `namespace/name`. */
export interface Instance extends RowState {
  readonly id: string;
  readonly program: ProgramName;
  readonly name: string;
  readonly node: string;
  readonly address: string;
  readonly restarts: number;
  readonly createdMs: number;
  readonly labels: Labels;
  /** True if the pod has succeeded or failed. */
  readonly isFinished: boolean;
  /** Those whose logs the user may read, the most telling first. */
  readonly containers: readonly string[];
}
