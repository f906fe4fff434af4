import type { IncomingMessage } from "node:http";
import { TLSSocket } from "node:tls";
import type { ClusterAccess } from "@revoada/fabric";
import { mapAt, textAt, type KubeObject } from "../api/object.ts";
import { unauthorized } from "../api/status.ts";
import { anonymous, authenticatedGroup, serviceAccountUser, type User } from "./user.ts";

/** The default audience of tokens. */
export const apiAudience = "https://kubernetes.default.svc";

/** Finds objects that a token is bound to. */
export type BoundObjectLookup = (
  kind: "ServiceAccount" | "Pod" | "Secret",
  namespace: string,
  name: string,
) => Promise<KubeObject | undefined>;

const maxKnownTokens = 1000;
/** How long a verified signature is cached. Bound objects are still looked up on every request. */
const knownTokenMs = 10_000;

const certificateUsers = new WeakMap<TLSSocket, { readonly user: User; readonly expiresMs: number }>();

function textsOf(value: unknown): readonly string[] {
  const all: readonly unknown[] = Array.isArray(value) ? value : [value];
  return all.filter((one): one is string => typeof one === "string");
}

/** The user of a client certificate: CN is the name, and each O is a group. */
function certificateUser(socket: unknown, nowMs: number): User | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined;
  let known = certificateUsers.get(socket);
  if (known === undefined) {
    // A closed socket has no certificate any more.
    if (socket.destroyed) throw unauthorized();
    const { subject, valid_to: validTo } = socket.getPeerCertificate();
    const [name] = textsOf(subject?.CN);
    if (name === undefined || name === "") return undefined;
    known = {
      user: { name, groups: [...new Set([...textsOf(subject.O), authenticatedGroup])] },
      expiresMs: Date.parse(validTo),
    };
    certificateUsers.set(socket, known);
  }
  // A connection can outlive its certificate.
  if (nowMs > known.expiresMs) throw unauthorized();
  return known.user;
}

/** Authenticates requests by client certificate or bearer token. */
export class Authenticator {
  readonly #access: Pick<ClusterAccess, "verifyToken">;
  readonly #find: BoundObjectLookup;
  readonly #nowMs: () => number;
  readonly #known = new Map<string, { readonly claims: Readonly<Record<string, unknown>>; readonly untilMs: number }>();

  constructor(access: Pick<ClusterAccess, "verifyToken">, find: BoundObjectLookup, nowMs: () => number) {
    this.#access = access;
    this.#find = find;
    this.#nowMs = nowMs;
  }

  /** Rejects with a 401 for an invalid token. A request without credentials is {@link anonymous}. */
  async authenticate(request: IncomingMessage): Promise<User> {
    const user = certificateUser(request.socket, this.#nowMs());
    if (user !== undefined) return user;
    const token = /^bearer +(\S+) *$/i.exec(request.headers.authorization ?? "")?.[1];
    if (token === undefined) {
      if (request.headers.authorization !== undefined) throw unauthorized();
      return anonymous;
    }
    const found = await this.review(token, [apiAudience]);
    if (found === undefined) throw unauthorized();
    return found.user;
  }

  /** Returns a token's user and its matching audiences; undefined for an invalid token. */
  async review(
    token: string,
    audiences: readonly string[],
  ): Promise<{ readonly user: User; readonly audiences: readonly string[] } | undefined> {
    const claims = await this.#claims(token);
    if (claims === undefined) return undefined;
    const given = claims["aud"] === undefined ? [apiAudience] : textsOf(claims["aud"]);
    const shared = audiences.filter((audience) => given.includes(audience));
    if (shared.length === 0) return undefined;
    const user = await this.#userOf(claims);
    return user === undefined ? undefined : { user, audiences: shared };
  }

  async #claims(token: string): Promise<Readonly<Record<string, unknown>> | undefined> {
    const nowMs = this.#nowMs();
    const known = this.#known.get(token);
    if (known !== undefined && known.untilMs > nowMs) return known.claims;
    this.#known.delete(token);
    const claims = await this.#access.verifyToken(token);
    if (claims === undefined) return undefined;
    const expiresMs = typeof claims["exp"] === "number" ? claims["exp"] * 1000 : nowMs;
    if (this.#known.size >= maxKnownTokens) this.#known.delete(this.#known.keys().next().value as string);
    this.#known.set(token, { claims, untilMs: Math.min(expiresMs, nowMs + knownTokenMs) });
    return claims;
  }

  async #userOf(claims: Readonly<Record<string, unknown>>): Promise<User | undefined> {
    const bound = claims["kubernetes.io"];
    const name = textAt(claims, "sub");
    if (bound === undefined) {
      if (name === "" || name.startsWith("system:serviceaccount:")) return undefined;
      return { name, groups: [...new Set([...textsOf(claims["groups"]), authenticatedGroup])] };
    }
    const namespace = textAt(bound, "namespace");
    const account = mapAt(bound, "serviceaccount");
    if (!(await this.#exists("ServiceAccount", namespace, account))) return undefined;
    const extra: Record<string, readonly string[]> = {};
    const tokenId = textAt(claims, "jti");
    if (tokenId !== "") extra["authentication.kubernetes.io/credential-id"] = [`JTI=${tokenId}`];
    for (const [field, kind] of [
      ["pod", "Pod"],
      ["secret", "Secret"],
    ] as const) {
      const reference = mapAt(bound, field);
      if (Object.keys(reference).length === 0) continue;
      if (!(await this.#exists(kind, namespace, reference))) return undefined;
      if (field === "pod") {
        extra["authentication.kubernetes.io/pod-name"] = [textAt(reference, "name")];
        extra["authentication.kubernetes.io/pod-uid"] = [textAt(reference, "uid")];
      }
    }
    return { ...serviceAccountUser(namespace, textAt(account, "name"), textAt(account, "uid")), extra };
  }

  /** A token is valid only while the objects it is bound to exist. */
  async #exists(kind: "ServiceAccount" | "Pod" | "Secret", namespace: string, reference: unknown): Promise<boolean> {
    const found = await this.#find(kind, namespace, textAt(reference, "name"));
    return found !== undefined && found.metadata.uid === textAt(reference, "uid");
  }
}
