import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import type { Duplex } from "node:stream";
import { callbackify } from "node:util";
import { addressesOf, connectHost, firstSuccess, startTls } from "@revoada/fabric/internal/node";
import { collectChunks, isRecord, unlessAborted } from "@revoada/fabric/internal/util";

/** Idle connections are closed before the server closes them under a request. */
const idleMs = 4_000;
const connectTimeoutMs = 10_000;
const staggerMs = 500;
const maxAnswerBytes = 256 * 1024 * 1024;

/** A server and the credentials for it, as a kubeconfig has them. Certificates and keys are PEM. */
export interface ApiEndpoint {
  readonly server: URL;
  readonly serverName?: string | undefined;
  readonly authority?: string | undefined;
  readonly skipVerify?: boolean;
  readonly token?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/** What any request to the server needs, also one that upgrades its connection. */
export interface ApiTarget {
  readonly url: URL;
  readonly agent: Agent;
  readonly headers: Readonly<Record<string, string>>;
}

/** One request. A `PATCH` is a server-side apply. */
export interface ApiRequest {
  readonly method: string | undefined;
  readonly query: Readonly<Record<string, string>> | undefined;
  readonly json: string | undefined;
  readonly accept?: string;
  /** The request and its answer fail after so long without a byte. */
  readonly silenceMs: number;
  readonly signal: AbortSignal | undefined;
}

/** Connections and requests to a Kubernetes API. Callers give the failures their own codes. Idle connections do not keep the process alive. */
export class KubernetesApi implements Disposable {
  /** Replace it to use new credentials. */
  endpoint: ApiEndpoint;
  readonly #agent = new Agent({ keepAlive: true, timeout: idleMs });

  constructor(endpoint: ApiEndpoint) {
    this.endpoint = endpoint;
    this.#agent.createConnection = (_options, done) => {
      if (done !== undefined) callbackify(connect)(this.endpoint, done);
      return undefined;
    };
  }

  targetOf(path: string, query: URLSearchParams): ApiTarget {
    const { server, token } = this.endpoint;
    const url = new URL(`${server.href.replace(/\/$/, "")}${path}?${query.toString()}`);
    return { url, agent: this.#agent, headers: token === undefined ? {} : { authorization: `Bearer ${token}` } };
  }

  /** Makes one attempt, and resolves with the start of the answer, whatever its status. */
  async send(path: string, { method, query, json, accept, silenceMs, signal }: ApiRequest): Promise<IncomingMessage> {
    const search = new URLSearchParams(query);
    const { url, agent, headers } = this.targetOf(path, search);
    const escapedPath = path.replaceAll(/[^!-~]+/g, encodeURIComponent);
    const body = Buffer.from(json ?? "");
    const type = method === "PATCH" ? "application/apply-patch+yaml" : "application/json";
    const content = json !== undefined && { "content-type": type, "content-length": body.length };
    const answered = new Promise<IncomingMessage>((resolve, reject) => {
      const sent = request(url, {
        agent,
        method,
        // A URL would resolve the name `..` of an object to another object.
        path: `${this.endpoint.server.pathname.replace(/\/$/, "")}${escapedPath}?${search.toString()}`,
        headers: { ...(accept !== undefined && { accept }), ...headers, ...content },
        signal,
      });
      sent.setTimeout(silenceMs, () => sent.destroy(new Error(`silent for ${silenceMs / 1000} s`)));
      sent.on("response", resolve).on("error", reject).end(body);
    });
    // A request that still waits for its connection does not report an abort.
    return signal === undefined ? answered : unlessAborted(answered, signal);
  }

  [Symbol.dispose](): void {
    this.#agent.destroy();
  }
}

/** Reads a whole answer. `tooLarge` creates the error for one of more than 256 MiB. */
export async function readAnswer(response: IncomingMessage, tooLarge: (bytes: number) => Error): Promise<string> {
  return Buffer.concat(await collectChunks(response, maxAnswerBytes, tooLarge)).toString();
}

/** Reads the message of the `Status` in a refusal. A proxy in front of the server sends none. */
export async function statusMessageOf(
  response: IncomingMessage,
  tooLarge: (bytes: number) => Error,
): Promise<string | undefined> {
  const text = await readAnswer(response, tooLarge);
  const status: unknown = response.headers["content-type"]?.startsWith("application/json")
    ? JSON.parse(text)
    : undefined;
  return isRecord(status) && typeof status["message"] === "string" ? status["message"] : undefined;
}

/** Connects to the first address of the server that completes a handshake. */
async function connect({
  server,
  serverName,
  authority: ca,
  skipVerify = false,
  cert,
  key,
}: ApiEndpoint): Promise<Duplex> {
  const host = server.hostname.replaceAll(/[[\]]/g, "");
  const port = Number(server.port || 443);
  const client = cert !== undefined && key !== undefined && { client: { cert, key } };
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(new Error("the connection timed out")), connectTimeoutMs);
  try {
    const addresses = await addressesOf(host, late.signal);
    return await firstSuccess(addresses, { staggerMs, signal: late.signal }, async (address, { signal }) => {
      const socket = await connectHost({ host: address, port }, signal);
      socket.setNoDelay().setKeepAlive(true, connectTimeoutMs);
      return startTls(socket, { host: serverName ?? host, ca, skipVerify, ...client, signal });
    });
  } finally {
    clearTimeout(timer);
  }
}
