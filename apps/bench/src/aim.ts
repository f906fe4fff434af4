/** A target and its measured result. */
export interface Aim {
  readonly aim: string;
  readonly measured: string;
  /** Undefined if it was not measured. */
  readonly met: boolean | undefined;
}

/** Compares a measurement with its target. */
export function aimOf(
  aim: string,
  value: number | undefined,
  show: (value: number) => string,
  met: (value: number) => boolean,
): Aim {
  if (value === undefined || !Number.isFinite(value)) return { aim, measured: "–", met: undefined };
  return { aim, measured: show(value), met: met(value) };
}
