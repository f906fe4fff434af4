import { X509Certificate } from "node:crypto";
import {
  type Clock,
  type ClusterAccess,
  type ClusterNodes,
  FabricError,
  type FaceUser,
  isFabricError,
  type Logger,
  type NodeId,
  objectCatalog,
  type ObjectCodec,
  type PrivateCatalog,
  privateCatalog,
  type Random,
  type ServerCertificate,
  type Transport,
} from "@revoada/fabric";
import { accessOwner, type ValueCipher } from "./encrypted-catalog.ts";
import { KeysUnavailableError } from "./errors.ts";
import { decodeJson, encodeJson } from "./json-entry.ts";
import type { CallerLimits, IssuedToken, KeyService, PodTokenRequest } from "./key-service.ts";
import { keyHolders, Keyring } from "./keyring.ts";
import { type PublicKeys, readPublicKeys } from "./signing-keys.ts";

const accessProtocol = { name: "/revoada/access/1", channel: "bulk" } as const;
const methods = [
  "publicKeys",
  "encrypt",
  "decrypt",
  "signServer",
  "signClient",
  "issueToken",
  "issuePodToken",
] as const;
const callTimeoutMs = 5_000;
/** The pause between checks of the keyring. They retry failures and pick up keys that another master added. */
const reconcileMs = 2_000;

type Method = (typeof methods)[number];
type Result<Name extends Method> = Awaited<ReturnType<KeyService[Name]>>;

export interface ClusterKeysOptions extends CallerLimits {
  readonly node: NodeId;
  /** The seed of the node's identity key. */
  readonly seed: Uint8Array;
  readonly clusterName: string;
  /** The catalog as stored, without decryption. */
  readonly catalog: PrivateCatalog;
  readonly codec: ObjectCodec;
  readonly keyFile: string;
  readonly nodes: Pick<ClusterNodes, "formation" | "list" | "onChange">;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** Certificates, tokens and encryption on any node: runs the {@link KeyService} locally on a master, and calls a master elsewhere. */
export class ClusterKeys implements ClusterAccess, ValueCipher, AsyncDisposable {
  readonly keyring: Keyring;
  readonly #options: ClusterKeysOptions;
  readonly #catalog: PrivateCatalog;
  readonly #withdraw: () => void;
  readonly #unsubscribe: () => void;
  readonly #stop = new AbortController();
  #service: Promise<KeyService> | undefined;
  #publicKeys: PublicKeys | undefined;
  #reconciling: Promise<void> | undefined;
  #cancelTimer: (() => void) | undefined;

  constructor(options: ClusterKeysOptions) {
    const { node, seed, keyFile: file, nodes, transport, random } = options;
    this.#options = options;
    this.#catalog = privateCatalog(options.catalog, accessOwner);
    this.keyring = new Keyring({
      node,
      seed,
      file,
      random,
      catalog: this.#catalog,
      formation: () => nodes.formation(),
    });
    this.#withdraw = transport.handle(accessProtocol, {
      onRequest: async (payload, { peer }) => {
        const { method, request } = decodeJson(payload) as { readonly method: Method; readonly request: unknown };
        if (!methods.includes(method)) throw new FabricError("ACCESS_PROTOCOL", `unknown key operation ${method}`);
        return encodeJson(await this.#run(method, request, peer));
      },
    });
    this.#unsubscribe = nodes.onChange(() => this.#reconcile());
    this.#reconcile();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    this.#withdraw();
    this.#unsubscribe();
    this.#cancelTimer?.();
    await this.#reconciling;
  }

