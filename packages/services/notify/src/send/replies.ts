/** What a server's reply means. No error quotes it, since servers repeat the secret path there. */
import { dayMs, fieldOf } from "@revoada/utils";
import { NotifyError } from "../errors.ts";
import type { HttpRequest } from "./formats.ts";

/** A longer pause is more likely a mistake of the server. */
export const maxRetryAfterMs: number = dayMs;
/** These client errors say nothing about the message or the URL. */
const passingStatuses = new Set([407, 408, 421, 425, 429]);
/** The phrases by which Slack, Discord and Telegram tell the owner what to mend. */
const knownReasons = [
  "action_prohibited",
  "channel_is_archived",
  "channel_not_found",
  "invalid_payload",
  "invalid_token",
  "no_service",
  "Unknown Webhook",
  "chat not found",
  "bot was blocked",
  "bot was kicked",
  "upgraded to a supergroup",
];

export interface Reply {
  readonly status: number;
  readonly headers: Headers;
  /** Its beginning. */
  readonly body: string;
}

function jsonOf(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    // Many replies are plain text.
    return undefined;
  }
}

/** RFC 9110, section 10.2.3. A date is compared with the server's own, in case the clocks differ. */
function headerDelayMs(headers: Headers, nowMs: number): number | undefined {
  const value = headers.get("retry-after") ?? "";
  if (/^\d+(?:\.\d+)?$/.test(value)) return 1000 * Number(value);
  // Every HTTP date is in GMT, but the form of asctime does not say so.
  const untilMs = /^[a-z]{3}/i.test(value) ? Date.parse(value.replace(/(?: GMT)?$/, " GMT")) : Number.NaN;
  return Number.isNaN(untilMs) ? undefined : untilMs - (Date.parse(headers.get("date") ?? "") || nowMs);
}

function retryAfterMs({ status, headers }: Reply, json: unknown, nowMs: number): number | undefined {
  const seconds = fieldOf(json, "retry_after") ?? fieldOf(fieldOf(json, "parameters"), "retry_after");
  // The header comes first, since earlier versions of Discord's API put milliseconds into the body.
  const delayMs = headerDelayMs(headers, nowMs) ?? (typeof seconds === "number" ? 1000 * seconds : undefined);
  if (delayMs === undefined) return status === 429 ? 0 : undefined;
  return Math.min(Math.max(Math.ceil(delayMs), 0), maxRetryAfterMs);
}

/** Returns nothing if the target has the message. */
export function failureOf({ confirms }: HttpRequest, reply: Reply, nowMs: number): NotifyError | undefined {
  const { status } = reply;
  const body = reply.body.trim();
  const json = jsonOf(body);
  const isSuccess = status >= 200 && status < 300;
  if (isSuccess && confirms !== undefined && /^<(?:!doctype html|html)/i.test(body))
    return new NotifyError("NOTIFY_UNDELIVERED", "the server answered with a web page: check the URL");
  const reason = knownReasons.find((one) => body.includes(one));
  const isDenied = fieldOf(json, "ok") === false || (confirms === "ok" && json === undefined && reason !== undefined);
  if (isSuccess && !isDenied) return undefined;
  const answer = `the server answered HTTP ${status}${isSuccess ? " with an error" : ""}`;
  const text = reason === undefined ? answer : `${answer} (${reason})`;
  const delayMs = retryAfterMs(reply, json, nowMs);
  if (delayMs !== undefined) return new NotifyError("NOTIFY_UNDELIVERED", text, delayMs);
  const isRejection = isSuccess || (status >= 400 && status < 500 && !passingStatuses.has(status));
  return new NotifyError(isRejection ? "NOTIFY_REJECTED" : "NOTIFY_UNDELIVERED", text);
}
