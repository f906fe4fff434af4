import type { IncomingMessage } from "node:http";
import type { Http2ServerRequest } from "node:http2";
import { TLSSocket } from "node:tls";
import type { ClusterAccess } from "@revoada/fabric";
import { setBounded } from "@revoada/utils";
import { isDerivedUid } from "../helpers/uuid.ts";
import { mapAt, textAt } from "./fields.ts";
import { anonymous, authenticatedGroup, serviceAccountUser, type User } from "./user.ts";

/** The default audience of tokens. */
export const apiAudience = "https://kubernetes.default.svc";

/** The `iss` claim of the cluster's tokens. As an audience it means the API too, because that is kube-apiserver's default. */
export const tokenIssuer = "https://kubernetes.default.svc.cluster.local";

const apiAudiences: readonly string[] = [apiAudience, tokenIssuer];

/** An issuer of tokens for the API other than the cluster. */
export interface OutsideIssuer {
  /** True if a token says that it is from this issuer. Does not verify it, and does no I/O. */
  claims(token: string): boolean;
  /** Undefined for a token that is invalid, or cannot be verified now. Never rejects. */
  userOf(token: string): Promise<User | undefined>;
}

/** Finds objects that a token is bound to. */
export type BoundObjectLookup = (
  kind: "ServiceAccount" | "Pod" | "Secret",
  namespace: string,
  name: string,
) => Promise<object | undefined>;

const maxKnownTokens = 1000;
/** How long a verified signature is cached. Bound objects are still looked up on every request. */
const knownTokenMs = 10_000;

type Claims = Readonly<Record<string, unknown>>;

interface ClientCertificate {
  readonly user: User;
  readonly expiresMs: number;
  readonly der: Uint8Array;
}

/** What each connection presented. */
const presented = new WeakMap<object, ClientCertificate | "none" | "untrusted">();

function textsOf(value: unknown): readonly string[] {
  const all: readonly unknown[] = Array.isArray(value) ? value : [value];
  return all.filter((one): one is string => typeof one === "string");
}

/** The wanted audiences that a token is for. Each name of the API stands for the other. */
function sharedAudiences(wanted: readonly string[], given: readonly string[]): readonly string[] {
  const isForApi = given.some((audience) => apiAudiences.includes(audience));
  return wanted.filter((audience) => (apiAudiences.includes(audience) ? isForApi : given.includes(audience)));
}

/** Reads a client certificate: CN is the user's name, and each O is a group. */
function readCertificate(socket: TLSSocket): ClientCertificate | "none" | "untrusted" {
  // A closed socket has no certificate any more.
  if (socket.destroyed) return "untrusted";
  const { subject, valid_to: validTo, raw: der } = socket.getPeerCertificate();
  if (!socket.authorized) return der === undefined ? "none" : "untrusted";
  const [name] = textsOf(subject?.CN);
  if (name === undefined || name === "") return "none";
  const user = { name, groups: [...new Set([...textsOf(subject.O), authenticatedGroup])] };
  return { user, expiresMs: Date.parse(validTo), der };
}

function certificateOf(request: IncomingMessage | Http2ServerRequest): ClientCertificate | "none" | "untrusted" {
  const { socket } = request;
  // In HTTP/2, each request has a proxy of its own for the socket.
  const connection = (request as Partial<Pick<Http2ServerRequest, "stream">>).stream?.session ?? socket;
  let certificate = presented.get(connection);
  if (certificate === undefined && socket instanceof TLSSocket)
    presented.set(connection, (certificate = readCertificate(socket)));
  return certificate ?? "none";
}

/** Browsers cannot set headers on a WebSocket, and offer their token as a subprotocol. */
const tokenProtocol = "base64url.bearer.authorization.k8s.io.";

function protocolsOf(header: string | undefined): readonly string[] {
  return header?.split(",").map((protocol) => protocol.trim()) ?? [];
}

/** A `Sec-WebSocket-Protocol` header without the subprotocol that holds a token. */
export function withoutToken(header: string | undefined): string {
  return protocolsOf(header)
    .filter((protocol) => !protocol.startsWith(tokenProtocol))
    .join(", ");
}

function tokenOf({ headers }: IncomingMessage | Http2ServerRequest): string | undefined {
  if (headers.authorization !== undefined) return /^bearer +(\S+) *$/i.exec(headers.authorization)?.[1];
  const offered = protocolsOf(headers["sec-websocket-protocol"]).find((one) => one.startsWith(tokenProtocol));
  return offered && Buffer.from(offered.slice(tokenProtocol.length), "base64url").toString();
}