  async certificateAuthority(): Promise<string> {
    return (await this.#loadPublicKeys()).certificate;
  }

  async tokenKeys(): ReturnType<ClusterAccess["tokenKeys"]> {
    const { tokenKeys } = await this.#loadPublicKeys();
    return { keys: tokenKeys.keys.map((key) => ({ ...key })) };
  }

  async serverCertificate(names: readonly string[]): Promise<ServerCertificate> {
    const { createRequest } = await import("./request.ts");
    const { privateKey, request } = await createRequest();
    const certificate = await this.#call("signServer", { request, names });
    return { certificate, privateKey, expiresMs: Date.parse(new X509Certificate(certificate).validTo) };
  }

  signClient(request: string, user: FaceUser, { ttlMs }: { readonly ttlMs: number }): Promise<string> {
    return this.#call("signClient", { request, user, ttlMs });
  }

  issueToken(claims: Readonly<Record<string, unknown>>, { ttlMs }: { readonly ttlMs: number }): Promise<IssuedToken> {
    return this.#call("issueToken", { claims, ttlMs });
  }

  /** Issues a service account token that is bound to a pod of this node. */
  issuePodToken(request: PodTokenRequest): Promise<IssuedToken> {
    return this.#call("issuePodToken", request);
  }

  async verifyToken(token: string): Promise<Readonly<Record<string, unknown>> | undefined> {
    const { tokenKeys } = await this.#loadPublicKeys();
    const { createLocalJWKSet, jwtVerify } = await import("jose");
    try {
      const currentDate = new Date(this.#options.clock.wallMs());
      return (await jwtVerify(token, createLocalJWKSet(tokenKeys), { algorithms: ["ES256"], currentDate })).payload;
    } catch {
      return undefined;
    }
  }

  encrypt(key: Uint8Array, value: Uint8Array): Promise<Uint8Array> {
    return this.#transform("encrypt", key, value);
  }

  decrypt(key: Uint8Array, value: Uint8Array): Promise<Uint8Array> {
    return this.#transform("decrypt", key, value);
  }

  async #transform(method: "encrypt" | "decrypt", key: Uint8Array, value: Uint8Array): Promise<Uint8Array> {
    const entry = { key: Buffer.from(key).toString("base64"), value: Buffer.from(value).toString("base64") };
    return new Uint8Array(Buffer.from(await this.#call(method, entry), "base64"));
  }

  async #loadPublicKeys(): Promise<PublicKeys> {
    this.#publicKeys ??= (await readPublicKeys(this.#catalog)) ?? (await this.#call("publicKeys", undefined));
    return this.#publicKeys;
  }

  #reconcile(): void {
    const { clock, logger } = this.#options;
    this.#cancelTimer?.();
    this.#cancelTimer = clock.schedule(reconcileMs, () => this.#reconcile());
    this.#reconciling ??= this.keyring
      .reconcile()
      .catch((error: unknown) => logger.debug("failed to update the keyring", { error }))
      .finally(() => (this.#reconciling = undefined));
  }

  async #run(method: Method, request: unknown, caller: NodeId): Promise<unknown> {
    this.#service ??= import("./key-service.ts").then((module) => {
      const objects = objectCatalog(this.#options.catalog, this.#options.codec);
      const { signal } = this.#stop;
      return new module.KeyService({
        ...this.#options,
        objects,
        signal,
        catalog: this.#catalog,
        keyring: this.keyring,
      });
    });
    return (await this.#service)[method](request as never, caller);
  }

  /** Tries the key holders in turn: this node first, then those that are alive. */
  async #call<Name extends Method>(method: Name, request: Parameters<KeyService[Name]>[0]): Promise<Result<Name>> {
    const { node, transport } = this.#options;
    let failure: unknown;
    for (const holder of this.#holders()) {
      try {
        if (holder === node) return (await this.#run(method, request, node)) as Result<Name>;
        const payload = encodeJson({ method, request });
        return decodeJson(
          await transport.request(holder, accessProtocol, payload, { timeoutMs: callTimeoutMs }),
        ) as Result<Name>;
      } catch (error) {
        const isUnavailable =
          isFabricError(error) && (error.code === "ACCESS_NOT_HELD" || error.code.startsWith("TRANSPORT_"));
        if (!isUnavailable) throw error;
        failure = error;
      }
    }
    throw new KeysUnavailableError(failure);
  }

  *#holders(): Generator<NodeId> {
    const { node, nodes } = this.#options;
    const holders = keyHolders(nodes.formation());
    if (holders.includes(node)) yield node;
    const others = nodes.list().filter(({ id }) => id !== node && holders.includes(id));
    for (const { id } of others.toSorted((a, b) => Number(b.isAlive) - Number(a.isAlive))) yield id;
  }
}
