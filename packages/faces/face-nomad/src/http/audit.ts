import type { AuditOutcome } from "@revoada/fabric";
import { digest } from "../names.ts";
import type { State } from "../state/state.ts";

const tokenPath = "/v1/acl/token/";

/** A token's accessor id. Its name is free text and need not be unique. */
export function callerOf(state: State, secret: string, nowMs: number): string | undefined {
  const [token] = secret === "" ? [] : state.by("tokens", "secret", digest(secret));
  return Date.parse(token?.ExpirationTime ?? "") <= nowMs ? undefined : token?.AccessorID;
}

/** Hides an unknown accessor id: secrets look the same, and users confuse the two. */
export function safePath(state: State, path: string): string {
  if (!path.startsWith(tokenPath)) return path;
  const id = path.slice(tokenPath.length);
  return id === "self" || state.get("tokens", id) !== undefined ? path : `${tokenPath}*`;
}

export function outcomeOf(status: number, isStranger: boolean): AuditOutcome {
  if (status < 400) return "ok";
  if (isStranger) return "unauthenticated";
  return status === 403 ? "denied" : "failed";
}
