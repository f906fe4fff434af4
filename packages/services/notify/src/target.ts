/** Where messages go. No error here quotes a URL. */
import { isIP } from "node:net";
import { FieldReader } from "@revoada/utils";
import { NotifyError } from "./errors.ts";

const maxUrlLength = 2_048;
const mailAddress = /^[\w.!#$%&'*+/=?^{|}~-]{1,64}@[a-z\d.-]{1,253}$/i;

/** How a target is reached. A `heartbeat` gets no messages, but a request every minute. */
export type TargetKind = "ntfy" | "gotify" | "telegram" | "webhook" | "smtp" | "heartbeat";

/** A target with its secrets. */
export interface Target {
  readonly name: string;
  readonly kind: TargetKind;
  readonly url: string;
  /** One recipient, so that a message is either delivered or not. */
  readonly mail?: { readonly from: string; readonly to: string };
}

function refuse(message: string): never {
  throw new NotifyError("NOTIFY_INVALID", message);
}

export function parseName(name: unknown): string {
  if (typeof name === "string" && /^[a-z\d][a-z\d-]{0,62}$/.test(name)) return name;
  return refuse("the name of a target has 1 to 63 lower-case letters, digits and dashes");
}

export function loginOf({ username, password }: URL): { readonly user: string; readonly pass: string } | undefined {
  if (username === "" && password === "") return undefined;
  try {
    return { user: decodeURIComponent(username), pass: decodeURIComponent(password) };
  } catch {
    return refuse("write a % in the URL's user or password as %25");
  }
}

function checkMailUrl(url: URL): void {
  const login = loginOf(url);
  if (url.pathname.length > 1 || url.search !== "") refuse("the URL of a mail server has no path or query");
  if (login === undefined) return;
  if (login.user === "" || login.pass === "") refuse("a mail server needs both a user and a password, or neither");
  if (url.protocol === "smtp+plain:") refuse("smtp+plain:// would send the password unencrypted; use smtp://");
}

function checkGotifyUrl({ pathname, searchParams }: URL): void {
  // The token goes into a header.
  if (!pathname.endsWith("/message") || !/^[!-~]+$/.test(searchParams.get("token") ?? ""))
    refuse("the URL of Gotify is https://SERVER/message?token=TOKEN, with the token of an application");
}

function checkTelegramUrl({ pathname, searchParams }: URL): void {
  const hasChat = /^(?:-?\d+|@\w+)$/.test(searchParams.get("chat_id") ?? "");
  if (!/\/bot\d+:[\w-]+\/sendMessage$/.test(pathname) || !hasChat)
    refuse("the URL of Telegram is https://api.telegram.org/botTOKEN/sendMessage?chat_id=CHAT");
}

function parseUrl(text: unknown, kind: TargetKind): string {
  const url = typeof text === "string" && text.length <= maxUrlLength && !/[\s#]/.test(text) ? URL.parse(text) : null;
  const schemes = kind === "smtp" ? ["smtp://", "smtps://", "smtp+plain://"] : ["https://", "http://"];
  if (url === null || url.hostname === "" || !schemes.includes(`${url.protocol}//`))
    refuse(
      `expected one URL that begins with ${schemes.join(" or ")}. Percent-encode #, /, ? and spaces in a password`,
    );
  loginOf(url);
  if (kind === "smtp") checkMailUrl(url);
  if (kind === "gotify") checkGotifyUrl(url);
  if (kind === "telegram") checkTelegramUrl(url);
  if (kind === "ntfy" && !/\/[\w-]{1,64}$/.test(url.pathname))
    refuse("the URL of ntfy ends in a topic of 1 to 64 letters, digits, dashes and underscores");
  return url.href;
}

function parseMailAddress(value: unknown, flag: string): string {
  if (typeof value === "string" && mailAddress.test(value)) return value;
  return refuse(`${flag} needs a plain address, such as me@example.org`);
}

export function parseTarget(parameters: unknown): Target {
  const fields = new FieldReader(parameters, "target");
  const kind = fields.oneOf("kind", ["ntfy", "gotify", "telegram", "webhook", "smtp", "heartbeat"]);
  const target = { name: parseName(fields.take("name") ?? kind), kind, url: parseUrl(fields.take("url"), kind) };
  const from = fields.take("from") ?? undefined;
  const recipients = [fields.take("to") ?? []].flat();
  fields.finish();
  if (kind !== "smtp")
    return from === undefined && recipients.length === 0 ? target : refuse("--from and --to are only for smtp");
  if (recipients.length !== 1) refuse("smtp needs --to once; add a target for each recipient");
  const to = parseMailAddress(recipients[0], "--to");
  return { ...target, mail: { from: parseMailAddress(from ?? to, "--from"), to } };
}

/** The part of the host that may be shown. Some services put the secret into a subdomain. */
export function serverOf({ url, kind }: Target): string {
  const { hostname } = new URL(url);
  const labels = hostname.split(".");
  return kind === "smtp" || isIP(hostname) !== 0 || labels.length <= 2 ? hostname : `*.${labels.slice(-2).join(".")}`;
}
