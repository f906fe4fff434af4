/** Time zones, which the core does not know. */
import { InvalidValueError } from "@revoada/fabric";
import { openingAt, type RebootWindow } from "./core/window.ts";

function formatOf(timeZone: string): Intl.DateTimeFormat {
  return new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "longOffset" });
}

export function parseTimeZone(value: unknown, path: string): string {
  try {
    if (typeof value === "string" && formatOf(value).resolvedOptions().timeZone !== "") return value;
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  throw new InvalidValueError(path, value, "a time zone such as UTC or Europe/Lisbon");
}

/** Names the opening of the window that a time is in. Undefined while the window is closed. */
export function openingOf(window: RebootWindow, wallMs: number): number | undefined {
  const [, sign, hours = "0", minutes = "0"] =
    /GMT([+-])(\d\d):(\d\d)/.exec(formatOf(window.timeZone).format(wallMs)) ?? [];
  const offsetMinutes = (sign === "-" ? -1 : 1) * (60 * Number(hours) + Number(minutes));
  return openingAt(window, Math.floor(wallMs / 60_000) + offsetMinutes);
}
