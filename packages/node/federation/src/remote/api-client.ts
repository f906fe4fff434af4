import type { IncomingMessage } from "node:http";
import { FabricError, isFabricError, type PlainValue } from "@revoada/fabric";
import { writeJson } from "@revoada/format";
import { messageOf } from "@revoada/utils";
import { KubernetesApi, readAnswer, statusMessageOf } from "@revoada/utils/kubernetes";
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

/** Requests to a Kubernetes API, with the errors of a face. */
export class ApiClient {
  readonly #api: KubernetesApi;

  constructor(endpoint: Endpoint) {
    this.#api = new KubernetesApi(endpoint);
  }

  async call(path: string, call: Call): Promise<PlainValue> {
    try {
      return parseJson(await readAnswer(await this.#open(path, call), tooLarge));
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
    const json = write && writeJson(write.body);
    const response = await this.#api.send(path, { method: write?.method, query, json, accept, silenceMs, signal });
    const { statusCode = 0, statusMessage = "" } = response;
    if (statusCode >= 200 && statusCode < 300) return response;
    throw statusError(statusCode, (await statusMessageOf(response, tooLarge)) ?? statusMessage, call);
  }

  #failure(error: unknown, { write, signal }: Call): unknown {
    if (signal?.aborted === true) return signal.reason;
    if (isFabricError(error)) return error;
    return unanswered(
      write ? "write" : "read",
      `${this.#api.endpoint.server.origin}: ${messageOf(error) || textAt(error, "code")}`,
    );
  }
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
