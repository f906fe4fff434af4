import type { Caller } from "../core/caller.ts";
import type { KeyRange, Reply } from "../core/messages.ts";
import type { StatusError } from "../core/status.ts";

/** A call, as its handler sees it. */
export interface Call {
  caller: Caller;
  /** What the call is about, for the audit log. */
  resource: KeyRange | string | undefined;
  /** Set once a write has taken effect whose results have yet to be read. */
  hasWritten?: boolean;
  /** Aborts when the call ends, for whatever reason. It is made on first use, which short calls avoid. */
  readonly signal: AbortSignal;
}

export interface StreamCall<Request> extends Call {
  /** Undefined once the client has sent its last request. */
  receive(): Promise<Request | undefined>;
  /** If the client is behind, returns a promise that resolves when it can take more. */
  send(message: Reply): Promise<void> | undefined;
  /** Ends the call. */
  fail(error: unknown): void;
  /** Adds a record for the current `resource` to the audit log. */
  audit(revision: number | undefined, error?: StatusError): void;
}

/** One method of the API. */
export type Method = {
  /** Its gRPC name, such as `etcdserverpb.KV/Range`. */
  readonly name: string;
  /** Its paths in the JSON gateway, below `/v3/`. */
  readonly paths: readonly string[];
  /** The names of its messages in the schema. */
  readonly types: readonly [request: string, reply: string];
  /** `public` needs no credential; neither does a `probe`, which is not audited. */
  readonly access?: "public" | "probe";
} & (
  | { readonly unary: (request: never, call: Call) => Promise<Reply> | Reply }
  | { readonly stream: (call: StreamCall<never>) => Promise<void> }
);