/** Authenticates requests by client certificate or bearer token. */
export class Authenticator {
  readonly #access: Pick<ClusterAccess, "verifyToken" | "verifyClient">;
  readonly #find: BoundObjectLookup;
  readonly #nowMs: () => number;
  readonly #outside: OutsideIssuer | undefined;
  #known = new Map<string, { readonly claims: Claims; readonly untilMs: number }>();
  #validCertificates = new WeakSet<ClientCertificate>();

  constructor(
    access: Pick<ClusterAccess, "verifyToken" | "verifyClient">,
    find: BoundObjectLookup,
    nowMs: () => number,
    outside?: OutsideIssuer,
  ) {
    this.#access = access;
    this.#find = find;
    this.#nowMs = nowMs;
    this.#outside = outside;
  }

  /** Drops all cached verdicts. The caches are replaced, so that a check in progress fills the old ones. */
  forget(): void {
    this.#known = new Map();
    this.#validCertificates = new WeakSet();
  }

  /** Undefined for invalid credentials. A request without any is {@link anonymous}. */
  async authenticate(request: IncomingMessage | Http2ServerRequest): Promise<User | undefined> {
    const certificate = certificateOf(request);
    if (typeof certificate === "object" && (await this.#isValid(certificate))) return certificate.user;
    const token = tokenOf(request);
    if (token !== undefined) return (await this.review(token))?.user;
    return request.headers.authorization === undefined && certificate === "none" ? anonymous : undefined;
  }

  /** A connection can outlive its certificate's expiry, revocation or authority. */
  async #isValid(certificate: ClientCertificate): Promise<boolean> {
    if (this.#nowMs() > certificate.expiresMs) return false;
    const valid = this.#validCertificates;
    if (!valid.has(certificate) && (await this.#access.verifyClient?.(certificate.der)) !== false)
      valid.add(certificate);
    return valid.has(certificate);
  }

  /** Returns a token's user and its matching audiences; undefined for an invalid token. */
  async review(
    token: string,
    audiences: readonly string[] = [apiAudience],
  ): Promise<{ readonly user: User; readonly audiences: readonly string[] } | undefined> {
    if (!this.#known.has(token) && this.#outside?.claims(token) === true) {
      const shared = sharedAudiences(audiences, apiAudiences);
      const user = shared.length === 0 ? undefined : await this.#outside.userOf(token);
      return user === undefined ? undefined : { user, audiences: shared };
    }
    const claims = await this.#claims(token);
    if (claims === undefined) return undefined;
    const shared = sharedAudiences(audiences, claims["aud"] === undefined ? apiAudiences : textsOf(claims["aud"]));
    if (shared.length === 0) return undefined;
    const user = await this.#userOf(claims);
    return user === undefined ? undefined : { user, audiences: shared };
  }

  async #claims(token: string): Promise<Claims | undefined> {
    const nowMs = this.#nowMs();
    const cache = this.#known;
    const known = cache.get(token);
    if (known !== undefined && known.untilMs > nowMs) return known.claims;
    cache.delete(token);
    const claims = await this.#access.verifyToken(token);
    if (claims === undefined) return undefined;
    const expiresMs = typeof claims["exp"] === "number" ? claims["exp"] * 1000 : nowMs;
    setBounded(cache, token, { claims, untilMs: Math.min(expiresMs, nowMs + knownTokenMs) }, maxKnownTokens);
    return claims;
  }

  async #userOf(claims: Claims): Promise<User | undefined> {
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
    for (const field of ["name", "uid"]) {
      const value = textAt(bound, "node", field);
      if (value !== "") extra[`authentication.kubernetes.io/node-${field}`] = [value];
    }
    return { ...serviceAccountUser(namespace, textAt(account, "name"), textAt(account, "uid")), extra };
  }

  /** A token is valid only while the objects it is bound to exist. */
  async #exists(kind: "ServiceAccount" | "Pod" | "Secret", namespace: string, reference: unknown): Promise<boolean> {
    const found = await this.#find(kind, namespace, textAt(reference, "name"));
    if (found === undefined) return false;
    const uid = textAt(found, "metadata", "uid");
    const wanted = textAt(reference, "uid");
    // A pod's token has no uid if the account was stored without one.
    return uid === wanted || (kind === "ServiceAccount" && wanted === "" && isDerivedUid(uid));
  }
}
