import {
  type Clock,
  type ClusterAccess,
  type ClusterNodes,
  type Consistency,
  FabricError,
  type FaceUser,
  isFabricError,
  type Logger,
  type Messenger,
  type NodeId,
  type PrivateCatalog,
  type Random,
  type ReadOptions,
  type ServerCertificate,
} from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import { alignedDelayMs, TaskFailures } from "@revoada/utils";
import type { PodTokenRequest } from "./bound-pods.ts";
import { Credentials } from "./credentials.ts";
import { accessOwner, type ValueCipher } from "./encrypted-catalog.ts";
import { KeysUnavailableError, rotationAdvice } from "./errors.ts";
import { expiryProblem } from "./expiry.ts";
import { decodeJson, encodeJson } from "./json-entry.ts";
import type { CallerLimits, IssuedToken, KeyService } from "./key-service.ts";
import { keyHolders, Keyring } from "./keyring.ts";
import { Ledger } from "./ledger.ts";
import { SigningKeyStore } from "./signing-keys.ts";
import { authoritiesOf, joinPem, needsRenewal, signingRecordKey, type Validity, validityOf } from "./signing-record.ts";
import { Trust } from "./trust.ts";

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
const pruneMs = 3_600_000;

type Method = (typeof methods)[number];
type Result<Name extends Method> = Awaited<ReturnType<KeyService[Name]>>;

export interface ClusterKeysOptions extends CallerLimits {
  readonly node: NodeId;
  /** The seed of the node's identity key. */
  readonly seed: Uint8Array;
  readonly clusterName: string;
  /** The catalog as stored, without decryption. */
  readonly catalog: PrivateCatalog;
  readonly keyFile: string;
  readonly nodes: Pick<ClusterNodes, "formation" | "list" | "onChange">;
  /** True for a removed voter that still has its seat. No keys are sealed for it. */
  readonly isRemoved?: (node: NodeId) => boolean;
  readonly transport: Messenger;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** Certificates, tokens and encryption on any node: runs the {@link KeyService} locally on a master, and calls a master elsewhere. */
export class ClusterKeys implements ClusterAccess, ValueCipher, AsyncDisposable {
  readonly keyring: Keyring;
  readonly credentials: Credentials;
  readonly #options: ClusterKeysOptions;
  readonly #catalog: PrivateCatalog;
  readonly #signing: SigningKeyStore;
  readonly #ledger: Ledger;
  readonly #trust: Trust;
  /** The latest certificate of each running server, by the signal that stops the server. */
  readonly #served = new Map<AbortSignal, Map<string, Validity>>();
  readonly #withdraw: () => void;
  readonly #unsubscribe: () => void;
  readonly #stop = new AbortController();
  readonly #nameListeners = new Set<() => void>();
  #sharedNames: readonly string[] = [];
  #service: Promise<KeyService> | undefined;
  #prunedMs: number;
  #reconciling: Promise<void> | undefined;
  #cancelTimer: (() => void) | undefined;
  readonly #failures: TaskFailures;

