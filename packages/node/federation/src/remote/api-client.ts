import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import type { Duplex } from "node:stream";
import { callbackify } from "node:util";
import { FabricError, isFabricError, type PlainValue } from "@revoada/fabric";
import { writeJson } from "@revoada/format";
import { collectChunks, messageOf, unlessAborted } from "@revoada/utils";
import { addressesOf, connectHost, firstSuccess, startTls } from "@revoada/utils/node";
import { unanswered } from "../errors.ts";
import { at, parseJson, textAt } from "./json.ts";
import type { Endpoint } from "./kubeconfig.ts";

interface Call {
  /** Absent for a read. */
  readonly write?: { readonly method: "POST" | "PATCH" | "DELETE"; readonly body: PlainValue };
  readonly query?: Readonly<Record<string, string>>;
  readonly accept?: string;
  readonly signal?: AbortSignal | undefined;
}

/** The server ends a watch after this time, so a connection that is silent for longer is dead. */
const watchSeconds = 60;
const silenceMs = (watchSeconds + 15) * 1_000;
/** Idle connections are closed before the server closes them under a request. */
const idleMs = 4_000;
const connectTimeoutMs = 10_000;
const staggerMs = 500;
const maxAnswerBytes = 256 * 1024 * 1024;
const maxEventLength = 16 * 1024 * 1024;

const codes: Readonly<Record<number, string>> = {
  400: "FORMAT_INVALID",
  401: "FEDERATION_DENIED",
  403: "FEDERATION_DENIED",
  404: "FACE_RESOURCE_NOT_FOUND",
  409: "FACE_CONFLICT",
  410: "CATALOG_COMPACTED",
  422: "FORMAT_INVALID",
};

/** Requests to a Kubernetes API, with the errors of a face. Idle connections do not keep the process alive. */
export class ApiClient {
  readonly #endpoint: Endpoint;
  readonly #agent: Agent;

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
    this.#agent = new Agent({ keepAlive: true, timeout: idleMs });
    this.#agent.createConnection = (_options, done) => {
      if (done !== undefined) callbackify(connect)(endpoint, done);
      return undefined;
    };
  }

  async call(path: string, call: Call): Promise<PlainValue> {
    try {
      return parseJson(await textOf(await this.#open(path, call)));
    } catch (error) {
      throw this.#failure(error, call);
    }
  }

  /** The events after a version, until the server ends the request. */
  async *watch(
    path: string,
    resourceVersion: string,
    signal: AbortSignal,
  ): AsyncGenerator<PlainValue, void, undefined> {
    const query = { watch: "true", allowWatchBookmarks: "true", timeoutSeconds: String(watchSeconds), resourceVersion };
    try {
      let rest = "";
      for await (const chunk of (await this.#open(path, { query, signal })).setEncoding("utf8")) {
        const lines = (rest + (chunk as string)).split("\n");
        rest = lines.pop() ?? "";
        if (rest.length > maxEventLength) throw tooLarge(rest.length);
        for (const event of lines.map(parseJson)) {
          if (at(event, "type") === "ERROR")
            throw statusError(Number(at(event, "object", "code")), textAt(event, "object", "message"), {});
          yield event;
        }
      }
    } catch (error) {
      throw this.#failure(error, { signal });
    }
  }

  async #open(path: string, call: Call): Promise<IncomingMessage> {
    const { write, query, accept = "application/json", signal } = call;
    const body = Buffer.from(write === undefined ? "" : writeJson(write.body));
    const type = write?.method === "PATCH" ? "application/apply-patch+yaml" : "application/json";
    const answered = new Promise<IncomingMessage>((resolve, reject) => {
      const sent = request(this.#endpoint.server, {
        agent: this.#agent,
        method: write?.method ?? "GET",
        path: `${path}?${new URLSearchParams(query).toString()}`,
        headers: {
          accept,
          authorization: `Bearer ${this.#endpoint.token}`,
          ...(write && { "content-type": type, "content-length": body.length }),
        },
        timeout: silenceMs,
        signal,
      });
      sent.on("timeout", () => sent.destroy(new Error(`silent for ${silenceMs} ms`)));
      sent.on("response", resolve).on("error", reject).end(body);
    });
    // A request that still waits for its connection does not report an abort.
    const response = await (signal === undefined ? answered : unlessAborted(answered, signal));
    const { statusCode = 0, statusMessage = "", headers } = response;
    if (statusCode >= 200 && statusCode < 300) return response;
    const text = await textOf(response);
    const isJson = headers["content-type"]?.startsWith("application/json") === true;
    throw statusError(statusCode, isJson ? textAt(parseJson(text), "message") : statusMessage, call);
  }

  #failure(error: unknown, { write, signal }: Call): unknown {
    if (signal?.aborted === true) return signal.reason;
    if (isFabricError(error)) return error;
    return unanswered(
      write ? "write" : "read",
      `${this.#endpoint.server.origin}: ${messageOf(error) || textAt(error, "code")}`,
    );
  }
}

/** Connects to the first address of the server that completes a handshake. */
async function connect({ server, authority: ca }: Endpoint): Promise<Duplex> {
  const host = server.hostname.replaceAll(/[[\]]/g, "");
  const port = Number(server.port || 443);
  const late = new AbortController();
  const timer = setTimeout(
    () => late.abort(new Error(`no connection within ${connectTimeoutMs} ms`)),
    connectTimeoutMs,
  );
  try {
    const addresses = await addressesOf(host, late.signal);
    return await firstSuccess(addresses, { staggerMs, signal: late.signal }, async (address, { signal }) => {
      const socket = await connectHost({ host: address, port }, signal);
      return startTls(socket.setNoDelay(), { host, ca, signal });
    });
  } finally {
    clearTimeout(timer);
  }
}

async function textOf(response: IncomingMessage): Promise<string> {
  return Buffer.concat(await collectChunks(response, maxAnswerBytes, tooLarge)).toString();
}

function tooLarge(bytes: number): FabricError {
  return new FabricError("FEDERATION_MEMBER_FAILED", `an answer of ${bytes} bytes or more is too large`);
}

function statusError(status: number, message: string, { write }: Call): FabricError {
  const reason = `${message} (HTTP ${status})`;
  // Kubernetes refuses an unknown field of a server-side apply with status 500.
  if (message.startsWith("failed to create typed patch object")) return new FabricError("FORMAT_INVALID", message);
  if (status >= 500) return unanswered(write ? "write" : "read", reason);
  return new FabricError(codes[status] ?? "FEDERATION_MEMBER_FAILED", reason, { retryable: status === 429 });
}
