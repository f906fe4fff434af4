import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, onTestFinished, test } from "vitest";
import { toMessage } from "../src/core/message.ts";
import { requestOf } from "../src/send/formats.ts";
import { failureOf } from "../src/send/replies.ts";
import { send } from "../src/send/send.ts";
import { parseTarget, serverOf } from "../src/target.ts";

const name = "<!channel> ``` @everyone a&b\r\n=?utf-8?q?x?=";
const action = "Run: revoada health";
const message = toMessage(
  { event: "problem", severity: "critical", title: name, lines: Array(20).fill("é".repeat(900)), action },
  { id: "1", cluster: "abc", timeMs: 0 },
);

function render(kind: string, address: string): Record<string, string> {
  const request = requestOf(parseTarget({ kind, url: address }), message);
  return { url: request.url.href, ...request.json };
}

async function listen(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test("ntfy gets JSON at its root, within its limit, and keeps the command", () => {
  const request = render("ntfy", "https://example.org/ntfy/topic");
  expect(request).toMatchObject({
    url: "https://example.org/ntfy/",
    topic: "topic",
    priority: 5,
    message: expect.stringContaining(action),
  });
  expect(request["title"]).not.toMatch(/[\r\n]|=\?/);
  expect(Buffer.byteLength(request["message"]!)).toBeLessThan(4_096);
});

test.for([
  ["https://hooks.slack.com/services/x", "&lt;!channel&gt; ''' @everyone a&amp;b"],
  ["https://mattermost.example/hooks/x", "‹!channel> ''' @everyone a&b"],
] as const)("the text for %s is one code block without control sequences", ([url, escaped]) => {
  const { text } = render("webhook", url);
  expect(text).toMatch(/^```\n[^`<]+\n```$/);
  expect(text).toContain(escaped);
});

test("Discord gets at most 2,000 characters and no mentions, and is asked to confirm", () => {
  expect(render("webhook", "https://discord.example/api/webhooks/1/x/slack?thread_id=2")).toEqual({
    url: "https://discord.example/api/webhooks/1/x?thread_id=2&wait=true",
    content: expect.stringMatching(/^```[^`]{1,1994}```$/),
    allowed_mentions: { parse: [] },
  });
});

test.for([
  [{ kind: "ntfy", url: "example.org/s3cret" }, "begins with https://"],
  [{ kind: "ntfy", url: "https://example.org/s3cret/" }, "ends in a topic"],
  [{ kind: "ntfy", name: "https://example.org/s3cret" }, "name of a target"],
  [{ kind: "gotify", url: "https://example.org/?token=s3cret" }, "/message?token=TOKEN"],
  [{ kind: "telegram", url: "https://example.org/bot1:s3cret/sendMessage" }, "chat_id=CHAT"],
  [{ kind: "webhook", url: "https://me:s3cret%@example.org" }, "%25"],
  [{ kind: "webhook", url: "https://example.org/s3cret", to: "me@example.org" }, "only for smtp"],
  [{ kind: "smtp", url: "smtp+plain://me:s3cret@example.org" }, "unencrypted"],
  [{ kind: "smtp", url: "smtp://me:s3cret@example.org?secure=1" }, "no path or query"],
  [{ kind: "smtp", url: "smtp://example.org" }, "needs --to"],
  [{ kind: "smtp", url: "smtp://example.org", to: "me@example.org\nBcc: x" }, "plain address"],
] as const)("%j is refused without its secret", ([order, reason]) => {
  expect(() => parseTarget(order)).toThrow(reason);
  expect(() => parseTarget(order)).not.toThrow("s3cret");
});

test("a secret subdomain is not shown", () => {
  expect(serverOf(parseTarget({ kind: "webhook", url: "https://s3cret.hooks.example.org/" }))).toBe("*.example.org");
});

test("a redirect is a failure that quotes nothing, and the login is sent as a header", async () => {
  const seen: unknown[] = [];
  const address = await listen(({ url, headers }, response) => {
    seen.push([url, headers.authorization, "content-length" in headers]);
    response.writeHead(302, { location: "/login" }).end(url);
  });
  const target = parseTarget({ kind: "webhook", url: `http://:tk%2F1@${address}/s3cret` });
  await expect(send(target, message, { clock: virtualClock() })).rejects.toThrow(/^the server answered HTTP 302$/);
  expect(seen).toEqual([["/s3cret", `Basic ${btoa(":tk/1")}`, true]]);
});

test("a server that never answers is given up, and its connection closed", async () => {
  const clock = virtualClock();
  const closed = Promise.withResolvers();
  const address = await listen((_request, response) => {
    response.on("close", () => closed.resolve(undefined));
    clock.advance(30_000);
  });
  await expect(send(parseTarget({ kind: "heartbeat", url: `http://${address}/` }), message, { clock })).rejects.toThrow(
    "within 30 s",
  );
  await closed.promise;
});

test("TLS to a plain port is reported as a wrong scheme or port", async () => {
  const address = await listen((_request, response) => response.end());
  const target = parseTarget({ kind: "webhook", url: `https://${address}/` });
  await expect(send(target, message, { clock: virtualClock() })).rejects.toThrow("check the URL's scheme and port");
});

