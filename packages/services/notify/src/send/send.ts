import { type Clock, isFabricError } from "@revoada/fabric";
import { fieldOf, isDefect, messageOf, waitAtMost } from "@revoada/utils";
import type { Message } from "../core/message.ts";
import { oneLine } from "../core/text.ts";
import { NotifyError } from "../errors.ts";
import { serverOf, type Target } from "../target.ts";
import { requestOf } from "./formats.ts";
import { sendHttp } from "./http.ts";

export const sendTimeoutMs = 30_000;
const maxReasonLength = 200;

/** Makes one attempt. Rejects with `NOTIFY_UNDELIVERED` or `NOTIFY_REJECTED`, whose messages hold no secret. */
export type Send = (
  target: Target,
  message: Message,
  context: { readonly clock: Clock; readonly signal?: AbortSignal },
) => Promise<void>;

async function attempt(target: Target, message: Message, clock: Clock, signal: AbortSignal): Promise<true> {
  if (target.mail === undefined) await sendHttp(requestOf(target, message), clock, signal);
  else await (await import("./mail.ts")).sendMail(new URL(target.url), target.mail, message, signal);
  return true;
}

export const send: Send = async (target, message, context) => {
  const done = new AbortController();
  try {
    if (await waitAtMost(sendTimeoutMs, attempt(target, message, context.clock, done.signal), context)) return;
    throw new NotifyError("NOTIFY_UNDELIVERED", `the server did not answer within ${sendTimeoutMs / 1000} s`);
  } catch (error) {
    if (isFabricError(error) || isDefect(error)) throw error;
    if (messageOf(error).includes("wrong version number"))
      throw new NotifyError(
        "NOTIFY_UNDELIVERED",
        "the server does not speak TLS there: check the URL's scheme and port",
      );
    // OpenSSL's `reason` is the readable part of its message.
    const reason = messageOf(fieldOf(error, "reason") ?? error).replaceAll(
      new URL(target.url).hostname,
      serverOf(target),
    );
    throw new NotifyError("NOTIFY_UNDELIVERED", oneLine(reason, maxReasonLength));
  } finally {
    done.abort();
  }
};
