import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import type { Duplex } from "node:stream";
import { callbackify } from "node:util";
import type { ApiCall, ClusterClient, CommandStream, RemoteCommand } from "@revoada/compose/deploy";
import { FabricError, isFabricError } from "@revoada/fabric";
import { messageOf, unlessAborted } from "@revoada/utils";
import { connectHost, startTls } from "@revoada/utils/node";
import { pause } from "../cli/commands/common.ts";
import { answerTimeoutMs, refusalOf, textOf } from "./answers.ts";
import type { Endpoint } from "./kubeconfig.ts";
import { openCommand, type Target } from "./remote-command.ts";

const connectTimeoutMs = 10_000;
/** Idle connections are closed before the server closes them under a request. */
const idleMs = 4000;
/** Outlasts an election and the move of the API's floating address. */
const outageMs = 60_000;
const retryMs = 1000;

/** Requests to a Kubernetes API. */
export class KubernetesClient implements ClusterClient, Disposable {
  readonly #agent = new Agent({ keepAlive: true, timeout: idleMs });
  readonly #renew: () => Promise<Endpoint>;
  #endpoint: Endpoint;
  #hasAnswered = false;

  /** `renew` is called when credentials that have worked are refused. */
  constructor(endpoint: Endpoint, renew: () => Promise<Endpoint>) {
    this.#endpoint = endpoint;
    this.#renew = renew;
    this.#agent.createConnection = (_options, done) => {
      if (done !== undefined) callbackify(connect)(this.#endpoint, done);
      return undefined;
    };
  }

  get origin(): string {
    return this.#endpoint.server.origin;
  }

  #targetOf(path: string, query: URLSearchParams): Target {
    const { server, token } = this.#endpoint;
    const url = new URL(`${server.href.replace(/\/$/, "")}${path}?${query.toString()}`);
    return { url, agent: this.#agent, headers: token === undefined ? {} : { authorization: `Bearer ${token}` } };
  }

  /** Once the server has answered, a call is repeated through an outage. So it must be safe to repeat. */
  async call<T>(path: string, call: ApiCall): Promise<T> {
    const deadlineMs = performance.now() + outageMs;
    let isRenewed = false;
    for (;;) {
      try {
        return JSON.parse(await textOf(await this.open(path, call))) as T;
      } catch (cause) {
        const error = this.#failure(cause, call.signal);
        if (!this.#hasAnswered || performance.now() > deadlineMs) throw error;
        if (isFabricError(error, "KUBERNETES_UNAUTHORIZED") && !isRenewed) {
          this.#endpoint = await this.#renew();
          isRenewed = true;
        } else if (isFabricError(error, "KUBERNETES_UNREACHABLE")) await pause(retryMs, call.signal);
        else throw error;
      }
    }
  }

  /** One attempt. The answer fails after {@link answerTimeoutMs} of silence, unless the caller changes its timeout. */
  async open(path: string, { method, query, body, onWarning, accepts, signal }: ApiCall): Promise<IncomingMessage> {
    const { url, agent, headers } = this.#targetOf(path, new URLSearchParams(query));
    const bytes = Buffer.from(body === undefined ? "" : JSON.stringify(body));
    const type = method === "PATCH" ? "application/apply-patch+yaml" : "application/json";
    const content = body && { "content-type": type, "content-length": bytes.length };
    const answered = new Promise<IncomingMessage>((resolve, reject) => {
      const sent = request(url, { agent, method, headers: { ...headers, ...content }, signal });
      sent.setTimeout(answerTimeoutMs, () => sent.destroy(new Error(`silent for ${answerTimeoutMs / 1000} s`)));
      sent.on("response", resolve).on("error", reject).end(bytes);
    });
    // A request that still waits for its connection does not report an abort.
    const response = await unlessAborted(answered, signal).catch((error: unknown) => {
      throw this.#failure(error, signal);
    });
    const { statusCode = 0 } = response;
    if (statusCode >= 300 && accepts?.(statusCode) !== true) throw await refusalOf(response);
    this.#hasAnswered = true;
    for (const warning of response.headersDistinct["warning"] ?? [])
      onWarning?.(warning.replace(/^299 \S+ "(.*)"$/, "$1").replaceAll(/\\(.)/g, "$1"));
    return response;
  }

  exec(podPath: string, command: RemoteCommand, signal: AbortSignal): Promise<CommandStream> {
    const server = {
      targetOf: (query: URLSearchParams) => this.#targetOf(`${podPath}/${command.command ? "exec" : "attach"}`, query),
      failure: (cause: unknown) => this.#failure(cause, signal),
    };
    return openCommand(server, command, signal);
  }

  /** Gives an error of the connection a code and the server's address. */
  #failure(cause: unknown, signal: AbortSignal): unknown {
    if (signal.aborted) return signal.reason;
    if (isFabricError(cause)) return cause;
    const message = `no answer from the Kubernetes API at ${this.origin}: ${messageOf(cause)}`;
    return new FabricError("KUBERNETES_UNREACHABLE", message, { retryable: true, cause });
  }

  [Symbol.dispose](): void {
    this.#agent.destroy();
  }
}

async function connect({ server, serverName, authority, skipVerify, cert, key }: Endpoint): Promise<Duplex> {
  const host = server.hostname.replaceAll(/[[\]]/g, "");
  const late = new AbortController();
  const { signal } = late;
  const timer = setTimeout(() => late.abort(new Error("the connection timed out")), connectTimeoutMs);
  try {
    const socket = await connectHost({ host, port: Number(server.port || 443) }, signal);
    socket.setNoDelay().setKeepAlive(true, connectTimeoutMs);
    const client = cert !== undefined && key !== undefined && { client: { cert, key } };
    return await startTls(socket, { host: serverName ?? host, ca: authority, skipVerify, ...client, signal });
  } finally {
    clearTimeout(timer);
  }
}
