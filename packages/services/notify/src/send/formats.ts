/** The request that each service expects. Names from users stay text in all of them. */
import type { Message } from "../core/message.ts";
import { formatTime, truncate } from "../core/text.ts";
import { NotifyError } from "../errors.ts";
import type { Target } from "../target.ts";

/** ntfy turns a message of over 4,096 bytes into an attachment. */
const ntfyBytes = 3_500;
/** Discord refuses over 2,000 characters. This leaves room for the title. */
const discordBytes = 1_800;
/** Slack and Mattermost may split a text of over 4,000 characters, which would end its code block. */
const chatBytes = 3_000;
/** Telegram refuses over 4,096 characters. This leaves room for the title. */
const telegramBytes = 3_900;
const ntfyPriorities = { critical: 5, warning: 4, ok: 3 };
/** Gotify's app is silent below 4, and most urgent from 8. */
const gotifyPriorities = { critical: 8, warning: 6, ok: 4 };
const mattermostPath = /\/hooks\/[a-z\d]{26}$/;
const discordPath = /^(\/api(?:\/v\d+)?\/webhooks\/\d+\/[\w-]+)(?:\/slack)?\/?$/;

export interface HttpRequest {
  readonly url: URL;
  readonly json?: object;
  readonly headers?: Readonly<Record<string, string>>;
  /** How the service confirms a message: with JSON, or with the word `ok`. Absent for a server of the user's own. */
  readonly confirms?: "json" | "ok" | undefined;
}

export function subjectOf({ title }: Message): string {
  // Mail clients and ntfy would decode an encoded word of RFC 2047.
  return `Revoada: ${title.replaceAll("=?", "= ")}`;
}

/** Shortens what happened, and keeps what to type. */
export function bodyOf({ lines, action, cluster, timeMs }: Message, maxBytes: number = Infinity): string {
  const end = `\n${action}\n\nCluster ${cluster}, ${formatTime(timeMs)}`;
  let text = lines.join("\n");
  while (text.length > 1 && Buffer.byteLength(text + end) > maxBytes)
    text = truncate(text, Math.floor(0.9 * text.length));
  return text + end;
}

/** Mattermost cannot turn Markdown or mentions off, except in a code block. */
function codeBlock(message: Message, maxBytes: number): string {
  const text = `${subjectOf(message)}\n${bodyOf(message, maxBytes)}`;
  return ["```", text.replaceAll("`", "'"), "```"].join("\n");
}

function webhookRequest(url: URL, message: Message): HttpRequest {
  const [, discord] = discordPath.exec(url.pathname) ?? [];
  if (discord !== undefined) {
    url.pathname = discord;
    // Otherwise Discord also acknowledges a message that it does not save.
    url.searchParams.set("wait", "true");
    const json = { content: codeBlock(message, discordBytes), allowed_mentions: { parse: [] } };
    return { url, json, confirms: "json" };
  }
  const block = codeBlock(message, chatBytes);
  const isSlack = /^hooks\.slack(?:-gov)?\.com$/.test(url.hostname);
  // Both read <!channel> and <URL|text> even in a code block, but only Slack decodes entities there.
  const text = isSlack
    ? block.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;")
    : block.replaceAll("<", "‹");
  const confirms = isSlack || mattermostPath.test(url.pathname) ? "ok" : undefined;
  return { url, json: { text, unfurl_links: false, unfurl_media: false, revoada: message }, confirms };
}

function ntfyRequest(url: URL, message: Message): HttpRequest {
  // As JSON, which goes to the server's root, no text is in a header.
  const topicAt = url.pathname.lastIndexOf("/") + 1;
  const topic = url.pathname.slice(topicAt);
  url.pathname = url.pathname.slice(0, topicAt);
  const priority = ntfyPriorities[message.severity];
  const json = { topic, title: subjectOf(message), message: bodyOf(message, ntfyBytes), priority };
  return { url, json, confirms: "json" };
}

function gotifyRequest(url: URL, message: Message): HttpRequest {
  // In a header, the token stays out of the access logs of proxies.
  const headers = { "x-gotify-key": url.searchParams.get("token") ?? "" };
  url.searchParams.delete("token");
  const json = { title: subjectOf(message), message: bodyOf(message), priority: gotifyPriorities[message.severity] };
  return { url, headers, json, confirms: "json" };
}

function telegramRequest(url: URL, message: Message): HttpRequest {
  const chat = url.searchParams.get("chat_id");
  // Other parameters stay, such as the topic of a forum.
  for (const name of ["chat_id", "text", "parse_mode"]) url.searchParams.delete(name);
  const text = `${subjectOf(message)}\n${bodyOf(message, telegramBytes)}`;
  // Elsewhere, Telegram finds mentions and commands by itself. Its offsets count UTF-16 units.
  const entities = [{ type: "pre", offset: 0, length: text.length }];
  const json = { chat_id: chat, text, entities, link_preview_options: { is_disabled: true } };
  return { url, json, confirms: "json" };
}

export function requestOf(target: Target, message: Message): HttpRequest {
  const url = new URL(target.url);
  if (target.kind === "heartbeat") return { url };
  if (target.kind === "webhook") return webhookRequest(url, message);
  if (target.kind === "ntfy") return ntfyRequest(url, message);
  if (target.kind === "gotify") return gotifyRequest(url, message);
  if (target.kind === "telegram") return telegramRequest(url, message);
  throw new NotifyError("NOTIFY_UNDELIVERED", `this node's release cannot send to ${target.kind}`);
}
