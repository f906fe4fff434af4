import type { Message } from "../src/protocol.ts";

const sessionKey = "revoada-session";
/** The server writes every second, unless it waits for the check of a credential. */
const silenceMs = 8000;

/** The node answered, with a reason. */
export class RefusedError extends Error {}

export function reasonOf(error: unknown): string {
  return error instanceof RefusedError ? error.message : "The node does not answer.";
}

export function currentSession(): string | null {
  return localStorage.getItem(sessionKey);
}

/** Raises the event `session` in this tab; other tabs get `storage`. */
function setSession(secret: string | undefined, reason = ""): void {
  if (secret === undefined) localStorage.removeItem(sessionKey);
  else localStorage.setItem(sessionKey, secret);
  dispatchEvent(new CustomEvent("session", { detail: reason }));
}

function throwIfRefused({ error }: Message, credential: string | null): void {
  if (error === undefined) return;
  if (error.status === 401 && credential === currentSession()) setSession(undefined, error.message);
  throw new RefusedError(error.message);
}

export async function request(
  path: string,
  init: RequestInit,
  credential = currentSession(),
  scheme = "Bearer",
): Promise<Response> {
  const headers = { authorization: `${scheme} ${credential}` };
  const response = await fetch(`api/${path}`, {
    signal: AbortSignal.timeout(silenceMs),
    cache: "no-store",
    headers,
    ...init,
  });
  if (response.ok) return response;
  throwIfRefused((await response.json()) as Message, credential);
  throw new Error(`status ${response.status}`);
}

export async function logIn(scheme: "Link" | "Bearer", credential: string): Promise<void> {
  if (!/^[\w.-]+$/.test(credential)) throw new RefusedError("This is neither a token nor a whole link.");
  setSession(await (await request("session", { method: "POST" }, credential, scheme)).text());
}

export function logOut(): void {
  // If the node is gone, forgetting the secret is all that can be done.
  request("session", { method: "DELETE" }).catch(() => undefined);
  setSession(undefined);
}

/** Reads a stream to its end. Rejects if it is refused, breaks or falls silent. */
export async function follow(path: string, signal: AbortSignal, receive: (message: Message) => void): Promise<void> {
  const session = currentSession();
  const silence = new AbortController();
  let timer = setTimeout(() => silence.abort(), silenceMs);
  try {
    const { body } = await request(path, { signal: AbortSignal.any([signal, silence.signal]) }, session);
    const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = ""; ;) {
      const chunk = (await reader?.read())?.value;
      if (chunk === undefined || signal.aborted) return;
      clearTimeout(timer);
      timer = setTimeout(() => silence.abort(), silenceMs);
      const lines = (rest + chunk).split("\n");
      rest = lines.pop() ?? "";
      for (const message of lines.map((line) => JSON.parse(line) as Message)) {
        throwIfRefused(message, session);
        receive(message);
      }
    }
  } finally {
    clearTimeout(timer);
  }
}