  constructor(options: ClusterKeysOptions) {
    this.#failures = new TaskFailures("failed to update the keys", options);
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
      isRemoved: options.isRemoved,
    });
    const shared = { ...options, catalog: this.#catalog, keyring: this.keyring, signal: this.#stop.signal };
    this.#signing = new SigningKeyStore(shared);
    this.#ledger = new Ledger(this.#catalog);
    this.#trust = new Trust({ ...shared, createKeys: () => this.#call("publicKeys", undefined) });
    this.credentials = new Credentials({ ...shared, trust: this.#trust, ledger: this.#ledger, signing: this.#signing });
    this.#prunedMs = options.clock.monotonicMs();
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

  /** Loads the certificate library ahead of its first use, if this cluster has issued certificates. Never rejects. */
  async preload(): Promise<void> {
    try {
      const record = await this.#catalog.get(Buffer.from(signingRecordKey), { signal: this.#stop.signal });
      if (record !== undefined) await import("./request.ts");
    } catch {
      // The first use loads it, and reports a failure.
    }
  }

  async certificateAuthority(): Promise<string> {
    return joinPem(authoritiesOf((await this.#trust.keys()).record));
  }

  async tokenKeys(): ReturnType<ClusterAccess["tokenKeys"]> {
    const { tokenKeys } = (await this.#trust.keys()).record;
    return { keys: tokenKeys.keys.map((key) => ({ ...key })) };
  }

  /** With `stale`, it needs no quorum, and may come from an authority that has just been replaced. */
  async serverCertificate(
    names: readonly string[],
    { signal, consistency }: ReadOptions = {},
  ): Promise<ServerCertificate> {
    const { createRequest } = await import("./request.ts");
    const { privateKey, request } = await createRequest();
    const all = [...new Set([...names, ...this.#sharedNames])];
    const certificate = await this.#call("signServer", {
      request,
      names: all,
      consistency,
      callerMs: this.#options.clock.wallMs(),
    });
    const validity = validityOf(certificate);
    if (signal?.aborted === false) {
      if (!this.#served.has(signal)) signal.addEventListener("abort", () => this.#served.delete(signal));
      this.#served.set(
        signal,
        (this.#served.get(signal) ?? new Map<string, Validity>()).set(names.join(", "), validity),
      );
    }
    return { certificate, privateKey, expiresMs: validity.untilMs };
  }

  async sharedNames(): Promise<readonly string[]> {
    return this.#sharedNames;
  }

  /** Replaces the names that all server certificates of this node have. Running servers get new certificates. */
  shareNames(names: readonly string[]): void {
    if (names.join() === this.#sharedNames.join()) return;
    this.#sharedNames = names;
    for (const listener of this.#nameListeners) listener();
  }

  /** The certificates that are not valid, or soon will not be. */
  certificateProblems(): readonly string[] {
    const nowMs = this.#options.clock.wallMs();
    const authority = this.#trust.known?.authorities[0];
    const served = [...this.#served.values()].flatMap((byNames) => [...byNames]);
    return [
      authority && expiryProblem("the certificate authority", validityOf(authority), nowMs),
      ...served.map(([names, validity]) => expiryProblem(`the certificate for ${names}`, validity, nowMs)),
    ].filter((problem) => problem !== undefined);
  }

  verifyClient(certificate: Uint8Array): Promise<boolean> {
    return this.#trust.verifyClient(certificate);
  }

  onChange(listener: () => void): () => void {
    const unsubscribe = this.#trust.onChange(listener);
    this.#nameListeners.add(listener);
    return () => {
      unsubscribe();
      this.#nameListeners.delete(listener);
    };
  }

  lastRevocation(options: { readonly user?: string; readonly consistency: Consistency }): Promise<number> {
    return this.#trust.lastRevocation(options.user, options.consistency);
  }

  async removalWarning(node: NodeId): Promise<string | undefined> {
    return (await this.keyring.wasHeldBy(node)) ? rotationAdvice : undefined;
  }

  signClient(request: string, user: FaceUser, { ttlMs }: { readonly ttlMs: number }): Promise<string> {
    return this.#call("signClient", { request, user, ttlMs });
  }

  issueToken(claims: Readonly<Record<string, unknown>>, { ttlMs }: { readonly ttlMs: number }): Promise<IssuedToken> {
    return this.#call("issueToken", { claims, ttlMs });
  }

  /** Issues a service account token that is bound to a pod of this node. */
  async issuePodToken(request: PodTokenRequest): Promise<IssuedToken> {
    // From now on, `onChange` tells this node when the token needs replacing.
    await this.#trust.keys();
    return this.#call("issuePodToken", request);
  }

  /** False for a token of this node whose key was replaced, or that was revoked. */
  isCurrentToken(token: string): Promise<boolean> {
    return this.#trust.isCurrentToken(token);
  }

  verifyToken(token: string): Promise<Readonly<Record<string, unknown>> | undefined> {
    return this.#trust.verifyToken(token);
  }

  encrypt(key: Uint8Array, value: Uint8Array): Promise<Uint8Array> {
    return this.#transform("encrypt", key, value);
  }

  decrypt(key: Uint8Array, value: Uint8Array): Promise<Uint8Array> {
    return this.#transform("decrypt", key, value);
  }

  async #transform(method: "encrypt" | "decrypt", key: Uint8Array, value: Uint8Array): Promise<Uint8Array> {
    const entry = { key: key.toBase64(), value: value.toBase64() };
    return new Uint8Array(Buffer.from(await this.#call(method, entry), "base64"));
  }

  #reconcile(): void {
    const { clock } = this.#options;
    this.#cancelTimer?.();
    this.#cancelTimer = clock.schedule(alignedDelayMs(reconcileMs, clock), () => this.#reconcile());
    this.#reconciling ??= this.keyring
      .reconcile()
      .then(() => this.#maintain())
      .then(
        () => this.#failures.clear(),
        (error: unknown) => this.#failures.record(error),
      )
      .finally(() => (this.#reconciling = undefined));
  }

  /** Every master renews the authority, ends overlaps and prunes the ledger when they are due. The first one wins. */
  async #maintain(): Promise<void> {
    const { clock } = this.#options;
    if (!this.keyring.isEntitled || this.#stop.signal.aborted) return;
    const isUsed =
      this.#trust.known ?? (await this.#catalog.get(Buffer.from(signingRecordKey), { consistency: "stale" }));
    if (isUsed === undefined) return;
    const { record, authorities } = await this.#trust.keys();
    const nowMs = clock.wallMs();
    const hasEnded = record.previous?.some(({ untilMs }) => untilMs <= nowMs) === true;
    if (hasEnded || needsRenewal(validityOf(authorities[0] ?? record.certificate), nowMs)) await this.#signing.open();
    if (clock.monotonicMs() - this.#prunedMs < pruneMs) return;
    this.#prunedMs = clock.monotonicMs();
    await this.credentials.prune();
  }

  async #run(method: Method, request: unknown, caller: NodeId): Promise<unknown> {
    this.#service ??= import("./key-service.ts").then(
      ({ KeyService }) =>
        new KeyService({ ...this.#options, keyring: this.keyring, signing: this.#signing, ledger: this.#ledger }),
    );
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
