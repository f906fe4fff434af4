import { callbackify } from "node:util";
import { fieldOf } from "@revoada/utils";
import { connectHost, hostSecureContext } from "@revoada/utils/node";
import { createTransport } from "nodemailer";
import type { Message } from "../core/message.ts";
import { NotifyError } from "../errors.ts";
import { loginOf, type Target } from "../target.ts";
import { bodyOf, subjectOf } from "./formats.ts";

const defaultPorts: Readonly<Record<string, number>> = { "smtps:": 465, "smtp:": 587, "smtp+plain:": 25 };
/** By the codes of nodemailer. */
const refusedSteps: Readonly<Record<string, string>> = {
  EAUTH: "the user or password",
  ETLS: "STARTTLS",
  EENVELOPE: "the sender or the recipient",
  EMESSAGE: "the message",
};

/** Keeps only the number of the server's reply, whose text may quote the login. */
function withoutReply(error: unknown): unknown {
  if (fieldOf(error, "response") === undefined) return error;
  const code = String(fieldOf(error, "code"));
  const status = fieldOf(error, "responseCode");
  if (typeof status !== "number") return new NotifyError("NOTIFY_UNDELIVERED", "the server does not speak SMTP");
  const reason = `the server refused ${refusedSteps[code] ?? "the session"} with SMTP ${status}`;
  return new NotifyError(code === "EMESSAGE" && status >= 500 ? "NOTIFY_REJECTED" : "NOTIFY_UNDELIVERED", reason);
}

/** The signal closes the connection. */
export async function sendMail(
  url: URL,
  { from, to }: NonNullable<Target["mail"]>,
  message: Message,
  signal: AbortSignal,
): Promise<void> {
  const server = {
    host: url.hostname.replace(/^\[(.*)\]$/, "$1"),
    port: Number(url.port || defaultPorts[url.protocol]),
  };
  const auth = loginOf(url);
  const security =
    url.protocol === "smtp+plain:"
      ? { ignoreTLS: true }
      : { requireTLS: true, tls: { secureContext: await hostSecureContext() } };
  const transport = createTransport({
    ...server,
    ...security,
    ...(auth && { auth, forceAuth: true }),
    secure: url.protocol === "smtps:",
    getSocket: callbackify(async (_options: unknown) => ({ connection: await connectHost(server, signal) })),
  });
  try {
    await transport.sendMail({
      from,
      to,
      subject: subjectOf(message),
      text: bodyOf(message),
      messageId: `<${message.id}.${message.cluster}@${from.split("@")[1]}>`,
      headers: { "Auto-Submitted": "auto-generated" },
    });
  } catch (error) {
    throw withoutReply(error);
  }
}
