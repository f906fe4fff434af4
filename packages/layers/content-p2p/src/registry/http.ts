import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from "node:http";
import type { Replicator } from "../cluster/replicator.ts";
import type { ContentNode } from "../content-node.ts";
import type { Mirror } from "./mirror.ts";
import type { Repositories } from "./repositories.ts";

/** The parts that the registry's endpoints work with. */
export interface Backend {
  readonly node: ContentNode;
  readonly repositories: Repositories;
  readonly replicator: Replicator;
  readonly mirror: Mirror;
}

/** A request to an endpoint of one repository. */
export interface Call {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly url: URL;
  readonly repository: string;
  /** The last segment of the path: a digest, a tag or an upload id. */
  readonly id: string;
  /** Aborts when the client disconnects. */
  readonly signal: AbortSignal;
}

export function reply(response: ServerResponse, status: number, headers: OutgoingHttpHeaders = {}): void {
  response.writeHead(status, status === 204 ? headers : { "content-length": 0, ...headers }).end();
}

export function replyJson(
  response: ServerResponse,
  status: number,
  value: unknown,
  headers: OutgoingHttpHeaders = {},
): void {
  const body = Buffer.from(JSON.stringify(value));
  response
    .writeHead(status, { "content-type": "application/json", "content-length": body.length, ...headers })
    .end(body);
}

/** The request's body. Leaving it early keeps the connection open, so that an error can still be sent. */
export function bodyOf(request: IncomingMessage): AsyncIterable<Uint8Array> {
  return request.iterator({ destroyOnReturn: false });
}
