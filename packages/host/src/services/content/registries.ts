import { once } from "node:events";
import { createServer, type IncomingMessage, type Server } from "node:http";
import { Server as SecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterContent, RegistryAccess } from "@revoada/content-p2p/cluster";
import { acceptRequestBeforeDrain, keepCertificate } from "@revoada/fabric/node";
import { hostOf } from "@revoada/fabric/util";
import { auditRegistry } from "../../audit/registry-requests.ts";
import { advertisedAddresses } from "../../peers/addresses.ts";
import type { ContentServiceOptions } from "./options.ts";

/** The claim that makes a cluster token a registry token. Tokens of other faces cannot carry it. */
const accessClaim = "revoada.dev/registry";
const [firstRetryMs, maxRetryMs] = [250, 30_000];
/** An upload may take any time, but not go silent for longer than this. It also covers waiting for the copies of a layer. */
const idleTimeoutMs = 900_000;
const maxConnections = 512;
/** Where the container runtime pulls if no `--registry` is on loopback. CRI-O's configuration names it, so it should not change between starts. */
const runtimeAddress = "127.0.0.1:7399";

const isLoopback = (address: string): boolean => /^(?:127(?:\.\d+){3}|localhost|::1)$/.test(hostOf(address));

/** The listeners of the node's registry: plain HTTP with anonymous pulls on loopback, HTTPS with tokens elsewhere. */
export class Registries {
  /** The URLs that are being served. */
  readonly urls: string[] = [];
  readonly #content: ClusterContent;
  readonly #options: ContentServiceOptions;
  readonly #closing = new AbortController();
  #loopback: Promise<string> | undefined;

  constructor(content: ClusterContent, options: ContentServiceOptions) {
    this.#content = content;
    this.#options = options;
    for (const address of options.config.registry ?? []) {
      const listening = this.#listen(address);
      if (isLoopback(address)) this.#loopback ??= listening;
      void this.#retry(address, listening, firstRetryMs);
    }
  }

  loopbackUrl(): Promise<string> {
    const own = (): Promise<string> => this.#listen(runtimeAddress).catch(() => this.#listen("127.0.0.1:0"));
    this.#loopback = this.#loopback?.catch(own) ?? own();
    return this.#loopback;
  }

  issueToken(access: RegistryAccess, ttlMs: number): Promise<{ readonly token: string; readonly expiresMs: number }> {
    return this.#options.access.issueToken({ aud: "revoada-registry", [accessClaim]: access }, { ttlMs });
  }

  close(): void {
    this.#closing.abort();
  }

  /** A port in use, or a cluster that cannot sign a certificate yet, does not stop the node. */
  async #retry(address: string, attempt: Promise<string>, delayMs: number): Promise<void> {
    const { signal } = this.#closing;
    try {
      await attempt;
    } catch (error) {
      if (signal.aborted) return;
      this.#options.logger.warn("failed to serve the registry, retrying", { address, error: String(error) });
      const next = sleep(delayMs, undefined, { signal }).then(() => this.#listen(address));
      void this.#retry(address, next, Math.min(2 * delayMs, maxRetryMs));
    }
  }

  async #listen(address: string): Promise<string> {
    const { access, logger } = this.#options;
    const { signal } = this.#closing;
    const callers = new WeakMap<IncomingMessage, string | undefined>();
    const verifyToken = async (token: string, request?: IncomingMessage): Promise<RegistryAccess | undefined> => {
      const claims = await access.verifyToken(token);
      const [claim, id] = [claims?.[accessClaim], claims?.["jti"]];
      if (request !== undefined) callers.set(request, claims && (typeof id === "string" ? id : "token"));
      return claim === "pull" || claim === "push" ? claim : undefined;
    };
    const server: Server = isLoopback(address) ? createServer() : new SecureServer();
    const auditor = this.#options.auditor("registry");
    if (auditor !== undefined) server.on("request", auditRegistry(auditor, callers));
    server.on("request", this.#content.registry({ verifyToken, anonymousPull: isLoopback(address) }));
    server.requestTimeout = 0;
    server.timeout = idleTimeoutMs;
    server.maxConnections = maxConnections;
    const failed = new AbortController();
    try {
      if (server instanceof SecureServer)
        await this.#certify(server, address, AbortSignal.any([signal, failed.signal]));
      signal.throwIfAborted();
      const port = Number(address.split(":").at(-1));
      await once(server.listen({ host: hostOf(address), port, signal }), "listening", { signal });
    } catch (error) {
      failed.abort();
      throw error;
    }
    server.on("error", (error) => logger.warn("the registry failed to accept a connection", { error: String(error) }));
    signal.addEventListener("abort", () => server.closeAllConnections());
    const { port } = server.address() as AddressInfo;
    const url = `${isLoopback(address) ? "http" : "https"}://${address.replace(/\d+$/, String(port))}`;
    this.urls.push(url);
    logger.info("serving the registry", { url });
    return url;
  }

  /** Gives the server a certificate, and renews it until `signal` aborts. */
  async #certify(server: SecureServer, address: string, signal: AbortSignal): Promise<void> {
    const { node } = this.#options;
    const addresses = [...advertisedAddresses(undefined, [address]), ...advertisedAddresses(node.advertise, [])];
    const names = [...new Set([hostname(), "localhost", "127.0.0.1", ...addresses.map(hostOf)])];
    acceptRequestBeforeDrain(server);
    await keepCertificate({ ...this.#options, names, signal }, ({ cert, key }) =>
      server.setSecureContext({ cert, key }),
    );
  }
}
