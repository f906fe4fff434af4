/**
 * The registry's side of Docker's token authentication.
 *
 * Docker and skopeo send credentials only if `/v2/` challenges them, so it always does. `/token` then returns the password as the bearer token, or a
 * placeholder to anonymous clients.
 */
import type { IncomingMessage } from "node:http";
import { RegistryError } from "./oci.ts";

/** What a token allows. `push` includes pulling and deleting. */
export type RegistryAccess = "pull" | "push";

/** Who may use a registry endpoint. */
export interface RegistryAuth {
  /** Returns undefined for a token that is invalid or has expired. */
  readonly verifyToken: (token: string, request?: IncomingMessage) => Promise<RegistryAccess | undefined>;
  /** Allows pulls without a token. Set it only for a server that listens on loopback. */
  readonly anonymousPull: boolean;
}

const anonymousToken = "anonymous";

/** The bearer token, or the password of basic authentication. */
function tokenOf({ headers }: IncomingMessage): string {
  const [scheme = "", value = ""] = headers.authorization?.split(" ") ?? [];
  const token =
    scheme.toLowerCase() === "basic"
      ? Buffer.from(value, "base64")
          .toString()
          .replace(/^[^:]*:/, "")
      : value;
  return token.trim() || anonymousToken;
}

/** A web page can reach loopback under its own host name by DNS rebinding, so other names need a token. */
function hasLoopbackHost({ headers }: IncomingMessage): boolean {
  return /^(?:localhost|127(?:\.\d+){3}|\[::1\])(?::\d+)?$/i.test(headers.host ?? "");
}

/** Returns the request's token if it grants the access. Throws 401 or 403 otherwise. */
export async function authorize(request: IncomingMessage, auth: RegistryAuth, needed: RegistryAccess): Promise<string> {
  const token = tokenOf(request);
  if (token === anonymousToken) {
    if (needed === "pull" && auth.anonymousPull && hasLoopbackHost(request)) return token;
    throw new RegistryError(401, "UNAUTHORIZED", `${needed} needs a token as password; see revoada image token`);
  }
  const access = await auth.verifyToken(token, request);
  if (access === undefined) throw new RegistryError(401, "UNAUTHORIZED", "the token is invalid or has expired");
  if (needed === "push" && access !== "push") throw new RegistryError(403, "DENIED", "the token allows only pulls");
  return token;
}

/** The `WWW-Authenticate` header of a 401 response. */
export function challengeOf({ headers, socket }: IncomingMessage): string {
  const scheme = "encrypted" in socket || headers["x-forwarded-proto"] === "https" ? "https" : "http";
  return `Bearer realm="${scheme}://${headers.host?.replaceAll(/[^\w.:[\]-]/g, "")}/token",service="revoada"`;
}
