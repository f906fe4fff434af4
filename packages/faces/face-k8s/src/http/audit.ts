import { createWriteStream, type WriteStream } from "node:fs";
import type { Logger } from "@revoada/fabric";
import { dockerExecCommand } from "@revoada/workload/internal/objects";
import type { Exchange } from "./exchange.ts";

/** The write buffer's limit. Further events are dropped and counted in the log. */
const maxWaitingBytes = 8 * 1024 * 1024;

/** The options of `revoada compose exec` follow their marker in the command, and have the values of its variables. */
function withoutExecOptions(url: string): string {
  const start = url.indexOf("?") + 1;
  const query = [...new URLSearchParams(url.slice(start))];
  const marker = query.findIndex(([, value]) => value === dockerExecCommand);
  if (marker < 0) return url;
  return url.slice(0, start) + new URLSearchParams(query.toSpliced(marker, 2)).toString();
}

/** Writes one `audit.k8s.io/v1` event per line at the Metadata level, because bodies may hold secrets. */
export class AuditLog implements AsyncDisposable {
  readonly #stream: WriteStream;
  readonly #logger: Logger;
  #dropped = 0;

  constructor(path: string, logger: Logger) {
    this.#logger = logger;
    this.#stream = createWriteStream(path, { flags: "a", mode: 0o600 });
    this.#stream.on("error", (error) => logger.error("failed to write the audit log", { path, error }));
  }

  /** Records a completed request. The times are wall-clock times. */
  note(exchange: Exchange, times: { readonly startedMs: number; readonly endedMs: number; readonly id: string }): void {
    const { info, request, response } = exchange;
    const reference =
      info.type === "path"
        ? {}
        : {
            objectRef: {
              resource: info.resource,
              ...(info.subresource === "" ? {} : { subresource: info.subresource }),
              ...(info.namespace === "" ? {} : { namespace: info.namespace }),
              ...(info.name === "" ? {} : { name: info.name }),
              ...(info.group === "" ? {} : { apiGroup: info.group }),
              apiVersion: info.version,
            },
          };
    const event = {
      kind: "Event",
      apiVersion: "audit.k8s.io/v1",
      level: "Metadata",
      auditID: times.id,
      stage: "ResponseComplete",
      requestURI: info.type !== "path" && info.subresource === "exec" ? withoutExecOptions(exchange.url) : exchange.url,
      verb: info.verb,
      ...exchange.auditUsers(),
      sourceIPs: [request.socket.remoteAddress],
      userAgent: exchange.header("user-agent") ?? "",
      ...reference,
      responseStatus: { metadata: {}, code: response.statusCode },
      requestReceivedTimestamp: new Date(times.startedMs).toISOString(),
      stageTimestamp: new Date(times.endedMs).toISOString(),
      annotations: exchange.annotations,
    };
    if (this.#stream.writableLength > maxWaitingBytes) {
      this.#dropped += 1;
      return;
    }
    if (this.#dropped > 0)
      this.#logger.warn("audit events were dropped: the disk is too slow", { dropped: this.#dropped });
    this.#dropped = 0;
    this.#stream.write(`${JSON.stringify(event)}\n`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await new Promise<void>((resolve) => this.#stream.end(() => resolve()));
  }
}
