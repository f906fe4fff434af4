import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { ServedFaceContext } from "@revoada/fabric";
import { setBounded } from "@revoada/utils";
import { Caller } from "../core/caller.ts";
import { errors } from "../core/status.ts";
import type { Exchange } from "../wire/exchange.ts";
import { Strangers } from "./strangers.ts";

const audience = "etcd";
const maxKnownTokens = 1_000;

function textsOf(value: unknown): readonly string[] {
  return [value].flat().filter((one) => typeof one === "string");
}

/** Finds the caller of a request by its token, or else by its client certificate. */
export class Authenticator {
  readonly strangers: Strangers = new Strangers();
  readonly #context: ServedFaceContext;
  #byToken = new Map<string, Caller>();
  #bySocket = new WeakMap<Socket, Caller>();

  constructor(context: ServedFaceContext) {
    this.#context = context;
  }

  /** Drops all verdicts. The caches are replaced, so that a check in progress fills the old ones. */
  forget(): void {
    this.#byToken = new Map();
    this.#bySocket = new WeakMap();
  }

  /** Rejects if the request has no credential, or an invalid one. */
  async authenticate({ headers, socket }: Exchange): Promise<Caller> {
    const token = headers["token"] ?? headers.authorization?.replace(/^bearer +/i, "");
    const caller = await (token
      ? this.ofToken(String(token))
      : (this.#bySocket.get(socket) ?? this.#ofCertificate(socket)));
    if (caller === undefined || caller.expiresMs <= this.#context.clock.wallMs()) throw errors.invalidCredential;
    this.strangers.identified(socket);
    return caller;
  }

  /** Undefined unless it is a user's token for this API, or for none in particular. */
  async ofToken(token: string): Promise<Caller | undefined> {
    const cache = this.#byToken;
    const known = cache.get(token);
    if (known !== undefined && known.expiresMs > this.#context.clock.wallMs()) return known;
    const { sub, groups, exp, aud = audience } = (await this.#context.access.verifyToken(token)) ?? {};
    // A pod chooses the audience of its token, and the token must end with the pod, which only the Kubernetes API checks.
    if (typeof sub !== "string" || sub.startsWith("system:serviceaccount:")) return undefined;
    if (typeof exp !== "number" || !textsOf(aud).includes(audience)) return undefined;
    const caller = new Caller(sub, textsOf(groups), exp * 1_000);
    setBounded(cache, token, caller, maxKnownTokens);
    return caller;
  }

  async #ofCertificate(socket: Socket): Promise<Caller | undefined> {
    if (!(socket instanceof TLSSocket)) throw errors.noCredential;
    if (socket.destroyed) throw errors.canceled;
    const cache = this.#bySocket;
    const { raw, subject, valid_to: validTo } = socket.getPeerCertificate();
    if (raw === undefined) throw errors.noCredential;
    const [name] = textsOf(subject?.CN);
    if (!socket.authorized || !name || (await this.#context.access.verifyClient?.(raw)) === false) return undefined;
    const caller = new Caller(name, textsOf(subject?.O), Date.parse(validTo));
    cache.set(socket, caller);
    return caller;
  }
}
