import { Cron } from "croner";
import type { NextTime } from "../core/controllers/plan.ts";
import { parseCronSchedule } from "../helpers/cron-schedule.ts";

/** Evaluates a CronJob schedule. The time zone is an IANA name and defaults to UTC. */
export const nextTime: NextTime = (schedule, timeZone, afterMs, options) => {
  const parsed = parseCronSchedule(schedule);
  if (typeof parsed !== "string" && "everyMs" in parsed) return Math.floor((afterMs + parsed.everyMs) / 1000) * 1000;
  // Earlier releases stored schedules unchecked. Those that only croner reads, such as with 7 for Sunday, keep running.
  const pattern = typeof parsed === "string" ? schedule.trim() : parsed.fields.map(String).join(" ");
  const domAndDow = options?.matchesBothDays === true;
  const cron = new Cron(pattern, { paused: true, timezone: timeZone ?? "UTC", mode: "5-part", domAndDow });
  return cron.nextRun(new Date(afterMs))?.getTime();
};
