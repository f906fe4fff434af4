import type { IncomingMessage } from "node:http";
import { hostname } from "node:os";
import { join } from "node:path";
import type { ClusterContent } from "@revoada/content-p2p/cluster";
import type { RegistryAccess } from "@revoada/content-p2p/internal";
import { makeDirectories, serveHttp } from "@revoada/fabric/node";
import { advertisedAddresses } from "@revoada/host/internal/service";
import { hostOf, ignore, retry } from "@revoada/utils";
import type { HttpTlsOptions } from "@revoada/utils/node";
import { auditRegistry } from "./audit-registry.ts";
import type { ContentServiceOptions } from "./options.ts";

/** The claim that makes a cluster token a registry token. Tokens of other faces cannot carry it. */
const accessClaim = "revoada.dev/registry";
/** An upload may take any time, but not go silent for longer than this. It also covers waiting for the copies of a layer. */
const idleTimeoutMs = 900_000;
const headersTimeoutMs = 60_000;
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
      void this.#retry(address, listening);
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
  async #retry(address: string, first: Promise<string>): Promise<void> {
    const { signal } = this.#closing;
    const logger = this.#options.logger.child({ address });
    let pending: Promise<string> | undefined = first;
    await retry("failed to serve the registry, retrying", { clock: this.#options.clock, logger, signal }, () => {
      const attempt = pending ?? this.#listen(address);
      pending = undefined;
      return attempt;
    });
  }

  async #listen(address: string): Promise<string> {
    const { access, clock, logger } = this.#options;
    const { signal } = this.#closing;
    const callers = new WeakMap<IncomingMessage, string | undefined>();
    const verifyToken = async (token: string, request?: IncomingMessage): Promise<RegistryAccess | undefined> => {
      const claims = await access.verifyToken(token);
      const claim = claims?.[accessClaim];
      const id = claims?.["jti"];
      if (request !== undefined) callers.set(request, claims && (typeof id === "string" ? id : "token"));
      return claim === "pull" || claim === "push" ? claim : undefined;
    };
    const options = {
      host: hostOf(address),
      port: Number(address.split(":").at(-1)),
      maxConnections,
      server: { requestTimeout: 0, headersTimeout: headersTimeoutMs },
      tls: isLoopback(address) ? undefined : await this.#tlsOptions(address),
      clock,
      logger,
      signal,
    };
    const { port } = await serveHttp(options, (server) => {
      const auditor = this.#options.auditor("registry");
      if (auditor !== undefined) server.on("request", auditRegistry(auditor, callers));
      server.on("request", this.#content.registry({ verifyToken, anonymousPull: isLoopback(address) }));
      server.timeout = idleTimeoutMs;
    });
    const url = `${isLoopback(address) ? "http" : "https"}://${address.replace(/\d+$/, String(port))}`;
    this.urls.push(url);
    logger.info("serving the registry", { url });
    return url;
  }

  async #tlsOptions(address: string): Promise<HttpTlsOptions> {
    const { access, node } = this.#options;
    const addresses = [...advertisedAddresses(undefined, [address]), ...advertisedAddresses(node.advertise, [])];
    // Each address has a certificate of its own. On a full disk the listener does without a copy.
    const directory = join(this.#options.directory, "listeners", encodeURIComponent(address));
    await makeDirectories(directory).catch(ignore("the copy is optional"));
    const names = [hostname(), "localhost", "127.0.0.1", ...addresses.map(hostOf)];
    const { publicAddress = "none" } = node;
    return { access, names: publicAddress === "none" ? names : [...names, publicAddress], directory };
  }
}
