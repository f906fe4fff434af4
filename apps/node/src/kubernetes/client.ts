import type { IncomingMessage } from "node:http";
import type { ApiCall, ClusterClient, CommandStream, RemoteCommand } from "@revoada/compose/deploy";
import { FabricError, isFabricError } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { KubernetesApi } from "@revoada/utils/kubernetes";
import { pause } from "../cli/commands/common.ts";
import { answerTimeoutMs, refusalOf, textOf } from "./answers.ts";
import type { Endpoint } from "./kubeconfig.ts";
import { openCommand } from "./remote-command.ts";

/** Outlasts an election and the move of the API's floating address. */
const outageMs = 60_000;
const retryMs = 1000;

/** Requests of the command line to a Kubernetes API, which outlast an outage and expired credentials. */
export class KubernetesClient implements ClusterClient, Disposable {
  readonly #api: KubernetesApi;
  readonly #renew: () => Promise<Endpoint>;
  #hasAnswered = false;

  /** `renew` is called when credentials that have worked are refused. */
  constructor(endpoint: Endpoint, renew: () => Promise<Endpoint>) {
    this.#api = new KubernetesApi(endpoint);
    this.#renew = renew;
  }

  get origin(): string {
    return this.#api.endpoint.server.origin;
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
          this.#api.endpoint = await this.#renew();
          isRenewed = true;
        } else if (isFabricError(error, "KUBERNETES_UNREACHABLE")) await pause(retryMs, call.signal);
        else throw error;
      }
    }
  }

  /** One attempt. The answer fails after {@link answerTimeoutMs} of silence, unless the caller changes its timeout. */
  async open(path: string, { method, query, body, onWarning, accepts, signal }: ApiCall): Promise<IncomingMessage> {
    const request = { method, query, json: body && JSON.stringify(body), silenceMs: answerTimeoutMs, signal };
    const response = await this.#api.send(path, request).catch((error: unknown) => {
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
      targetOf: (query: URLSearchParams) =>
        this.#api.targetOf(`${podPath}/${command.command ? "exec" : "attach"}`, query),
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
    this.#api[Symbol.dispose]();
  }
}
