/** One HTTP request to an address. It resolves no name, follows no redirect, sends no credential and keeps no page. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { connect, isIP, type Socket } from "node:net";
import { connect as connectTls, type TLSSocket } from "node:tls";
import { fieldOf, ignore } from "@revoada/utils";

const comparedBytes = 4096;
/** A server logs an error if its client leaves early, so an ordinary page is read to its end. */
const drained = { bytes: 1 << 20, ms: 1_000 };

/** What to ask, and where. */
export interface Request {
  /** An IP address. */
  readonly address: string;
  readonly port: number;
  readonly isTls: boolean;
  /** For SNI and `Host`. Empty for none. */
  readonly host: string;
  /** Replaces `host` in the header. */
  readonly hostHeader?: string | undefined;
  readonly path: string;
  readonly timeoutMs: number;
}

/** What a server has answered. */
export interface Answer {
  readonly status: number;
  /** Of the start of the page, if the status is 404. */
  readonly digest?: string | undefined;
  /** True if it redirects to the same host and path over HTTPS. */
  readonly redirectsToTls?: boolean | undefined;
  readonly certificate?: { readonly fitsHost: boolean; readonly fromMs: number; readonly untilMs: number } | undefined;
}

/** Why a request got no answer. `refused` and `unreachable`: there was no connection. `closed`: it ended, or did not carry HTTP. */
export type Failure = "refused" | "unreachable" | "handshake" | "closed" | "timeout";

/** The result of a request. */
export type Reply = Answer | { readonly failure: Failure };

/** Reads a response's status and, of a 404, the digest. Closes the response. */
export async function answerOf(response: IncomingMessage): Promise<Answer> {
  const status = response.statusCode ?? 0;
  const hash = createHash("sha256");
  const timer = setTimeout(() => response.destroy(), drained.ms);
  let bytes = 0;
  const drain = async (): Promise<void> => {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      if (bytes < comparedBytes) hash.update(chunk.subarray(0, comparedBytes - bytes));
      bytes += chunk.length;
      if (bytes > drained.bytes) return;
    }
  };
  await drain().catch(ignore("the status is the answer, and a stream never ends"));
  clearTimeout(timer);
  return { status, digest: status === 404 ? hash.digest("hex") : undefined };
}

function certificateOf(socket: TLSSocket, host: string): Answer["certificate"] {
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return undefined;
  return {
    fitsHost: host !== "" && certificate.checkHost(host) !== undefined,
    fromMs: Date.parse(certificate.validFrom),
    untilMs: Date.parse(certificate.validTo),
  };
}

async function exchange(socket: Socket, request: Request, signal: AbortSignal): Promise<Answer> {
  const { address, host, path, hostHeader = host || address } = request;
  const headers = { host: hostHeader, "user-agent": "revoada-check", accept: "*/*", connection: "close" };
  const options = { createConnection: () => socket, path, headers, signal, maxHeaderSize: 1 << 17 };
  const response = await new Promise<IncomingMessage>(
    (resolve, reject) => void get(options, resolve).on("error", reject),
  );
  const target = URL.parse(response.headers.location ?? "");
  const redirectsToTls = target !== null && target.href === URL.parse(`https://${hostHeader}${path}`)?.href;
  return { ...(await answerOf(response)), redirectsToTls };
}

/** Rejects only when `signal` aborts, or if this machine cannot open the connection, as when `localPort` is in use. */
export async function send(
  request: Request,
  options: { readonly signal: AbortSignal; readonly localPort?: number | undefined },
): Promise<Reply> {
  const { address, port, host, isTls, timeoutMs } = request;
  const { localPort } = options;
  const late = AbortSignal.timeout(timeoutMs);
  const signal = AbortSignal.any([options.signal, late]);
  const tcp = connect({ host: address, port, ...(localPort !== undefined && { localPort }) });
  let socket = tcp.on("error", ignore("the step that waits reports it"));
  let stage: Failure = "unreachable";
  try {
    await once(tcp, "connect", { signal });
    let certificate: Answer["certificate"];
    if (isTls) {
      stage = "handshake";
      const isName = host !== "" && isIP(host) === 0;
      // Nothing secret is sent, and this machine need not trust the visitors' authority.
      const tls = connectTls({ socket: tcp, rejectUnauthorized: false, ...(isName && { servername: host }) });
      socket = tls.on("error", ignore("the step that waits reports it"));
      await once(tls, "secureConnect", { signal });
      certificate = certificateOf(tls, host);
    }
    stage = "closed";
    return { ...(await exchange(socket, request, signal)), certificate };
  } catch (error) {
    options.signal.throwIfAborted();
    const code = String(fieldOf(error, "code"));
    if (stage !== "unreachable") return { failure: late.aborted ? "timeout" : stage };
    if (["EADDRINUSE", "EADDRNOTAVAIL", "EMFILE", "ENFILE"].includes(code) || fieldOf(error, "syscall") === "bind")
      throw error;
    return { failure: code === "ECONNREFUSED" ? "refused" : "unreachable" };
  } finally {
    socket.destroy();
    tcp.destroy();
  }
}
