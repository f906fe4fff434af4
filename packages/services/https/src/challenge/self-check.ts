/** Fetches a challenge as the authority will, because a failed validation counts against its limits. */
import { lookup, Resolver } from "node:dns/promises";
import { get as getHttp, type IncomingMessage } from "node:http";
import { get as getHttps } from "node:https";
import { isIP } from "node:net";
import { ignore, messageOf, sleepOrThrow } from "@revoada/utils";
import { HttpsError } from "../errors.ts";
import type { HttpsHost } from "../host.ts";
import { listAt, textAt } from "../objects/values.ts";
import { challengePath, type Probe } from "./responder.ts";
import type { Route } from "./route.ts";

/** Longer than the controller waits for the responder, so that its answer tells of a firewall. */
const requestTimeoutMs = 5_000;
/** For the controller to load the route. */
const patienceMs = 15_000;
const pollMs = 500;
/** The authority may reach another pod of the controller, and Traefik reloads at most every 2 s. */
const settleMs = 2_000;
const maxAddresses = 8;
const privateAddress = /^(10|127|192\.168|172\.(1[6-9]|2\d|3[01])|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7]))\./;
/** No authority validates there, and a cloud has its metadata there. */
const linkLocalAddress = /^((::ffff:)?169\.254\.|fe[89ab].:)/i;

export class SelfCheck {
  readonly #host: Pick<HttpsHost, "clock" | "signal">;
  readonly #resolvers: readonly string[];
  readonly #route: Route;
  readonly #probe: Probe;

  constructor(host: Pick<HttpsHost, "clock" | "signal">, resolvers: readonly string[], route: Route, probe: Probe) {
    this.#host = host;
    this.#resolvers = resolvers;
    this.#route = route;
    this.#probe = probe;
  }

  /** Rejects with `HTTPS_FAILED` for the first name that does not lead to the responder. */
  async run(): Promise<void> {
    const deadlineMs = this.#host.clock.monotonicMs() + patienceMs;
    for (const name of this.#route.names) {
      const addresses = await this.#addressesFor(name);
      for (;;) {
        const faults = await Promise.all(addresses.map((address) => this.#faultAt(address, name)));
        // This machine may lack a route to some, as for IPv6.
        if (faults.includes(undefined)) break;
        if (this.#host.clock.monotonicMs() >= deadlineMs)
          throw new HttpsError("HTTPS_FAILED", `http://${name} fails the self-check: ${faults.slice(0, 2).join("; ")}`);
        await sleepOrThrow(pollMs, this.#host);
      }
    }
    await sleepOrThrow(settleMs, this.#host);
  }

  async #addressesFor(name: string): Promise<readonly string[]> {
    const resolved = (await this.#resolve(name)).slice(0, maxAddresses);
    if (resolved.length === 0)
      throw new HttpsError(
        "HTTPS_FAILED",
        `${name} does not resolve; add a DNS record with the address of the Ingress`,
      );
    const published = listAt(this.#route.ingress, "status", "loadBalancer", "ingress")
      .slice(0, maxAddresses)
      .map((entry) => textAt(entry, "ip"))
      .filter((address) => isIP(address) !== 0);
    // Debian's /etc/hosts has the machine's own name on loopback.
    if (resolved.every((address) => address.startsWith("127."))) return [...published, ...resolved];
    if (resolved.some((address) => privateAddress.test(address))) return resolved;
    // Many routers forward a port only for clients outside. Behind one, only the inner half of the way can be checked.
    return [...published.filter((address) => privateAddress.test(address)), ...resolved];
  }

  async #resolve(name: string): Promise<readonly string[]> {
    const none = ignore("the caller reports a name without addresses", []);
    if (this.#resolvers.length === 0)
      return (await lookup(name, { all: true }).catch(none)).map(({ address }) => address);
    const resolver = new Resolver({ timeout: requestTimeoutMs, tries: 2 });
    resolver.setServers(this.#resolvers);
    return (await Promise.all([resolver.resolve4(name).catch(none), resolver.resolve6(name).catch(none)])).flat();
  }

  /** Any namespace can choose the name, so the result quotes nothing of a response, and a redirect leads to no other server or path. */
  async #faultAt(address: string, name: string): Promise<string | undefined> {
    if (linkLocalAddress.test(address)) return `${address} is link-local; check the DNS record`;
    const end = new AbortController();
    const cancel = this.#host.clock.schedule(requestTimeoutMs, () => end.abort());
    const signal = AbortSignal.any([end.signal, this.#host.signal]);
    const path = `${challengePath}/${this.#probe.token}`;
    // The authority accepts any certificate too: there may be none yet.
    const options = {
      host: address,
      path,
      headers: { host: name },
      servername: name,
      rejectUnauthorized: false,
      agent: false,
      signal,
    };
    const fetchBy = (get: typeof getHttps): Promise<IncomingMessage> =>
      new Promise((resolve, reject) => void get(options, resolve).on("error", reject));
    try {
      const first = await fetchBy(getHttp);
      const isRedirected = URL.parse(first.headers.location ?? "")?.href === `https://${name}${path}`;
      return await this.#faultOf(address, isRedirected ? await fetchBy(getHttps) : first);
    } catch (error) {
      const cause = signal.aborted ? "timeout" : messageOf(error);
      return `${address} does not answer (${cause}); check the DNS record, and that an ingress controller serves port 80`;
    } finally {
      cancel();
      end.abort();
    }
  }

  async #faultOf(address: string, response: IncomingMessage): Promise<string | undefined> {
    const { answer } = this.#probe;
    const { statusCode } = response;
    let body = "";
    for await (const chunk of response) {
      body += String(chunk);
      if (body.length > answer.length) break;
    }
    if (statusCode === 200 && body === answer) return undefined;
    if (statusCode === 502 || statusCode === 504)
      return `${address} answers ${statusCode}; let the ingress controller reach TCP port ${this.#route.port} of ${this.#route.address}`;
    return `${address} answers ${statusCode} without the challenge; check the DNS record and the class of the Ingress`;
  }
}