test("Gotify gets its token in a header, and a priority that makes a sound", async () => {
  const seen: unknown[] = [];
  const address = await listen((request, response) => {
    void json(request).then((body) => {
      seen.push([request.url, request.headers["x-gotify-key"], body]);
      response.end('{"id":1}');
    });
  });
  const target = parseTarget({ kind: "gotify", url: `http://${address}/push/message?token=s3cret` });
  await send(target, message, { clock: virtualClock() });
  const body = { title: expect.stringMatching(/^Revoada: /), message: expect.stringContaining(action), priority: 8 };
  expect(seen).toEqual([["/push/message", "s3cret", body]]);
});

test("Telegram gets at most 4,096 characters, all of them preformatted", () => {
  const base = "https://telegram.example/bot1:x/sendMessage";
  const long = { ...message, lines: Array(10).fill("x".repeat(500)) };
  const target = parseTarget({ kind: "telegram", url: `${base}?chat_id=-100&message_thread_id=7&parse_mode=HTML` });
  const request = requestOf(target, long);
  const { text } = request.json as { text: string };
  expect(request.url.href).toBe(`${base}?message_thread_id=7`);
  expect(request.json).toMatchObject({ chat_id: "-100", entities: [{ type: "pre", offset: 0, length: text.length }] });
  expect(text).toContain(action);
  expect(text.length).toBeLessThanOrEqual(4_096);
});

const slack = { kind: "webhook", url: "https://hooks.slack.com/services/x" };
const own = { kind: "webhook", url: "https://example.org/hook" };
const telegram = { kind: "telegram", url: "https://telegram.example/bot1:x/sendMessage?chat_id=1" };
const mattermost = { kind: "webhook", url: `https://example.org/hooks/${"a".repeat(26)}` };
const ntfy = { kind: "ntfy", url: "https://example.org/topic" };
const page = "<!DOCTYPE html><title>Sign in</title>";

function judge(target: object, status: number, body: string, headers: Record<string, string> = {}) {
  const reply = { status, body, headers: new Headers(headers) };
  return failureOf(requestOf(parseTarget(target), message), reply, Date.UTC(2027, 0, 1));
}

test.for([
  [slack, 200, "ok", undefined],
  [slack, 200, "invalid_token", "NOTIFY_REJECTED: the server answered HTTP 200 with an error (invalid_token)"],
  [slack, 410, "channel_is_archived", "NOTIFY_REJECTED: the server answered HTTP 410 (channel_is_archived)"],
  [telegram, 200, '{"ok":true,"result":{"text":"chat not found"}}', undefined],
  [telegram, 400, '{"ok":false,"description":"Bad Request: chat not found"}', "(chat not found)"],
  [own, 200, '{"ok":false,"error":"s3cret"}', "NOTIFY_REJECTED: the server answered HTTP 200 with an error"],
  [own, 200, page, undefined],
  [own, 204, "", undefined],
  [own, 408, "", "NOTIFY_UNDELIVERED"],
  [own, 502, "s3cret", "NOTIFY_UNDELIVERED: the server answered HTTP 502"],
  [mattermost, 200, page, "NOTIFY_UNDELIVERED: the server answered with a web page"],
  [ntfy, 200, page, "NOTIFY_UNDELIVERED: the server answered with a web page"],
] as const)("the reply to %j with %i %s means %s", ([target, status, body, meaning]) => {
  const failure = judge(target, status, body);
  expect(failure && `${failure.code}: ${failure.message}`).toEqual(meaning && expect.stringContaining(meaning));
  expect(failure?.message ?? "").not.toContain("s3cret");
});

test.for([
  [503, "", { "retry-after": "120" }, 120_000],
  [429, "", { "retry-after": "Fri, 01 Jan 2027 00:01:00 GMT" }, 60_000],
  [429, "", { "retry-after": "Fri Jan  1 00:01:00 2027" }, 60_000],
  [429, "", { "retry-after": "Fri, 01 Jan 2027 05:01:00 GMT", date: "Fri, 01 Jan 2027 05:00:30 GMT" }, 30_000],
  [429, '{"retry_after":1.5}', {}, 1_500],
  [429, '{"retry_after":2000}', { "retry-after": "2" }, 2_000],
  [429, '{"ok":false,"parameters":{"retry_after":35}}', {}, 35_000],
  [429, "", { "retry-after": "99999999999" }, 86_400_000],
  [429, "", { "retry-after": "soon" }, 0],
  [500, "", {}, undefined],
] as const)("HTTP %i with the body %j and %j asks for a pause of %s ms", ([status, body, headers, delayMs]) => {
  expect(judge(own, status, body, headers)).toMatchObject({ code: "NOTIFY_UNDELIVERED", retryAfterMs: delayMs });
});

test("a pause in the body of a reply reaches the sender", async () => {
  const address = await listen((_request, response) => response.writeHead(429).end('{"retry_after":3}'));
  const target = parseTarget({ kind: "webhook", url: `http://${address}/api/webhooks/1/x` });
  await expect(send(target, message, { clock: virtualClock() })).rejects.toMatchObject({ retryAfterMs: 3_000 });
});
