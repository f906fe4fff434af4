import { ratio } from "./table.ts";

/** A target and its measured result. */
export interface Aim {
  readonly aim: string;
  readonly measured: string;
  /** Undefined if it was not measured. */
  readonly met: boolean | undefined;
}

type Show = (value: number) => string;

function aimOf(aim: string, value: number | undefined, show: Show, met: (value: number) => boolean): Aim {
  if (value === undefined || !Number.isFinite(value)) return { aim, measured: "–", met: undefined };
  return { aim, measured: show(value), met: met(value) };
}

/** An aim with a lower bound. A value that is not finite, such as the minimum of nothing, was not measured. */
export function atLeast(bound: number, aim: string, value: number | undefined, show: Show = ratio): Aim {
  return aimOf(aim, value, show, (is) => is >= bound);
}

/** An aim with an upper bound. */
export function atMost(bound: number, aim: string, value: number | undefined, show: Show = ratio): Aim {
  return aimOf(aim, value, show, (is) => is <= bound);
}
