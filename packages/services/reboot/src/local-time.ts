/** Time zones, which the core does not know. */
import { InvalidValueError } from "@revoada/fabric";
import { zoneOffsetMs } from "@revoada/utils";
import { openingAt, type RebootWindow } from "./core/window.ts";

export function parseTimeZone(value: unknown, path: string): string {
  try {
    if (typeof value === "string" && Number.isFinite(zoneOffsetMs(0, value))) return value;
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  throw new InvalidValueError(path, value, "a time zone such as UTC or Europe/Lisbon");
}

/** Names the opening of the window that a time is in. Undefined while the window is closed. */
export function openingOf(window: RebootWindow, wallMs: number): number | undefined {
  return openingAt(window, Math.floor((wallMs + zoneOffsetMs(wallMs, window.timeZone)) / 60_000));
}
